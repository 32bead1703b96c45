// Runs ("pumps") the leader schedulers of all shards from one loop, when something has changed or a
// task is due. Node's timers fire up to 1 ms early and overflow at 2^31 ms, so a scheduler rechecks
// the clock when it wakes, and no sleep is longer than `sleepMaxMs`.

import type { Clock, Timer } from '#base/clock'

export const sleepMaxMs = 1_000
/**
 * The minimum interval between runs. It lets the tasks of all shards share one round of the Raft
 * host, with one log write and one frame per peer. Without it, at 1,000 tasks a second, each task
 * cost two log writes and 1,900 µs of CPU.
 */
export const stepMs = 5
/**
 * The interval between runs is this multiple of the last run's duration, kept between `stepMs` and
 * `stepMsMax`. Under load the batches therefore grow, and the event loop stays available for
 * clients.
 */
const restPerRun = 4
export const stepMsMax = 50

export interface Pumped {
  /** The monotonic time at which the scheduler last took executor slots. */
  readonly grantedAtMs: number
  /** False if the replica is not the leader, so that the scheduler has nothing to do. */
  readonly active?: boolean
  pump(): void
  /** Does the part of a run for which workers are waiting. */
  serveWorkers?(): void
}

/** A pacer is notified of each run, and can delay the next one. */
export interface Pacer {
  beginStep(): void
  /** Returns the ms for which the next run waits, unless `resumeAt` is called. */
  endStep(): number
}

export class WakeupScheduler {
  private readonly clock: Clock
  private readonly onError: (error: unknown) => void
  private readonly due = new Set<Pumped>()
  private readonly hurried = new Set<Pumped>()
  /** The timer of each sleeping scheduler, with the monotonic time at which it fires. */
  private readonly alarms = new Map<Pumped, { readonly atMs: number; readonly timer: Timer }>()
  private scheduled = false
  /** The earliest monotonic time of the next run. */
  private nextMs = Number.NEGATIVE_INFINITY
  private pausedUntilMs = Number.NEGATIVE_INFINITY
  private pacer: Pacer | undefined
  private runTimer: Timer | undefined
  private stopped = false

  constructor(clock: Clock, onError: (error: unknown) => void) {
    this.clock = clock
    this.onError = onError
  }

  remove(pumped: Pumped): void {
    this.alarms.get(pumped)?.timer.cancel()
    this.alarms.delete(pumped)
    this.due.delete(pumped)
  }

  paceBy(pacer: Pacer): void {
    this.pacer = pacer
  }

  /** Shortens the wait that the pacer asked for. */
  resumeAt(atMs: number): void {
    this.pausedUntilMs = Math.min(this.pausedUntilMs, atMs)
    if (this.runTimer === undefined) return
    this.runTimer.cancel()
    this.schedule()
  }

  /**
   * Lets a scheduler serve its workers in the next turn of the event loop. A worker's slot is idle
   * while it waits, so its calls form batches only while the previous entry is being committed.
   */
  hurry(pumped: Pumped): void {
    if (this.hurried.size === 0) this.clock.soon(this.serveWorkers)
    this.hurried.add(pumped)
  }

  private readonly serveWorkers = (): void => {
    const hurried = [...this.hurried]
    this.hurried.clear()
    if (this.stopped) return
    try {
      for (const pumped of hurried) pumped.serveWorkers?.()
    } catch (error) {
      this.onError(error)
    }
  }

  /** Schedules a run of one scheduler. Several calls before that run are merged. */
  soon(pumped: Pumped): void {
    this.due.add(pumped)
    if (!this.scheduled && !this.stopped) this.schedule()
  }

  private schedule(): void {
    this.scheduled = true
    const waitMs = Math.max(this.nextMs, this.pausedUntilMs) - this.clock.monotonicMs()
    this.runTimer = waitMs > 0 ? this.clock.after(waitMs, this.run) : undefined
    if (waitMs <= 0) this.clock.soon(this.run)
  }

  /** Runs a scheduler at `wallMs`, or earlier. It must then ask again for any later time. */
  wakeAt(pumped: Pumped, wallMs: number): void {
    if (this.stopped) return
    this.clock.expect?.(wallMs)
    const delayMs = Math.min(Math.max(1, Math.ceil(wallMs - this.clock.wallMs())), sleepMaxMs)
    const atMs = this.clock.monotonicMs() + delayMs
    const alarm = this.alarms.get(pumped)
    if (alarm !== undefined && alarm.atMs <= atMs) return
    alarm?.timer.cancel()
    const timer = this.clock.after(delayMs, () => {
      this.alarms.delete(pumped)
      if (pumped.active !== false) this.soon(pumped)
    })
    this.alarms.set(pumped, { atMs, timer })
  }

  stop(): void {
    this.stopped = true
    for (const { timer } of this.alarms.values()) timer.cancel()
  }

  private readonly run = (): void => {
    this.runTimer = undefined
    if (this.stopped) return
    const beganMs = this.clock.monotonicMs()
    // Run the shard that has waited longest first. When slots are scarce it takes them all, and is
    // last in the next run.
    const due = [...this.due].sort((a, b) => a.grantedAtMs - b.grantedAtMs)
    this.due.clear()
    this.pacer?.beginStep()
    try {
      for (const pumped of due) pumped.pump()
    } catch (error) {
      this.onError(error)
    }
    const restMs = (this.clock.monotonicMs() - beganMs) * restPerRun
    this.nextMs = beganMs + Math.min(Math.max(stepMs, restMs), stepMsMax)
    this.pausedUntilMs = beganMs + (this.pacer?.endStep() ?? 0)
    this.scheduled = false
    if (this.due.size > 0) this.schedule()
  }
}
