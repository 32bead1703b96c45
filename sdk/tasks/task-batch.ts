// Sends new tasks to the cluster in batches. It splits them by leader and size, and retries
// transient failures. Each task is an entry, which is settled when its caller is given a result.
//   CLIENT-6. Every entry is settled exactly once, by its own result.
//   CLIENT-7. An entry keeps its request id and its task id over all its tries.
//   CLIENT-19. A queue that is draining or full never causes tasks of other queues to fail.

import type {
  BatchCreateTasksResponse__Output,
  Task as WireTask,
  Task__Output,
} from '../../proto/index.ts'
import type { BatchResult } from '../calls/client-types.ts'
import type { Cluster } from '../calls/cluster.ts'
import type { Connection } from '../calls/connection.ts'
import {
  convertItemError,
  finalError,
  isQuotaError,
  isTimeout,
  SchedulerError,
  withRequestId,
} from '../base/errors.ts'
import { taskOf } from '../generated/from-wire.ts'
import { methodOf } from '../calls/methods.ts'
import type { ClientSettings } from '../calls/options.ts'
import { type Batch, type Failure, RequestMerger, type Sent } from './request-merger.ts'
import { type Budget, leftMs, pause } from '../calls/call-retry-state.ts'
import { attemptTimeoutMs, decideRetry } from '../calls/call-retry-policy.ts'
import { partsPerSlot } from '../calls/slots.ts'
import { estimateTaskBytes } from './task-codec.ts'
import { extractWarnings } from '../base/warnings.ts'
import { msOf } from '../base/wire-values.ts'

export interface Created {
  readonly taskId: string
  /** Whether an earlier call with the same request id had already created the task. */
  readonly existing: boolean
  /** The created task, or null if the caller did not ask for it. */
  readonly task: Task__Output | null
}

export interface Entry {
  readonly wire: WireTask & { readonly taskId: string }
  readonly namespace: string
  /**
   * Each entry has its own request id, because a retry may put it into another batch (CLIENT-7).
   */
  readonly requestId: string
  readonly bytes: number
  /** The prefix of its fields in the caller's request: `task.`, `tasks[3].`. */
  readonly path: string
  isSettled: boolean
  /** The error of an earlier attempt that may have been applied. */
  maybeDone: SchedulerError | undefined
  /** `throttleMs` is this task's share of the wait that an overloaded cluster asks for. */
  succeed(created: Created, throttleMs: number): void
  fail(error: SchedulerError): void
}

type EntryBatch = Batch<Entry>
type Failed = Failure<Entry>

interface Tries {
  /** The number of attempts that have failed so far. */
  readonly failed: number
  /** The number of those attempts that timed out. */
  readonly timedOut: number
  readonly onTried?: () => void
}

export interface BatchOptions {
  readonly budget: Budget
  readonly returnTasks: boolean
  /**
   * Whether first attempts may be merged with the requests of other calls in this event-loop turn.
   */
  readonly mayShare?: boolean
  /** Whether tasks that exceed a quota are retried. Defaults to true. */
  readonly waitForQuota?: boolean
  /** Called once, when all first attempts have ended; retries may still be running. */
  readonly onFirstTried?: () => void
}

export class TaskBatches {
  private readonly cluster: Cluster
  private readonly settings: ClientSettings
  private readonly merger: RequestMerger<Entry>

  constructor(cluster: Cluster, settings: ClientSettings) {
    this.cluster = cluster
    this.settings = settings
    this.merger = new RequestMerger(settings.limits)
  }

  /** Resolves when every entry is settled. Never rejects. */
  async write(entries: readonly Entry[], options: BatchOptions): Promise<void> {
    const { onFirstTried } = options
    const groups = this.split(entries, false)
    let openCount = groups.length
    if (openCount === 0) onFirstTried?.()
    const onTried = (): void => {
      openCount -= 1
      if (openCount === 0) onFirstTried?.()
    }
    const tries = { failed: 0, timedOut: 0, onTried }
    await Promise.all(groups.map((group) => this.writeBatch(group, options, tries)))
  }

