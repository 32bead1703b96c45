// The numbers of a queue, asked of all shards at once.
// Owns: the calls and the words of the answer.  Does not: count
// (engine/scheduler/stats/queue-stats.ts).

import type { GroupId } from '#base/brand'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { HostDelay } from '#engine/scheduler/limits/host-delays'
import { combined, type QueueNumbers } from '#engine/scheduler/stats/queue-stats'
import { hostReasons } from '#engine/scheduler/stats/task-hold'
import type { MessageOutputs } from '#proto'
import type { CallContext } from '../request/status.ts'
import type { ServiceContext } from '../tasks/task-service.ts'

export type QueueStats = MessageOutputs['QueueStats']

export type StatsReader = (
  place: { readonly namespace: string; readonly queue: string },
  call: CallContext,
) => Promise<QueueNumbers>

export function statsReader({
  router,
  clock,
  shardCount,
}: Pick<ServiceContext, 'router' | 'clock' | 'shardCount'>): StatsReader {
  return async ({ namespace, queue }, call) => {
    const deadlineMs = clock.monotonicMs() + call.timeoutMs
    const shards = Array.from({ length: shardCount() }, (_, i) => (i + 1) as GroupId)
    const request = { namespace, queue, stale: false }
    const parts = await Promise.all(
      shards.map((shard) => router.queueStats(shard, request, deadlineMs)),
    )
    return combined(parts)
  }
}

/** Tasks that have not ended. */
export function liveCount({ byState }: QueueNumbers): number {
  return byState.PENDING + byState.RETRYING + byState.CLAIMED + byState.RUNNING
}

/** One that is connected and takes tasks of the queue. */
export interface QueueWorker {
  /** Empty: all. */
  readonly handlers: readonly string[]
  /** The room that it has. */
  readonly credits: number
}

function blockedBy(
  { limitedBy, handlersWaiting, hostDelays }: QueueNumbers,
  { heldBy, workers }: Pick<KnownOfQueue, 'heldBy' | 'workers'>,
): QueueStats['blockedBy'] {
  if (heldBy !== undefined) return [`BLOCK_REASON_${heldBy}`]
  const reasons = new Set([...limitedBy, ...hostDelays.map(({ reason }) => hostReasons[reason])])
  const isTaken = (handler: string): boolean =>
    workers.some(({ handlers, credits }) => {
      const takes = handler === '' || handlers.length === 0 || handlers.includes(handler)
      return takes && credits > 0
    })
  if (!handlersWaiting.every(isTaken)) reasons.add('NO_WORKER')
  return [...reasons].map((reason) => `BLOCK_REASON_${reason}` as const)
}

export interface KnownOfQueue {
  /** Nothing of it starts, whatever else its tasks wait for. */
  readonly heldBy: 'CLUSTER_PAUSED' | 'NAMESPACE' | 'QUEUE_PAUSED' | undefined
  readonly ratePerSecond: number
  readonly workers: readonly QueueWorker[]
}

export function statsToWire(numbers: QueueNumbers, known: KnownOfQueue): QueueStats {
  const { workers } = known
  const { byState, oldestDueMs, latenessP50Ms, latenessP99Ms } = numbers
  return {
    pendingCount: String(numbers.pending),
    readyCount: String(numbers.ready),
    inFlightCount: String(byState.CLAIMED + byState.RUNNING),
    retryingCount: String(numbers.retrying),
    deadLetterCount: String(byState.FAILED),
    oldestReadyTime: toTimestamp(oldestDueMs) as QueueStats['oldestReadyTime'],
    dispatchRate: numbers.startedPerSecond,
    failureRate: numbers.failedPerSecond,
    latencyP50: latenessOf(latenessP50Ms),
    latencyP99: latenessOf(latenessP99Ms),
    blockedBy: numbers.ready > 0 ? blockedBy(numbers, known) : [],
    workerCount: workers.length,
    workerCredits: workers.reduce((sum, { credits }) => sum + credits, 0),
    currentRateLimit: known.ratePerSecond,
    hostDelays: numbers.hostDelays.map(delayToWire),
  }
}

function delayToWire(delay: HostDelay): QueueStats['hostDelays'][number] {
  const { host, reason, nextTryMs, waiting, sinceMs = 0 } = delay
  return {
    // The namespace is the queue's.
    host: host.slice(host.indexOf('/') + 1),
    reason: `BLOCK_REASON_${hostReasons[reason]}`,
    nextTryTime: toTimestamp(nextTryMs) as QueueStats['oldestReadyTime'],
    readyCount: String(waiting),
    sinceTime: toTimestamp(sinceMs) as QueueStats['oldestReadyTime'],
  }
}

function latenessOf(ms: number | undefined): QueueStats['latencyP50'] {
  return ms === undefined ? null : (toTimestamp(ms) as QueueStats['latencyP50'])
}
