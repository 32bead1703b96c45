// Lets the nested options of jobs and applications be written like the others: `window: '1h'` for
// `windowMs: 3_600_000`, and `'dead-letter'` for `'DEAD_LETTER'`. The conversion follows the
// generated checks of the plain client, so a new field needs no code here. The plain spellings are
// accepted too.

import { invalidArgument } from '../base/errors.ts'
import { type Check, refuseOpaqueObject } from '../base/shape.ts'
import { type Duration, parseDurationOption } from './durations.ts'
import { attemptCount } from '../base/zero-limits.ts'

/** The names that jobs use instead of the plain client's. */
const renamed = { attempts: 'maxAttempts', after: 'waitsMs', timeout: 'attemptTimeoutMs' } as const

type LowerCase<Word extends string> = Word extends `${infer Head}_${infer Tail}`
  ? `${Lowercase<Head>}-${LowerCase<Tail>}`
  : Lowercase<Word>

type StyledName<Key> = Key extends 'maxAttempts'
  ? 'attempts'
  : Key extends 'waitsMs'
    ? 'after'
    : Key extends 'attemptTimeoutMs'
      ? 'timeout'
      : Key extends `${infer Head}Ms${infer Tail}`
        ? `${Head}${Tail}`
        : never

type AsDurations<T> = T extends number
  ? Duration
  : T extends readonly number[]
    ? readonly Duration[]
    : { readonly [Key in keyof T as Key | LowerCase<Key & string>]?: Duration }

type Styled<T> = {
  readonly [Key in keyof T as [StyledName<Key>] extends [never] ? Key : never]: JobStyle<T[Key]>
} & {
  readonly [Key in keyof T as [StyledName<Key>] extends [never] ? never : Key]?: T[Key]
} & {
  readonly [Key in keyof T as StyledName<Key>]?: Key extends 'maxAttempts'
    ? number
    : AsDurations<NonNullable<T[Key]>>
}

/**
 * An input of the plain client, in which a duration may also be text under its name without `Ms`,
 * and a choice may also be lower-case.
 */
export type JobStyle<T> = T extends string
  ? string extends T
    ? T
    : T | LowerCase<T>
  : T extends readonly (infer Item)[]
    ? readonly JobStyle<Item>[]
    : T extends object
      ? Styled<T>
      : T

export const toUpperCaseChoice = (word: string): string => word.toUpperCase().replaceAll('-', '_')

/** Converts a value to the spelling that `check` expects. Mistakes are left for it to report. */
export function toPlainStyle(value: unknown, check: Check, field: string): unknown {
  const { choices, item, fields } = check
  if (typeof value === 'string') {
    return choices?.includes(toUpperCaseChoice(value)) ? toUpperCaseChoice(value) : value
  }
  if (Array.isArray(value)) {
    return item ? value.map((one, at) => toPlainStyle(one, item, `${field}[${at}]`)) : value
  }
  if (fields === undefined || typeof value !== 'object' || value === null) return value
  refuseOpaqueObject(value, field)
  const given = Object.entries(value).filter(([, one]) => one !== undefined)
  const plain = given.map(([name, one]): [string, unknown] => {
    const own = fields.get(name)
    if (own !== undefined) return [name, convertField(name, one, own, `${field}.${name}`)]
    const plainName = [...fields.keys()].find((other) => toStyledName(other) === name)
    if (plainName === undefined) return [name, one]
    if (given.some(([other]) => other === plainName)) {
      throw invalidArgument(`${field}.${name}`, `and ${plainName} are the same option: give one`)
    }
    return [plainName, convertRenamed(name, one, `${field}.${name}`)]
  })
  const hasNoRetries = given.some(([name, one]) => name === 'after' && one?.length === 0)
  return Object.fromEntries(hasNoRetries ? [['maxAttempts', 1], ...plain] : plain)
}

function toStyledName(plainName: string): string {
  const [name] = Object.entries(renamed).find(([, plain]) => plain === plainName) ?? []
  return name ?? plainName.replace(/Ms(?![a-z])/, '')
}

function convertField(name: string, value: unknown, check: Check, field: string): unknown {
  // The check of a retry rule's `kinds` lists no choices, because the server may know more of them.
  if (name !== 'kinds' || !Array.isArray(value)) return toPlainStyle(value, check, field)
  return value.map((one: unknown) => (typeof one === 'string' ? toUpperCaseChoice(one) : one))
}

/** Apart from `attempts`, a renamed field is a duration, a list of them, or one for each state. */
function convertRenamed(name: string, value: unknown, field: string): unknown {
  if (name === 'attempts') {
    if (value === 0) attemptCount(value, field)
    return value
  }
  if (Array.isArray(value)) {
    return value.map((one: Duration, at) => parseDurationOption(one, `${field}[${at}]`))
  }
  if (!name.endsWith('ByState')) return parseDurationOption(value as Duration, field)
  const states = Object.entries(value ?? {}).map(([state, one]) => [
    toUpperCaseChoice(state),
    parseDurationOption(one as Duration, `${field}.${state}`),
  ])
  return Object.fromEntries(states)
}
