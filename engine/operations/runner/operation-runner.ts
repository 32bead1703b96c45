// Runs long-running operations, such as a bulk cancel or a backup, on the leader of the metadata
// group. Each kind of operation has a step function that does one unit of work, called a page. This
// file handles pacing, checkpoints, cancellation and resumption after a failover.
//   OPERATION-1. An accepted operation eventually ends: a new leader resumes it at the saved
//       cursor.
//   OPERATION-2. A page may run twice, on an old and a new leader or after a crash. Steps are
//       idempotent, so the second run leaves alone the items that the first has already changed.
//   OPERATION-3. Progress is written only if the record's version is unchanged, so a runner stops
//       once another has taken over.
//   OPERATION-4. The keys of a bulk page are saved before its records are changed, and no page
//       starts after a cancellation. So the final counts are correct, whichever runner writes them.
//   OPERATION-5. An operation that waits for room does not count against `underWayMax`.

import { type Clock, pause } from '#base/clock'
import {
  type BegunPage,
  decodeOperation,
  hasEnded,
  isEndedByRunner,
  type OperationKind,
  type OperationMessage,
  type OperationRecord,
} from '#engine/catalog/operation-record'
import type { ResourceStore } from '#engine/catalog/resource-store'
import { memoized } from '#engine/kernel/caches'
import { SchedulerError } from '#engine/kernel/errors'
import { toTimestamp } from '#engine/kernel/wire-time'
import { operationTable } from '#engine/api/request/operation-table'
import { toRichStatus } from '#engine/api/request/status'
import { countAffected, mergeNotes } from '#engine/api/operations/operation-notes'
import { toTransferMessage } from '#engine/api/operations/transfer-view'
import { Checkpoint, putOperation } from './checkpoint.ts'
import { operationLimits } from '#engine/api/operations/operation-limits'
import type { PageResult, OperationSteps } from '#engine/api/operations/operation-page'
import { markCancelled, waitingNote, withoutPageState } from '#engine/api/operations/operation-ends'

/** The delay before a failed page is retried. */
const failureDelayMs = 500
/** A rate-limited operation checks for a cancellation this often while it waits. */
const paceStepMs = 250
/**
 * An operation that has found no room tries again after the first time, so that a small buffer
 * does not slow quick runs down. The time doubles up to the second while it makes no progress.
 */
const roomWaitMsMin = 50
const roomWaitMsMax = 1_000

/**
 * When a runner took an operation up, and how far it had come. The rate is measured from there, so
 * that an operation which had to wait does not make up for the lost time at full speed.
 */
interface RunStart {
  readonly atMs: number
  readonly doneCount: number
}

interface RunnerOptions {
  readonly store: ResourceStore
  readonly clock: Clock
  readonly steps: OperationSteps
  /** Whether this node leads the metadata group and is not stopping. */
  readonly leads: () => boolean
  /** Whether operations of this kind may start now. The others stay as they are. */
  readonly mayStart?: (kind: OperationKind) => boolean
  /** Returns a node whose disk is too full for new work, if there is one. */
  readonly findFullNode?: () => number | undefined
  /** Whether this node is in a peak, in which due tasks go first. */
  readonly isPostponing?: () => boolean
  /** Whether a page's `transfer` may be stored. Releases before 0.9.0 do not know it. */
  readonly storesTransfers?: () => boolean
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

/**
 * Decoding is cached, because every tick visits all operations, including up to a thousand that
 * have ended.
 */
const decodeOnce = memoized(decodeOperation)

export class OperationRunner {
  private readonly options: RunnerOptions
  private readonly underWay = new Set<string>()
  /** The operations in `underWay` that have given up their places (OPERATION-5). */
  private readonly waitingForRoom = new Set<string>()

  constructor(options: RunnerOptions) {
    this.options = options
  }

  /** Starts waiting operations, oldest first, and removes expired ones. */
  startOperations(): void {
    if (!this.options.leads()) return
    const nowMs = this.options.clock.wallMs()
    const records = this.options.store.table.list('operation')
    records.sort((a, b) => a.createdMs - b.createdMs)
    for (const { key, version, updatedMs, value } of records) {
      const { operation, request } = decodeOnce(value)
      if (this.options.mayStart?.(request.kind) === false) continue
      if (this.waitsForDisk(decodeOnce(value))) continue
      if (!hasEnded(operation)) this.begin(key, operation)
      else if (updatedMs + operationLimits.keptMs < nowMs) this.remove(key, version)
    }
  }

