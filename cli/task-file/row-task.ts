// Converts one row of `task create --file` into a task. The row's cells are read as options, which
// override those on the command line.

import { randomUUID } from 'node:crypto'
import type { Task } from '#proto'
import { errorMessage, UsageError } from '../process/failure.ts'
import { assertTarget, parseTaskOptions } from '../options/task-options.ts'
import {
  type Columns,
  dueTimeAdvice,
  type OptionColumn,
  optionColumns,
  suggestsDueTime,
  type ValueType,
} from './columns.ts'
import { Notation } from './notation.ts'
import { hashAsWritten, hashByMeaning, sha256, type Values } from './request-ids.ts'
import { type Cells, parseExactJson, isObject } from './rows.ts'

export interface Defaults {
  readonly values: Readonly<Values>
  /** The payload from --data, which is read once for all rows. */
  readonly payload: Pick<Task, 'payload' | 'contentType'> | undefined
  readonly payloadDigest: string
  readonly requestId: string | undefined
  /** A random id of this run of the command. */
  readonly runId: string
  readonly notation: Notation
}

export interface RowTask {
  readonly task: Task
  readonly requestId: string
  readonly roughBytes: number
  /** The column whose blank cell makes the task due at once, if there is one. */
  readonly blankTimeColumn?: string | undefined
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
    payloadDigest: sha256(task.payload ?? ''),
    requestId,
    runId: randomUUID(),
    notation: new Notation(options),
  }
}

const dueTimeKeys = ['at', 'in']

/**
 * Sets of mutually exclusive options. If a row has one option of a set, the command line's values
 * for that whole set are ignored.
 */
const alternatives = [dueTimeKeys, ['url', 'message', 'worker']]

/**
 * Builds a row's task and request id. For a bad cell it throws a UsageError that names the column.
 */
export async function buildRowTask(
  cells: Cells,
  columns: Columns,
  base: Defaults,
): Promise<RowTask> {
  const { notation } = base
  const read: ParsedRow = { values: {}, columnOf: new Map(), payload: new Map(), notation }
  columns.matchPayloadColumns(cells.map(([name]) => name))
  readCells(cells, columns, read)
  joinDueColumns(cells, columns, read)
  const { data, ...written } = mergeOptions(base.values, read.values)
  const values = { ...written }
  const isDueAtOnce = (values['at'] ?? values['in']) === undefined
  if (isDueAtOnce) warnOfUnreadTime(cells, columns, notation)
  if (data !== undefined && read.payload.size > 0) {
    const what = `it has "${read.columnOf.get('--data')}" and columns for the payload`
    throw new UsageError(what, 'a task has one payload', 'drop one of them')
  }
  const text = read.payload.size > 0 ? formatPayload(read) : data
  const { id = '', at, contentType } = values as Readonly<Record<string, string | undefined>>
  let task: Task
  try {
    assertTarget('a task', values)
    if (at !== undefined) values['at'] = notation.readTime(at)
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
  const replaces = /REPLACE|DEBOUNCE/.test(`${task.ifExists} ${task.dedupe?.onConflict}`)
  const salt = base.requestId ?? (replaces ? base.runId : undefined)
  const payload = typeof text === 'string' ? text : ([base.payloadDigest] as const)
  // A row that changes or joins an existing task leaves no task of its own. send.ts could not look
  // up its first spelling to send it again, so its id covers the row as it is written.
  const mayLeaveNoTask = replaces || Boolean(task.dedupe)
  const requestId = mayLeaveNoTask
    ? hashAsWritten({ salt, values: written, payload })
    : hashByMeaning({ salt, values, payload })
  const roughBytes = Buffer.byteLength(JSON.stringify(values)) + (task.payload?.length ?? 0)
  const blankTimeColumn = isDueAtOnce ? read.blankTimeColumn : undefined
  return { task, requestId, roughBytes, blankTimeColumn }
}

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
  /** Maps each member of the payload to its value, and to the column that it came from. */
  readonly payload: Map<string, { readonly column: string; readonly value: unknown }>
  readonly notation: Notation
  /** The first column for the due time whose cell is blank. */
  blankTimeColumn?: string
}

const formatPayload = ({ payload }: ParsedRow): string =>
  JSON.stringify(Object.fromEntries([...payload].map(([name, { value }]) => [name, value])))

