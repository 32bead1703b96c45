// Does a peak's reading before the peak. On every replica of a node it pins the records that fall
// due soon, and where the node leads it plans the schedules' steps.
//   AHEAD-3. Pinning stops at the node's budget, and every pin ends. What is left out is read when
//       it is due.

import type { Clock } from '#base/clock'
import type { DueRow, Machine } from '#machine'
import type { PreparedSteps } from './schedules/prepared-steps.ts'

export const prefetchLimits = {
  /** Less than the window of the timing wheel, which says what falls due. */
  aheadMs: 40_000,
  /** A round takes what has come within `aheadMs` since the round before. */
  roundMs: 5_000,
  /** A record that still waits after so many rounds, as in a paused queue, gives up its room. */
  pinnedRoundsMax: 36,
  /** Work in one turn of the event loop. */
  sliceMs: 3,
  /** The same in timers, for a clock that stands still meanwhile. */
  sliceTimersMax: 500,
  restMs: 2,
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
  readonly onFatal: (error: unknown) => void
}

interface Progress {
  readonly untilMs: number
  /** What is left of the timers before `untilMs`. */
  timers: Iterator<DueRow, void> | undefined
}

export class Prefetcher {
  private readonly options: PrefetcherOptions
  /** A snapshot replaces a shard's machine, which then starts afresh. */
  private readonly progress = new WeakMap<Machine, Progress>()
  private round = 0
  private roundAtMs = Number.NEGATIVE_INFINITY
  private isResting = false

  constructor(options: PrefetcherOptions) {
    this.options = options
  }

  get pinnedBytes(): number {
    return this.options.shards().reduce((sum, one) => sum + one.machine.ahead.pinnedBytes(), 0)
  }

  /** Called every fraction of a second. */
  maintain(): void {
    const { clock, shards } = this.options
    const { roundMs, aheadMs, pinnedRoundsMax } = prefetchLimits
    if (clock.monotonicMs() - this.roundAtMs < roundMs) return
    this.roundAtMs = clock.monotonicMs()
    this.round += 1
    const nowMs = clock.wallMs()
    for (const { machine } of shards()) {
      machine.ahead.unpinBefore(this.round - pinnedRoundsMax)
      const before = this.progress.get(machine)
      if (before?.timers !== undefined) continue
      const fromMs = Math.max(before?.untilMs ?? 0, nowMs)
      const untilMs = Math.min(nowMs + aheadMs, machine.loadedUntilMs)
      this.progress.set(machine, { untilMs, timers: machine.ahead.timers(fromMs, untilMs) })
    }
    if (!this.isResting) this.work()
  }

  private work(): void {
    try {
      this.isResting = this.slice()
      if (this.isResting) this.options.clock.after(prefetchLimits.restMs, () => this.work())
    } catch (error) {
      this.options.onFatal(error)
    }
  }

  /** True: there is more to do, and room for it. */
  private slice(): boolean {
    const { clock, shards, steps, bytesMax } = this.options
    const [nowMs, endMs] = [clock.wallMs(), clock.monotonicMs() + prefetchLimits.sliceMs]
    let timersLeft: number = prefetchLimits.sliceTimersMax
    let roomBytes = bytesMax - this.pinnedBytes
    // Leaders first: a delivery waits for their reads, and not for a follower's.
    const ordered = shards().toSorted((a, b) => Number(b.isLeader) - Number(a.isLeader))
    for (const { machine, isLeader } of ordered) {
      const progress = this.progress.get(machine)
      if (progress === undefined) continue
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
        if (schedule !== undefined && isLeader) steps.prepare(schedule)
      }
    }
    return false
  }
}