  /**
   * A backfill or a rerun creates tasks, so it waits while a disk is full. It gives up its place
   * meanwhile, or a few of them would keep out the purge that makes room for them.
   */
  private waitsForDisk({ request, operation, phase }: OperationRecord): boolean {
    if (operationTable[request.kind].load !== 'adds' || phase === 'count') return false
    return (
      !operation.stopping && !hasEnded(operation) && this.options.findFullNode?.() !== undefined
    )
  }

  private get hasFreePlace(): boolean {
    return this.underWay.size - this.waitingForRoom.size < operationLimits.underWayMax
  }

  private begin(id: string, { stopping }: OperationMessage): void {
    if (this.underWay.has(id) || !(stopping || this.hasFreePlace)) return
    this.underWay.add(id)
    this.run(id)
      .catch((error: unknown) =>
        this.options.warn('an operation was interrupted; it will resume later', {
          id,
          error: String(error),
        }),
      )
      .finally(() => this.underWay.delete(id))
  }

  private remove(key: string, version: number): void {
    if (this.underWay.has(key)) return
    this.underWay.add(key)
    putOperation(this.options, { id: key, version })
      .catch(() => {
        // The next call of startOperations tries again.
      })
      .finally(() => this.underWay.delete(key))
  }

  private async run(id: string): Promise<void> {
    const checkpoint = Checkpoint.open(this.options, id)
    if (checkpoint === undefined) return
    // Save the RUNNING state before changing anything. CancelOperation ends a PENDING operation
    // without waiting for the runner, on the assumption that nothing has been changed.
    const { operation, request } = checkpoint.record
    if (operation.state === 'OPERATION_STATE_PENDING' && isEndedByRunner(request)) {
      const state = 'OPERATION_STATE_RUNNING'
      await checkpoint.write({ ...checkpoint.record, operation: { ...operation, state } })
    }
    let start = this.markStart(checkpoint.record)
    let failedPages = 0
    /** The current wait for room, or 0 if the last page has found room. */
    let roomWaitMs = 0
    let saved = checkpoint.record
    while (checkpoint.isOurs() && this.options.leads()) {
      const startedMs = this.options.clock.monotonicMs()
      try {
        const page = await this.runPage(checkpoint, roomWaitMs > 0)
        const hasMoved = page.record.cursor !== checkpoint.record.cursor
        roomWaitMs = page.waitsForRoom ? computeRoomWaitMs(hasMoved ? 0 : roomWaitMs) : 0
        checkpoint.record = page.record
        failedPages = 0
      } catch (error) {
        if (error instanceof PageRefused) continue
        if (!isOutage(error)) failedPages += 1
        if (!isPermanentError(error) && failedPages <= operationLimits.pageFailuresMax) {
          await pause(this.options.clock, failureDelayMs)
          continue
        }
        const failed = markFailed(checkpoint.record.operation, error, this.options.clock.wallMs())
        checkpoint.record = { ...checkpoint.record, operation: failed, begun: undefined }
      }
      const { record } = checkpoint
      const paceMs = this.paceMs(record, start, startedMs)
      const waitMs = Math.max(paceMs, this.chooseRestMs(record), roomWaitMs)
      const isDue = startedMs + waitMs - checkpoint.writtenAtMs >= operationLimits.recordIntervalMs
      if (hasEnded(record.operation) || this.waitsForDisk(record))
        return await checkpoint.write(record)
      // What a count has found is saved before the first change. Otherwise the next runner would
      // count again, and leave the changes so far out of its totals and its maximum.
      const hasFindings = record.phase !== saved.phase && record.request !== saved.request
      if ((isDue || hasFindings) && record !== saved) {
        await checkpoint.write(record)
        saved = record
      }
      if (roomWaitMs === 0) await this.wait(checkpoint, waitMs)
      else {
        await this.waitWithoutPlace(id, checkpoint, waitMs)
        start = this.markStart(record)
      }
    }
  }

  private markStart({ operation }: OperationRecord): RunStart {
    return { atMs: this.options.clock.wallMs(), doneCount: Number(operation.succeededCount) }
  }

