// Detects a slow disk by timing the writes of the Raft log. A leader with a slow disk still sends
// heartbeats on time, so no failover happens and all writes wait for it (PITFALL-26).
// symptoms.ts compares these times with those of the peers.
//
// Writes are timed on the main thread, which sees their end late if the process pauses. Nodes that
// are all short of CPU pause at different moments, and each would find its disk the odd one
// (ASIDE-1). So pauses are not counted. A node that alone is starved is found by its slow answers.

import type { Clock } from '#base/clock'
import { backgroundTickMs } from '#engine/kernel/background/scheduler'
import { RecentMedian } from '#engine/kernel/recent-median'
import type { LogStore } from '#raft/host/ports'
import { WriteTimes } from '../counters/write-times.ts'

/** The length of the sliding window over which writes are judged. One long write may fill it. */
export const windowMs = 3_000
const bucketMs = 250
const bucketCount = windowMs / bucketMs
/** Slow writes must take at least this much of the window before the disk counts as stalling. */
export const slowMsMin = 1_000
const writesKept = 9
/** A write pending for this long counts as hanging. */
export const hangMsMin = 5_000
/** A longer time between two ticks is a pause of the process. */
const tickGapMsMax = 1.5 * backgroundTickMs
/**
 * A write needs only a few turns of the event loop. One that outlasts this many pauses is waiting
 * for the disk, so a hanging disk is found on a starved node too.
 */
export const pausesPerWriteMax = 4

interface Bucket {
  /** The interval that the bucket covers, as monotonic time divided by `bucketMs`. */
  number: number
  slowMs: number
  allMs: number
}

export class DiskHealth {
  readonly times: WriteTimes
  private readonly clock: Clock
  private readonly slowWriteMs: number
  private readonly buckets: Bucket[]
  private writingSinceMs: number | undefined
  private readonly recent = new RecentMedian(writesKept)
  private lastTookMs = 0
  private lastEndedMs = 0
  private tickedAtMs = Infinity
  /** The pauses that have ended during the pending write. */
  private readonly pauses = { count: 0, totalMs: 0 }

  /** A write that takes longer than `slowWriteMs` is slow. */
  constructor(clock: Clock, slowWriteMs: number) {
    this.clock = clock
    this.times = new WriteTimes(clock)
    this.slowWriteMs = slowWriteMs
    this.buckets = Array.from({ length: bucketCount }, () => ({ number: -1, slowMs: 0, allMs: 0 }))
  }

  /** Wraps a log store so that each of its writes is timed. */
  watch(log: LogStore): LogStore {
    return {
      recovered: () => log.recovered(),
      damagedRaftGroups: () => log.damagedRaftGroups(),
      write: async (round) => {
        this.writingSinceMs = this.clock.monotonicMs()
        this.pauses.count = 0
        this.pauses.totalMs = 0
        try {
          await log.write(round)
        } finally {
          this.recordWrite(round.length === 0)
          this.writingSinceMs = undefined
        }
      },
      release: (raftGroup, snapshot) => log.release(raftGroup, snapshot),
      close: () => log.close(),
    }
  }

  /** Notes that the process runs. Call this at every tick of the background scheduler. */
  tick(): void {
    const { currentPauseMs, pauses } = this
    if (currentPauseMs > 0) pauses.count += 1
    pauses.totalMs += currentPauseMs
    this.tickedAtMs = this.clock.monotonicMs()
  }

  get isStalling(): boolean {
    const { slowMs, allMs } = this.sumWriteTimes(this.clock.monotonicMs())
    return slowMs >= slowMsMin && 2 * slowMs > allMs
  }

  get isHanging(): boolean {
    return this.diskWaitMs >= hangMsMin
  }

  get medianMs(): number {
    return this.recent.compute()
  }

  /**
   * The time that this node tells its peers. It errs on the slow side, so that when all disks slow
   * down together, the first node to notice does not take itself for the odd one.
   */
  get currentMs(): number {
    return Math.max(this.medianMs, this.lastTookMs, this.pendingMs)
  }

  get idleMs(): number {
    return this.writingSinceMs === undefined ? this.clock.monotonicMs() - this.lastEndedMs : 0
  }

  private get pendingMs(): number {
    return this.writingSinceMs === undefined ? 0 : this.clock.monotonicMs() - this.writingSinceMs
  }

  /** The part of `pendingMs` that no pause of the process explains. */
  private get diskWaitMs(): number {
    if (this.writingSinceMs === undefined) return 0
    return Math.max(0, this.pendingMs - this.pauses.totalMs - this.currentPauseMs)
  }

  /** The time that the pending write has spent in a pause since the last tick. */
  private get currentPauseMs(): number {
    const gapMs = this.clock.monotonicMs() - this.tickedAtMs
    const isExcused = gapMs > tickGapMsMax && this.pauses.count < pausesPerWriteMax
    return isExcused ? Math.min(gapMs, this.pendingMs) : 0
  }

  private recordWrite(isEmpty: boolean): void {
    const { pendingMs: tookMs, diskWaitMs } = this
    this.times.add(tookMs)
    // An empty round usually does not touch the disk, and would make a slow one look fast.
    if (!isEmpty) {
      this.recent.add(diskWaitMs)
      this.lastTookMs = tookMs
      this.lastEndedMs = this.clock.monotonicMs()
    }
    const number = Math.floor(this.clock.monotonicMs() / bucketMs)
    const bucket = this.buckets[number % bucketCount] as Bucket
    if (bucket.number !== number) Object.assign(bucket, { number, slowMs: 0, allMs: 0 })
    bucket.allMs += diskWaitMs
    if (diskWaitMs > this.slowWriteMs) bucket.slowMs += diskWaitMs
  }

  /**
   * Returns the time spent in slow writes and in all writes during the window, including the
   * pending write.
   */
  private sumWriteTimes(nowMs: number): { readonly slowMs: number; readonly allMs: number } {
    const first = Math.floor(nowMs / bucketMs) - bucketCount + 1
    const recent = this.buckets.filter(({ number }) => number >= first)
    const underWayMs = this.diskWaitMs
    let slowMs = underWayMs > this.slowWriteMs ? underWayMs : 0
    let allMs = underWayMs
    for (const bucket of recent) {
      slowMs += bucket.slowMs
      allMs += bucket.allMs
    }
    return { slowMs, allMs }
  }
}
