// Does a peak's reading before the peak. In the shards that a node leads, it pins the records that
// fall due soon and plans the schedules' steps. No delivery waits for a follower's reads.
//   AHEAD-3. Pinning stops at the node's budget, and every pin ends. What is left out is read when
//       it is due.

import type { Clock } from '#base/clock'
import {
  type BackgroundJob,
  backgroundLimits,
  type BackgroundScheduler,
} from '#engine/kernel/background/scheduler'
import type { DueRow, Machine } from '#machine'
import type { PreparedSteps } from './schedules/prepared-steps.ts'

export const prefetchLimits = {
  /** Less than the window of the timing wheel, which says what falls due. */
  aheadMs: 40_000,
  /** A round takes what has come within `aheadMs` since the round before. */
  roundMs: 5_000,
  /** A record that still waits after so many rounds, as in a paused queue, gives up its room. */
  pinnedRoundsMax: 36,
  /** This bounds a slice if the clock stands still meanwhile, as it does in tests. */
  sliceTimersMax: 500,
  /** Of the heap. A node with a small one gives `heapShare` of it. */
  bytesMax: 256 << 20,
  heapShare: 1 / 16,
} as const

export interface PrefetchedShard {
  readonly machine: Machine
  readonly isLeader: boolean
}

export interface PrefetcherOptions {
  readonly clock: Clock
  /** Those whose records may be read now. */
  readonly shards: () => readonly PrefetchedShard[]
  readonly steps: PreparedSteps
  readonly bytesMax: number
  readonly background: BackgroundScheduler
}

interface Progress {
  readonly untilMs: number
  /** What is left of the timers before `untilMs`. */
  timers: Iterator<DueRow, void> | undefined
}

export class Prefetcher implements BackgroundJob {
  readonly name = 'read ahead'
  readonly everyMs: number = prefetchLimits.roundMs
  private readonly options: PrefetcherOptions
  /** A snapshot replaces a shard's machine, which then starts afresh. */
  private readonly progress = new WeakMap<Machine, Progress>()
  private round = 0

  constructor(options: PrefetcherOptions) {
    this.options = options
  }

  get pinnedBytes(): number {
    return this.options.shards().reduce((sum, one) => sum + one.machine.ahead.pinnedBytes(), 0)
  }

  async run(): Promise<void> {
    const { clock, shards, background } = this.options
    const { aheadMs, pinnedRoundsMax } = prefetchLimits
    this.round += 1
    const nowMs = clock.wallMs()
    for (const { machine, isLeader } of shards()) {
      machine.ahead.unpinBefore(this.round - pinnedRoundsMax)
      const before = this.progress.get(machine)
      if (!isLeader || before?.timers !== undefined) continue
      const fromMs = Math.max(before?.untilMs ?? 0, nowMs)
      const untilMs = Math.min(nowMs + aheadMs, machine.loadedUntilMs)
      this.progress.set(machine, { untilMs, timers: machine.ahead.timers(fromMs, untilMs) })
    }
    while (!background.isStopped && this.slice()) await background.nextSlice()
  }

  /** True: there is more to do, and room for it. */
  private slice(): boolean {
    const { clock, shards, steps, bytesMax } = this.options
    const [nowMs, endMs] = [clock.wallMs(), clock.monotonicMs() + backgroundLimits.sliceMs]
    let timersLeft: number = prefetchLimits.sliceTimersMax
    let roomBytes = bytesMax - this.pinnedBytes
    for (const { machine, isLeader } of shards()) {
      const progress = this.progress.get(machine)
      if (!isLeader || progress === undefined) continue
      while (progress.timers !== undefined) {
        if (roomBytes <= 0) return false
        if ((timersLeft -= 1) < 0 || clock.monotonicMs() >= endMs) return true
        const { done, value: timer } = progress.timers.next()
        if (done === true) progress.timers = undefined
        // What is due already is the scheduler's to read, in its own order.
        if (done === true || timer.dueMs <= nowMs) continue
        roomBytes += machine.ahead.pinnedBytes()
        const schedule = machine.ahead.pin(timer, this.round)
        roomBytes -= machine.ahead.pinnedBytes()
        if (schedule !== undefined) steps.prepare(schedule)
      }
    }
    return false
  }
}