  /**
   * A backfill of slow runs waits for hours, and one in a paused queue until somebody resumes it.
   * If they kept their places, four of them would keep out every backup and bulk cancel.
   */
  private async waitWithoutPlace(id: string, checkpoint: Checkpoint, ms: number): Promise<void> {
    this.waitingForRoom.add(id)
    await this.wait(checkpoint, ms)
    while (!this.hasFreePlace && this.mayGoOn(checkpoint)) await this.wait(checkpoint, paceStepMs)
    this.waitingForRoom.delete(id)
  }

  private mayGoOn(checkpoint: Checkpoint): boolean {
    return this.options.leads() && checkpoint.isOurs() && !checkpoint.isStopping
  }

  private async runPage(
    checkpoint: Checkpoint,
    hasWaited: boolean,
  ): Promise<{ readonly record: OperationRecord; readonly waitsForRoom: boolean }> {
    const { record } = checkpoint
    const { request, cursor, begun } = record
    if (checkpoint.isStopping && begun === undefined) {
      const operation = markCancelled(record.operation, this.options.clock.wallMs())
      return { record: { ...record, operation }, waitsForRoom: false }
    }
    const step = this.options.steps[request.kind]
    if (step === undefined) {
      throw new SchedulerError('UNIMPLEMENTED', `this node can not do ${request.kind}`)
    }
    const onlyCounts = record.phase === 'count'
    const isFast = onlyCounts || request.maxPerSecond === 0
    const perSecond = isFast ? Infinity : Math.ceil(request.maxPerSecond)
    const limit = Math.min(perSecond, operationLimits.pageMax)
    const { pageTimeoutMs: timeoutMs } = operationLimits
    const begin = async (page: BegunPage): Promise<void> => {
      const mayBegin = checkpoint.isOurs() && !checkpoint.isStopping
      if (!mayBegin || !(await checkpoint.tryWrite({ ...record, begun: page }))) {
        throw new PageRefused()
      }
    }
    const { operationId } = record.operation
    const options = { operationId, onlyCounts, limit, timeoutMs, hasWaited, begun, begin }
    const succeededCount = Number(record.operation.succeededCount)
    const page = await step(request, cursor, { ...options, succeededCount })
    const { waitsForRoom = false } = page
    // A wait must neither fill the metadata log nor look like progress.
    if (waitsForRoom && hasWaited && page.cursor === cursor) return { record, waitsForRoom }
    const known = this.options.storesTransfers?.() ? page : { ...page, transfer: undefined }
    const nowMs = this.options.clock.wallMs()
    // An undo finds its work in progress by the request object, so that must stay the same.
    const updated = page.details === undefined ? request : { ...request, details: page.details }
    const next = { ...record, request: updated, begun: undefined }
    return { record: applyPageResult(next, known, nowMs), waitsForRoom }
  }

  /** Operations rest between their pages in a peak, unless they may be meant to end it. */
  private chooseRestMs({ request }: OperationRecord): number {
    return this.options.isPostponing?.() === true &&
      operationTable[request.kind].load !== 'relieves'
      ? paceStepMs
      : 0
  }

  /** Computes the wait that keeps the operation within `max_per_second`. */
  private paceMs(
    { request, operation, phase }: OperationRecord,
    start: RunStart,
    startedMs: number,
  ): number {
    if (request.maxPerSecond === 0 || phase === 'count') return 0
    const doneCount = Number(operation.succeededCount) - start.doneCount
    const earliestMs = start.atMs + (doneCount / request.maxPerSecond) * 1_000
    const waitMs = Math.min(earliestMs - this.options.clock.wallMs(), 60_000)
    // Skip a wait that is no longer than the last page took, which began at `startedMs`. The
    // average rate still holds, because each wait is computed from the start of the run.
    return waitMs > this.options.clock.monotonicMs() - startedMs ? waitMs : 0
  }

