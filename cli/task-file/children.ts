// `schedctl group add --file` adds one child task to a group for each row of a file. Children are
// identified by name, so running the command again creates no duplicates.
//   TASKFILE-2. The group is sealed only if every row of the file is in it. Otherwise its parent
//       would report on a part of the work as if it were all.

import { type RequestOf, SchedulerError } from '#sdk'
import { exitCodes } from '../process/exit-codes.ts'
import { UsageError } from '../process/failure.ts'
import type { Session } from '../session/session.ts'
import { parseCommaList } from '../input/values.ts'
import { normalizeColumnName } from './columns.ts'
import { type FileOptions, sendFile } from './create-tasks.ts'
import {
  parseBooleanCell,
  isBlank,
  type RowTask,
  parseTextCell,
  duplicateColumnError,
} from './row-task.ts'
import type { Cells } from './rows.ts'
import { takeFirstBatch, type Outcome } from './send.ts'

type Request = RequestOf<'AddChildren'>
type Child = NonNullable<Request['children']>[number]

/** The options of `group add`, apart from those that define the children's tasks. */
export interface Addition {
  readonly parent: Pick<Request, 'taskId' | 'leaseToken' | 'policy'>
  /** The defaults for each child, which a row can override. */
  readonly child: Child
  readonly seal: boolean
}

interface RowChild {
  readonly child: Child
  readonly roughBytes: number
}

const ownColumns = ['name', 'after', 'run-if-failed']

export async function addFromFile(
  session: Session,
  file: string,
  options: FileOptions,
  { parent, child, seal }: Addition,
): Promise<void> {
  const { call, out, namespace } = session
  const request = { ...parent, namespace }
  const isWhole = await sendFile<RowChild>(session, file, options, {
    ownColumns,
    existedNote: ['existed: the group has a child with that name, which stays as it is'],
    checkHeader(names) {
      if (!names.map(normalizeColumnName).includes('name'))
        throw missingNameError('there is no column "name"')
    },
    itemOf: (task, cells) => buildChild(task, cells, child),
    sendSome: (rows) => add(session, request, takeFirstBatch(rows)),
  })
  if (!seal) return
  if (isWhole) {
    await call('AddChildren', { ...request, seal })
    return out.note(`task/${parent.taskId} sealed`)
  }
  out.note('not sealed by this run: repeat it with the whole file, or use "group seal"')
  process.exitCode ||= exitCodes.failed
}

const missingNameError = (what: string): UsageError =>
  new UsageError(what, "a child's id is derived from its name", 'name each after what it works on')

function buildChild({ task, roughBytes }: RowTask, cells: Cells, defaults: Child): RowChild {
  const [name, after, runIfFailed] = ownColumns.map((own) => {
    const [one, other] = cells.filter(
      ([at, value]) => normalizeColumnName(at) === normalizeColumnName(own) && !isBlank(value),
    )
    if (one && other) throw duplicateColumnError(one[0], other[0])
    return one?.[1]
  })
  if (name === undefined) throw missingNameError('it has no name')
  const link = { ...defaults, name: parseTextCell('name', name) }
  if (Array.isArray(after)) link.after = after.map((one) => parseTextCell('after', one))
  else if (after !== undefined) link.after = parseCommaList(parseTextCell('after', after), 'after')
  if (runIfFailed !== undefined) link.runIfFailed = parseBooleanCell('run-if-failed', runIfFailed)
  else if (link.after?.length === 0) link.runIfFailed = false
  const linkBytes = Buffer.byteLength(JSON.stringify(link))
  return { child: { ...link, task }, roughBytes: roughBytes + linkBytes }
}

/**
 * Adds the rows as children. A call adds all or none, so a refused batch is split in half until the
 * bad rows are isolated. The order is preserved, because `after` refers to earlier rows.
 */
async function add(session: Session, to: Request, rows: readonly RowChild[]): Promise<Outcome[]> {
  try {
    const children = rows.map(({ child }) => child)
    const { addedCount } = await session.call('AddChildren', { ...to, children })
    // The response does not say which children are new. That is fine, since only counts are shown.
    return rows.map((_, at) => (at < addedCount ? 'created' : 'existing'))
  } catch (error) {
    if (!isFaultOfRows(error)) throw error
    if (rows.length === 1) return [error]
    const half = rows.length >> 1
    const first = await add(session, to, rows.slice(0, half))
    return [...first, ...(await add(session, to, rows.slice(half)))]
  }
}

function isFaultOfRows(error: unknown): error is SchedulerError {
  if (!(error instanceof SchedulerError) || error.violations.length === 0) return false
  return error.violations.every(({ field }) => field.startsWith('children['))
}
