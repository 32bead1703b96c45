// Converts one row of `task create --file` into a task. The row's cells are read as options, which
// override those on the command line.
//   TASKFILE-1. A row's request id depends only on its options and payload, not on its line or on
//       other rows. So a file can be run again after it was interrupted, corrected or sorted. A row
//       that replaces a task gets a new request id in each run, because going back to an earlier
//       file must not be mistaken for a repeated request.

import { createHash, randomUUID } from 'node:crypto'
import type { Task } from '#proto'
import { errorMessage, UsageError } from '../process/failure.ts'
import { assertTarget, parseTaskOptions } from '../options/task-options.ts'
import { type Columns, type OptionColumn, optionColumns, type ValueType } from './columns.ts'
import { type Cells, parseExactJson, isObject, isRawJSON } from './rows.ts'

type Values = Record<string, string | true | string[] | undefined>

export interface Defaults {
  readonly values: Readonly<Values>
  /** The payload from --data, which is read once for all rows. */
  readonly payload: Pick<Task, 'payload' | 'contentType'> | undefined
  readonly payloadDigest: string
  readonly requestId: string | undefined
  /** A random id of this run of the command. */
  readonly runId: string
}

export interface RowTask {
  readonly task: Task
  readonly requestId: string
  readonly roughBytes: number
}

/** An error in a command-line option. It ends the run, because every row would be refused. */
export class DefaultError extends UsageError {}

export async function parseRowDefaults(
  options: Readonly<Record<string, unknown>>,
): Promise<Defaults> {
  const { data, contentType, requestId } = options as Readonly<Record<string, string | undefined>>
  const keys = optionColumns.map(({ key }) => key).filter((key) => key !== 'data')
  const given = data === undefined ? undefined : { data, ...(contentType && { contentType }) }
  const { task } = await parseTaskOptions(given ?? {})
  return {
    values: Object.fromEntries(keys.map((key) => [key, options[key]])) as Values,
    payload: given && { payload: task.payload ?? '', contentType: task.contentType ?? '' },
    payloadDigest: hashContent(task.payload ?? ''),
    requestId,
    runId: randomUUID(),
  }
}

/**
 * Sets of mutually exclusive options. If a row has one option of a set, the command line's values
 * for that whole set are ignored.
 */
const alternatives = [
  ['at', 'in'],
  ['url', 'message', 'worker'],
]

/**
 * Builds a row's task and request id. For a bad cell it throws a UsageError that names the column.
 */
export async function buildRowTask(
  cells: Cells,
  columns: Columns,
  base: Defaults,
): Promise<RowTask> {
  const read: ParsedRow = { values: {}, columnOf: new Map(), payload: new Map() }
  columns.assertPayloadIn(cells.map(([name]) => name))
  readCells(cells, columns, read)
  const { data, ...values } = mergeOptions(base.values, read.values)
  if (data !== undefined && read.payload.size > 0) {
    const what = `it has "${read.columnOf.get('--data')}" and columns for the payload`
    throw new UsageError(what, 'a task has one payload', 'drop one of them')
  }
  const text = read.payload.size > 0 ? JSON.stringify(Object.fromEntries(read.payload)) : data
  const { id = '', contentType } = values as Readonly<Record<string, string | undefined>>
  let task: Task
  try {
    assertTarget('a task', values)
    task = { ...(await parseTaskOptions(values, { isNew: true })).task, taskId: id }
  } catch (error) {
    throw error instanceof UsageError ? attributeToColumn(error, read.columnOf) : error
  }
  if (typeof text === 'string') {
    task.payload = Buffer.from(text)
    task.contentType = contentType ?? detectContentType(text, read.columnOf.get('--data'))
  } else {
    Object.assign(task, base.payload, contentType && { contentType })
  }
  // Hash only the options that are set, so that a later release with more options computes the same
  // request id (TASKFILE-1).
  const given = Object.entries(values).filter(([, value]) => value !== undefined)
  const sorted = given.sort(([a], [b]) => (a < b ? -1 : 1))
  const replaces = /REPLACE|DEBOUNCE/.test(`${task.ifExists} ${task.dedupe?.onConflict}`)
  const requestId = base.requestId ?? (replaces ? base.runId : undefined)
  const content = JSON.stringify([requestId, sorted, text ?? [base.payloadDigest]])
  const sharedBytes = text === undefined ? (task.payload?.length ?? 0) : 0
  const roughBytes = Buffer.byteLength(content) + sharedBytes
  return { task, requestId: `row-${hashContent(content)}`, roughBytes }
}

const hashContent = (content: string | Uint8Array): string =>
  createHash('sha256').update(content).digest('hex').slice(0, 32)

function mergeOptions(base: Readonly<Values>, own: Readonly<Values>): Values {
  const values = { ...base }
  for (const keys of alternatives) {
    if (keys.some((key) => key in own)) for (const key of keys) values[key] = undefined
  }
  Object.assign(values, own)
  for (const { key, shape } of optionColumns) {
    const [before, pairs] = [base[key], own[key]]
    if (shape !== 'map' || !Array.isArray(before) || !Array.isArray(pairs)) continue
    const nameIn = (pair: string) =>
      key === 'header' ? pair.split(/[:=]/)[0]?.toLowerCase() : pair.split('=')[0]
    const replaced = new Set(pairs.map(nameIn))
    values[key] = [...before.filter((pair) => !replaced.has(nameIn(pair))), ...pairs]
  }
  return values
}

