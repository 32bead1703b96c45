// Measures how fast a shard and its queues drain a backlog, so that the load forecast can predict
// delays. Every replica measures, in memory, so the numbers survive a failover but not a restart of
// all nodes.
//   FORECAST-5. Only a backlog that is making progress is measured. The time between two late
//       starts counts, unless an attempt failed meanwhile, the most recently ended attempt failed,
//       or the gap is much longer than the earlier ones. So an outage, a pause or an absent worker
//       does not lower the measured rate.

import { setBounded } from '#engine/kernel/caches'
import {
  type AttemptGroup,
  type EntrySummary,
  isFailure,
  type QueueSummary,
} from '#engine/shard/entry-summary'
import { HostMix } from './host-mix.ts'

export const meterLimits = {
  /** An attempt that starts at least this late indicates a backlog. */
  lateMs: 3_000,
  /** A longer gap between two starts ends the backlog. */
  gapMaxMs: 20_000,
  /** A shorter gap is never a stall, because rate limits let tasks start in batches. */
  stallMinMs: 1_500,
  /** A gap is a stall if it exceeds both the earlier gaps and a mean attempt by this factor. */
  stallFactor: 4,
  /** A backlog must last this long to count as a measurement. */
  busyMinMs: 3_000,
  /** Measurements are used for a week. */
  keptMs: 7 * 86_400_000,
  /** The maximum number of queues measured per shard. The one added first is evicted first. */
  queuesMax: 1_000,
  /** The mean duration is a moving average over about this many attempts. */
  attemptsAveraged: 100,
} as const

const minuteMs = 60_000

/** A measured backlog: `startCount` attempts started in `busyMs`. It is sent between nodes. */
export interface Drain {
  readonly fromMs: number
  startCount: number
  busyMs: number
}

/**
 * The attempts that succeeded in one minute, late or not, which give a lower bound of the capacity.
 * Minutes are aligned to the clock, so that the bursts of several shards can be added up. It is
 * sent between nodes.
 */
export interface Burst {
  readonly minute: number
  count: number
  /** The start of the first attempt. `untilMs` is the end of the last one. */
  fromMs: number
  untilMs: number
}

/** The measurements of a shard or a queue. They are sent between nodes. */
export interface Throughput {
  readonly drain: Drain | undefined
  /** The largest burst and the last two since the latest drain. */
  readonly bursts?: readonly Burst[]
}

/** The measurements of one queue, with its most recent drain. They are sent between nodes. */
export interface QueueThroughput extends Throughput {
  /** The queue's full name, `namespace/queue`. */
  readonly queue: string
  /** The mean duration of a successful attempt, or undefined if there was none. */
  readonly attemptMs: number | undefined
  /** The number of recent successful attempts for each host. */
  readonly hosts?: readonly (readonly [host: string, count: number])[]
}

class DrainMeter {
  #lateStartMs = -Infinity
  #lastGapMs = 0
  /**
   * Shards take turns at scarce slots, so a few quick batches are followed by a long wait. If only
   * the last gap were the yardstick, those waits would pass for stalls and inflate the rate.
   */
  #countedGapMsMax = 0
  /** True if the gap since the last late start must not count, for example after a failure. */
  #isInterrupted = true
  /**
   * Whether the starts at `#lateStartMs` count. Starts with the same time are one batch, so the gap
   * before the batch decides for all of them.
   */
  #isCounting = false
  #current: Drain | undefined
  #drainedMs = -Infinity
  #bursts: Burst[] = []
  /** The most recent drain that lasted at least `busyMinMs`. */
  latest: Drain | undefined
  /** The fastest of the drains before the current backlog. */
  fastest: Drain | undefined

  interrupt(): void {
    this.#isInterrupted = true
  }

