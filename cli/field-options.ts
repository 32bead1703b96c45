// Options that each set one field of a resource, and their conversion to a message and its update
// mask.

import { Option } from 'commander'
import type { OptionPaths } from './clear-option.ts'
import { clearable, mayBeEmpty, type OptionSpec, repeatable } from './command.ts'
import { mapOf, namesIn, setOf } from './pairs.ts'
import { parseDuration, spanOf } from './times.ts'
import { camelCase, countOf, numberOf } from './values.ts'

type Read = (value: never, option: string) => unknown

interface FieldOption extends OptionSpec {
  /** The field's path in an update mask. */
  readonly path: string
  readonly read: Read
}

function fieldType(read: Read, specOf = (help: string): OptionSpec => ({ help })) {
  return (path: string, help: string): FieldOption => ({ ...specOf(help), path, read })
}

const asGiven = (value: unknown): unknown => value

export const field = {
  text: fieldType(asGiven, mayBeEmpty),
  name: fieldType(asGiven, clearable),
  texts: fieldType(asGiven, repeatable),
  flag: fieldType(asGiven),
  number: fieldType(numberOf),
  count: fieldType((text, option) => countOf(text, option, { min: -1 })),
  quota: fieldType(countOf),
  limit: fieldType(warnAtZero(numberOf)),
  countLimit: fieldType(warnAtZero(countOf)),
  duration: fieldType((text, option) => spanOf(parseDuration(text, option))),
  labels: fieldType(setOf, repeatable),
}

/** In other systems a limit of 0 stops everything; here it means unlimited. */
function warnAtZero(read: Read): Read {
  return (text, option) => {
    const limit = read(text, option)
    if (limit === 0) process.stderr.write(`${option} 0 is no limit; "pause" holds tasks back\n`)
    return limit
  }
}

/** Only the fields that were given. */
export function fieldsOf(
  fields: Readonly<Record<string, FieldOption>>,
  options: object,
  { isNew = false }: { readonly isNew?: boolean } = {},
): { readonly message: object; readonly paths: string[] } {
  const message: Record<string, unknown> = {}
  const named: string[] = []
  for (const [flags, { path, read }] of Object.entries(fields)) {
    const option = new Option(flags)
    const given: unknown = options[option.attributeName() as never]
    // `--paused` and `--no-paused` share one value.
    if (given === undefined || option.negate) continue
    const name = option.long ?? flags
    if (read === setOf) {
      const texts = given as readonly string[]
      // A new resource has no labels to remove.
      if (isNew) mapOf(texts, name)
      for (const one of namesIn(texts, name)) named.push(`${path}.${one}`)
    } else named.push(path)
    put(message, path.split('.').map(camelCase), read(given as never, name))
  }
  return { message, paths: named }
}

/** For `--clear`. */
export function optionPathsOf(fields: Readonly<Record<string, FieldOption>>): OptionPaths {
  const options = Object.entries(fields).map(([flags, { path }]) => ({
    option: new Option(flags),
    path,
  }))
  return Object.fromEntries(
    options.filter(({ option }) => !option.negate).map(({ option, path }) => [option.name(), path]),
  )
}

function put(into: Record<string, unknown>, keys: readonly string[], value: unknown): void {
  const [key = '', ...rest] = keys
  if (rest.length === 0) {
    into[key] = value
    return
  }
  const below = (into[key] ?? {}) as Record<string, unknown>
  into[key] = below
  put(below, rest, value)
}
