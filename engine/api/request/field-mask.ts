// Partial updates: merges the fields that an update mask names into the current message.
// Paths are in snake_case, as clients write them. The caller validates the result.
//   UPDATE-1. An update without a mask leaves the settings that it did not send.

import type protobuf from 'protobufjs'
import type { Violations } from '#engine/kernel/violations'
import {
  camelCase,
  isFieldSet,
  listSetFields,
  type MessageName,
  type MessageOutputs,
  messageType,
  mutableFields,
  planTimingChange,
  snakeCase,
  withField,
} from '#proto'
import { listMergedFields, listSentZeros } from './sent-zeros.ts'

type Message = Readonly<Record<string, unknown>>
type ScheduleParts = Partial<Pick<MessageOutputs['Schedule'], 'spec'>>

export interface MaskedChange<M extends object> {
  /** The type of `current` and `changes`. */
  readonly message: MessageName
  readonly current: M
  readonly changes: object
  /** The paths to update. An empty mask selects every setting that `changes` has. */
  readonly mask: readonly string[]
  /** For a schedule: the present, which tells whether its single times have passed. */
  readonly nowMs?: number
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
  if (listNamedFields(change).length === 0)
    v.add('update_mask', 'names no field: say what to change')
  const paths = change.mask.length > 0 ? change.mask : inferMask(v, change)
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
  return (message === 'Schedule' ? mergeEnd(merged, paths, changes) : merged) as M
}

/**
 * A schedule's end is a time or a date, and either path stands for the end as a whole. So a client
 * that knows only `end_time` can still move or remove it. If the request has both, as after a read,
 * the one that the mask names wins.
 */
function mergeEnd(merged: Message, paths: readonly string[], { spec }: ScheduleParts): Message {
  const [namesTime, namesDate] = ['spec.end_time', 'spec.end_date'].map((one) =>
    paths.includes(one),
  )
  if (namesTime === namesDate) return merged
  const { endTime = null, endDate = '' } = spec ?? {}
  const isDate = namesDate ? endDate !== '' : endTime === null
  const end = isDate ? { endTime: null, endDate } : { endTime, endDate: '' }
  return { ...merged, spec: { ...(merged as ScheduleParts).spec, ...end } }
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

const toTopField = (path: string): string => camelCase(path.split('.')[0] ?? '')

/** Lists the top-level fields that an update names, with or without a mask, in camel case. */
export function listNamedFields({ message, mask, changes }: MaskedChange<object>): string[] {
  if (mask.length > 0) return mask.map(toTopField)
  const setFields = [...listSetFields(message, changes), ...listSentZeros(changes).map(toTopField)]
  return changeableFields(message).filter((field) => setFields.includes(field))
}

/** Builds the mask of an update that has none (UPDATE-1, UPDATE-2, TIMING-1). */
function inferMask(v: Violations, change: MaskedChange<object>): string[] {
  const { message, current, changes, nowMs = 0 } = change
  const paths = listNamedFields(change).flatMap((name) => {
    const field = messageType(message).fields[name] as protobuf.Field
    const zeros = listSentZeros(changes).filter((path) => toTopField(path) === name)
    const sent = [...listSentPaths(field, changes as Message, current as Message), ...zeros]
    // Over gRPC, zero cannot be told from "not sent". A policy that has nothing else, such as
    // `rate_limit` with a rate of 0, was meant to clear something, so we must not pass over it.
    if (sent.length === 0 && hasSettings(field, current as Message)) {
      const advice = 'to clear it or one of its fields, name that in update_mask'
      v.add('update_mask', `is empty, and ${snakeCase(name)} has only zero values: ${advice}`)
    }
    return sent
  })
  if (message !== 'Schedule') return paths
  // A schedule can be created with its days among `excludeTimes`, but they are stored in a list of
  // their own. Whoever replaces only the times may or may not mean to drop the days too.
  const [day] = (current as ScheduleParts).spec?.excludeDates ?? []
  if (day && paths.includes('spec.exclude_times') && !paths.includes('spec.exclude_dates')) {
    const advice =
      'give exclude_dates too, with the days that stay, or name the lists in update_mask'
    v.add('schedule.spec.exclude_times', `leaves out the excluded day ${day}: ${advice}`)
  }
  const update = { spec: (changes as ScheduleParts).spec, paths }
  const { conflict, cleared } = planTimingChange((current as ScheduleParts).spec, update, nowMs)
  if (conflict !== undefined) {
    const advice = 'name the kinds to change or to clear in update_mask, as in "spec.cron"'
    v.add('schedule.spec', `${conflict.reason}: ${advice}`)
  }
  return [...paths, ...cleared]
}

const hasSettings = (field: protobuf.Field, stored: Message): boolean =>
  listSentPaths(field, stored, stored).length > 0

/** Lists the paths of the settings in a field that is set in `sent`. */
function listSentPaths(field: protobuf.Field, sent: Message, stored: Message): string[] {
  const path = snakeCase(field.name)
  const parts = listMergedFields(field)
  const storedPart = stored[field.name] as Message | null | undefined
  // A message that is not stored yet is taken whole, since even an empty one can mean something:
  // `dead_letters: {}` turns that condition of a rule on.
  if (parts === undefined || !storedPart) return [path]
  const sentPart = sent[field.name] as Message
  return parts
    .filter((part) => isFieldSet(part, sentPart))
    .flatMap((part) => listSentPaths(part, sentPart, storedPart))
    .map((below) => `${path}.${below}`)
}
