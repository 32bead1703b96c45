// Detects a slow disk by timing the writes of the Raft log. A leader with a slow disk still sends
// heartbeats on time, so no failover happens and all writes wait for it (PITFALL-26).
// leaderships.ts therefore gives the node's leaderships away. A lagging event loop also makes
// writes look slow, which is intended, because such a node should not lead either.

import type { Clock } from '#base/clock'
import type { LogStore } from '#raft/host/ports'
import { WriteTimes } from '../counters/write-times.ts'

/** The length of the sliding window over which writes are judged. One long write may fill it. */
export const windowMs = 3_000
const bucketMs = 250
const bucketCount = windowMs / bucketMs
/** Slow writes must take at least this much of the window before the disk counts as slow. */
export const slowMsMin = 1_000
/**
 * The initial cool-down. A slow disk keeps counting as slow until it has been fast for this long.
 */
export const restMsMin = 10_000
/**
 * The cool-down doubles if the disk becomes slow again soon after recovering, up to this maximum.
 */
export const restMsMax = 320_000
/** A write pending for this long counts as hanging. */
export const hangMsMin = 5_000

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
  private slow = false
  private lastSlowMs = Number.NEGATIVE_INFINITY
  private recoveredAtMs = Number.NEGATIVE_INFINITY
  private restMs = restMsMin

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
        try {
          await log.write(round)
        } finally {
          this.recordWrite(this.clock.monotonicMs() - this.writingSinceMs)
          this.writingSinceMs = undefined
        }
      },
      release: (raftGroup, snapshot) => log.release(raftGroup, snapshot),
      close: () => log.close(),
    }
  }

  isSlow(): boolean {
    const nowMs = this.clock.monotonicMs()
    const { slowMs, allMs } = this.sumWriteTimes(nowMs)
    if (slowMs > 0) this.lastSlowMs = nowMs
    if (!this.slow && slowMs >= slowMsMin && 2 * slowMs > allMs) this.becomeSlow(nowMs)
    else if (this.slow && nowMs - this.lastSlowMs >= this.restMs) {
      this.slow = false
      this.recoveredAtMs = nowMs
    }
    return this.slow
  }

  isHanging(): boolean {
    const sinceMs = this.writingSinceMs
    return sinceMs !== undefined && this.clock.monotonicMs() - sinceMs >= hangMsMin
  }

  private becomeSlow(nowMs: number): void {
    const isRelapse = nowMs - this.recoveredAtMs < this.restMs
    this.restMs = isRelapse ? Math.min(2 * this.restMs, restMsMax) : restMsMin
    this.slow = true
  }

  private recordWrite(tookMs: number): void {
    this.times.add(tookMs)
    const number = Math.floor(this.clock.monotonicMs() / bucketMs)
    const bucket = this.buckets[number % bucketCount] as Bucket
    if (bucket.number !== number) Object.assign(bucket, { number, slowMs: 0, allMs: 0 })
    bucket.allMs += tookMs
    if (tookMs > this.slowWriteMs) bucket.slowMs += tookMs
  }

  /**
   * Returns the time spent in slow writes and in all writes during the window, including the
   * pending write.
   */
  private sumWriteTimes(nowMs: number): { readonly slowMs: number; readonly allMs: number } {
    const first = Math.floor(nowMs / bucketMs) - bucketCount + 1
    const recent = this.buckets.filter(({ number }) => number >= first)
    const underWayMs = this.writingSinceMs === undefined ? 0 : nowMs - this.writingSinceMs
    let slowMs = underWayMs > this.slowWriteMs ? underWayMs : 0
    let allMs = underWayMs
    for (const bucket of recent) {
      slowMs += bucket.slowMs
      allMs += bucket.allMs
    }
    return { slowMs, allMs }
  }
}
