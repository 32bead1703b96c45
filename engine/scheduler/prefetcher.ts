// Reads tasks and schedules from disk shortly before they are due, so that deliveries do not wait
// for the disk when many are due at once. Each record is pinned, which keeps it in the cache. For a
// schedule, the prefetcher also prepares the next step: the decision which run to create and when
// the schedule is due again. Followers do not prefetch, because only a shard's leader starts tasks.
//   AHEAD-3. Pinning stops at the node's memory budget, and every pin is eventually released.
//       Records that were not pinned are read when they are due.

import type { Clock } from '#base/clock'
import {
  type BackgroundJob,
  backgroundLimits,
  type BackgroundScheduler,
} from '#engine/kernel/background/scheduler'
import type { DueRow, Machine } from '#machine'
import type { PreparedSteps } from './schedules/prepared-steps.ts'

export const prefetchLimits = {
  /** How far ahead to read. It must be less than the period that the timing wheel has loaded. */
  aheadMs: 40_000,
  /** The interval between rounds. Each reads the timers that have newly come within `aheadMs`. */
  roundMs: 5_000,
  /** A record that still waits after this many rounds, as in a paused queue, is unpinned. */
  pinnedRoundsMax: 36,
  /** The maximum number of timers per time slice. It ends a slice even on a frozen test clock. */
  sliceTimersMax: 500,
  /** The memory budget for pinned records. A node with a small heap uses `heapShare` of it. */
  bytesMax: 256 << 20,
  heapShare: 1 / 16,
} as const

export interface PrefetchedShard {
  readonly machine: Machine
  readonly isLeader: boolean
}

export interface PrefetcherOptions {
  readonly clock: Clock
  /** Returns the shards whose records may be read now. */
  readonly shards: () => readonly PrefetchedShard[]
  readonly steps: PreparedSteps
  readonly bytesMax: number
  readonly background: BackgroundScheduler
}

interface Progress {
  readonly untilMs: number
  /** The timers before `untilMs` that remain to be read. */
  timers: Iterator<DueRow, void> | undefined
}

export class Prefetcher implements BackgroundJob {
  readonly name = 'read ahead'
  readonly everyMs: number = prefetchLimits.roundMs
  private readonly options: PrefetcherOptions
  /** Progress is keyed by state machine, so it restarts when a snapshot replaces the machine. */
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
    while (!background.isStopped && this.runSlice()) await background.nextSlice()
  }

  /** Pins records for one time slice. Returns true if work and memory budget both remain. */
  private runSlice(): boolean {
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
        // Skip timers that are already due. The scheduler reads those, in its own order.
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
