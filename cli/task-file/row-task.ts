// Converts one row of `task create --file` into a task. The row's cells are read as options, which
// override those on the command line.

import { randomUUID } from 'node:crypto'
import type { Task } from '#proto'
import { errorMessage, UsageError } from '../process/failure.ts'
import { assertTarget, parseTaskOptions } from '../options/task-options.ts'
import {
  type Columns,
  type OptionColumn,
  optionColumns,
  type ValueType,
  WholeFileError,
} from './columns.ts'
import { Notation, refuseShortened } from './notation.ts'
import { hashAsWritten, hashByMeaning, sha256, type Values } from './request-ids.ts'
import { type Cells, parseExactJson, isObject } from './rows.ts'
import { refuseUnreadTime } from './unread-time.ts'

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
  /** For a row that is due `now`: the request id that it would have without any time. */
  readonly untimedRequestId?: string
  readonly roughBytes: number
}

export async function parseRowDefaults(
  options: Readonly<Record<string, unknown>>,
): Promise<Defaults> {
  const { data, contentType, requestId } = options as Readonly<Record<string, string | undefined>>
  // Each row copies these values several times, so the options that are not set are left out.
  const keys = optionColumns
    .map(({ key }) => key)
    .filter((key) => key !== 'data' && options[key] !== undefined)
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
const targetKeys = ['url', 'message', 'worker']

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
  columns.refuseTitleAsHeader(cells)
  readCells(cells, columns, read)
  joinDueColumns(cells, columns, read)
  refuseOtherTarget(base.values, read)
  const { data, ...written } = mergeOptions(base.values, read.values)
  const values = { ...written }
  if ((values['at'] ?? values['in']) === undefined) {
    refuseBlankTime(read)
    refuseUnreadTime(cells, columns, notation)
  }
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
  // A task with an id or a dedupe key is recognized by that.
  if (id !== '' || mayLeaveNoTask || at?.toLowerCase() !== 'now')
    return { task, requestId, roughBytes }
  const untimedRequestId = hashByMeaning({ salt, values: { ...values, at: undefined }, payload })
  return { task, requestId, untimedRequestId, roughBytes }
}

function refuseBlankTime({ blankTimeColumn }: ParsedRow): void {
  if (blankTimeColumn === undefined) return
  throw new UsageError(
    `${blankTimeColumn}: is blank, so the task would run at once`,
    '',
    'fill it in, or give the time of such rows with --at or --in, as in --at now',
  )
}

/**
 * A sheet's column `url` is often data. It must not turn the tasks of a worker into webhooks. The
 * run ends, since the remedy changes the payload of the other rows, which would then be new tasks.
 */
function refuseOtherTarget(base: Readonly<Values>, { values, columnOf }: ParsedRow): void {
  const given = targetKeys.find((key) => base[key] !== undefined)
  const other = given && targetKeys.find((key) => key in values && base[key] === undefined)
  if (other === undefined) return
  const column = columnOf.get(`--${other}`)
  throw new WholeFileError(
    `the column "${column}" and --${given} are two targets`,
    'a column does not change the kind of target that the command names',
    `if the column is data, list it in --payload-columns or delete it; otherwise drop --${given}`,
  )
}

function mergeOptions(base: Readonly<Values>, own: Readonly<Values>): Values {
  const values = { ...base }
  // A row's `in` also replaces the command's --at, and the reverse.
  if (dueTimeKeys.some((key) => key in own)) for (const key of dueTimeKeys) values[key] = undefined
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
 * from the command line, it returns a WholeFileError.
 */
function attributeToColumn(error: UsageError, columnOf: ReadonlyMap<string, string>): UsageError {
  const [, option] = /^(--[\w-]+):/.exec(error.message) ?? []
  if (option === undefined) return error
  const column = columnOf.get(option)
  if (column === undefined) return new WholeFileError(error.message, error.why, error.remedy)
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
  else if (key === 'data') values[key] = formatDataCell(name, value)
  else if (shape === 'flag') values[key] = parseBooleanCell(name, value) || undefined
  else if (column.isNumber && typeof value === 'string') {
    // A number that needs no rewriting stays as it is written, since its text is hashed.
    const number = notation.readNumber(name, value) ?? value.trim()
    values[key] = Number(number) === Number(value) ? value.trim() : number
  } else values[key] = key === 'worker' && value === true ? true : parseTextCell(name, value)
}

function formatDataCell(name: string, value: unknown): string {
  if (typeof value !== 'string') return JSON.stringify(value)
  refuseShortened(name, value)
  return value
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
  const written = JSON.isRawJSON(value) ? value.rawJSON : value
  if (typeof written !== 'string' && typeof written !== 'boolean') {
    throw invalidCellError(name, value, 'a text', 'write it as the value of its option, in quotes')
  }
  const text = String(written).trim()
  refuseShortened(name, text)
  return text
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
  if (typeof value !== 'string') return value
  if (as === 'text') {
    refuseShortened(name, value)
    return value
  }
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
