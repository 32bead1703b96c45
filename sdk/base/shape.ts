// Combinators that check the field names and types of arguments at run time, for callers without a
// type checker. A misspelt field would otherwise be ignored, and a wrong type would be coerced.
// Lengths and ranges are checked by the server.

import { readChoice, quoteInput } from '../../proto/index.ts'
import { invalidArgument } from './errors.ts'
import { classOf, isHolder, isPlainObject } from './json-loss.ts'
import { adviseName } from './name-advice.ts'
import { isTimeObject } from './wire-values.ts'

/** Checks a value, and throws an error that names `field` if it is invalid. */
export interface Check {
  (value: unknown, field: string): void
  // These describe what the check accepts. Jobs follow them to convert their own spellings.
  readonly choices?: readonly string[] | undefined
  readonly item?: Check | undefined
  readonly fields?: ReadonlyMap<string, Check> | undefined
}

/** A check for every field of T. */
export type Fields<T> = { readonly [K in keyof Required<T>]: Check }

export const text: Check = (value, field) => {
  if (typeof value !== 'string') throw invalidArgument(field, `${quoteInput(value)} is not a text`)
}

export const whole: Check = (value, field) => {
  if (!Number.isSafeInteger(value)) {
    throw invalidArgument(field, `${quoteInput(value)} is not a whole number`)
  }
}

export const number: Check = (value, field) => {
  if (!Number.isFinite(value)) throw invalidArgument(field, `${quoteInput(value)} is not a number`)
}

export const flag: Check = (value, field) => {
  if (typeof value !== 'boolean') {
    throw invalidArgument(field, `${quoteInput(value)} is neither true nor false`)
  }
}

/**
 * Accepts any value, for a field that is checked where it is converted. For example, wire-values.ts
 * checks times and durations.
 */
export const elsewhere: Check = () => {}

/**
 * Refuses an object that has no fields to read, such as a promise, a Date or a Map. It would pass as
 * "no options", and a task that was meant for next month would run at once.
 */
export function refuseOpaqueObject(value: unknown, field: string): void {
  if (!isHolder(value) || isPlainObject(value) || Array.isArray(value)) return
  const name = field || 'options'
  if (typeof value['then'] === 'function') throw invalidArgument(name, 'is a promise: await it')
  const kind = classOf(value)
  if (kind === 'Object' || Object.keys(value).length > 0) return
  let advice = 'give a plain object'
  if (name === 'options' && isTimeObject(value)) advice += ', such as { at: time }'
  throw invalidArgument(name, `is of the class ${kind}, which has no fields: ${advice}`)
}

export const texts: Check = (value, field) => {
  refuseOpaqueObject(value, field)
  if (!isPlain(value))
    throw invalidArgument(field, `${quoteInput(value)} is not an object with string values`)
  for (const key in value) {
    if (typeof value[key] !== 'string') {
      const asString = quoteInput(String(value[key]))
      const what = `${quoteInput(value[key])} is not a text: write ${asString}`
      throw invalidArgument(`${field}.${key}`, what)
    }
  }
}

export function oneOf(...names: readonly string[]): Check {
  const known: ReadonlySet<unknown> = new Set(names)
  const check: Check = (value, field) => {
    if (known.has(value)) return
    const guess = readChoice(String(value), names)
    const advice = guess.ok ? `write ${guess.value}` : guess.howToFix
    throw invalidArgument(field, `${quoteInput(value)} is not known: ${advice}`)
  }
  return Object.assign(check, { choices: names })
}

export function listOf(item: Check): Check {
  const check: Check = (value, field) => {
    if (!Array.isArray(value)) throw invalidArgument(field, `${quoteInput(value)} is not a list`)
    for (const [at, one] of value.entries()) item(one, `${field}[${at}]`)
  }
  return Object.assign(check, { item })
}

/**
 * Builds the check for an object, which rejects unknown fields. Undefined fields count as omitted.
 * Pass '' as `field` for a top-level argument.
 */
export function shape<T extends object>(fields: Fields<T>): Check {
  const checks = new Map<string, Check>(Object.entries(fields))
  const checkAll: Check = (value, field) => {
    const names = (): string => [...checks.keys()].join(', ')
    refuseOpaqueObject(value, field)
    if (!isPlain(value)) {
      throw invalidArgument(
        field,
        `${quoteInput(value)} is not an object; its fields are: ${names()}`,
      )
    }
    for (const name in value) {
      const path = field === '' ? name : `${field}.${name}`
      const check = checks.get(name)
      if (check === undefined) {
        throw invalidArgument(path, `is not a field; ${adviseName(name, [...checks.keys()])}`)
      }
      if (value[name] !== undefined) check(value[name], path)
    }
  }
  return Object.assign(checkAll, { fields: checks })
}

/** Extends a check to also accept a string. For example, `webhook` can be a URL or an object. */
export function textOr(other: Check): Check {
  const check: Check = (value, field) => {
    if (typeof value !== 'string') other(value, field)
  }
  return Object.assign(check, { fields: other.fields })
}

const isPlain = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
