// Per-queue start rate, failure rate and dispatch delay over the last minute, counted from events.
// They live in memory only; after a restart the log replay restores the recent ones.

import {
  dueAtMs,
  joinKey,
  keyPrefix,
  type MachineEvent,
  QueueNamer,
  type TaskRecord,
} from '#machine'
import { activityColumns, activityCounts, activityShape, CounterRing } from './activity.ts'
import { bucketOf, delayBuckets } from './dispatch-delay.ts'
import { NamespaceActivity } from './namespace-activity.ts'

export const rateLimits = {
  /** The window over which rates are reported. */
  windowMs: 60_000,
  /** Queues tracked per shard; the one idle longest is evicted first. */
  queuesMax: 1_000,
} as const

/** `written`: changes made by clients; those of schedules count under the queue ''. */
const columns = { started: 0, failed: 1, written: 2 } as const
const countsShape = { stepMs: 1_000, stepsMax: rateLimits.windowMs / 1_000, columns: 3 }
const delaysShape = {
  stepMs: 10_000,
  stepsMax: rateLimits.windowMs / 10_000,
  columns: delayBuckets,
}

/** Sent between nodes. */
export interface QueueRates {
  /** Attempts that started, and that failed, in the window. */
  readonly started: number
  readonly failed: number
  /** The histogram of their dispatch delays. */
  readonly lateness: readonly number[] // released name
}

interface TrackedQueue {
  lastMs: number
  readonly counts: CounterRing
  readonly delays: CounterRing
}

const failures: ReadonlySet<string> = new Set([
  'FAILED_RETRYABLE',
  'FAILED_PERMANENT',
  'TIMED_OUT',
  'LEASE_EXPIRED',
  'BROKEN_OFF',
  'THROTTLED',
  'TARGET_DISABLED',
])

export class QueueRateTracker {
  private readonly queues = new Map<string, TrackedQueue>()
  private readonly names = new QueueNamer()
  /** The whole shard's last hour. Nothing is known here of the time before `sinceMs`. */
  readonly activity: CounterRing & { sinceMs: number }
  /** The same by namespace, each named as in its keys: `shop/`. */
  readonly namespaceActivity = new NamespaceActivity()

  constructor(nowMs: number) {
    this.activity = Object.assign(new CounterRing(activityShape), { sinceMs: nowMs })
  }

  /** `readTask` returns a task as it is after the entry. */
  note(events: readonly MachineEvent[], readTask: (key: string) => TaskRecord | undefined): void {
    for (const event of events) {
      switch (event.type) {
        case 'TASK_STARTED': {
          const task = readTask(event.key)
          // A worker's attempt was already counted when it was claimed.
          if (!isWorkerTask(task)) this.noteStart(event, task)
          break
        }
        case 'TASK_CLAIMED':
          this.noteStart(event, readTask(event.key))
          break
        case 'TASK_RETRYING':
        case 'TASK_FAILED': {
          const outcome = readTask(event.key)?.attempts.at(-1)?.outcome
          if (outcome !== undefined && failures.has(outcome)) {
            this.track(event).counts.add(columns.failed, event.atMs)
            this.noteActivity(activityColumns.failed, event)
          }
          break
        }
        case 'TASK_COMPLETED':
          this.noteActivity(activityColumns.completed, event)
          break
        case 'LEASE_LOST':
        case 'TARGET_DISABLED':
        case 'SCHEDULE_COMPLETED':
        case 'TASK_EXPIRED':
        case 'TASK_SKIPPED':
          break
        default:
          if (event.type === 'TASK_CREATED') this.noteActivity(activityColumns.created, event)
          this.track(event).counts.add(columns.written, event.atMs)
      }
    }
  }

  of(namespace: string, queue: string, nowMs: number): QueueRates {
    const found = this.queues.get(joinKey(namespace, queue))
    const started = found?.counts.total(columns.started, nowMs) ?? 0
    const failed = found?.counts.total(columns.failed, nowMs) ?? 0
    const delays =
      found && Array.from({ length: delayBuckets }, (_, at) => found.delays.total(at, nowMs))
    return { started, failed, lateness: delays ?? [] } // released name
  }

  /** As `namespace/queue`. */
  trackedQueues(): Iterable<string> {
    return this.queues.keys()
  }

  /** Summed over all queues of a namespace. */
  ofNamespace(namespace: string, nowMs: number): { started: number; written: number } {
    let [started, written] = [0, 0]
    for (const [name, { counts }] of this.queues) {
      if (!name.startsWith(keyPrefix(namespace))) continue
      started += counts.total(columns.started, nowMs)
      written += counts.total(columns.written, nowMs)
    }
    return { started, written }
  }

  private noteActivity(column: number, { key, queue, atMs }: MachineEvent): void {
    this.activity.add(column, atMs)
    const counts = this.namespaceActivity.countsAt(this.names.of(key, queue)[0], atMs)
    counts[column] = (counts[column] ?? 0) + 1
  }

  private noteStart(event: MachineEvent, task: TaskRecord | undefined): void {
    const { counts, delays } = this.track(event)
    counts.add(columns.started, event.atMs)
    this.noteActivity(activityColumns.started, event)
    if (task === undefined) return
    const bucket = bucketOf(event.atMs - attemptDueMs(task))
    delays.add(bucket, event.atMs)
    this.noteActivity(activityCounts.length + bucket, event)
  }

  private track({ key, queue, atMs }: MachineEvent): TrackedQueue {
    const name = this.names.of(key, queue)[1]
    let found = this.queues.get(name)
    if (found === undefined) {
      if (this.queues.size >= rateLimits.queuesMax) this.evictIdlest()
      const [counts, delays] = [new CounterRing(countsShape), new CounterRing(delaysShape)]
      found = { lastMs: atMs, counts, delays }
      this.queues.set(name, found)
    }
    found.lastMs = Math.max(found.lastMs, atMs)
    return found
  }

  private evictIdlest(): void {
    let idlest = ''
    let sinceMs = Number.POSITIVE_INFINITY
    for (const [name, { lastMs }] of this.queues) {
      if (lastMs >= sinceMs) continue
      idlest = name
      sinceMs = lastMs
    }
    this.queues.delete(idlest)
  }
}

function isWorkerTask(task: TaskRecord | undefined): boolean {
  return (task?.lease ?? task?.attempts.at(-1))?.worker !== undefined
}

/** When the attempt that runs was due. */
function attemptDueMs(task: TaskRecord): number {
  return task.attempts.at(-1)?.details?.nextAttemptAtMs || dueAtMs(task.definition)
}
