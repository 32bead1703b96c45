// Advances a test cluster's clock. It asks the node for its next due time, stops the clock there
// until the node has finished its work, and repeats that up to the requested time.
//   TESTKIT-1. The clock never skips a time at which the node has work. It moves on only when that
//       work is recorded, or when the wait for its receiver or worker has timed out.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { systemClock } from '#base/clock'
import { loadLimits } from '#engine/kernel/load/load-limits'
import { advanceIntervalMs } from '#engine/leader/clock-advancer'
import type { ManualClock } from './manual-clock.ts'
import type { SerialExecutor } from './serial-executor.ts'
import type { WorkerWatch } from './worker-watch.ts'

/** The limit on stops in one advance. Advancing a schedule of seconds by years fails, not hangs. */
const stopsMax = 1_000_000
/** Firing the timers up to this delay makes the node check its background jobs. */
const maintenanceMs = 100
/** Work passes through up to this many short timers before it writes to the log again. */
const quietRoundsMin = 3
/** While leases are held, or a burst is paced, the node needs time in small steps. */
const busyStepMs = 1_000
const burstStepMs = 25
/**
 * The minimum interval of background jobs. Each advance stops once after this time, so that they
 * notice what the test has changed.
 */
const jobsIntervalMs = 5_000
/** The interval, in real time, at which workers are checked while the clock waits for them. */
const pollIntervalMs = 5

export interface TimeDriverOptions {
  readonly clock: ManualClock
  readonly shards: () => readonly DueTasks[]
  /** Makes the shards' leaders look for work. */
  readonly pump: () => void
  readonly writeCount: () => number
  readonly executor: SerialExecutor
  readonly workers: WorkerWatch
  readonly onMove: (wallMs: number) => void
}

/** An advance that was refused or could not be finished. */
export class ClockError extends Error {}

export class TimeDriver {
  private readonly options: TimeDriverOptions
  private isAdvancing = false
  private stopReason: Error | undefined
  private wakeUp: () => void = () => {}

  constructor(options: TimeDriverOptions) {
    this.options = options
  }

  async advanceTo(untilMs: number): Promise<void> {
    if (this.isAdvancing) {
      throw new ClockError('the clock is being advanced already: wait until that has ended')
    }
    this.isAdvancing = true
    try {
      await this.options.clock.withoutRealTime(() => this.run(untilMs))
    } finally {
      this.isAdvancing = false
    }
  }

  /** Reports that something has happened for which the clock may be waiting. */
  notifyProgress(): void {
    this.wakeUp()
  }

  /** Fails the advance under way and all later ones. */
  stop(reason: Error): void {
    this.stopReason ??= reason
  }

  private async run(untilMs: number): Promise<void> {
    const { clock, workers, onMove } = this.options
    const jobsAtMs = clock.wallMs() + jobsIntervalMs
    await this.settle(maintenanceMs)
    for (let stops = 0; clock.wallMs() < untilMs; stops += 1) {
      const nowMs = clock.wallMs()
      if (stops === stopsMax) {
        const at = new Date(nowMs).toISOString()
        throw new ClockError(`the clock had work at ${stopsMax} times up to ${at}: advance by less`)
      }
      const nextMs = Math.min(this.nextStopMs(), nowMs < jobsAtMs ? jobsAtMs : untilMs, untilMs)
      workers.keepAlive(nextMs - nowMs)
      onMove(nextMs)
      clock.moveTo(nextMs)
      await this.settle(loadLimits.passIntervalMs)
    }
    await this.settle(maintenanceMs)
  }

  private nextStopMs(): number {
    const { clock, executor } = this.options
    const nowMs = clock.wallMs()
    const stops = [clock.expectedMs, executor.nextTimeoutMs]
    for (const due of this.options.shards()) {
      stops.push(due.nextDueMs() ?? Infinity)
      if (due.machine.sessionLeaseCount > 0) stops.push(nowMs + busyStepMs)
      if (due.readyCount + due.uncollectedCount() > 0) stops.push(nowMs + burstStepMs)
    }
    return Math.max(nowMs + 1, Math.min(...stops))
  }

  /** Resolves when nothing more happens at this time. */
  private async settle(delayMsMax: number): Promise<void> {
    const { executor, workers, clock } = this.options
    for (;;) {
      await this.runUntilQuiet(delayMsMax)
      if (this.stopReason !== undefined) throw this.stopReason
      if (executor.isBusy || workers.isBusy()) await this.waitForProgress()
      // The leader advances the shard's clock only every few milliseconds.
      else if (this.isOverdue()) clock.elapse(advanceIntervalMs)
      else return
    }
  }

  private isOverdue(): boolean {
    const nowMs = this.options.clock.wallMs()
    return this.options
      .shards()
      .some((due) => due.machine.clockMs < nowMs && (due.nextDueMs() ?? Infinity) <= nowMs)
  }

  /** Runs the node until it writes nothing more to its log, and has no result to write. */
  private async runUntilQuiet(delayMsMax: number): Promise<void> {
    const { clock, pump, writeCount, executor } = this.options
    const progress = (): number => writeCount() + executor.reportCount
    pump()
    for (let quietRounds = 0; quietRounds < quietRoundsMin && this.stopReason === undefined;) {
      const before = progress()
      clock.fireShortTimers(delayMsMax)
      await clock.whenDrained()
      quietRounds = progress() === before ? quietRounds + 1 : 0
    }
  }

  private async waitForProgress(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = systemClock.after(pollIntervalMs, resolve)
    this.wakeUp = resolve
    await promise
    timer.cancel()
  }
}
