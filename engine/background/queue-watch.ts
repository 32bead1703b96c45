// A background job on the metadata leader that emits TASK_OVERDUE events for late queues, and
// clears expired pauses from the queues' records. A pause stops having an effect at its end time,
// whether or not it has been cleared. It also emits the event for the end of a cluster's timed pause.
//   QUEUE-1. The overdue event is emitted once, and not again until the queue has had no overdue
//       task. A new leader may emit it again.

import { endOfPause, readClusterPause } from '#engine/catalog/cluster-pause'
import { buildQueuePut } from '#engine/catalog/queue-record'
import type { ResourceStore } from '#engine/catalog/resource-store'
import type { QueueMessage, Resource } from '#engine/catalog/resource-view'
import { createMetadataEvent } from '#engine/cluster/metadata/journal'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import type { LoggedEvent } from '#engine/shard/event-log'
import type { ShardContext } from '#engine/api/request/context'
import { resourceName } from '#engine/api/service/crud'
import { createLeaderJob, type LeaderJobContext, tryChange } from '#engine/api/service/leader-job'
import { readQueueNumbers } from '#engine/api/queues/queue-stats-reader'

export const queueWatchLimits = {
  /** The time between two rounds of checks. */
  intervalMs: 5_000,
  /** The timeout for querying the shards. After a timeout, the next round tries again. */
  timeoutMs: 5_000,
  /** The maximum number of expired pauses that one round clears. */
  endsMax: 100,
  /** A new leader does not announce the end of a cluster's pause that is longer ago than this. */
  announcedForMs: 60_000,
} as const

const failure = 'queues could not be checked; the next round tries again'

export interface QueueWatchOptions extends LeaderJobContext, ShardContext {
  readonly store: ResourceStore
  readonly emit: (event: LoggedEvent) => void
}

export class QueueWatch {
  private readonly options: QueueWatchOptions
  /** The keys of the late queues for which the overdue event has been emitted. */
  private readonly late = new Set<string>()
  private watched: readonly Resource<QueueMessage>[] = []
  private generation = -1
  /** The end of the cluster's pause for which the event has been emitted. */
  private announcedEndMs = 0

  constructor(options: QueueWatchOptions) {
    this.options = options
  }

  backgroundJobs(): BackgroundJob[] {
    return [
      createLeaderJob(this.options, {
        name: 'watch queues',
        everyMs: queueWatchLimits.intervalMs,
        failure,
        run: () => this.round(),
      }),
    ]
  }

  async round(): Promise<void> {
    const { view, clock } = this.options
    if (view.generation !== this.generation) {
      this.generation = view.generation
      this.watched = view.storedQueues().filter(({ message }) => needsWatching(message))
    }
    const nowMs = clock.wallMs()
    this.announceClusterResume(nowMs)
    const over = this.watched.filter(({ message }) => hasPauseExpired(message, nowMs))
    for (const queue of over.slice(0, queueWatchLimits.endsMax)) await this.resume(queue)
    for (const { message } of this.watched) await this.checkOverdue(message)
  }

  /** Clears an expired pause. The metadata group emits the resume event when it applies this. */
  private async resume(found: Resource<QueueMessage>): Promise<void> {
    const name = resourceName(found.message.namespace, found.message.queueId)
    const resumed = { ...found.message, state: 'QUEUE_STATE_RUNNING', pause: null } as const
    // The write fails if the queue has changed meanwhile. The next round then checks it again.
    await tryChange(this.options, [buildQueuePut(name, found, resumed)], queueWatchLimits.timeoutMs)
  }

  /**
   * Only emits the event. Storing the resume would end the pause on every node by this node's
   * clock, which may be ahead.
   */
  private announceClusterResume(nowMs: number): void {
    const pause = readClusterPause(this.options.store.table)
    if (pause === undefined || pause.resumedMs > 0) return
    const endMs = endOfPause(pause)
    const isRecent = endMs <= nowMs && nowMs - endMs < queueWatchLimits.announcedForMs
    if (!isRecent || endMs === this.announcedEndMs) return
    this.announcedEndMs = endMs
    this.options.emit(createMetadataEvent('CLUSTER_RESUMED', nowMs, { message: 'its time was up' }))
  }

  private async checkOverdue({ namespace, queueId, overdueAfter }: QueueMessage): Promise<void> {
    const { key, ...name } = resourceName(namespace, queueId)
    const boundMs = durationMs(overdueAfter) ?? 0
    if (boundMs === 0) return
    const { clock, emit } = this.options
    const { timeoutMs } = queueWatchLimits
    const { oldestDueMs } = await readQueueNumbers(this.options, name, { timeoutMs })
    const nowMs = clock.wallMs()
    const waitMs = oldestDueMs === 0 ? 0 : nowMs - oldestDueMs
    if (waitMs <= boundMs) this.late.delete(key)
    else if (!this.late.has(key)) {
      this.late.add(key)
      const message = `a task of queue ${key} has been due for ${formatSeconds(waitMs)}; `
      const bound = `overdue_after is ${formatSeconds(boundMs)}`
      emit(createMetadataEvent('TASK_OVERDUE', nowMs, { key, message: message + bound }))
    }
  }
}

/**
 * Returns whether the queue has `overdue_after` or a timed pause. Most queues have neither, and the
 * rounds skip them.
 */
function needsWatching({ pause, overdueAfter }: QueueMessage): boolean {
  return overdueAfter !== null || timestampMs(pause?.until) !== undefined
}

function hasPauseExpired({ state, pause }: QueueMessage, nowMs: number): boolean {
  const untilMs = timestampMs(pause?.until)
  return state === 'QUEUE_STATE_PAUSED' && untilMs !== undefined && untilMs <= nowMs
}

function formatSeconds(ms: number): string {
  return `${Math.floor(ms / 1_000)} s`
}
