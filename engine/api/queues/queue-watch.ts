// Looks at the queues now and then, on the node that leads the directory: a pause whose end has
// come is written down as over, and a queue that is late says so.
// Owns: what is told, once.  Does not: hold tasks back or let them go: a pause ends by its time.
//   QUEUE-1. An alarm is told once, until no task is late any more. A new leader may tell it again.

import type { Clock } from '#base/clock'
import { putOf } from '#engine/catalog/queue-record'
import type { ResourceStore } from '#engine/catalog/resource-store'
import type { QueueMessage, Resource, ResourceView } from '#engine/catalog/resource-view'
import { metadataEvent } from '#engine/cluster/metadata/journal'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import type { LoggedEvent } from '#engine/shard/event-log'
import type { StatsReader } from './queue-stats-reader.ts'

export const queueWatchLimits = {
  /** Between two looks. */
  intervalMs: 5_000,
  /** Shards answer within this time, or are asked with the next look. */
  timeoutMs: 5_000,
  /** Ends of pauses that one look writes down. */
  endsMax: 100,
} as const

export interface QueueWatchOptions {
  readonly door: ResourceStore
  readonly view: ResourceView
  readonly stats: StatsReader
  readonly clock: Clock
  /** Leads the directory now. */
  readonly leads: () => boolean
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  readonly tell: (event: LoggedEvent) => void
}

export class QueueWatch {
  private readonly o: QueueWatchOptions
  /** Queues whose alarm was told. */
  private readonly late = new Set<string>()
  private watched: readonly Resource<QueueMessage>[] = []
  private generation = -1
  private underWay = false
  private nextMs = 0

  constructor(options: QueueWatchOptions) {
    this.o = options
  }

  /** Called now and then. */
  maintain(): void {
    const { clock, leads, warn } = this.o
    if (this.underWay || !leads() || clock.monotonicMs() < this.nextMs) return
    this.underWay = true
    void this.look()
      .catch((error: unknown) => {
        warn('queues could not be looked at; the next look does', { error: String(error) })
      })
      .finally(() => {
        this.nextMs = clock.monotonicMs() + queueWatchLimits.intervalMs
        this.underWay = false
      })
  }

  async look(): Promise<void> {
    const { view, clock } = this.o
    if (view.generation !== this.generation) {
      this.generation = view.generation
      this.watched = view.madeQueues().filter(({ message }) => isOfInterest(message))
    }
    const nowMs = clock.wallMs()
    const over = this.watched.filter(({ message }) => hasEnded(message, nowMs))
    for (const queue of over.slice(0, queueWatchLimits.endsMax)) await this.resume(queue)
    for (const { message } of this.watched) await this.judge(message)
  }

  /** The event follows from the change. */
  private async resume(found: Resource<QueueMessage>): Promise<void> {
    const { namespace, queueId: id } = found.message
    const name = { namespace, id, key: `${namespace}/${id}` }
    const resumed = { ...found.message, state: 'QUEUE_STATE_RUNNING', pause: null } as const
    const { door, clock } = this.o
    // Refused: somebody changed the queue meanwhile; the next look sees it as it is then.
    const set = { changes: [putOf(name, found, resumed)], requestHash: 0, atMs: clock.wallMs() }
    await door.change(set, queueWatchLimits.timeoutMs)
  }

  private async judge({ namespace, queueId, overdueAfter }: QueueMessage): Promise<void> {
    const key = `${namespace}/${queueId}`
    const boundMs = durationMs(overdueAfter) ?? 0
    if (boundMs === 0) return
    const { stats, clock, tell } = this.o
    const { timeoutMs } = queueWatchLimits
    const { oldestDueMs } = await stats({ namespace, queue: queueId }, { timeoutMs })
    const nowMs = clock.wallMs()
    const waitMs = oldestDueMs === 0 ? 0 : nowMs - oldestDueMs
    if (waitMs <= boundMs) this.late.delete(key)
    else if (!this.late.has(key)) {
      this.late.add(key)
      const message = `a task of queue ${key} has been due for ${seconds(waitMs)}; `
      const bound = `overdue_after is ${seconds(boundMs)}`
      tell(metadataEvent('TASK_OVERDUE', nowMs, { key, message: message + bound }))
    }
  }
}

/** Most queues need no look: their number must not cost anything. */
function isOfInterest({ pause, overdueAfter }: QueueMessage): boolean {
  return overdueAfter !== null || timestampMs(pause?.until) !== undefined
}

function hasEnded({ state, pause }: QueueMessage, nowMs: number): boolean {
  const untilMs = timestampMs(pause?.until)
  return state === 'QUEUE_STATE_PAUSED' && untilMs !== undefined && untilMs <= nowMs
}

function seconds(ms: number): string {
  return `${Math.floor(ms / 1_000)} s`
}
