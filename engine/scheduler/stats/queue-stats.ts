// What one shard knows of a queue, and how the shards' parts become one answer.
// Owns: the sums.  Does not: count (engine/machine/counts.ts), look for what is due (due-tally.ts).

import { quantileMs } from '#engine/shard/dispatch-delay'
import type { DueOfQueue } from '#engine/shard/query/due-tally'
import { noRates, type QueueRates, rateLimits } from '#engine/shard/queue-rates'
import { countedStates, type Machine, type TaskState, workerWaitList } from '#machine'
import { type HostDelay, joinedDelays } from '../limits/host-delays.ts'
import { type HoldReason, reasonAt, type WaitReasons } from './task-hold.ts'

export interface QueueStatsQuery {
  readonly namespace: string
  readonly queue: string
}

/** Of one shard; plain values, they travel between nodes. */
export interface ShardQueueStats {
  /** In the order of `countedStates`. */
  readonly counts: readonly number[]
  readonly duePending: number
  readonly dueRetrying: number
  /** 0: nothing is due. */
  readonly oldestDueMs: number
  readonly rates: QueueRates
  /** Why tasks are held back: pauses, limits, hosts, their order. */
  readonly limitedBy: readonly HoldReason[]
  /** Handlers of due tasks that wait until a worker asks for them. */
  readonly handlersWaiting: readonly string[]
  /** Absent from nodes of before. */
  readonly hostDelays?: readonly HostDelay[]
}

export function shardQueueStats(
  machine: Machine,
  { namespace, queue }: QueueStatsQuery,
  known: {
    readonly due: DueOfQueue
    readonly rates: QueueRates
    readonly reasons: WaitReasons
  },
): ShardQueueStats {
  const { pending, retrying, oldestMs } = known.due
  const places = machine.waitLists()
  return {
    counts: machine.countsOf(namespace, queue) ?? [],
    duePending: pending,
    dueRetrying: retrying,
    oldestDueMs: Number.isFinite(oldestMs) ? oldestMs : 0,
    rates: known.rates,
    limitedBy: limitedBy(machine, `${namespace}/${queue}`, known.reasons),
    handlersWaiting: handlersAt(places, `${workerWaitList}${namespace}/${queue}/`),
    hostDelays: known.reasons.hostDelaysOf(`${namespace}/${queue}`),
  }
}

/** Places of work end with handler and priority. */
function handlersAt(places: readonly string[], prefix: string): string[] {
  const found = places.filter((place) => place.startsWith(prefix))
  return [...new Set(found.map((place) => place.slice(prefix.length, place.lastIndexOf('/'))))]
}

/** Whether a task that waits for a worker lacks one is not known here. */
function limitedBy(machine: Machine, queue: string, reasons: WaitReasons): HoldReason[] {
  const found = new Set<HoldReason>()
  for (const place of machine.waitLists()) {
    if (place.startsWith(workerWaitList) || machine.heldCount(place, queue) === 0) continue
    found.add(reasonAt(place, reasons))
  }
  return [...found]
}

/** Of the whole queue. */
export interface QueueNumbers {
  readonly byState: Readonly<Record<TaskState, number>>
  readonly ready: number
  /** Neither due nor under way. */
  readonly pending: number
  readonly retrying: number
  readonly oldestDueMs: number
  readonly startedPerSecond: number
  readonly failedPerSecond: number
  readonly latenessP50Ms: number | undefined
  readonly latenessP99Ms: number | undefined
  readonly limitedBy: readonly HoldReason[]
  readonly handlersWaiting: readonly string[]
  readonly hostDelays: readonly HostDelay[]
}

export function combined(parts: readonly ShardQueueStats[]): QueueNumbers {
  const byState = {} as Record<TaskState, number>
  for (const [place, state] of countedStates.entries()) {
    byState[state] = sumOf(parts, ({ counts }) => counts[place] ?? 0)
  }
  // What is due is looked at a moment before or after it is counted.
  const duePending = Math.min(
    sumOf(parts, (part) => part.duePending),
    byState.PENDING,
  )
  const dueRetrying = Math.min(
    sumOf(parts, (part) => part.dueRetrying),
    byState.RETRYING,
  )
  const oldest = parts.map(({ oldestDueMs }) => oldestDueMs).filter((ms) => ms > 0)
  const lateness: number[] = [...noRates.lateness]
  for (const { rates } of parts) {
    for (const [bucket, count] of rates.lateness.entries()) {
      lateness[bucket] = (lateness[bucket] ?? 0) + count
    }
  }
  const perSecond = (count: number): number => count / (rateLimits.windowMs / 1_000)
  return {
    byState,
    ready: duePending + dueRetrying,
    pending: byState.PENDING - duePending,
    retrying: byState.RETRYING - dueRetrying,
    oldestDueMs: oldest.length === 0 ? 0 : Math.min(...oldest),
    startedPerSecond: perSecond(sumOf(parts, ({ rates }) => rates.started)),
    failedPerSecond: perSecond(sumOf(parts, ({ rates }) => rates.failed)),
    latenessP50Ms: quantileMs(lateness, 0.5),
    latenessP99Ms: quantileMs(lateness, 0.99),
    limitedBy: [...new Set(parts.flatMap((part) => part.limitedBy))],
    handlersWaiting: [...new Set(parts.flatMap((part) => part.handlersWaiting))],
    hostDelays: joinedDelays(parts.flatMap((part) => part.hostDelays ?? [])),
  }
}

function sumOf<T>(items: readonly T[], value: (item: T) => number): number {
  return items.reduce((total, item) => total + value(item), 0)
}
