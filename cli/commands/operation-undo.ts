// `schedctl op undo` takes back one bulk cancel, bulk delete or purge. Removed records come from
// the archive, which this machine reads. Cancelled tasks are then made to wait again by the
// cluster, so a cancel can be undone without any backup while its tasks are still retained.

import type { Operation__Output as Operation } from '#proto'
import { findOperationWords } from '#proto/fields'
import { spanToMs } from '../input/times.ts'
import { parseBulkOptions } from '../options/bulk.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { errorMessage, UsageError } from '../process/failure.ts'
import { command, type Options } from '../session/command.ts'
import { followOperation, isOver } from '../session/operation-wait.ts'
import type { Session } from '../session/session.ts'
import type { UndeleteRun, Verdict } from '../undelete/undelete-run.ts'
import { archiveOptions, reportUndelete, withArchive } from './archive-access.ts'

const undoOptions = {
  '--dry-run': 'only show what would come back',
  '--rerun': 'also bring back tasks whose work may have been done',
  '--rate <per second>': 'maximum number of cancelled tasks that come back per second',
  '--no-archive': 'undo a cancel only for the tasks whose records the cluster still has',
  ...archiveOptions,
}

type UndoOptions = Options<typeof undoOptions>

export const undoCommand = command({
  usage: 'undo <id>',
  summary: 'bring back what a bulk cancel, a bulk delete or a purge has removed',
  options: undoOptions,
  examples: ['op undo op-jxiv32pvhg --dry-run'],
  notes:
    'Overdue tasks run at once, unless you pause their queue first. Undoing a\n' +
    'delete needs continuous backup. Running it again repeats nothing.',
  async run(session, options, operationId) {
    const operation = (await session.call('GetOperation', { operationId })).operation as Operation
    assertUndoable(operation)
    const effect = findOperationWords(operation.kind).undoes
    if (effect === 'cancel') return await undoCancel(session, operation, options)
    if (options.archive === false) {
      const why = 'only the archive has the deleted records'
      throw new UsageError('--no-archive cannot undo a delete', why, 'leave it out')
    }
    if (options.rate !== undefined) {
      const why = 'deleted records come back all at once'
      throw new UsageError('--rate cannot pace the undo of a delete', why, 'leave it out')
    }
    const isOfSchedules = operation.kind === 'OPERATION_KIND_DELETE_SCHEDULES'
    await reportUndelete(
      session,
      isOfSchedules ? 'schedule' : 'task',
      toOrder(operation, options),
      (run) => undoDelete(run, operation, options),
    )
  },
})

function assertUndoable(operation: Operation): void {
  const { operationId: id, kind, dryRun, detail } = operation
  const what = `operation/${id} cannot be undone`
  if (dryRun || findOperationWords(kind).undoes === null) {
    const remedy = '"schedctl op list" shows the bulk cancels, bulk deletes and purges'
    throw new UsageError(what, dryRun ? 'it was a dry run' : `it ${detail}`, remedy)
  }
  if (isOver(operation)) return
  throw new UsageError(`${what} yet`, 'it is under way', `stop it with "schedctl op cancel ${id}"`)
}

function toOrder({ namespace, createTime }: Operation, options: UndoOptions) {
  return { ...options, namespace, atMs: spanToMs(createTime) }
}

async function* undoDelete(
  run: UndeleteRun,
  { operationId, namespace, succeededCount }: Operation,
  { rerun = false }: UndoOptions,
): AsyncGenerator<readonly Verdict[]> {
  const { undeleteRecords } = await import('../undelete/undelete-records.ts')
  const { readPresent } = await import('../undelete/undelete-run.ts')
  const { undeleteSchedules } = await import('../undelete/undelete-schedules.ts')
  const { moment, session, remarks } = run
  const found = await moment.findRemovedBy(operationId, namespace, await readPresent(session))
  yield* undeleteSchedules(run, found.schedules, { pauses: false })
  yield* undeleteRecords(run, moment.listRecords(found.taskKeys, rerun))
  for (const id of found.cancellingOperations) {
    remarks.add(`Operation ${id} had cancelled some of them; "schedctl op undo ${id}" undoes that.`)
  }
  const missingCount = Number(succeededCount) - found.taskKeys.size - found.schedules.length
  if (missingCount <= 0) return
  remarks.add(
    `${missingCount} of the ${succeededCount} deleted records were left out. They have been back ` +
      'since, or the archive does not name the operation, as before an upgrade is finalized. ' +
      '"schedctl backup undelete" selects by time instead.',
  )
}

async function undoCancel(session: Session, operation: Operation, options: UndoOptions) {
  const { operationId: cancelledBy, namespace, succeededCount } = operation
  const { rerun = false } = options
  const request = { namespace, cancelledBy, rerun, options: parseBulkOptions(options) }
  session.out.note(`operation/${cancelledBy} has cancelled ${succeededCount} tasks`)
  await warnOfLaterCancels(session, operation)
  if (options.archive !== false) await undeleteCancelled(session, operation, options)
  await followOperation(session, await session.call('UncancelTasks', request), { wait: true })
}

/** A later bulk cancel has passed over these tasks, although its caller may have meant them too. */
async function warnOfLaterCancels({ call, out }: Session, { namespace, createTime }: Operation) {
  const request = { namespace, kinds: ['OPERATION_KIND_CANCEL_TASKS' as const] }
  for (const later of (await call('ListOperations', request)).operations) {
    if (later.dryRun || spanToMs(later.createTime) <= spanToMs(createTime)) continue
    const name = `operation/${later.operationId} (${later.selection || 'all tasks'})`
    out.note(`warning: the later cancel ${name} does not cover the tasks that come back`)
  }
}

/** Puts back the cancelled tasks that have been deleted since, or whose retention has passed. */
async function undeleteCancelled(session: Session, operation: Operation, options: UndoOptions) {
  const { out } = session
  const { operationId, namespace } = operation
  const { NoArchiveError } = (await import('#engine')).backupTools
  const { undeleteRecords } = await import('../undelete/undelete-records.ts')
  const { readPresent } = await import('../undelete/undelete-run.ts')
  const undelete = async (run: UndeleteRun): Promise<void> => {
    const found = await run.moment.findRemovedBy(operationId, namespace, await readPresent(session))
    const records = run.moment.listRecords(found.taskKeys, options.rerun === true)
    let count = 0
    for await (const verdicts of undeleteRecords(run, records)) {
      count += verdicts.filter(({ result }) => result === 'undeleted').length
      for (const { id, result, detail } of verdicts) {
        if (result === 'undeleted' || result === 'exists') continue
        out.note(`task/${id} stays deleted: ${detail}`)
        process.exitCode = exitCodes.failed
      }
    }
    const outcome = run.isDryRun ? 'would be put back too, and are not counted below' : 'put back'
    if (count > 0) out.note(`${count} removed records ${outcome}`)
  }
  try {
    await withArchive(session, toOrder(operation, options), undelete)
  } catch (error) {
    if (error instanceof NoArchiveError) {
      return out.note(`only tasks whose records are still kept can come back: ${error.message}`)
    }
    const { SchedulerError } = await import('#sdk')
    if (error instanceof SchedulerError && error.code !== 'PERMISSION_DENIED') throw error
    const fix = error instanceof UsageError ? error.remedy : 'fix that'
    const remedy = `${fix}, or give --no-archive for the tasks whose records are still kept`
    throw new UsageError('the archive cannot be used', errorMessage(error), remedy)
  }
}