  private async writeBatch(group: EntryBatch, options: BatchOptions, tries: Tries): Promise<void> {
    const { connection } = group
    const parts = this.computeSlotParts(group)
    const waiting = connection.batchSlots.acquire(parts, tries.failed > 0)
    if (waiting !== undefined) {
      await waiting
      if (this.hasMoved(group) && leftMs(options.budget) > 0) {
        connection.batchSlots.release(parts)
        tries.onTried?.()
        await this.writeAgain(group.entries, options, tries)
        return
      }
    }
    const send = (batch: EntryBatch): Promise<Sent<Entry>> =>
      this.send(batch, options, tries.timedOut)
    const isShared = tries.failed === 0 && this.mayShare(options)
    const { returnTasks } = options
    const sent = await (isShared ? this.merger.send(group, { returnTasks, send }) : send(group))
    const { failures, spared } = separateFailures(group, sent)
    connection.batchSlots.release(parts)
    tries.onTried?.()
    if (failures.length === 0) return
    await Promise.all([
      this.retryFailures(failures, connection, { options, tries }),
      this.writeAgain(spared, options, tries),
    ])
  }

  /**
   * A call with a signal or a short deadline must not share a request, because giving up would
   * cancel the request for the other callers too.
   */
  private mayShare({ mayShare, budget }: BatchOptions): boolean {
    if (mayShare !== true || budget.signal !== undefined) return false
    return leftMs(budget) > this.settings.attemptTimeoutMs
  }

  private async retryFailures(
    failures: readonly Failed[],
    connection: Connection,
    before: { readonly options: BatchOptions; readonly tries: Tries },
  ): Promise<void> {
    const { budget, waitForQuota = true } = before.options
    const failed = before.tries.failed + 1
    const hasTimedOut = failures.some(({ error }) => isTimeout(error))
    const tries = { failed, timedOut: before.tries.timedOut + (hasTimedOut ? 1 : 0) }
    let newLeader = false
    let retryAfterMs = 0
    const rest: Failed[] = []
    for (const failure of failures) {
      const { entry, error } = failure
      const shard = this.cluster.shardOf(entry.namespace, entry.wire.taskId)
      if (this.cluster.learnFromFailure(error, connection, shard)) newLeader = true
      if (error.tryAgain === 'sameRequestId') entry.maybeDone ??= error
      const isFinal = error.tryAgain === 'no' || error.code === 'CANCELLED'
      if (isFinal || (!waitForQuota && isQuotaError(error))) settleFailed(failure)
      else rest.push(failure)
      retryAfterMs = Math.max(retryAfterMs, error.retryAfterMs)
    }
    if (rest.length === 0) return
    const decision = decideRetry(
      this.settings.retry,
      { tryAgain: 'sameRequestId', retryAfterMs, newLeader },
      { count: failed, repeatable: true, leftMs: leftMs(budget), random: Math.random() },
    )
    if (decision.type === 'giveUp') {
      for (const failure of rest) settleFailed(failure)
      return
    }
    try {
      await pause(decision.afterMs, budget, true)
    } catch (error) {
      for (const { entry } of rest) settleWith(entry, error as SchedulerError)
      return
    }
    const again = rest.map(({ entry }) => entry)
    await this.writeAgain(again, before.options, tries)
  }

  private async writeAgain(
    entries: readonly Entry[],
    options: BatchOptions,
    { failed, timedOut }: Tries,
  ): Promise<void> {
    const open = entries.filter((entry) => !entry.isSettled)
    // After a failure, send one batch per shard, so that a shard without a leader cannot delay the
    // others.
    const groups = this.split(open, failed > 0)
    await Promise.all(groups.map((group) => this.writeBatch(group, options, { failed, timedOut })))
  }

  /**
   * Computes how many parts of an in-flight slot a batch takes, by task count or size, whichever is
   * more.
   */
  private computeSlotParts({ entries, bytes }: EntryBatch): number {
    const { tasksMax, bytesMax } = this.settings.limits
    const share = Math.max(entries.length / tasksMax, bytes / bytesMax)
    return Math.min(partsPerSlot, Math.max(1, Math.ceil(share * partsPerSlot)))
  }

