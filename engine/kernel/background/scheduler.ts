// The background scheduler runs all the work of a node that neither a call nor a due task waits
// for. It starts periodic jobs, lets long work proceed one slice at a time, and postpones work
// during a peak. Calls and due tasks never pass through it: they have the event loop in between.
//   BACKGROUND-1. Two runs of one job never overlap.
//   BACKGROUND-2. At most one slice of long work runs in a turn of the event loop, and a rest
//       follows it. So long work takes at most a third of the time, however much of it is waiting.

import type { Clock, Timer } from '#base/clock'
import { Peak, peakLimits } from './peak.ts'

export const backgroundLimits = {
  /** The scheduler looks for jobs that are due this often. */
  tickMs: 100,
  /** A slice should take about this long. Jobs that are due together are divided likewise. */
  sliceMs: 2,
  /** A rest is this many times as long as the turn of the event loop that held the slice. */
  restPerTurn: 2,
  restMsMin: 1,
  /** This is also the length of every rest in a peak. */
  restMsMax: 30,
} as const

export interface BackgroundJob {
  /** The name decides how long a peak may postpone the job (PEAK-1). */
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

interface ScheduledJob {
  readonly job: BackgroundJob
  /** The time of the next run on the monotonic clock. It is infinite during a run. */
  dueMs: number
}

export class BackgroundScheduler {
  readonly #clock: Clock
  readonly #onFatal: (error: unknown) => void
  readonly #peak = new Peak()
  readonly #jobs: ScheduledJob[] = []
  /** Long work that waits for its next slice, in the order of its arrival. */
  readonly #waiting: (() => void)[] = []
  #isGrantingSlices = false
  #tickTimer: Timer | undefined
  #isStopped = false

  constructor(clock: Clock, onFatal: (error: unknown) => void) {
    this.#clock = clock
    this.#onFatal = onFatal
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
    this.#tickTimer = this.#clock.after(backgroundLimits.tickMs, () => this.#runDueJobs(0))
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

  /** Takes the number of attempts that have just started late in a shard that this node leads. */
  noteLateStarts(count: number): void {
    if (count > 0) this.#peak.noteLateStarts(count, this.#clock.monotonicMs())
  }

  /** Takes the number of tasks that clients have created in the shards that this node leads. */
  noteCreations(count: number): void {
    this.#peak.noteCreations(count)
  }

  /** Notes that a whole batch of tasks has had to wait for one step of the node's schedulers. */
  noteOverload(): void {
    this.#peak.noteOverload(this.#clock.monotonicMs())
  }

  /** Whether many tasks are late because this node cannot start them faster (PEAK-4). */
  get isOverloaded(): boolean {
    return this.#peak.isOverloaded(this.#clock.monotonicMs())
  }

  /** Returns whether the kind of work with this name should wait because many tasks are late. */
  postpones(name: string): boolean {
    return this.#peak.postpones(name, this.#clock.monotonicMs())
  }

  /** Long work awaits this before each of its slices (BACKGROUND-2). */
  nextSlice(): Promise<void> {
    if (!this.#isGrantingSlices) {
      this.#isGrantingSlices = true
      this.#clock.soon(this.#grantSlice)
    }
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  readonly #grantSlice = (): void => {
    const resume = this.#waiting.shift()
    this.#isGrantingSlices = resume !== undefined
    if (resume === undefined) return
    const fromMs = this.#clock.monotonicMs()
    resume()
    // The measured turn includes the calls that were served in it, so a busy node rests longer.
    this.#clock.soon(() => {
      const { restPerTurn, restMsMin, restMsMax } = backgroundLimits
      const turnMs = this.#clock.monotonicMs() - fromMs
      const restMs = this.postpones('slices') ? restMsMax : turnMs * restPerTurn
      this.#clock.after(Math.min(Math.max(restMs, restMsMin), restMsMax), this.#grantSlice)
    })
  }

  #runDueJobs(from: number): void {
    const untilMs = this.#clock.monotonicMs() + backgroundLimits.sliceMs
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
      if (job.waitsForPeak === true && this.#isBeforeCalm(job)) return
      scheduled.dueMs = Number.POSITIVE_INFINITY
      const running = job.run()
      if (running === undefined) scheduleNext()
      else running.then(scheduleNext, this.#fail)
    } catch (error) {
      this.#fail(error)
    }
  }

  #isBeforeCalm({ name }: BackgroundJob): boolean {
    return this.#peak.postpones(name, this.#clock.monotonicMs(), peakLimits.calmMs)
  }

  /** A node that stops closes its store and its connections, which makes running jobs fail. */
  readonly #fail = (error: unknown): void => {
    if (!this.#isStopped) this.#onFatal(error)
  }
}
