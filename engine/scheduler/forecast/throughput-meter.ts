// Measures how fast a shard drains a backlog. A start rate says something about capacity only while
// tasks are waiting, so only the time between two late starts counts. Every replica measures, in
// memory, so the numbers outlive a failover but not a restart of all nodes.

import { setBounded } from '#engine/kernel/caches'
import { type Measurement, QueueNamer } from '#machine'

export const meterLimits = {
  /** A start that is this late shows a backlog. */
  lateMs: 3_000,
  /** A longer gap between two starts is an outage or a pause, and ends the backlog. */
  gapMaxMs: 20_000,
  /** A shorter backlog is no measurement. */
  busyMinMs: 3_000,
  /** Measurements are used for a week. */
  keptMs: 7 * 86_400_000,
  /** Queues measured per shard; the one added first is forgotten first. */
  queuesMax: 1_000,
  /** The mean duration follows about this many attempts. */
  attemptsAveraged: 100,
} as const

/** A backlog that was drained. Sent between nodes. */
export interface Drain {
  readonly fromMs: number
  startCount: number
  busyMs: number
}

/** Sent between nodes. */
export interface QueueThroughput {
  /** `namespace/queue`. */
  readonly queue: string
  /** The latest. */
  readonly drain: Drain | undefined
  /** The mean duration of an attempt; undefined: none has ended. */
  readonly attemptMs: number | undefined
}

class DrainMeter {
  #lateStartMs = -Infinity
  #wasLate = false
  #current: Drain | undefined
  /** The newest that is long enough. */
  latest: Drain | undefined
  /** The fastest before `latest`. */
  fastest: Drain | undefined

  started(atMs: number, isLate: boolean): void {
    const wasLate = this.#wasLate
    this.#wasLate = isLate
    if (!isLate) return
    const gapMs = Math.max(0, atMs - this.#lateStartMs)
    this.#lateStartMs = atMs
    if (this.#current === undefined || gapMs > meterLimits.gapMaxMs) {
      this.fastest = faster([this.fastest, this.latest], atMs)
      this.#current = { fromMs: atMs, startCount: 0, busyMs: 0 }
    } else if (wasLate) {
      this.#current.startCount += 1
      this.#current.busyMs += gapMs
      if (this.#current.busyMs >= meterLimits.busyMinMs) this.latest = this.#current
    }
  }
}

interface MeasuredQueue {
  readonly meter: DrainMeter
  attemptCount: number
  attemptMs: number
}

export class ThroughputMeter {
  readonly #queues = new Map<string, MeasuredQueue>()
  readonly #shard = new DrainMeter()
  readonly #names = new QueueNamer()
  readonly #isLimited: (queue: string) => boolean

  constructor(isLimited: (queue: string) => boolean) {
    this.#isLimited = isLimited
  }

  /** Takes what one entry did. */
  note(atMs: number, measurements: readonly Measurement[]): void {
    for (const one of measurements) {
      if (one.type !== 'started' && one.type !== 'attempted') continue
      const [, name] = this.#names.of(one.key, one.queue)
      const queue = this.#queues.get(name) ?? this.#track(name)
      if (one.type === 'attempted') {
        queue.attemptCount = Math.min(queue.attemptCount + 1, meterLimits.attemptsAveraged)
        queue.attemptMs += (one.durationMs - queue.attemptMs) / queue.attemptCount
        continue
      }
      const isLate = one.delayMs >= meterLimits.lateMs
      queue.meter.started(atMs, isLate)
      // A backlog behind a configured limit says nothing about the cluster.
      if (!isLate || !this.#isLimited(name)) this.#shard.started(atMs, isLate)
    }
  }

  /** The fastest, because a slow one may have waited for its receiver and not for the cluster. */
  ofShard(nowMs: number): Drain | undefined {
    return faster([this.#shard.fastest, this.#shard.latest], nowMs)
  }

  ofQueues(nowMs: number): QueueThroughput[] {
    return [...this.#queues].map(([queue, { meter, attemptCount, attemptMs }]) => ({
      queue,
      drain: faster([meter.latest], nowMs),
      attemptMs: attemptCount === 0 ? undefined : attemptMs,
    }))
  }

  #track(name: string): MeasuredQueue {
    const queue = { meter: new DrainMeter(), attemptCount: 0, attemptMs: 0 }
    setBounded(this.#queues, name, queue, meterLimits.queuesMax)
    return queue
  }
}

/** Starts per second. */
export function rateOf({ startCount, busyMs }: Drain): number {
  return (startCount * 1_000) / busyMs
}

/** The fastest of those that have not expired. */
function faster(drains: readonly (Drain | undefined)[], nowMs: number): Drain | undefined {
  return drains
    .filter((drain) => drain !== undefined)
    .filter(({ fromMs, busyMs }) => nowMs - (fromMs + busyMs) < meterLimits.keptMs)
    .toSorted((a, b) => rateOf(b) - rateOf(a))[0]
}