  /**
   * Returns true if the node failed or lost the leadership while the batch waited for a slot.
   * Without this check, each waiting batch would time out on that node in turn.
   */
  private hasMoved({ connection, entries }: EntryBatch): boolean {
    const [{ namespace, wire }] = entries as [Entry]
    const leader = this.cluster.leaderFor(namespace, wire.taskId)
    if (leader !== undefined) return leader !== connection
    // Move only to a responsive node, or the queued batches would circle forever.
    return connection.isAvoided && !this.cluster.anyNode().isAvoided
  }

  private async send(
    group: EntryBatch,
    options: BatchOptions,
    timeoutCount: number,
  ): Promise<Sent<Entry>> {
    const { budget, returnTasks } = options
    const { namespace } = this.settings
    const { requestId, signal } = budget
    const { connection, entries } = group
    const left = leftMs(budget)
    if (left <= 0) return { error: createNotSentError() }
    const timeoutMs = Math.min(left, attemptTimeoutMs(this.settings.attemptTimeoutMs, timeoutCount))
    const tasks = entries.map((entry) => entry.wire)
    const requestIds = entries.map((entry) => entry.requestId)
    const request = { namespace, tasks, requestId, requestIds, returnTasks }
    try {
      const method = methodOf('BatchCreateTasks')
      const answer = await connection.unary(method, request, { timeoutMs, signal, requestId })
      connection.markResponsive()
      this.passOnWarnings(answer, entries)
      return settleResults(group, answer as BatchCreateTasksResponse__Output, requestId)
    } catch (error) {
      return { error: wrapLocalError(error) }
    }
  }

  /**
   * Passes warnings to `onWarning`, with field paths rewritten from the batch to each caller's
   * request.
   */
  private passOnWarnings(answer: object, entries: readonly Entry[]): void {
    const pathAt = (own: string, position: string): string => entries[Number(position)]?.path ?? own
    for (const warning of extractWarnings(answer)) {
      const field = warning.field.replace(/^tasks\[(\d+)\]\./, pathAt)
      this.settings.onWarning({ ...warning, field })
    }
  }

  /**
   * Splits entries by node or by shard into batches within the size limits, preserving their order.
   */
  private split(entries: readonly Entry[], byShard: boolean): EntryBatch[] {
    try {
      return this.buildBatches(entries, byShard)
    } catch (error) {
      // The client was closed meanwhile.
      const closed = wrapLocalError(error)
      for (const entry of entries) settleFailed({ entry, error: closed })
      return []
    }
  }

  private buildBatches(entries: readonly Entry[], byShard: boolean): EntryBatch[] {
    this.cluster.refreshIfOld()
    const groups: EntryBatch[] = []
    // One namespace per batch, so that a refusal in one does not affect the others.
    const openIn = new Map<string, Map<Connection | number, EntryBatch>>()
    const { tasksMax, bytesMax } = this.settings.limits
    // Entries without a known leader share one node, which forwards them.
    let fallback: Connection | undefined
    for (const entry of entries) {
      const { taskId } = entry.wire
      const leader = this.cluster.leaderFor(entry.namespace, taskId)
      const connection = leader ?? (fallback ??= this.cluster.anyNode())
      const key = byShard ? this.cluster.shardOf(entry.namespace, taskId) : connection
      let open = openIn.get(entry.namespace)
      if (open === undefined) openIn.set(entry.namespace, (open = new Map()))
      let group = open.get(key)
      const isFull =
        group !== undefined &&
        (group.entries.length >= tasksMax || group.bytes + entry.bytes > bytesMax)
      if (group === undefined || isFull) {
        group = { connection, namespace: entry.namespace, entries: [], bytes: 0 }
        open.set(key, group)
        groups.push(group)
      }
      group.entries.push(entry)
      group.bytes += entry.bytes
    }
    return groups
  }
}

/**
 * Determines which entries have failed. A node may refuse a whole request because of one queue,
 * which its error names. The tasks of other queues are then returned as `spared`, to be sent again.
 */