  recordLateStarts(atMs: number, attemptMs: number, count: number): void {
    const { gapMaxMs, stallMinMs, stallFactor, busyMinMs } = meterLimits
    const gapMs = Math.max(0, atMs - this.#lateStartMs)
    this.#lateStartMs = atMs
    if (this.#current === undefined || gapMs > gapMaxMs) {
      this.fastest = findFastestDrain([this.fastest, this.latest], atMs)
      this.#current = { fromMs: atMs, startCount: 0, busyMs: 0 }
      this.#isCounting = false
      this.#lastGapMs = 0
      this.#countedGapMsMax = 0
    } else if (gapMs > 0) {
      const usualMs = Math.max(this.#lastGapMs, this.#countedGapMsMax, attemptMs)
      const isStall = gapMs > Math.max(stallMinMs, stallFactor * usualMs)
      this.#isCounting = !this.#isInterrupted && !isStall
      this.#lastGapMs = this.#isInterrupted ? 0 : gapMs
    }
    this.#isInterrupted = false
    if (!this.#isCounting) return
    this.#countedGapMsMax = Math.max(this.#countedGapMsMax, gapMs)
    this.#current.startCount += count
    this.#current.busyMs += gapMs
    if (this.#current.busyMs < busyMinMs) return
    this.latest = this.#current
    this.#drainedMs = atMs
    if (this.#bursts.length > 0) this.#bursts = []
  }

  recordSuccesses(atMs: number, { count, durationMaxMs }: AttemptGroup): void {
    const fromMs = atMs - durationMaxMs
    if (fromMs <= this.#drainedMs) return
    const minute = Math.floor(atMs / minuteMs)
    const burst = this.#bursts.at(-1)
    if (burst !== undefined && burst.minute >= minute) {
      burst.count += count
      burst.fromMs = Math.min(burst.fromMs, fromMs)
      burst.untilMs = Math.max(burst.untilMs, atMs)
      return
    }
    const older = this.#bursts.slice(0, -1).filter(({ untilMs }) => isKept(untilMs, atMs))
    const largest = older.sort((a, b) => b.count - a.count).slice(0, 1)
    const next = { minute, count, fromMs, untilMs: atMs }
    this.#bursts = [...largest, ...this.#bursts.slice(-1), next]
  }

  burstsAt(nowMs: number): Burst[] {
    return this.#bursts.filter(({ untilMs }) => isKept(untilMs, nowMs))
  }
}

interface MeasuredQueue {
  readonly meter: DrainMeter
  readonly mix: HostMix
  /** True if the most recently ended attempt failed. */
  isFailing: boolean
  attemptCount: number
  attemptMs: number
}

interface Conditions {
  isLimited(queue: string): boolean
  /** Whether starts were held back at that time, because a pause of the cluster had just ended. */
  isSlowStart(atMs: number): boolean
}

export class ThroughputMeter {
  readonly #queues = new Map<string, MeasuredQueue>()
  readonly #shard = new DrainMeter()
  readonly #conditions: Conditions

  constructor(conditions: Conditions) {
    this.#conditions = conditions
  }

  note({ atMs, queues }: EntrySummary): void {
    for (const summary of queues.values()) {
      if (summary.attempts.length + summary.starts.length === 0) continue
      const queue = this.#queues.get(summary.name) ?? this.#track(summary.name)
      // Results come first, because that is the order of the commands in a leader's entry.
      this.#noteResults(queue, summary, atMs)
      this.#noteStarts(queue, summary, atMs)
    }
  }

  /**
   * Returns the shard's throughput. It uses the fastest drain, because a slow one may have been
   * limited by the receiver and not by the cluster.
   */
  getShardThroughput(nowMs: number): Required<Throughput> {
    const shard = this.#shard
    return {
      drain: findFastestDrain([shard.fastest, shard.latest], nowMs),
      bursts: shard.burstsAt(nowMs),
    }
  }

  getQueueThroughputs(nowMs: number): QueueThroughput[] {
    return [...this.#queues].map(([queue, { meter, mix, attemptCount, attemptMs }]) => ({
      queue,
      drain: findFastestDrain([meter.latest], nowMs),
      bursts: meter.burstsAt(nowMs),
      attemptMs: attemptCount === 0 ? undefined : attemptMs,
      hosts: mix.counts(),
    }))
  }

  #noteResults(queue: MeasuredQueue, { attempts, lastOutcome }: QueueSummary, atMs: number): void {
    if (lastOutcome === undefined) return
    queue.isFailing = isFailure(lastOutcome)
    if (attempts.some(({ outcome }) => isFailure(outcome))) queue.meter.interrupt()
    const successes = attempts.filter(({ outcome }) => outcome === 'SUCCEEDED')
    if (successes.length === 0) return
    queue.mix.note(successes)
    let [count, sumMs] = [0, 0]
    for (const group of successes) {
      count += group.count
      sumMs += group.durationSumMs
      queue.meter.recordSuccesses(atMs, group)
      this.#shard.recordSuccesses(atMs, group)
    }
    queue.attemptCount = Math.min(queue.attemptCount, meterLimits.attemptsAveraged) + count
    queue.attemptMs += (sumMs - count * queue.attemptMs) / queue.attemptCount
  }

  #noteStarts(queue: MeasuredQueue, { name, starts }: QueueSummary, atMs: number): void {
    let isSlowStart: boolean | undefined
    let isLimited: boolean | undefined
    for (const { delayMs, count } of starts) {
      if (delayMs < meterLimits.lateMs || (isSlowStart ??= this.#conditions.isSlowStart(atMs))) {
        queue.meter.interrupt()
        this.#shard.interrupt()
      } else if (!queue.isFailing) {
        queue.meter.recordLateStarts(atMs, queue.attemptMs, count)
        // A backlog caused by a configured limit says nothing about the cluster's capacity.
        isLimited ??= this.#conditions.isLimited(name)
        if (!isLimited) this.#shard.recordLateStarts(atMs, queue.attemptMs, count)
      }
    }
  }

  #track(name: string): MeasuredQueue {
    const queue = {
      meter: new DrainMeter(),
      mix: new HostMix(),
      isFailing: false,
      attemptCount: 0,
      attemptMs: 0,
    }
    setBounded(this.#queues, name, queue, meterLimits.queuesMax)
    return queue
  }
}

/** Returns the drain's rate in starts per second. */
export function computeDrainRate({ startCount, busyMs }: Drain): number {
  return (startCount * 1_000) / busyMs
}

function isKept(endedMs: number, nowMs: number): boolean {
  return nowMs - endedMs < meterLimits.keptMs
}

/** Returns the fastest of the drains that have not expired. */
function findFastestDrain(
  drains: readonly (Drain | undefined)[],
  nowMs: number,
): Drain | undefined {
  return drains
    .filter((drain) => drain !== undefined)
    .filter(({ fromMs, busyMs }) => isKept(fromMs + busyMs, nowMs))
    .toSorted((a, b) => computeDrainRate(b) - computeDrainRate(a))[0]
}