/**
 * Rewrites an error that begins with an option's name to name the column instead. If the value came
 * from the command line, it returns a DefaultError.
 */
function attributeToColumn(error: UsageError, columnOf: ReadonlyMap<string, string>): UsageError {
  const [, option] = /^(--[\w-]+):/.exec(error.message) ?? []
  if (option === undefined) return error
  const column = columnOf.get(option)
  if (column === undefined) return new DefaultError(error.message, error.why, error.remedy)
  return new UsageError(column + error.message.slice(option.length), error.why, error.remedy)
}

function detectContentType(text: string, column: string | undefined): string {
  if (column === undefined) return 'application/json'
  try {
    JSON.parse(text)
    return 'application/json'
  } catch (error) {
    if (!/^\s*[{[]/.test(text)) return 'text/plain; charset=utf-8'
    const what = `${column}: it looks like JSON, but is not: ${errorMessage(error)}`
    throw new UsageError(what, 'its handler could not read it', 'correct it, or set a content type')
  }
}

// ---------------------------------------------------------------------------------------- cells

interface ParsedRow {
  readonly values: Values
  /** Maps each option to the name of the column that set it. */
  readonly columnOf: Map<string, string>
  readonly payload: Map<string, unknown>
}

function readCells(cells: Cells, columns: Columns, read: ParsedRow): void {
  for (const [name, value] of cells) {
    const column = columns.resolveColumn(name, isObject(value))
    if (column.type === 'group') {
      const members = Object.entries(value as object)
      readCells(
        members.map(([key, one]) => [`${name}.${key}`, one]),
        columns,
        read,
      )
    } else if (column.type === 'payload') {
      if (read.payload.has(column.name)) throw duplicateColumnError(name, name)
      read.payload.set(column.name, convertCell(name, value, column.as))
    } else if (column.type === 'option' && !isBlank(value)) {
      readOption({ name, column }, value, read)
    }
  }
}

export const isBlank = (value: unknown): boolean =>
  value === null || (typeof value === 'string' && value.trim() === '')

export const duplicateColumnError = (one: string, other: string): UsageError =>
  new UsageError(`"${one}" and "${other}" are the same field`, 'it has one value', 'drop one')

function readOption(
  { name, column }: { readonly name: string; readonly column: OptionColumn },
  value: unknown,
  { values, columnOf }: ParsedRow,
): void {
  const { key, option, shape } = column
  const before = columnOf.get(option)
  columnOf.set(option, name)
  if (shape === 'list' || shape === 'map') {
    values[key] = [
      ...((values[key] as string[] | undefined) ?? []),
      ...parseListCell(name, column, value),
    ]
  } else if (before !== undefined) throw duplicateColumnError(before, name)
  else if (key === 'data') values[key] = typeof value === 'string' ? value : JSON.stringify(value)
  else if (shape === 'flag') values[key] = parseBooleanCell(name, value) || undefined
  else values[key] = key === 'worker' && value === true ? true : parseTextCell(name, value)
}

function parseListCell(
  name: string,
  { key, shape, entry }: OptionColumn,
  value: unknown,
): string[] {
  if (entry !== undefined) return [`${entry}=${parseTextCell(name, value)}`]
  if (shape === 'map' && isObject(value)) {
    return Object.entries(value).map(([one, text]) => `${one}=${parseTextCell(name, text)}`)
  }
  const texts = [value].flat().map((one) => parseTextCell(name, one))
  // Only labels are split at commas, because other values may contain commas.
  return key === 'label' ? texts.flatMap((text) => text.split(/\s*,\s*(?=[^,=]+=)/)) : texts
}

export function parseTextCell(name: string, value: unknown): string {
  if (isRawJSON(value)) return value.rawJSON
  if (typeof value === 'string' || typeof value === 'boolean') return String(value).trim()
  throw invalidCellError(name, value, 'a text', 'write it as the value of its option, in quotes')
}

export function parseBooleanCell(name: string, value: unknown): boolean {
  const text = parseTextCell(name, value)
  if (/^(true|yes|1|false|no|0)$/i.test(text)) return /^[ty1]/i.test(text)
  throw invalidCellError(name, value, 'true or false', 'write true or false')
}

/**
 * Converts a text cell to its declared type. Types are never guessed, so 007 and long ids stay as
 * written. JSON values other than strings are returned unchanged.
 */
function convertCell(name: string, value: unknown, as: ValueType): unknown {
  if (typeof value !== 'string' || as === 'text') return value
  if (isBlank(value)) return null
  if (as === 'boolean') return parseBooleanCell(name, value)
  let parsed: unknown
  try {
    parsed = parseExactJson(value)
  } catch {
    // `parsed` stays undefined, which is refused below.
  }
  if (as === 'json' ? parsed !== undefined : isRawJSON(parsed)) return parsed
  if (as === 'json')
    throw invalidCellError(name, value, 'JSON', 'put names and texts in "double quotes"')
  throw invalidCellError(
    name,
    value,
    'a number',
    'write it as 1234.5, without leading zeros, or keep it as text',
  )
}

const invalidCellError = (name: string, value: unknown, what: string, remedy: string): UsageError =>
  new UsageError(`${name}: ${JSON.stringify(value).slice(0, 60)} is not ${what}`, '', remedy)
