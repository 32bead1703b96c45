// Computes one shard's statistics for a queue, and combines those of all shards.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { quantileMs, sumHistograms } from '#engine/shard/dispatch-delay'
import { type QueueRates, rateLimits } from '#engine/shard/queue-rates'
import type { SettledReport } from '#engine/shard/stats/settled-letters'
import { isWaitList, parseWorkerWaitLists } from '#engine/dispatch/lanes/wait-list'
import { countedStates, joinKey, type TaskState } from '#machine'
import { type HostDelay, mergeHostDelays } from '#engine/dispatch/admissions/host-delays'
import { type BlockReason, toBlockReason, toLimitReason, type WaitSources } from './wait-reason.ts'

export interface QueueStatsQuery {
  readonly namespace: string
  readonly queue: string
  /** Whether to count the settled dead letters, which may have to be read. */
  readonly countsSettled?: boolean
}

/** One shard's statistics for a queue. They are sent between nodes. */
export interface ShardQueueStats {
  /** The number of tasks in each state, in the order of `countedStates`. */
  readonly counts: readonly number[]
  readonly duePending: number
  readonly dueRetrying: number
  readonly snoozed?: number
  readonly settled?: SettledReport | undefined
  /** The due time of the oldest due task, or 0 if nothing is due. */
  readonly oldestDueMs: number
  readonly rates: QueueRates
  /** Why due tasks are held back, such as a pause, a limit, a host or an ordering key. */
  readonly limitedBy: readonly BlockReason[]
  /** Handlers of the due tasks that wait for a worker. */
  readonly handlersWaiting: readonly string[]
  readonly hostDelays: readonly HostDelay[]
}

export function computeShardQueueStats(
  due: DueTasks,
  { namespace, queue }: QueueStatsQuery,
  known: { readonly rates: QueueRates; readonly reasons: WaitSources },
): ShardQueueStats {
  const { pending, retrying, oldestMs } = due.machine.dueCounts.read(joinKey(namespace, queue))
  const forWorkers = parseWorkerWaitLists(due.lanes.waitLists()).filter(
    (list) => list.queue === joinKey(namespace, queue),
  )
  return {
    counts: due.machine.countsOf(namespace, queue) ?? [],
    duePending: pending,
    dueRetrying: retrying,
    snoozed: due.machine.countSnoozed(namespace, queue),
    oldestDueMs: Number.isFinite(oldestMs) ? oldestMs : 0,
    rates: known.rates,
    limitedBy: limitedBy(due, joinKey(namespace, queue), known.reasons),
    handlersWaiting: [...new Set(forWorkers.map(({ handler }) => handler))],
    hostDelays: known.reasons.hostDelaysOf(joinKey(namespace, queue)),
  }
}

/**
 * Lists the reasons why the queue's due tasks are held back. It omits NO_WORKER, because a shard
 * does not know whether workers are connected.
 */
export function limitedBy(due: DueTasks, queue: string, reasons: WaitSources): BlockReason[] {
  const found = new Set(reasons.limitWaits(queue).map(toLimitReason))
  for (const waitList of due.lanes.waitLists()) {
    if (isWaitList(waitList, 'work') || due.lanes.parkedCount(waitList, queue) === 0) continue
    const reason = toBlockReason(waitList, reasons)
    if (reason !== undefined) found.add(reason)
  }
  return [...found]
}

/** A queue's statistics over all shards. */
export interface QueueNumbers {
  readonly byState: Readonly<Record<TaskState, number>>
  readonly ready: number
  /** The number of tasks whose first attempt is not due yet. */
  readonly pending: number
  readonly retrying: number
  readonly snoozed: number
  readonly settled: number
  readonly oldestDueMs: number
  readonly startedPerSecond: number
  readonly failedPerSecond: number
  readonly delayP50Ms: number | undefined
  readonly delayP99Ms: number | undefined
  readonly limitedBy: readonly BlockReason[]
  readonly handlersWaiting: readonly string[]
  readonly hostDelays: readonly HostDelay[]
}

export function combineQueueStats(parts: readonly ShardQueueStats[]): QueueNumbers {
  const sum = (value: (part: ShardQueueStats) => number): number =>
    parts.reduce((total, part) => total + value(part), 0)
  const byState = {} as Record<TaskState, number>
  for (const [position, state] of countedStates.entries()) {
    byState[state] = sum(({ counts }) => counts[position] ?? 0)
  }
  const reportedPending = sum((part) => part.duePending)
  const reportedRetrying = sum((part) => part.dueRetrying)
  const duePending = Math.min(reportedPending, byState.PENDING)
  const dueRetrying = Math.min(reportedRetrying, byState.RETRYING)
  const oldest = parts.map(({ oldestDueMs }) => oldestDueMs).filter((ms) => ms > 0)
  const delays = sumHistograms(parts.map(({ rates }) => rates.lateness)) // released name
  const perSecond = (count: number): number => count / (rateLimits.windowMs / 1_000)
  return {
    byState,
    ready: duePending + dueRetrying,
    pending: byState.PENDING - duePending,
    retrying: byState.RETRYING - dueRetrying,
    // The due counts do not tell snoozes from retries. Assuming snoozes hides no failure.
    snoozed: Math.max(0, sum((part) => part.snoozed ?? 0) - dueRetrying),
    settled: sum((part) => part.settled?.count ?? 0),
    oldestDueMs: oldest.length === 0 ? 0 : Math.min(...oldest),
    startedPerSecond: perSecond(sum(({ rates }) => rates.started)),
    failedPerSecond: perSecond(sum(({ rates }) => rates.failed)),
    delayP50Ms: quantileMs(delays, 0.5),
    delayP99Ms: quantileMs(delays, 0.99),
    limitedBy: [...new Set(parts.flatMap((part) => part.limitedBy))],
    handlersWaiting: [...new Set(parts.flatMap((part) => part.handlersWaiting))],
    hostDelays: mergeHostDelays(parts.flatMap((part) => part.hostDelays)),
  }
}
