// Builds the step function of a bulk operation on tasks or schedules, such as a bulk cancel. The
// operation runner calls the step repeatedly. Each call changes one page of records in one shard
// and counts the outcomes, until all shards have been visited.

import type { RaftGroupId } from '#base/brand'
import type { BegunPage, OperationRequest } from '#engine/catalog/operation-record'
import { type ErrorCode, SchedulerError } from '#engine/kernel/errors'
import type { Command } from '#machine'
import { apiLimits } from '#proto'
import type { ShardContext } from '#engine/api/request/context'
import { toGroupError } from '#engine/api/request/group-refusals'
import { deadlineOf, buildWriteRequest } from '#engine/api/request/shard-calls'
import { addNote } from '#engine/api/operations/operation-notes'
import type {
  OperationStep,
  PageResult,
  BulkPage,
  Listed,
} from '#engine/api/operations/operation-page'

/**
 * Builds the command that changes a record, or returns undefined if it needs no change. A page may
 * run twice after a failover (OPERATION-2), so the command must be refused or change nothing the
 * second time.
 */
export type CommandFor<R> = (
  record: R,
  request: OperationRequest,
  nowMs: number,
) => KeyedCommand | undefined

/** How an operation finds, reads and changes the records of one shard. */
export interface BulkKind<R> {
  readonly commandFor: CommandFor<R>
  readonly list: (page: BulkPage) => Promise<Listed<R>>
  readonly read: (page: BulkPage, keys: readonly string[]) => Promise<readonly (R | undefined)[]>
  /** Adds notes about the records that a dry run has counted to the page's tally. */
  readonly noteCounted?: (page: BulkPage, records: readonly R[], nowMs: number) => void
  /** Changes the records and adds the outcomes to the page's tally. */
  readonly change: (page: BulkPage, records: readonly R[]) => Promise<void>
  /**
   * Returns whether the change has been applied to the record, which is undefined if it has been
   * deleted. By default a record counts as changed if its version differs from the listed version.
   */
  readonly isDone?: ((record: R | undefined, listedVersion: number) => boolean) | undefined
}

interface Versioned {
  readonly key: string
  readonly version: number
}

type KeyedCommand = Extract<Command, { readonly key: string }>

/** How long a shard remembers a deleted record, in case the page runs twice (OPERATION-2). */
export const deletionMemory = { memoryMs: 60_000, creationMemoryMs: apiLimits.creationMemoryMs }

const bulkCommandBytes = 256

/** These errors mean that the record is gone or needs no change, so they are not failures. */
const harmlessCodes: readonly ErrorCode[] = [
  'TASK_ENDED',
  'TASK_NOT_FOUND',
  'TASK_NOT_ENDED',
  'TASK_NOT_FAILED',
  'SCHEDULE_NOT_FOUND',
]

export function bulkStep<R extends Versioned>(
  context: ShardContext,
  kind: BulkKind<R>,
): OperationStep {
  return stepThroughShards(context, (page) =>
    page.begun ? finishInterruptedPage(kind, page, page.begun) : processPage(context, kind, page),
  )
}

/**
 * Builds a step that visits one shard after another. `process` returns the id after which the next
 * page starts, or null at the end of a shard.
 */
export function stepThroughShards(
  context: ShardContext,
  process: (page: BulkPage) => Promise<string | null>,
): OperationStep {
  return async (request, cursor, options) => {
    // The stored cursor is `shard afterId`, or '' at the start.
    const space = cursor.indexOf(' ')
    const shard = (cursor === '' ? 1 : Number(cursor.slice(0, space))) as RaftGroupId
    const tally = { succeeded: 0, unchanged: 0, failures: [] }
    if (shard > context.shardCount()) return { ...tally, cursor: undefined }
    const deadlineMs = deadlineOf(context, options)
    const page = { ...options, request, shard, afterId: cursor.slice(space + 1), deadlineMs, tally }
    const nextAfterId = await process(page)
    if (nextAfterId !== null) return { ...tally, cursor: `${shard} ${nextAfterId}` }
    return { ...tally, cursor: shard < context.shardCount() ? `${shard + 1} ` : undefined }
  }
}

/**
 * Lists and changes one page. Returns the id after which the next page starts, or null if the shard
 * has no more records.
 */
