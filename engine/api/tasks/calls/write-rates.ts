// Enforces a namespace's `max_writes_per_second` with a token bucket on each node. Schedules are
// exempt. Each node admits an equal share of the rate, so the cluster admits less than the full
// rate if one node gets most calls.
//
// The rate can be exceeded briefly in three ways: by a burst of one second's worth (at least one
// task per node), by a single larger call, and after a restart, which refills a node's bucket.

import type { Clock } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'

const writeRateLimits = {
  /** A full bucket holds this much time's worth of tokens, and at least one token. */
  burstMs: 1_000,
  /** The maximum number of namespaces whose buckets are kept. */
  rememberedMax: 10_000,
} as const

interface Bucket {
  tokens: number
  filledMs: number
}

/** The writes of one call in one namespace. */
export interface RatedWrites {
  readonly namespace: string
  /** The limit for the whole cluster, where 0 means unlimited. */
  readonly perSecond: number
  readonly count: number
}

export class WriteRates {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly nodeCount: () => number
  private readonly buckets = new Map<string, Bucket>()

  constructor(clock: Pick<Clock, 'monotonicMs'>, nodeCount: () => number) {
    this.clock = clock
    this.nodeCount = nodeCount
  }

  /**
   * Takes the tokens for all writes, or throws and takes none. A call that needs more than a full
   * bucket is admitted when the bucket is full, and leaves it negative.
   */
  take(writes: readonly RatedWrites[]): void {
    const rated = writes.filter(({ perSecond, count }) => perSecond > 0 && count > 0)
    const taken = rated.map((of) => {
      const here = of.perSecond / Math.max(1, this.nodeCount())
      const full = Math.max(1, (here * writeRateLimits.burstMs) / 1_000)
      const bucket = this.refillBucket(of.namespace, here, full)
      const missing = Math.min(of.count, full) - bucket.tokens
      if (missing > 0) throw rateExceededError(of, Math.ceil((missing / here) * 1_000))
      return { bucket, count: of.count }
    })
    for (const { bucket, count } of taken) bucket.tokens -= count
  }

  private refillBucket(namespace: string, perSecond: number, full: number): Bucket {
    const nowMs = this.clock.monotonicMs()
    const before = this.buckets.get(namespace)
    if (before !== undefined) {
      const more = ((nowMs - before.filledMs) * perSecond) / 1_000
      before.tokens = Math.min(full, before.tokens + more)
      before.filledMs = nowMs
      return before
    }
    if (this.buckets.size >= writeRateLimits.rememberedMax) this.buckets.clear()
    const bucket = { tokens: full, filledMs: nowMs }
    this.buckets.set(namespace, bucket)
    return bucket
  }
}

function rateExceededError(
  { namespace, perSecond }: RatedWrites,
  retryAfterMs: number,
): SchedulerError {
  const limit = 'max_writes_per_second'
  return new SchedulerError(
    'OVERLOADED',
    `${limit} of namespace ${namespace} is ${perSecond}, and this node's part of it is used up`,
    { metadata: { limit, max: String(perSecond), namespace }, retryAfterMs },
  )
}
