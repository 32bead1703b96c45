// The interface of the system that a benchmark measures. lab.ts implements it for schedd, and
// peers/peer-lab.ts for the other schedulers (peers).

import type { CostMeter } from './cost-meter.ts'
import type { Exactness } from './id-bitmap.ts'
import type { MemoryWatch } from './memory-watch.ts'
import type { Sink } from './sink.ts'

/** A task that calls the webhook receiver when it is due. */
export interface DueTask {
  readonly taskId: string
  /** The due time, in milliseconds since 1970. */
  readonly at: number
  /** The webhook's URL. Defaults to the receiver's first port. */
  readonly url?: string | undefined
  /** A customer's task is signed, limited, and has an order as its payload (realistic/). */
  readonly customer?: string | undefined
}

/** Returns a UTC cron expression, with seconds, that fires every day at the time of `atMs`. */
export function dailyAt(atMs: number): string {
  const at = new Date(atMs)
  return `${at.getUTCSeconds()} ${at.getUTCMinutes()} ${at.getUTCHours()} * * *`
}

/** Returns the time suffix of a schedule run's task id, as in `daily-7@20271224T180000.000Z`. */
export function runSuffix(atMs: number): string {
  return `@${new Date(atMs).toISOString().replaceAll(/[-:]/g, '')}`
}

/** A task that was rejected or was not acknowledged in time. */
export interface Refusal {
  readonly taskId: string
  readonly why: string
}

export interface Subject {
  readonly sink: Sink
  /** Watches the system's servers, and a peer's workers, from their start. */
  readonly memory: MemoryWatch
  /** Creates the tasks in one call, and resolves to those that were refused. Peers retain none. */
  addMany(
    tasks: readonly DueTask[],
    moreOf?: () => { retentionMs: number },
  ): Promise<readonly Refusal[]>
  add(task: DueTask): Promise<void>
  cancel(taskId: string): Promise<void>
  /** Schedules that run every day, first at `at`, which is a whole second. */
  addDaily(schedules: readonly DueTask[]): Promise<void>
  /**
   * Restarts the processes that deliver, which empties their caches. A peer's workers then run as
   * many webhooks at a time as a node does, which slow receivers need.
   */
  restart(): Promise<void>
  /** Checks which of a run's tasks are stored. */
  storedExactness(prefix: string, count: number): Promise<Exactness>
  /** Waits until nothing runs any more. */
  quiet(timeoutMs?: number): Promise<void>
  startMeter(): Promise<CostMeter>
  close(): Promise<void>
}
