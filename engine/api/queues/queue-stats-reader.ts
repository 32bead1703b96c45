// Computes a queue's statistics by summing the shards' counts, and explains why its ready tasks
// have not started.

import { clusterPauseInForce } from '#engine/catalog/cluster-pause'
import { isPaused } from '#engine/catalog/queue-record'
import { SchedulerError } from '#engine/kernel/errors'
import { toTimestamp } from '#engine/kernel/wire-time'
import { combineQueueStats, type QueueNumbers } from '#engine/leader/reports/queue-stats'
import { hostReasons } from '#engine/leader/reports/wait-reason'
import { idOf, type QualifiedName } from '#machine'
import type { MessageOutputs } from '#proto'
import type {
  CallContext,
  ResourceContext,
  ServiceContext,
  ShardContext,
} from '../request/context.ts'
import { onEveryShard } from '../request/shard-calls.ts'
import { completeSettledCount } from '../tasks/reads/settled-count.ts'
import type { ListedWorker } from '../workers/list-workers.ts'
import { takesFrom } from '../workers/worker-versions.ts'

type Queue = MessageOutputs['Queue']
type QueueStats = MessageOutputs['QueueStats']

/** GetQueue and ListQueues wait this long for statistics, then answer without them. */
const statsWaitMs = 2_000
/** The maximum number of queues whose statistics are read concurrently. */
const concurrentReadsMax = 10

export interface QueueContext extends ServiceContext {
  /** The workers connected to any node. */
  readonly workers: () => Promise<readonly ListedWorker[]>
  /** Lists the nodes that do not answer, whose workers are therefore missing from that list. */
  readonly listSilentNodes?: () => readonly number[]
}

export async function readQueueNumbers(
  context: ShardContext,
  { namespace, id }: QualifiedName,
  call: CallContext,
  { countsSettled = false } = {},
): Promise<QueueNumbers> {
  const query = { namespace, queue: id, stale: false, countsSettled }
  const parts = await onEveryShard(context, call, async (shard, deadlineMs) => {
    const part = await context.router.call(shard, 'queueStats', query, deadlineMs)
    if (part.settled === undefined) return part
    const settled = await completeSettledCount(context, { shard, deadlineMs }, part.settled)
    return { ...part, settled }
  })
  return combineQueueStats(parts)
}

/** Counts the tasks that have not ended. */
export function liveCount({ byState }: QueueNumbers): number {
  return byState.PENDING + byState.RETRYING + byState.CLAIMED + byState.RUNNING
}

/**
 * Adds statistics to the queues. If a shard is unavailable, the queues are still returned, but
 * without `stats`.
 */
export async function withStats(
  context: QueueContext,
  queues: readonly Queue[],
  call: CallContext,
): Promise<Queue[]> {
  const deadlineMs = context.clock.monotonicMs() + Math.min(call.timeoutMs, statsWaitMs)
  const results = [...queues]
  const remaining = queues.entries()
  const readRemaining = async (): Promise<void> => {
    for (const [at, queue] of remaining) {
      const timeoutMs = deadlineMs - context.clock.monotonicMs()
      if (timeoutMs <= 0) return
      try {
        results[at] = { ...queue, stats: await readQueueStats(context, queue, { timeoutMs }) }
      } catch (error) {
        if (!(error instanceof SchedulerError) || error.tryAgain === 'no') throw error
      }
    }
  }
  await Promise.all(Array.from({ length: concurrentReadsMax }, readRemaining))
  return results
}

export async function readQueueStats(
  context: QueueContext,
  queue: Queue,
  call: CallContext,
): Promise<QueueStats> {
  const { namespace, queueId: id } = queue
  const counting = readQueueNumbers(context, { namespace, id }, call, { countsSettled: true })
  const [numbers, connected] = await Promise.all([counting, context.workers()])
  const workers = connected.filter((one) => one.namespace === namespace && takesFrom(one, id))
  const free = workers.filter(({ draining, credits }) => !draining && credits > 0)
  const { byState, oldestDueMs } = numbers
  return {
    pendingCount: String(numbers.pending),
    readyCount: String(numbers.ready),
    inFlightCount: String(byState.CLAIMED + byState.RUNNING),
    retryingCount: String(numbers.retrying),
    snoozedCount: String(numbers.snoozed),
    deadLetterCount: String(byState.FAILED),
    settledCount: String(numbers.settled),
    oldestReadyTime: toTimestamp(oldestDueMs),
    dispatchRate: numbers.startedPerSecond,
    failureRate: numbers.failedPerSecond,
    latencyP50: toTimestamp(numbers.delayP50Ms ?? 0),
    latencyP99: toTimestamp(numbers.delayP99Ms ?? 0),
    blockedBy: numbers.ready > 0 ? findBlockReasons(context, queue, numbers, free) : [],
    workerCount: workers.length,
    workerCredits: free.reduce((sum, { credits }) => sum + credits, 0),
    currentRateLimit: queue.rateLimit?.maxDispatchesPerSecond ?? 0,
    hostDelays: numbers.hostDelays.map(({ host, reason, nextTryMs, waiting, sinceMs = 0 }) => ({
      host: idOf(host),
      reason: `BLOCK_REASON_${hostReasons[reason]}`,
      nextTryTime: toTimestamp(nextTryMs),
      readyCount: String(waiting),
      sinceTime: toTimestamp(sinceMs),
    })),
  }
}

/** Lists the reasons why the queue's ready tasks wait. A pause is reported as the only reason. */
function findBlockReasons(
  { store, view, clock }: ResourceContext,
  queue: Queue,
  { limitedBy, handlersWaiting, hostDelays }: QueueNumbers,
  freeWorkers: readonly ListedWorker[],
): QueueStats['blockedBy'] {
  const nowMs = clock.wallMs()
  if (clusterPauseInForce(store.table, nowMs) !== null) return ['BLOCK_REASON_CLUSTER_PAUSED']
  if (view.namespace(queue.namespace)?.message.paused) return ['BLOCK_REASON_NAMESPACE']
  if (isPaused(queue, nowMs)) return ['BLOCK_REASON_QUEUE_PAUSED']
  const reasons = new Set([...limitedBy, ...hostDelays.map(({ reason }) => hostReasons[reason])])
  const isServed = (name: string): boolean =>
    freeWorkers.some(({ handlers }) => !name || handlers.length === 0 || handlers.includes(name))
  if (!handlersWaiting.every(isServed)) reasons.add('NO_WORKER')
  return [...reasons].map((reason) => `BLOCK_REASON_${reason}` as const)
}
