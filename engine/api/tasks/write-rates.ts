// The rate limiter for `max_writes_per_second` of a namespace: a token bucket at each node.
// Schedules are exempt. Each node admits an equal share, so the cluster admits less than the rate
// if one node gets most calls. Bursts above the rate are one second's worth (at least one task per
// node), a single larger call, and a full bucket after a node restarts.

import type { Clock } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'

const writeRateLimits = {
  /** A bucket holds the tokens of this period, and at least one. */
  burstMs: 1_000,
  /** Namespaces with a rate that are remembered. */
  rememberedMax: 10_000,
} as const

interface Bucket {
  tokens: number
  filledMs: number
}

/** The writes of one call in one namespace. */
export interface RatedWrites {
  readonly namespace: string
  /** The limit for the whole cluster. 0: none. */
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

  /** All or nothing. A call that is larger than a full bucket leaves it in debt. */
  take(writes: readonly RatedWrites[]): void {
    const rated = writes.filter(({ perSecond, count }) => perSecond > 0 && count > 0)
    const taken = rated.map((of) => {
      const here = of.perSecond / Math.max(1, this.nodeCount())
      const full = Math.max(1, (here * writeRateLimits.burstMs) / 1_000)
      const bucket = this.filled(of.namespace, here, full)
      const missing = Math.min(of.count, full) - bucket.tokens
      if (missing > 0) throw tooFast(of, Math.ceil((missing / here) * 1_000))
      return { bucket, count: of.count }
    })
    for (const { bucket, count } of taken) bucket.tokens -= count
  }

  private filled(namespace: string, perSecond: number, full: number): Bucket {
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

function tooFast({ namespace, perSecond }: RatedWrites, retryAfterMs: number): SchedulerError {
  const limit = 'max_writes_per_second'
  return new SchedulerError(
    'OVERLOADED',
    `${limit} of namespace ${namespace} is ${perSecond}, and this node's part of it is used up`,
    { metadata: { limit, max: String(perSecond), namespace }, retryAfterMs },
  )
}
