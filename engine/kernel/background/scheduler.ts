// The background scheduler runs all the work of a node that neither a call nor a due task waits
// for. It starts periodic jobs, and lets long work proceed in the slices that the load control
// grants (../load/). Calls and due tasks never pass through it.
//   BACKGROUND-1. Two runs of one job never overlap.

import type { Clock, Timer } from '#base/clock'
import { loadLimits } from '../load/load-limits.ts'
import { LoadMeter } from '../load/load-meter.ts'
import { ScanBudget, type ScanRest } from '../load/scan-budget.ts'
import { UpkeepBudget } from '../load/upkeep-budget.ts'

/** The scheduler looks for jobs that are due this often. */
export const backgroundTickMs = 100

export interface BackgroundJob {
  readonly name: string
  /** The time from the end of one run to the next. By default the job runs at every tick. */
  readonly everyMs?: number
  /** The time from adding the job to its first run. By default it runs at the next tick. */
  readonly firstAfterMs?: number
  /** If true, no run starts in a peak, nor in the calm after it, when the shards flush. */
  readonly waitsForPeak?: boolean
  /** While this returns false, the job stays due and does not run. */
  isEnabled?(): boolean
  /** An error stops the node, so a job must handle the errors that it expects. */
  run(): void | Promise<void>
}

/** A job passes this to `catch` for a failure that is routine, such as a call in an election. */
export function retryAtNextRun(): void {}

/** Returns a job that also waits for the condition. */
export function enableOnlyIf(condition: () => boolean, job: BackgroundJob): BackgroundJob {
  const { name, everyMs = 0, firstAfterMs = 0, waitsForPeak = false } = job
  const isEnabled = (): boolean => condition() && job.isEnabled?.() !== false
  return { name, everyMs, firstAfterMs, waitsForPeak, isEnabled, run: () => job.run() }
}

interface ScheduledJob {
  readonly job: BackgroundJob
  /** The time of the next run on the monotonic clock. It is infinite during a run. */
  dueMs: number
}

export class BackgroundScheduler {
  readonly load: LoadMeter
  readonly #upkeep: UpkeepBudget
  readonly #scans: ScanBudget
  readonly #clock: Clock
  readonly #onFatal: (error: unknown) => void
  readonly #jobs: ScheduledJob[] = []
  #tickTimer: Timer | undefined
  #isStopped = false

  constructor(clock: Clock, onFatal: (error: unknown) => void) {
    this.#clock = clock
    this.#onFatal = onFatal
    this.load = new LoadMeter(clock)
    this.#upkeep = new UpkeepBudget(clock, this.load)
    this.#scans = new ScanBudget(clock, this.load)
  }

  get clock(): Clock {
    return this.#clock
  }

  /** Jobs that are due at the same tick start in the order in which they were added. */
  add(...jobs: readonly BackgroundJob[]): void {
    const nowMs = this.#clock.monotonicMs()
    for (const job of jobs) this.#jobs.push({ job, dueMs: nowMs + (job.firstAfterMs ?? 0) })
  }

  start(): void {
    if (this.#isStopped) return
    this.#tickTimer = this.#clock.after(backgroundTickMs, () => this.#runDueJobs(0))
  }

  /** Starts no more jobs. Work that is under way still gets slices, so that it can finish. */
  stop(): void {
    this.#isStopped = true
    this.#tickTimer?.cancel()
  }

  /** A long job checks this between its steps. */
  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Long work awaits this before each of its slices (PEAK-3). */
  nextSlice(isUrgent?: () => boolean): Promise<void> {
    return this.#upkeep.nextSlice(() => this.#isStopped || isUrgent?.() === true)
  }

  /** Work that due tasks depend on awaits this instead. A peak does not postpone it. */
  nextUrgentSlice(): Promise<void> {
    return this.#upkeep.nextSlice(() => true)
  }

  /** Returns what a long scan awaits between its pages (PEAK-7). */
  beginScan(): ScanRest {
    const rest = this.#scans.begin()
    return (costMs) => (this.#isStopped ? undefined : rest(costMs))
  }

  #runDueJobs(from: number): void {
    const untilMs = this.#clock.monotonicMs() + loadLimits.sliceMs
    for (let at = from; at < this.#jobs.length && !this.#isStopped; at += 1) {
      const nowMs = this.#clock.monotonicMs()
      if (at > from && nowMs >= untilMs) return this.#clock.soon(() => this.#runDueJobs(at))
      const scheduled = this.#jobs[at] as ScheduledJob
      if (nowMs >= scheduled.dueMs) this.#run(scheduled)
    }
    this.start()
  }

  #run(scheduled: ScheduledJob): void {
    const { job } = scheduled
    const scheduleNext = (): void => {
      scheduled.dueMs = this.#clock.monotonicMs() + (job.everyMs ?? 0)
    }
    try {
      if (job.isEnabled?.() === false) return
      if (job.waitsForPeak === true && this.load.defers('uninterruptible')) return
      scheduled.dueMs = Number.POSITIVE_INFINITY
      const running = job.run()
      if (running === undefined) scheduleNext()
      else running.then(scheduleNext, this.#fail)
    } catch (error) {
      this.#fail(error)
    }
  }

  /** A node that stops closes its store and its connections, which makes running jobs fail. */
  readonly #fail = (error: unknown): void => {
    if (!this.#isStopped) this.#onFatal(error)
  }
}
