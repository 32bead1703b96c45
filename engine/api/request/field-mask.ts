// Partial updates: merges the fields that an update mask names into the current message.
// Paths are in snake_case, as clients write them. The caller validates the result.

import type { Violations } from '#engine/kernel/violations'
import {
  camelCase,
  listSetFields,
  type MessageName,
  mutableFields,
  snakeCase,
  withField,
} from '#proto'

type Message = Readonly<Record<string, unknown>>

export interface MaskedChange<M extends object> {
  /** The type of `current` and `changes`. */
  readonly message: MessageName
  readonly current: M
  readonly changes: object
  /** The paths to update. An empty mask selects every field that is set in `changes`. */
  readonly mask: readonly string[]
}

/**
 * Fields that a mask may name although they are not mutable. A task's `delay` is a way to set its
 * due time, and a configuration file always states a connection's `kind`.
 */
const alsoChangeable: Partial<Record<MessageName, readonly string[]>> = {
  Task: ['delay'],
  Connection: ['kind'],
}

/** Lists the top-level fields that a mask may name. A configuration export has the same fields. */
export function changeableFields(message: MessageName): string[] {
  return [...mutableFields(message), ...(alsoChangeable[message] ?? [])]
}

/** Returns the message with the masked changes applied. Paths may name nested fields. */
export function mergeMasked<M extends object>(v: Violations, change: MaskedChange<M>): M {
  const { message } = change
  const changeable = changeableFields(message).map(snakeCase)
  const changes = change.changes as Message
  const paths = maskPaths(change)
  if (paths.length === 0) v.add('update_mask', 'names no field: say what to change')
  let merged = change.current as unknown as Message
  for (const path of paths) {
    const [top = ''] = path.split('.')
    if (!changeable.includes(top)) {
      const all = changeable.join(', ')
      v.add('update_mask.paths', `"${path}" can not be updated; these can: ${all}`)
      continue
    }
    const next = withField(message, path, { into: merged, from: changes })
    if (next === undefined)
      v.add('update_mask.paths', `"${path}" is not a field; ${top} has none of this name`)
    else merged = next
  }
  for (const path of findPathsToClear(paths, changes)) {
    merged = withField(message, path, { into: merged, from: {} }) ?? merged
  }
  return merged as M
}

const backoffFields = ['min_backoff', 'max_backoff', 'backoff_multiplier']
/**
 * A retry policy has either a list of waits or exponential backoff. Setting a key of this table
 * clears the fields listed for it, unless the mask names them too.
 */
const fieldsClearedBy: Readonly<Record<string, readonly string[]>> = {
  waits: [...backoffFields, 'max_attempts', 'max_age', 'jitter'],
  ...Object.fromEntries(backoffFields.map((field) => [field, ['waits']])),
}

function findPathsToClear(paths: readonly string[], changes: Message): string[] {
  return paths.flatMap((path) => {
    const [, policy, field = ''] = /^(.*retry_policy\.)(\w+)$/.exec(path) ?? []
    if (policy === undefined) return []
    const given = path
      .split('.')
      .slice(0, -1)
      .reduce<unknown>((at, key) => (at as Message)?.[camelCase(key)], changes)
    const isSet = listSetFields('RetryPolicy', given ?? {}).includes(camelCase(field))
    const others = isSet ? (fieldsClearedBy[field] ?? []) : []
    return others.map((other) => policy + other).filter((other) => !paths.includes(other))
  })
}

export function maskPaths({ message, mask, changes }: MaskedChange<object>): readonly string[] {
  if (mask.length > 0) return mask
  const setFields = listSetFields(message, changes)
  return changeableFields(message)
    .filter((field) => setFields.includes(field))
    .map(snakeCase)
}
