// What a load is put on: schedd (lab.ts) or a peer that does the same work (peers/peer-lab.ts).
// Owns: what all of them have to offer.  Does not: know how.

import type { CostMeter } from './cost-meter.ts'
import type { Exactness } from './id-bitmap.ts'
import type { Sink } from './sink.ts'

/** A task that calls the receiver when it is due, with the payload that all have. */
export interface DueTask {
  readonly taskId: string
  /** Milliseconds since 1970. */
  readonly at: number
  /** Absent: the receiver's first port. */
  readonly url?: string | undefined
}

/** The cron expression, with seconds and in UTC, of every day at the time of `atMs`. */
export function dailyAt(atMs: number): string {
  const at = new Date(atMs)
  return `${at.getUTCSeconds()} ${at.getUTCMinutes()} ${at.getUTCHours()} * * *`
}

/** A run is called after its schedule and its time: `daily-7@20271224T180000.000Z`. */
export function runSuffix(atMs: number): string {
  return `@${new Date(atMs).toISOString().replaceAll(/[-:]/g, '')}`
}

/** Why a task was not taken, or not confirmed in time. */
export interface Refusal {
  readonly taskId: string
  readonly why: string
}

export interface Subject {
  readonly sink: Sink
  /** In one call. Resolves when they are kept, with those that were refused. */
  addMany(tasks: readonly DueTask[]): Promise<readonly Refusal[]>
  /** The parent runs when its children are over. */
  addGroup(parent: DueTask, children: readonly DueTask[]): Promise<void>
  add(task: DueTask): Promise<void>
  cancel(taskId: string): Promise<void>
  /** Schedules that run every day, first at `at`, which is a whole second. */
  addDaily(schedules: readonly DueTask[]): Promise<void>
  /**
   * Restarts the processes that deliver, which empties their caches. A peer's workers then run as
   * many webhooks at a time as a node does, which slow receivers need.
   */
  restart(): Promise<void>
  /** Which of a run's tasks are stored and wait. */
  storedExactness(prefix: string, count: number): Promise<Exactness>
  /** Waits until nothing runs any more. */
  quiet(timeoutMs?: number): Promise<void>
  startMeter(): Promise<CostMeter>
  /** Memory of each of its processes. */
  pss(): number[]
  close(): Promise<void>
}