function readCells(cells: Cells, columns: Columns, read: ParsedRow): void {
  for (const [name, value] of cells) {
    const column = columns.resolveColumn(name, isObject(value))
    if (column.type !== 'ignored') read.notation.warnIfShortened(name, value)
    if (column.type === 'group') {
      const members = Object.entries(value as object)
      readCells(
        members.map(([key, one]) => [`${name}.${key}`, one]),
        columns,
        read,
      )
    } else if (column.type === 'payload') {
      const before = read.payload.get(column.name)
      if (before !== undefined) throw duplicateColumnError(before.column, name)
      const converted = convertCell(name, value, column.as, read.notation)
      read.payload.set(column.name, { column: name, value: converted })
    } else if (column.type === 'option' && !isBlank(value)) {
      readOption({ name, column }, value, read)
    } else if (column.type === 'option' && dueTimeKeys.includes(column.key)) {
      read.blankTimeColumn ??= name
    }
  }
}

/** Reads the two cells of --at-columns as one cell of the column `at`. */
function joinDueColumns(cells: Cells, columns: Columns, read: ParsedRow): void {
  const { values, columnOf } = read
  const names = columns.findDueColumns(cells.map(([name]) => name))
  const texts = names.map((name) =>
    parseTextCell(name, cells.find(([one]) => one === name)?.[1] ?? ''),
  )
  if (texts.every(isBlank)) {
    if (names.length > 0) read.blankTimeColumn ??= names.join(' + ')
    return
  }
  const empty = names[texts.indexOf('')]
  if (empty !== undefined) {
    throw new UsageError(`${empty}: is empty`, 'a due time has a date and a time', 'fill it in')
  }
  const [before, joined] = [columnOf.get('--at'), names.join(' + ')]
  if (before !== undefined) throw duplicateColumnError(before, joined)
  columnOf.set('--at', joined)
  values['at'] = texts.join(' ')
}

/** Warns if a row without a due time has a cell that was probably meant to be one. */
function warnOfUnreadTime(cells: Cells, columns: Columns, notation: Notation): void {
  for (const [name, value] of cells) {
    if (typeof value !== 'string' || !/\d[-/.:]\w/.test(value) || !suggestsDueTime(name)) continue
    const { type } = columns.resolveColumn(name, false)
    if (type !== 'payload' && type !== 'ignored') continue
    const what = `${name}: is not read as the due time, so the task is due at once`
    notation.warnOnce('due time', `${what}; ${dueTimeAdvice}`)
  }
}

export const isBlank = (value: unknown): boolean =>
  value === null || (typeof value === 'string' && value.trim() === '')

export const duplicateColumnError = (one: string, other: string): UsageError =>
  new UsageError(`"${one}" and "${other}" are the same field`, 'it has one value', 'drop one')

function readOption(
  { name, column }: { readonly name: string; readonly column: OptionColumn },
  value: unknown,
  { values, columnOf, notation }: ParsedRow,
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
  else if (column.isNumber && typeof value === 'string') {
    // A number that needs no rewriting stays as it is written, since its text is hashed.
    const number = notation.readNumber(name, value) ?? value.trim()
    values[key] = Number(number) === Number(value) ? value.trim() : number
  } else values[key] = key === 'worker' && value === true ? true : parseTextCell(name, value)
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
  if (JSON.isRawJSON(value)) return value.rawJSON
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
function convertCell(name: string, value: unknown, as: ValueType, notation: Notation): unknown {
  if (typeof value !== 'string' || as === 'text') return value
  if (isBlank(value)) return null
  if (as === 'boolean') return parseBooleanCell(name, value)
  if (as === 'number') {
    const number = notation.readNumber(name, value)
    if (number !== undefined) return JSON.rawJSON(number)
    const remedy = 'write it without a unit or leading zeros, check --decimal, or keep it as text'
    throw invalidCellError(name, value, 'a number', remedy)
  }
  try {
    return parseExactJson(value)
  } catch {
    throw invalidCellError(name, value, 'JSON', 'put names and texts in "double quotes"')
  }
}

const invalidCellError = (name: string, value: unknown, what: string, remedy: string): UsageError =>
  new UsageError(`${name}: ${JSON.stringify(value).slice(0, 60)} is not ${what}`, '', remedy)