function separateFailures(
  { entries }: EntryBatch,
  sent: Sent<Entry>,
): { failures: Failed[]; spared: Entry[] } {
  if (Array.isArray(sent)) return { failures: sent, spared: [] }
  const { error } = sent
  const isNamed = ({ wire }: Entry): boolean =>
    (wire.queue || 'default') === error.metadata['queue']
  const spared = entries.some(isNamed) ? entries.filter((entry) => !isNamed(entry)) : []
  const failed = spared.length === 0 ? entries : entries.filter(isNamed)
  return { failures: failed.map((entry) => ({ entry, error })), spared }
}

/** Settles the entries that succeeded, and returns the failures. */
function settleResults(
  { entries, connection }: EntryBatch,
  { results, throttleTime }: BatchCreateTasksResponse__Output,
  requestId: string,
): Failed[] {
  const failures: Failed[] = []
  const callInfo = { requestId, endpoint: connection.address }
  const throttleMs = (msOf(throttleTime) ?? 0) / entries.length
  for (const [i, entry] of entries.entries()) {
    const result = results[i]
    if (result === undefined) {
      const message = `the answer has ${results.length} results for ${entries.length} tasks`
      const details = { ...callInfo, tryAgain: 'sameRequestId', answered: true } as const
      failures.push({ entry, error: new SchedulerError('INTERNAL', message, details) })
    } else if (result.error === null) {
      settle(entry, result, throttleMs)
    } else {
      failures.push({ entry, error: convertItemError(result.error, callInfo, entry.path) })
    }
  }
  return failures
}

function settle(entry: Entry, created: Created, throttleMs: number): void {
  if (entry.isSettled) return
  entry.isSettled = true
  entry.succeed(created, throttleMs)
}

function settleFailed({ entry, error }: Failed): void {
  settleWith(entry, finalError(error, entry.maybeDone))
}

export function settleWith(entry: Entry, error: SchedulerError): void {
  if (entry.isSettled) return
  entry.isSettled = true
  entry.fail(withRequestId(error, entry.requestId))
}

/**
 * Builds the error for a task whose deadline passed while its batch was still waiting to be sent.
 */
export function createNotSentError(): SchedulerError {
  const message = 'the deadline came before the task was sent'
  return new SchedulerError('DEADLINE_EXCEEDED', message, { tryAgain: 'yes', answered: true })
}

/**
 * Wraps an exception that is not a SchedulerError. It has a local cause, such as a value that
 * cannot be encoded, so nothing was sent.
 */
function wrapLocalError(error: unknown): SchedulerError {
  if (error instanceof SchedulerError) return error
  const message = error instanceof Error ? error.message : String(error)
  return new SchedulerError('INVALID_ARGUMENT', message, { tryAgain: 'no', cause: error })
}

/**
 * One task of a `batchCreateTasks` call. This is a class so that 100,000 tasks do not each allocate
 * closures.
 */
export class BatchEntry implements Entry {
  readonly wire: Entry['wire']
  readonly namespace: string
  readonly requestId: string
  readonly bytes: number
  isSettled = false
  throttleMs = 0
  maybeDone: SchedulerError | undefined = undefined
  private readonly results: BatchResult[]
  private readonly position: number

  constructor(
    wire: Entry['wire'],
    of: { readonly namespace: string; readonly requestId: string },
    results: BatchResult[],
    position: number,
  ) {
    this.wire = wire
    this.bytes = estimateTaskBytes(wire)
    this.results = results
    this.position = position
    this.namespace = wire.namespace || of.namespace
    this.requestId = of.requestId
  }

  get path(): string {
    return `tasks[${this.position}].`
  }

  succeed({ taskId, existing, task: wireTask }: Created, throttleMs: number): void {
    this.throttleMs = throttleMs
    const task = wireTask === null ? undefined : taskOf(wireTask)
    this.results[this.position] = { taskId, error: undefined, existing, task }
  }

  fail(error: SchedulerError): void {
    this.results[this.position] = failedResult(this.wire.taskId, error)
  }
}

export function failedResult(taskId: string, error: SchedulerError): BatchResult {
  return { taskId, error, existing: false, task: undefined }
}
