// Implements `--file` for `task create` and `group add`. It streams the rows to the cluster,
// reports each refused row with its line, and counts the others.

import { createReadStream, statSync } from 'node:fs'
import { addAbortSignal } from 'node:stream'
import { InvalidTextError } from '#proto/text'
import type { SchedulerError } from '#sdk'
import { exitCodes } from '../process/exit-codes.ts'
import { errorMessage, type Failure, explainFailure, UsageError } from '../process/failure.ts'
import { reportFailure, type Session } from '../session/session.ts'
import { eraseLine } from '../output/terminal.ts'
import { assertTarget } from '../options/task-options.ts'
import { type ColumnOptions, Columns, WholeFileError } from './columns.ts'
import { type Defaults, parseRowDefaults, type RowTask, buildRowTask } from './row-task.ts'
import type { NotationOptions } from './notation.ts'
import { type Cells, readRows, type Row } from './rows.ts'
import { type Outcome, Sender } from './send.ts'

export interface FileOptions extends ColumnOptions, NotationOptions {
  readonly id?: string
  readonly data?: string
}

/** Describes how a command converts rows to items, and how it sends them. */
interface Destination<Item> {
  /** The columns that the command reads itself, and that are not fields of a task. */
  readonly ownColumns: readonly string[]
  readonly existedNote: readonly string[]
  readonly checkHeader?: (names: readonly string[]) => void
  /** Converts a row. It throws a UsageError to refuse the row. */
  readonly itemOf: (task: RowTask, cells: Cells) => Item
  /** Sends one or more items from the start of the list, and returns their outcomes. */
  readonly sendSome: (items: readonly Item[]) => Promise<Outcome[]>
}

export async function createTasks(
  session: Session,
  file: string,
  options: FileOptions,
): Promise<void> {
  const sender = new Sender(session)
  await sendFile<RowTask>(session, file, options, {
    ownColumns: [],
    existedNote: [
      'existed: the row equals one of this file or an earlier run, or has the id or the',
      'dedupe key of a task; a new --request-id would create ALL rows once more',
    ],
    itemOf: (task) => task,
    sendSome: (tasks) => sender.sendSome(tasks),
  })
}

/**
 * Sends a file, and returns whether all its rows are now in the cluster. A file that does not even
 * have a header returns false, because the export that wrote it has probably failed.
 */
export async function sendFile<Item>(
  session: Session,
  file: string,
  options: FileOptions,
  to: Destination<Item>,
): Promise<boolean> {
  assertCompatibleOptions(file, options)
  const tally = new Tally(session)
  const columns = new Columns(options, to.ownColumns, (text) => tally.note(text))
  const defaults = await parseRowDefaults({ ...options })
  let hasHeader = false
  const onHeader = (names: readonly string[], isCommaSeparated: boolean): void => {
    hasHeader = true
    defaults.notation.isCommaSeparated = isCommaSeparated
    to.checkHeader?.(names)
    checkHeader(names, columns, defaults)
  }
  const read = async (cells: Cells): Promise<Item> =>
    to.itemOf(await buildRowTask(cells, columns, defaults), cells)
  let failure: Failure | undefined
  let lastLine: number | undefined
  try {
    for await (const rows of readRows(streamBytes(file, session.signal, tally), onHeader)) {
      await sendAll(await convertRows(rows, read, tally), to, tally)
      lastLine = rows.at(-1)?.line ?? lastLine
    }
  } catch (error) {
    const cause = error instanceof InvalidTextError ? invalidTextError(file, lastLine) : error
    failure = explainStop(cause, session)
  }
  await tally.finish(failure, to.existedNote)
  const { created, existing, refused } = tally.counts
  return failure === undefined && refused === 0 && (hasHeader || created + existing > 0)
}

function assertCompatibleOptions(
  file: string,
  { id, data, payloadColumns, otherColumns }: FileOptions,
): void {
  if (id !== undefined) {
    throw new UsageError('--id does not go with --file', 'ids must differ', 'add a column "id"')
  }
  if (data === '-' && file === '-') {
    throw new UsageError('--data and --file both read stdin', 'there is one', 'use --data @FILE')
  }
  if (data !== undefined && (payloadColumns !== undefined || otherColumns === 'payload')) {
    throw new UsageError('--data and the columns are two payloads', 'a task has one', 'drop --data')
  }
}

async function* streamBytes(
  file: string,
  signal: AbortSignal,
  tally: Tally,
): AsyncGenerator<Buffer> {
  try {
    const totalBytes = file === '-' ? 0 : statSync(file).size
    let readBytes = 0
    const stream = addAbortSignal(signal, file === '-' ? process.stdin : createReadStream(file))
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      yield chunk
      readBytes += chunk.length
      if (totalBytes > 0) tally.doneShare = readBytes / totalBytes
    }
  } catch (error) {
    throw new UsageError(`--file: ${file} cannot be read`, errorMessage(error), 'name a file')
  }
}

/** Validates a CSV header up front, so that one mistake in it is not reported for every row. */
function checkHeader(names: readonly string[], columns: Columns, defaults: Defaults): void {
  columns.matchPayloadColumns(names)
  columns.findDueColumns(names)
  const keys = names.flatMap((name) => {
    const column = columns.resolveColumn(name, false)
    return column.type === 'option' ? [[column.key, name] as const] : []
  })
  assertTarget('a task', { ...defaults.values, ...Object.fromEntries(keys) })
}