  /** Sleeps for `waitMs`, or until the operation is cancelled or this runner loses it. */
  private async wait(checkpoint: Checkpoint, waitMs: number): Promise<void> {
    const { clock } = this.options
    const untilMs = clock.monotonicMs() + waitMs
    for (let leftMs = waitMs; leftMs > 0;) {
      if (!this.mayGoOn(checkpoint)) return
      await pause(clock, Math.min(leftMs, paceStepMs))
      leftMs = Math.min(leftMs - paceStepMs, untilMs - clock.monotonicMs())
    }
  }
}

function computeRoomWaitMs(lastWaitMs: number): number {
  return Math.min(Math.max(2 * lastWaitMs, roomWaitMsMin), roomWaitMsMax)
}

/** Thrown if the operation was cancelled or taken over while a page was being listed. */
class PageRefused extends Error {}

/** Returns the operation's record with a page's result added to its counts and its cursor. */
function applyPageResult(
  record: OperationRecord,
  page: PageResult,
  nowMs: number,
): OperationRecord {
  const { request, phase } = record
  const plus = (count: string | number, more: number): string => String(Number(count) + more)
  const updateTime = toTimestamp(nowMs)
  const { failures, totalCount, succeededCount, unchangedCount, failedCount } = record.operation
  const before = withoutPageState(record.operation)
  const { scanned, detail = before.detail } = page
  const scannedBefore = record.cursor === '' ? 0 : (record.operation.scannedCount ?? 0)
  const running: OperationMessage = {
    ...before,
    ...(page.transfer && { transfer: toTransferMessage(page.transfer) }),
    ...(scanned !== undefined && { scannedCount: plus(scannedBefore, scanned) }),
    state: 'OPERATION_STATE_RUNNING',
    updateTime,
    detail: page.waitsForRoom === true ? detail + waitingNote : detail,
    // The notes of the count are dropped when the changes begin, which note the same again.
    notes: mergeNotes(record.cursor === '' ? [] : record.operation.notes, page.notes),
  }
  if (phase === 'count') {
    const total = plus(totalCount, page.succeeded)
    const operation = { ...running, totalCount: total }
    if (page.cursor !== undefined) return { ...record, operation, cursor: page.cursor }
    return finishCounting({ ...record, operation }, nowMs)
  }
  const operation: OperationMessage = {
    ...running,
    succeededCount: plus(succeededCount, page.succeeded),
    unchangedCount: plus(unchangedCount, page.unchanged),
    failedCount: plus(failedCount, page.failures.length),
    failures: [...failures, ...page.failures].slice(0, operationLimits.failuresKeptMax),
  }
  if (page.cursor !== undefined) return { ...record, operation, cursor: page.cursor }
  return { request, phase, cursor: '', operation: markSucceeded(operation, nowMs) }
}

/**
 * Returns whether the error is permanent and would occur on every node. Internal errors are not:
 * damaged data or a bug may affect only one node, which then stops, while another replica still has
 * the data.
 */
function isPermanentError(error: unknown): boolean {
  if (!(error instanceof SchedulerError)) return false
  return error.tryAgain === 'no' && error.code !== 'INTERNAL'
}

/** Returns whether the error is temporary. An accepted operation must outlast such errors. */
function isOutage(error: unknown): boolean {
  return error instanceof SchedulerError && error.tryAgain !== 'no'
}

/**
 * Ends the counting phase. A dry run succeeds here, an operation that exceeds `max_affected` fails,
 * and any other operation proceeds to make its changes.
 */
function finishCounting(record: OperationRecord, nowMs: number): OperationRecord {
  const { request, operation } = record
  const { totalCount } = operation
  const affectedCount = countAffected(operation)
  const isExcess = request.maxAffected > 0 && affectedCount > request.maxAffected
  if (request.dryRun) {
    const excess = `; it would be refused: more than max_affected (${request.maxAffected})`
    const detail = operation.detail + (isExcess ? excess : '')
    const dry = { ...operation, detail, succeededCount: totalCount }
    return { ...record, operation: markSucceeded(dry, nowMs) }
  }
  if (isExcess) {
    const error = new SchedulerError(
      'RESOURCE_BUSY',
      `${affectedCount} would be changed, more than max_affected (${request.maxAffected}): ` +
        'nothing was changed; narrow the filter or raise the bound',
    )
    return { ...record, operation: markFailed(operation, error, nowMs) }
  }
  return { ...record, phase: 'change', cursor: '' }
}

function markSucceeded(operation: OperationMessage, nowMs: number): OperationMessage {
  const endTime = toTimestamp(nowMs)
  return { ...operation, state: 'OPERATION_STATE_SUCCEEDED', endTime }
}

function markFailed(operation: OperationMessage, error: unknown, nowMs: number): OperationMessage {
  const { code, message } = toRichStatus(error)
  const endTime = toTimestamp(nowMs)
  const status = { code, message, details: [] }
  return { ...withoutPageState(operation), state: 'OPERATION_STATE_FAILED', endTime, error: status }
}
