// Measures how fast a shard drains a backlog. Every replica measures, in memory, so the numbers
// outlive a failover but not a restart of all nodes.
//   FORECAST-5. Only a backlog that moves is a measurement: the time between two late starts counts
//       unless an attempt failed meanwhile, the last one to end has failed, or nothing started for
//       much longer than before. So an outage, a pause or an absent worker teaches nothing.

import { setBounded } from '#engine/kernel/caches'
import {
  type AttemptGroup,
  type EntrySummary,
  isFailure,
  type QueueSummary,
} from '#engine/shard/entry-summary'
import { HostMix } from './host-mix.ts'

export const meterLimits = {
  /** A start that is this late shows a backlog. */
  lateMs: 3_000,
  /** A longer gap between two starts ends the backlog. */
  gapMaxMs: 20_000,
  /** A shorter gap is never a standstill: limits hand out their allowances in portions. */
  stallMinMs: 1_500,
  /** A gap is a standstill if it lasts this many times the gap before, and an attempt. */
  stallFactor: 4,
  /** A shorter backlog is no measurement. */
  busyMinMs: 3_000,
  /** Measurements are used for a week. */
  keptMs: 7 * 86_400_000,
  /** Queues measured per shard; the one added first is forgotten first. */
  queuesMax: 1_000,
  /** The mean duration follows about this many attempts. */
  attemptsAveraged: 100,
} as const

const minuteMs = 60_000

/** A backlog that was drained. Sent between nodes. */
export interface Drain {
  readonly fromMs: number
  startCount: number
  busyMs: number
}

/**
 * The attempts that succeeded in one minute, late or not: at least that much can be done. Minutes
 * are those of the clock, so that shards can be added up. Sent between nodes.
 */
export interface Burst {
  readonly minute: number
  count: number
  /** The start of the first and the end of the last. */
  fromMs: number
  untilMs: number
}

/** Sent between nodes. */
export interface Throughput {
  readonly drain: Drain | undefined
  /** Since the latest drain: the largest, and the last two. Version 0.5.0 sends none. */
  readonly bursts?: readonly Burst[]
}

/** Sent between nodes. Its drain is the latest. */
export interface QueueThroughput extends Throughput {
  /** `namespace/queue`. */
  readonly queue: string
  /** The mean duration of an attempt; undefined: none has succeeded. */
  readonly attemptMs: number | undefined
  /** Its recent successful attempts by host. Version 0.5.0 sends none. */
  readonly hosts?: readonly (readonly [host: string, count: number])[]
}

class DrainMeter {
  #lateStartMs = -Infinity
  #lastGapMs = 0
  /** Something came between the last late start and the next. */
  #isInterrupted = true
  /** Whether the starts at `#lateStartMs` count. They came in one batch, and share its gap. */
  #isCounting = false
  #current: Drain | undefined
  #drainedMs = -Infinity
  #bursts: Burst[] = []
  /** The newest that is long enough. */
  latest: Drain | undefined
  /** The fastest before `latest`. */
  fastest: Drain | undefined

  interrupt(): void {
    this.#isInterrupted = true
  }

  startedLate(atMs: number, attemptMs: number, count: number): void {
    const { gapMaxMs, stallMinMs, stallFactor, busyMinMs } = meterLimits
    const gapMs = Math.max(0, atMs - this.#lateStartMs)
    this.#lateStartMs = atMs
    if (this.#current === undefined || gapMs > gapMaxMs) {
      this.fastest = faster([this.fastest, this.latest], atMs)
      this.#current = { fromMs: atMs, startCount: 0, busyMs: 0 }
      this.#isCounting = false
      this.#lastGapMs = 0
    } else if (gapMs > 0) {
      const usualMs = Math.max(this.#lastGapMs, attemptMs)
      const isStall = gapMs > Math.max(stallMinMs, stallFactor * usualMs)
      this.#isCounting = !this.#isInterrupted && !isStall
      this.#lastGapMs = this.#isInterrupted ? 0 : gapMs
    }
    this.#isInterrupted = false
    if (!this.#isCounting) return
    this.#current.startCount += count
    this.#current.busyMs += gapMs
    if (this.#current.busyMs < busyMinMs) return
    this.latest = this.#current
    this.#drainedMs = atMs
    if (this.#bursts.length > 0) this.#bursts = []
  }

  succeeded(atMs: number, { count, durationMaxMs }: AttemptGroup): void {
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
  /** The last attempt to end has failed. */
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
      // A leader puts the results of an entry before its grants.
      this.#noteResults(queue, summary, atMs)
      this.#noteStarts(queue, summary, atMs)
    }
  }

  /** The fastest, because a slow one may have waited for its receiver and not for the cluster. */
  ofShard(nowMs: number): Required<Throughput> {
    const shard = this.#shard
    return { drain: faster([shard.fastest, shard.latest], nowMs), bursts: shard.burstsAt(nowMs) }
  }

  ofQueues(nowMs: number): QueueThroughput[] {
    return [...this.#queues].map(([queue, { meter, mix, attemptCount, attemptMs }]) => ({
      queue,
      drain: faster([meter.latest], nowMs),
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
      queue.meter.succeeded(atMs, group)
      this.#shard.succeeded(atMs, group)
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
        queue.meter.startedLate(atMs, queue.attemptMs, count)
        // A backlog behind a configured limit says nothing about the cluster.
        isLimited ??= this.#conditions.isLimited(name)
        if (!isLimited) this.#shard.startedLate(atMs, queue.attemptMs, count)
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

/** Starts per second. */
export function rateOf({ startCount, busyMs }: Drain): number {
  return (startCount * 1_000) / busyMs
}

function isKept(endedMs: number, nowMs: number): boolean {
  return nowMs - endedMs < meterLimits.keptMs
}

/** The fastest of those that have not expired. */
function faster(drains: readonly (Drain | undefined)[], nowMs: number): Drain | undefined {
  return drains
    .filter((drain) => drain !== undefined)
    .filter(({ fromMs, busyMs }) => isKept(fromMs + busyMs, nowMs))
    .toSorted((a, b) => rateOf(b) - rateOf(a))[0]
}