async function processPage<R extends Versioned>(
  { clock }: ShardContext,
  kind: BulkKind<R>,
  page: BulkPage,
): Promise<string | null> {
  const { records, skipped = 0, nextAfterId = null } = await kind.list(page)
  const nowMs = clock.wallMs()
  const wanted = records.filter((record) => kind.commandFor(record, page.request, nowMs))
  const unchanged = skipped + records.length - wanted.length
  page.tally.unchanged += unchanged
  if (page.onlyCounts) page.tally.succeeded += wanted.length
  if (page.request.dryRun) kind.noteCounted?.(page, wanted, nowMs)
  if (page.onlyCounts || wanted.length === 0) return nextAfterId
  const versions = wanted.map(({ key, version }) => [key, version] as const)
  const { notes } = page.tally
  const begun = { records: versions, unchanged, nextAfterId, ...(notes && { notes }) }
  await page.begin?.(begun)
  try {
    await kind.change(page, wanted)
    return nextAfterId
  } catch (error) {
    if (!(error instanceof SchedulerError) || error.code !== 'OUTCOME_UNKNOWN') throw error
    // Use a new deadline, because the page's deadline has usually passed by now.
    return await finishInterruptedPage(
      kind,
      { ...page, deadlineMs: clock.monotonicMs() + page.timeoutMs },
      begun,
    )
  }
}

/**
 * Finishes a page whose write has an unknown outcome, using the keys that were saved before that
 * write (OPERATION-4). Listing the page again would miss records that were changed and no longer
 * match the filter. Successes are counted by reading the records after the second write, because
 * the first write may commit as late as just before the second.
 */
async function finishInterruptedPage<R extends Versioned>(
  kind: BulkKind<R>,
  page: BulkPage,
  begun: BegunPage,
): Promise<string | null> {
  const { left } = await readPageProgress(kind, page, begun)
  const { tally } = page
  tally.failures.length = 0
  if (begun.notes !== undefined) tally.notes = begun.notes
  await kind.change(page, left)
  tally.succeeded = (await readPageProgress(kind, page, begun)).doneCount
  const othersCount = begun.records.length - tally.succeeded - tally.failures.length
  tally.unchanged = begun.unchanged + Math.max(0, othersCount)
  return begun.nextAfterId
}

async function readPageProgress<R extends Versioned>(
  { read, isDone = hasNewVersion }: BulkKind<R>,
  page: BulkPage,
  { records }: BegunPage,
): Promise<{ readonly doneCount: number; readonly left: R[] }> {
  const keys = records.map(([key]) => key)
  const now = await read(page, keys)
  const notDone = now.filter((record, at) => !isDone(record, records[at]?.[1] ?? 0))
  const left = notDone.filter((record) => record !== undefined)
  return { doneCount: now.length - notDone.length, left }
}

function hasNewVersion(record: Versioned | undefined, listedVersion: number): boolean {
  return record !== undefined && record.version !== listedVersion
}

export const isDeleted = (record: Versioned | undefined): boolean => record === undefined

/**
 * Changes the records and tallies the outcomes. Records with a version conflict are not tallied,
 * and their keys are returned.
 */
export async function changeRecords<R>(
  { router, clock }: ShardContext,
  { tally, request, shard, deadlineMs, operationId }: BulkPage,
  records: readonly R[],
  commandFor: CommandFor<R>,
): Promise<string[]> {
  const nowMs = clock.wallMs()
  const commands = records.flatMap((record) => commandFor(record, request, nowMs) ?? [])
  tally.unchanged += records.length - commands.length
  if (commands.length === 0) return []
  const named = commands.map((command) => withOperation(command, operationId))
  const write = buildWriteRequest(named, commands.length * bulkCommandBytes)
  const { outcomes, isResent } = await router.call(shard, 'write', write, deadlineMs)
  // The outcomes of a resent write do not show what the first write changed.
  if (isResent) throw new SchedulerError('OUTCOME_UNKNOWN', 'the first reply to a page was lost')
  const conflicts: string[] = []
  for (const [i, { key }] of commands.entries()) {
    const outcome = outcomes[i]
    if (outcome === undefined) throw new SchedulerError('INTERNAL', 'a command has no outcome')
    if (outcome.ok)
      for (const run of outcome.signalledRuns ?? []) addNote(tally, 'SIGNALS_DROPPED', run)
    if (outcome.ok && !outcome.repeated) tally.succeeded += 1
    else if (outcome.ok || harmlessCodes.some((code) => code === outcome.code)) tally.unchanged += 1
    else if (outcome.code === 'VERSION_MISMATCH') conflicts.push(key)
    else
      tally.failures.push(
        buildFailure(key, toGroupError(outcome, key)?.message ?? `it was refused: ${outcome.code}`),
      )
  }
  return conflicts
}

function withOperation(command: Command, operation: string | undefined): Command {
  const { type } = command
  const isUndoable = type === 'CancelTask' || type === 'DeleteTask' || type === 'RemoveSchedule'
  return isUndoable && operation !== undefined ? { ...command, operation } : command
}

export function buildFailure(resourceId: string, message: string): PageResult['failures'][number] {
  return { resourceId, error: { code: 9, message, details: [] } }
}

export function reasonOf({ details }: OperationRequest): string {
  return typeof details['reason'] === 'string' ? details['reason'] : ''
}
