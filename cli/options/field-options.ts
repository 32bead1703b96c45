// Options that each set one field of a resource, and their conversion to a message and its update
// mask.

import { Option } from 'commander'
import { parsePairs, listPairNames, parseUpdatedPairs } from '../input/name-value-pairs.ts'
import { camelCase } from '../input/values.ts'
import { UsageError } from '../process/failure.ts'
import type { OptionSpec } from '../session/command.ts'
import type { OptionPaths } from './clear-option.ts'

export type Read = (value: never, option: string) => unknown

export interface FieldOption extends OptionSpec {
  /** The field's path in an update mask. */
  readonly path: string
  readonly read: Read
  /**
   * Set if the field is part of a nested message that is only cleared as a whole. `first` is that
   * message's main option, without which its other options are refused.
   */
  readonly whole?: { readonly path: string; readonly first: string; readonly example: string }
}

/** A table of options, keyed by their flags, such as `--queue <queue>`. */
export type FieldOptions = Readonly<Record<string, FieldOption>>

export interface Purpose {
  readonly isNew?: boolean
}

export const asGiven = (value: unknown): unknown => value

export const missingOptionError = (option: string, other: string, example: string): UsageError =>
  new UsageError(`${option} needs ${other}`, 'it has no effect alone', `add ${other} ${example}`)

/** Converts the given options to a message and its update mask. Omitted options set no field. */
export function parseFieldOptions(
  fields: FieldOptions,
  options: object,
  { isNew = false }: Purpose = {},
): { readonly message: object; readonly paths: string[] } {
  const message: Record<string, unknown> = {}
  const named: string[] = []
  const begun = new Set<string>()
  for (const { key, name, steps, field } of prepareFields(fields)) {
    const given: unknown = options[key as never]
    if (given === undefined) continue
    const { path, read, whole } = field
    if (read === parseUpdatedPairs) {
      const texts = given as readonly string[]
      // This call only validates: it refuses removals, since a new resource has nothing to remove.
      if (isNew) parsePairs(texts, name)
      for (const one of listPairNames(texts, name)) named.push(`${path}.${one}`)
    } else named.push(path)
    if (whole !== undefined && name === `--${whole.first}`) begun.add(whole.path)
    setNestedValue(message, steps, read(given as never, name))
    if (whole !== undefined && !begun.has(whole.path)) {
      throw missingOptionError(name, `--${whole.first}`, whole.example)
    }
  }
  return { message, paths: named }
}

interface PreparedField {
  readonly field: FieldOption
  /** The option as users write it, and as the parsed options call it. */
  readonly name: string
  readonly key: string
  /** The properties that lead to the field in the message. */
  readonly steps: readonly string[]
}

/** Each table is prepared once, because `task create --file` applies it to every row. */
const prepared = new WeakMap<FieldOptions, readonly PreparedField[]>()

function prepareFields(fields: FieldOptions): readonly PreparedField[] {
  return prepared.getOrInsertComputed(fields, () =>
    Object.entries(fields).flatMap(([flags, field]) => {
      const option = new Option(flags)
      // `--paused` and `--no-paused` share one value.
      if (option.negate) return []
      const steps = field.path.split('.').map(camelCase)
      return [{ field, name: option.long ?? flags, key: option.attributeName(), steps }]
    }),
  )
}

/** Maps each option's name to the field path that `--clear` unsets for it. */
export function mapOptionsToPaths(fields: FieldOptions): OptionPaths {
  const paths = Object.entries(fields).flatMap(([flags, { path, whole }]) => {
    const option = new Option(flags)
    const name = option.name()
    return option.negate ? [] : [[name, name === whole?.first ? whole.path : path] as const]
  })
  return Object.fromEntries(paths)
}

function setNestedValue(
  into: Record<string, unknown>,
  keys: readonly string[],
  value: unknown,
): void {
  const [key = '', ...rest] = keys
  if (rest.length === 0) {
    into[key] = value
    return
  }
  const below = (into[key] ?? {}) as Record<string, unknown>
  into[key] = below
  setNestedValue(below, rest, value)
}
