// Reads what other schedulers' tools print: YAML documents, or JSON values one after another, as a
// loop in a shell writes them. Also checks the shape of each entry.

import { z } from 'zod'
import { readDate, readTime } from '#proto/read'
import { errorMessage } from '../process/failure.ts'
import type { Json } from '../output/output.ts'
import { Source, SourceError, type SourceOptions } from '../resource-files/yaml-source.ts'
import { refuse, type Timing } from './draft.ts'

export const isObject = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/**
 * Parses the text and returns its entries. Each document in it may be one entry, a list of entries,
 * or an object with such a list under one of `keys`.
 */
export function parseEntries(
  text: string,
  keys: readonly string[],
  yaml: SourceOptions = {},
): unknown[] {
  return (parseJsonValues(text) ?? parseYamlValues(text, yaml)).flat().flatMap((value) => {
    const list = isObject(value) ? keys.map((key) => value[key]).find(Array.isArray) : undefined
    return (list as unknown[] | undefined) ?? [value]
  })
}

/** A job's data may hold an id of 19 digits, which a number would round. */
function keepLongIntegers(_: string, value: unknown, { source = '' }): unknown {
  return /^-?\d+$/.test(source) && !Number.isSafeInteger(value) ? JSON.rawJSON(source) : value
}

function parseJsonValues(text: string): unknown[] | undefined {
  if (!/^\s*[[{]/.test(text)) return undefined
  const values: unknown[] = []
  let depth = 0
  let from = 0
  try {
    for (const { 0: token, index } of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"?|[[\]{}]/g)) {
      if (token.startsWith('"')) continue
      depth += '[{'.includes(token) ? 1 : -1
      if (depth > 0) continue
      values.push(JSON.parse(text.slice(from, index + 1), keepLongIntegers))
      from = index + 1
    }
  } catch {
    // Let the YAML parser try. If the text is invalid there too, its error has a line number.
    return undefined
  }
  return text.slice(from).trim() === '' ? values : undefined
}

/**
 * Matches the placeholders that `console.log` prints for omitted data, such as `[Object]`. The YAML
 * parser would silently accept them as text.
 */
const consoleMarks =
  /\[(Object|Array|Circular|Function)\b[^\]\n]*\]|\.{3} \d+ more \w+|\b(undefined|NaN)\b|<Buffer/
const quoted = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"|'[^'\\\n]*(?:\\.[^'\\\n]*)*'/g

function parseYamlValues(text: string, options: SourceOptions): unknown[] {
  const [mark] = (/^\s*[[{]/.test(text) && consoleMarks.exec(text.replaceAll(quoted, ''))) || []
  if (mark !== undefined) {
    refuse(
      `it has ${mark}, as console.log prints in place of the data`,
      'print the list with JSON.stringify',
    )
  }
  const nearest = 'give the JSON or YAML as the tool printed it; render templates first'
  if (/^\s*(\/\/|\/\*)/m.test(text) && /^\s*[[{/]/.test(text)) {
    refuse('it has comments, which JSON does not allow', nearest)
  }
  try {
    return Source.parseAll(text, options).map((source) =>
      source.valueOf(source.root, [], () => 'value'),
    )
  } catch (error) {
    const where = error instanceof SourceError ? `line ${error.line}: ` : ''
    return refuse(`${where}${errorMessage(error)}`, nearest)
  }
}

/**
 * Validates an entry against `schema`, and refuses it if it does not match. `tool` is the command
 * that prints the expected format, and is named in the error.
 */
export function validateShape<T>(schema: z.ZodType<T>, value: unknown, tool: string): T {
  const parsed = schema.safeParse(value)
  if (parsed.success) return parsed.data
  const [issue] = parsed.error.issues
  return refuse(
    `${issue?.path.join('.') || 'the entry'}: ${issue?.message}`,
    `give the output of ${tool}`,
  )
}

/** Returns a label for messages about an unvalidated entry: its name, or else its position. */
export function labelEntry(item: unknown, keys: readonly string[], at: number): string {
  const names = keys.map((key) => (isObject(item) ? item[key] : undefined))
  return (
    names.find((name): name is string => typeof name === 'string' && name !== '') ??
    `entry ${at + 1}`
  )
}

/** Some tools print numbers as strings. */
export const integer = z
  .union(
    [
      z.number(),
      z
        .string()
        .regex(/^-?\d+$/, 'must be a whole number')
        .transform(Number),
    ],
    'must be a whole number',
  )
  .pipe(z.int())
export const count = integer.pipe(z.int().min(0))

export function parseTimeOrRefuse(text: string, timeZone?: string): number {
  const read = readTime(text, { timeZone })
  return read.ok ? read.value : refuse(read.wrong, read.howToFix)
}

/**
 * Translates the end of an entry, with `msOf` for a time. A date includes its whole day, as it does
 * everywhere in schedd. The sources take it as midnight, so that gets a note (IMPORT-1).
 */
export function translateEnd<Value>(
  value: Value,
  msOf: (value: Value) => number | undefined,
  notes: string[],
): Pick<Timing, 'endMs' | 'endDate'> {
  const endDate = typeof value === 'string' ? readDate(value) : undefined
  if (endDate === undefined) return { endMs: msOf(value) }
  notes.push(`Its end has no time of day, so it runs through ${endDate} in the schedule's zone.`)
  return { endDate }
}

/**
 * Builds the payload fields of a task template, as text or base64, so that the target receives
 * exactly these bytes.
 */
export function buildPayloadFields(bytes: Buffer, contentType?: string): Json {
  if (bytes.length === 0) return {}
  const text = bytes.toString()
  if (!Buffer.from(text).equals(bytes)) {
    return {
      payload: bytes.toString('base64'),
      contentType: contentType ?? 'application/octet-stream',
    }
  }
  return {
    payloadText: text,
    contentType: contentType ?? (isJson(text) ? 'application/json' : 'text/plain'),
  }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}
