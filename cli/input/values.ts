// Parses option values: numbers, lists, enum names, and the contents of files and stdin.

import { readFileSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { type Bounds, type Reading, readInteger, readNumber } from '#proto/read'
import { errorMessage, UsageError } from '../process/failure.ts'

type Given<T> = { [K in keyof T]?: Exclude<T[K], undefined> }

/** Drops the properties whose value is undefined, so that omitted options leave no key behind. */
export function withoutUndefined<T extends object>(fields: T): Given<T> {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined)
  return Object.fromEntries(given) as Given<T>
}

export function parseOptionalNumber(text: string | undefined, option: string): number | undefined {
  return text === undefined ? undefined : unwrapNumber(readNumber(text), option)
}

/** Parses an integer within `bounds`. A value such as 3.7 is refused, not rounded. */
export function parseOptionalInteger(
  text: string | undefined,
  option: string,
  bounds: Bounds = { min: 0 },
): number | undefined {
  return text === undefined ? undefined : unwrapNumber(readInteger(text, bounds), option)
}

function unwrapNumber(read: Reading<number>, option: string): number {
  if (read.ok) return read.value
  throw new UsageError(`${option}: ${read.wrong}`, 'the option takes a number', read.howToFix)
}

/**
 * Splits a list such as `mail,reports`. An empty list is refused, because an empty filter would
 * match everything.
 */
export function parseCommaList(text: string, option: string): string[] {
  const names = text
    .split(',')
    .map((name) => name.trim())
    .filter(Boolean)
  if (names.length > 0) return names
  throw new UsageError(
    `${option}: "${text}" names nothing`,
    'a shell variable may be unset',
    'give at least one value; separate several with commas',
  )
}

/** `NEXT_DAY` → `next-day`. */
export const kebabCase = (name: string): string => name.toLowerCase().replaceAll('_', '-')

/** `max_age` → `maxAge`. */
export const camelCase = (name: string): string =>
  name.replaceAll(/_([a-z0-9])/g, (_, letter: string) => letter.toUpperCase())

/** `maxAge` → `max_age`. */
export const snakeCase = (name: string): string => name.replaceAll(/[A-Z]/g, '_$&').toLowerCase()

/** Finds `text` among `names`, ignoring case and the difference between `-` and `_`. */
export function parseName<T extends string>(text: string, option: string, names: readonly T[]): T {
  const name = names.find((one) => kebabCase(one) === kebabCase(text.trim()))
  if (name !== undefined) return name
  const why = `the valid values are ${names.map(kebabCase).join(', ')}`
  throw new UsageError(`${option}: "${text}" is not a valid value`, why, 'choose one of them')
}

export function parseOptionalName<const T extends string>(
  text: string | undefined,
  option: string,
  names: readonly T[],
): T | undefined {
  return text === undefined ? undefined : parseName(text, option, names)
}

export function parseOptionalNames<T extends string>(
  text: string | undefined,
  option: string,
  names: readonly T[],
): T[] | undefined {
  if (text === undefined) return undefined
  return parseCommaList(text, option).map((name) => parseName(name, option, names))
}

export function readFileBytes(path: string, option: string): Buffer {
  try {
    return readFileSync(path)
  } catch (error) {
    const why = errorMessage(error)
    throw new UsageError(`${option}: ${path} cannot be read`, why, 'name a file that exists')
  }
}

/** The contents of a file, or of stdin for `-`. */
export async function readInputBytes(path: string, option: string): Promise<Buffer> {
  return path === '-' ? await buffer(process.stdin) : readFileBytes(path, option)
}

/** The text of a file, or of stdin for `-`. */
export async function readInputText(path: string, option: string): Promise<string> {
  const source = path === '-' ? 'standard input' : path
  const { decodeInput } = await import('./decode-input.ts')
  return decodeInput(await readInputBytes(path, option), `${option}: ${source}`)
}

/** Reads a payload that is given as literal text, as `@file`, or as `-` for stdin. */
export async function readPayload(data: string, option = '--data'): Promise<Buffer> {
  if (data !== '-' && !data.startsWith('@')) return Buffer.from(data)
  const bytes = data === '-' ? await buffer(process.stdin) : readFileBytes(data.slice(1), option)
  // Warn about empty input, which usually means that the command that produced it has failed.
  if (bytes.length === 0) {
    const source = data === '-' ? 'standard input' : data.slice(1)
    process.stderr.write(`${option}: ${source} is empty, so nothing is sent as content\n`)
  }
  return bytes
}

/**
 * Secrets come from a file or stdin, because arguments show in the process list and the shell
 * history. Drops the trailing newline that editors and `echo` add.
 */
export async function readSecretInput(path: string, option: string): Promise<string> {
  if (path === '-' && process.stdin.isTTY) {
    throw new UsageError(
      `${option} needs a secret`,
      'secrets are never passed as arguments, where other users could read them',
      'name its file, or pipe it in',
    )
  }
  return (await readInputText(path, option)).replace(/\r?\n$/, '')
}
