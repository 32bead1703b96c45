// Runs the leader schedulers of all shards from one loop, when something has changed or a
// task is due. Node's timers fire up to 1 ms early and overflow at 2^31 ms, so a scheduler rechecks
// the clock when it wakes, and no sleep is longer than `sleepMaxMs`.
//   PEAK-9. The busier the thread is, the longer newly due tasks and results wait for others with
//       which they can share a pass. A backlog never waits for that. It fills its passes anyway,
//       and if its tasks run one after another, each wait would lower their rate.

import type { Clock, Timer } from '#base/clock'

export const sleepMaxMs = 1_000
/**
 * A run that has taken this long continues in the next turn of the event loop. Each shard bounds
 * its own pass, but dozens of passes in a row would keep the node from answering its peers.
 */
export const yieldAfterMs = 50

export interface Scheduler {
  /** The monotonic time at which the scheduler last took executor slots. */
  readonly grantedAtMs: number
  /** False if the replica is not the leader, so that the scheduler has nothing to do. */
  readonly active?: boolean
  /** Whether tasks that are due already wait for the next pass. */
  readonly hasBacklog?: boolean
  runPass(): void
  /** Does the part of a run for which workers are waiting. */
  serveWorkers?(): void
}

export interface Pace {
  /** Is called after each run, and returns the time from its start to the next. */
  endPass(): number
  /** Returns the time between two passes of the schedulers that have no backlog. */
  batchMs(): number
}

export class WakeupScheduler {
  private readonly clock: Clock
  private readonly beforeRound: (act: () => void) => void
  private readonly onError: (error: unknown) => void
  private readonly due = new Set<Scheduler>()
  /** The schedulers that the current run has yet to visit, in order. */
  private readonly remaining = new Set<Scheduler>()
  /** These schedulers become due together, when the batch ends (PEAK-9). */
  private readonly batch = new Set<Scheduler>()
  private batchTimer: Timer | undefined
  private batchBeganMs = Number.NEGATIVE_INFINITY
  private readonly hurried = new Set<Scheduler>()
  /** The timer of each sleeping scheduler, with the monotonic time at which it fires. */
  private readonly alarms = new Map<Scheduler, { readonly atMs: number; readonly timer: Timer }>()
  private scheduled = false
  /** The earliest monotonic time of the next run. */
  private nextMs = Number.NEGATIVE_INFINITY
  private pace: Pace = { endPass: () => 0, batchMs: () => 0 }
  private stopped = false

  /** `beforeRound` runs its callback just before the Raft host's next round. */
  constructor(
    clock: Clock,
    beforeRound: (act: () => void) => void,
    onError: (error: unknown) => void,
  ) {
    this.clock = clock
    this.beforeRound = beforeRound
    this.onError = onError
  }

  remove(scheduler: Scheduler): void {
    this.alarms.get(scheduler)?.timer.cancel()
    this.alarms.delete(scheduler)
    this.batch.delete(scheduler)
    this.due.delete(scheduler)
    this.remaining.delete(scheduler)
  }

  paceBy(pace: Pace): void {
    this.pace = pace
  }

  /**
   * Lets a scheduler serve its workers just before the next Raft round, which then writes its entry
   * in the same turn of the event loop. A worker's slot is idle while it waits, so its calls form
   * batches only while the previous entry is being committed.
   */
  hurry(scheduler: Scheduler): void {
    if (this.hurried.size === 0) this.beforeRound(this.serveWorkers)
    this.hurried.add(scheduler)
  }

  private readonly serveWorkers = (): void => {
    const hurried = [...this.hurried]
    this.hurried.clear()
    if (this.stopped) return
    try {
      for (const scheduler of hurried) scheduler.serveWorkers?.()
    } catch (error) {
      this.onError(error)
    }
  }

  /** Schedules a run of one scheduler. Several calls before that run are merged. */
  soon(scheduler: Scheduler): void {
    if (this.stopped || this.due.has(scheduler)) return
    const batchMs = this.pace.batchMs()
    if (batchMs === 0 || scheduler.hasBacklog === true) return this.makeDue(scheduler)
    this.batch.add(scheduler)
    const waitMs = Math.max(0, this.batchBeganMs + batchMs - this.clock.monotonicMs())
    this.batchTimer ??= this.clock.after(waitMs, this.endBatch)
  }

  /** Does the same, but does not wait for the batch. */
  withoutBatch(scheduler: Scheduler): void {
    if (!this.stopped) this.makeDue(scheduler)
  }

  private readonly endBatch = (): void => {
    this.batchTimer = undefined
    this.batchBeganMs = this.clock.monotonicMs()
    for (const scheduler of this.batch) this.makeDue(scheduler)
  }

  private makeDue(scheduler: Scheduler): void {
    this.batch.delete(scheduler)
    this.due.add(scheduler)
    if (!this.scheduled) this.schedule()
  }

  private schedule(): void {
    this.scheduled = true
    const waitMs = this.nextMs - this.clock.monotonicMs()
    if (waitMs > 0) this.clock.after(waitMs, this.run)
    else this.clock.soon(this.run)
  }

  /** Runs a scheduler at `wallMs`, or earlier. It must then ask again for any later time. */
  wakeAt(scheduler: Scheduler, wallMs: number): void {
    if (this.stopped) return
    this.clock.expect?.(wallMs)
    const delayMs = Math.min(Math.max(1, Math.ceil(wallMs - this.clock.wallMs())), sleepMaxMs)
    const atMs = this.clock.monotonicMs() + delayMs
    const alarm = this.alarms.get(scheduler)
    if (alarm !== undefined && alarm.atMs <= atMs) return
    alarm?.timer.cancel()
    const timer = this.clock.after(delayMs, () => {
      this.alarms.delete(scheduler)
      if (scheduler.active !== false) this.soon(scheduler)
    })
    this.alarms.set(scheduler, { atMs, timer })
  }

  stop(): void {
    this.stopped = true
    this.batchTimer?.cancel()
    for (const { timer } of this.alarms.values()) timer.cancel()
  }

  private readonly run = (): void => {
    // Run the shard that has waited longest first. When slots are scarce it takes them all, and is
    // last in the next run.
    const due = [...this.due].sort((a, b) => a.grantedAtMs - b.grantedAtMs)
    for (const scheduler of due) this.remaining.add(scheduler)
    this.due.clear()
    this.continueRun(this.clock.monotonicMs())
  }

  private continueRun(beganMs: number): void {
    if (this.stopped) return
    const untilMs = this.clock.monotonicMs() + yieldAfterMs
    try {
      for (const scheduler of this.remaining) {
        if (this.clock.monotonicMs() >= untilMs)
          return this.clock.soon(() => this.continueRun(beganMs))
        this.remaining.delete(scheduler)
        scheduler.runPass()
      }
    } catch (error) {
      this.onError(error)
    }
    this.nextMs = beganMs + this.pace.endPass()
    this.scheduled = false
    if (this.due.size > 0) this.schedule()
  }
}