type WithLineNumber<Item> = Item & { readonly line: number }

async function convertRows<Item>(
  rows: readonly Row[],
  read: (cells: Cells) => Promise<Item>,
  tally: Tally,
): Promise<WithLineNumber<Item>[]> {
  const tasks: WithLineNumber<Item>[] = []
  for (const row of rows) {
    try {
      if ('fault' in row) tally.refuse(row.line, row.fault)
      else tasks.push({ ...(await read(row.cells)), line: row.line })
    } catch (error) {
      if (!(error instanceof UsageError) || error instanceof WholeFileError) throw error
      tally.refuse(row.line, `${error.message}; ${error.remedy}`)
    }
  }
  return tasks
}

async function sendAll<Item>(
  tasks: WithLineNumber<Item>[],
  to: Destination<Item>,
  tally: Tally,
): Promise<void> {
  while (tasks.length > 0) {
    const outcomes = await to.sendSome(tasks)
    const sent = tasks.splice(0, outcomes.length)
    for (const [at, outcome] of outcomes.entries()) {
      if (typeof outcome === 'string') tally.counts[outcome] += 1
      else tally.refuse(sent[at]?.line ?? 0, describeRowError(outcome))
    }
    tally.showProgress()
  }
}

const remedies: Readonly<Record<string, string>> = {
  TASK_EXISTS: 'give the row another id, or add --if-exists keep or replace',
  REQUEST_REUSED: 'the row was created with another time; change that task with "task update"',
}

function describeRowError(error: SchedulerError): string {
  const faults = error.violations.map(
    ({ field, description }) => `${field.replace(/^(\w+\[\d+\]\.)?(task\.)?/, '')}: ${description}`,
  )
  if (faults.length > 0) return faults.join('; ')
  return `${error.message}; ${remedies[error.code] ?? explainFailure(error, []).remedy}`
}

/** `lastLine` is the line of the last row that was sent or refused, if there was one. */
function invalidTextError(file: string, lastLine: number | undefined): UsageError {
  const findLines = "LC_ALL=C.UTF-8 grep -naxv '.*' FILE"
  const unsent = lastLine === undefined ? 'no row' : `no row after the one in line ${lastLine}`
  return new UsageError(
    `--file: ${file === '-' ? 'standard input' : file} is not UTF-8, so ${unsent} was sent`,
    'it may be a workbook, or have characters of another encoding, such as Windows-1252',
    `save it as "CSV UTF-8", or correct the lines that ${findLines} lists; ` +
      'then run the same command again: an unchanged row is not created twice',
  )
}

function explainStop(error: unknown, { signal, settings }: Session): Failure {
  const remedy = 'run the same command again: no row is created twice'
  if (signal.aborted) {
    return { what: 'interrupted', why: 'Ctrl-C', remedy, exitCode: exitCodes.interrupted }
  }
  const failure = explainFailure(error, settings.endpoints)
  // Do not give the usual advice to add --request-id, which here would create every row again.
  return failure.remedy.includes('--request-id') ? { ...failure, remedy } : failure
}

/**
 * Counts the outcomes of rows and prints all messages. On a terminal it also shows a progress line.
 */
class Tally {
  readonly counts = { created: 0, existing: 0, refused: 0 }
  /** The fraction of the file that has been read. It is undefined for a pipe. */
  doneShare: number | undefined
  private readonly session: Session

  constructor(session: Session) {
    this.session = session
  }

  note(text: string): void {
    this.replaceLine('')
    this.session.out.note(text.replaceAll(/\p{Cc}/gu, ' '))
  }

  refuse(line: number, fault: string): void {
    this.counts.refused += 1
    this.note(`line ${line}: ${fault}`)
  }

  showProgress(): void {
    const share = this.doneShare === undefined ? '' : `${Math.floor(this.doneShare * 100)}%: `
    this.replaceLine(share + this.summary())
  }

  async finish(failure: Failure | undefined, existedNote: readonly string[]): Promise<void> {
    const { created, existing, refused } = this.counts
    const { out, given } = this.session
    this.replaceLine('')
    // An empty file often means that the export that should have written it has failed.
    if (!failure && created + existing + refused === 0) this.note('warning: the file has no rows')
    if (existing > 0) for (const line of existedNote) this.note(line)
    if (failure === undefined || created + existing + refused > 0) {
      const counts = { createdCount: created, existingCount: existing, refusedCount: refused }
      const isPrinted = await out.printDocument({ ...counts, dryRun: given.dryRun === true })
      if (!isPrinted) out.line(this.summary())
    }
    if (failure !== undefined) reportFailure(failure)
    else if (refused > 0) process.exitCode = exitCodes.failed
  }

  private summary(): string {
    const { created, existing, refused } = this.counts
    if (this.session.given.dryRun) return `${created} valid, ${refused} refused (dry run)`
    return `${created} created, ${existing} existed, ${refused} refused`
  }

  private replaceLine(text: string): void {
    if (process.stderr.isTTY) process.stderr.write(eraseLine + text)
  }
}
