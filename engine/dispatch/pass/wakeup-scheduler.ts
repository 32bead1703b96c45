// Runs ("pumps") the leader schedulers of all shards from one loop, when something has changed or a
// task is due. Node's timers fire up to 1 ms early and overflow at 2^31 ms, so a scheduler rechecks
// the clock when it wakes, and no sleep is longer than `sleepMaxMs`.

import type { Clock, Timer } from '#base/clock'

export const sleepMaxMs = 1_000
/**
 * A run that has taken this long continues in the next turn of the event loop. Each shard bounds
 * its own step, but dozens of steps in a row would keep the node from answering its peers.
 */
export const turnMsMax = 50

export interface Pumped {
  /** The monotonic time at which the scheduler last took executor slots. */
  readonly grantedAtMs: number
  /** False if the replica is not the leader, so that the scheduler has nothing to do. */
  readonly active?: boolean
  pump(): void
  /** Does the part of a run for which workers are waiting. */
  serveWorkers?(): void
}

export class WakeupScheduler {
  private readonly clock: Clock
  private readonly onError: (error: unknown) => void
  private readonly due = new Set<Pumped>()
  /** The schedulers that the current run has yet to pump, in order. */
  private readonly remaining = new Set<Pumped>()
  private readonly hurried = new Set<Pumped>()
  /** The timer of each sleeping scheduler, with the monotonic time at which it fires. */
  private readonly alarms = new Map<Pumped, { readonly atMs: number; readonly timer: Timer }>()
  private scheduled = false
  /** The earliest monotonic time of the next run. */
  private nextMs = Number.NEGATIVE_INFINITY
  private endStep = (): number => 0
  private stopped = false

  constructor(clock: Clock, onError: (error: unknown) => void) {
    this.clock = clock
    this.onError = onError
  }

  remove(pumped: Pumped): void {
    this.alarms.get(pumped)?.timer.cancel()
    this.alarms.delete(pumped)
    this.due.delete(pumped)
    this.remaining.delete(pumped)
  }

  /** `endStep` is called after each run, and returns the time from its start to the next. */
  paceBy(endStep: () => number): void {
    this.endStep = endStep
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
    const waitMs = this.nextMs - this.clock.monotonicMs()
    if (waitMs > 0) this.clock.after(waitMs, this.run)
    else this.clock.soon(this.run)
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
    // Run the shard that has waited longest first. When slots are scarce it takes them all, and is
    // last in the next run.
    const due = [...this.due].sort((a, b) => a.grantedAtMs - b.grantedAtMs)
    for (const pumped of due) this.remaining.add(pumped)
    this.due.clear()
    this.continueRun(this.clock.monotonicMs())
  }

  private continueRun(beganMs: number): void {
    if (this.stopped) return
    const untilMs = this.clock.monotonicMs() + turnMsMax
    try {
      for (const pumped of this.remaining) {
        if (this.clock.monotonicMs() >= untilMs)
          return this.clock.soon(() => this.continueRun(beganMs))
        this.remaining.delete(pumped)
        pumped.pump()
      }
    } catch (error) {
      this.onError(error)
    }
    this.nextMs = beganMs + this.endStep()
    this.scheduled = false
    if (this.due.size > 0) this.schedule()
  }
}
