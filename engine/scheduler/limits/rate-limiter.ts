// Distributed rate limiter: divides each scope's token bucket and concurrency limit among shards.
// It runs on the leader of the scope's home shard and is not replicated.
//   LIMIT-1. The tokens issued in any interval are at most the rate over it plus one bucket.
//   LIMIT-2. Valid shares add up to at most `concurrentMax`, except for attempts that were in
//       flight before the limit was lowered or the home's leader changed.
//   LIMIT-3. A new limiter issues no share while shares of its predecessor may still be valid.
//   LIMIT-14. A slow start continues across a failover of the home: shards remember its progress.

import type { Clock } from '#base/clock'
import type { LimitScope, LimitView, ScopeLimit } from './limit-view.ts'

export const allowanceLimits = {
  /** Tokens and concurrency shares are valid this long after their request. */
  validMs: 2_000,
  /** The home counts a share this much longer, to allow for clock drift. */
  graceMs: 500,
  /** A scope without requests may be evicted after this time, once its bucket is full. */
  forgetMs: 60_000,
  /** After this time a scope may be evicted even if its bucket is not full. */
  forgetMsMax: 3_600_000,
  /** Scopes cached before eviction begins. */
  scopesCached: 1_000,
  /** A slow start follows this much time without demand. */
  idleMs: 10_000,
  /** Scopes in one request. */
  scopesMax: 500,
  /** An unanswered request is retried after this time. */
  timeoutMs: 1_000,
  /** Minimum time between two requests of a shard to the same home. */
  intervalMs: 50,
  /** A bucket holds at least the tokens that accrue in this time. */
  bucketMsMin: 100,
  /** The remainder of a divided concurrency limit rotates among the shards at this interval. */
  rotationMs: 500,
  /** A shard reports its attempts in flight in a limited scope this often. */
  reportMs: 500,
} as const

/** Sent between nodes. */
export interface AllowanceDemand {
  readonly place: LimitScope
  /** Waiting tasks. */
  readonly wanted: number
  /** Attempts in flight. */
  readonly used: number
  /** The shard's current share. */
  readonly share: number
  /** Time since the slow start began; 0 or absent: unknown (LIMIT-14). */
  readonly growsForMs?: number
}

export interface Allowance {
  readonly tokens: number
  /** Attempts that the shard may have in flight; -1: there is no limit. */
  readonly share: number
  /** Time since the slow start began; 0: no recent demand, or no rate limit. */
  readonly growsForMs?: number
}

interface ShareOfShard {
  wanted: number
  /** Waiting tasks that fit into the shard's share. */
  mayStart: number
  used: number
  /** The largest share that the shard may believe it holds. */
  share: number
  untilMs: number
}

interface Bucket {
  tokens: number
  filledMs: number
  rampFromMs: number
  wantedMs: number
  usedMs: number
  /** When the bucket is full. Evicting the scope earlier would refill it too soon. */
  fullAtMs: number
  readonly shards: Map<number, ShareOfShard>
}

export class DistributedRateLimiter {
  private readonly createdMs: number
  private evictAt: number = allowanceLimits.scopesCached
  private readonly buckets = new Map<LimitScope, Bucket>()

  constructor(nowMs: number) {
    this.createdMs = nowMs
  }

  get size(): number {
    return this.buckets.size
  }

  /** `nowMs` by a monotonic clock. */
  give(shard: number, request: AllowanceDemand, limit: ScopeLimit, nowMs: number): Allowance {
    const bucket = this.bucketOf(request.place, nowMs)
    this.resumeSlowStart(bucket, request.growsForMs ?? 0, nowMs)
    const { validMs, graceMs } = allowanceLimits
    for (const [id, { untilMs }] of bucket.shards) if (untilMs <= nowMs) bucket.shards.delete(id)
    const untilMs = nowMs + validMs + graceMs
    const { wanted, used } = request
    const requester = { wanted, used, mayStart: 0, share: Math.max(request.share, used), untilMs }
    bucket.shards.set(shard, requester)
    const share = this.shareFor(bucket, shard, limit, nowMs)
    const mayStart = share === -1 ? wanted : Math.max(0, Math.min(wanted, share - used))
    requester.mayStart = mayStart
    const tokens = this.tokensFor(bucket, mayStart, limit, nowMs)
    const isIdle = nowMs - bucket.wantedMs >= allowanceLimits.idleMs
    return { tokens, share, growsForMs: isIdle ? 0 : nowMs - bucket.rampFromMs }
  }

  /** Adopts the previous limiter's slow start, unless the scope may have gone idle (LIMIT-14). */
  private resumeSlowStart(bucket: Bucket, growsForMs: number, nowMs: number): void {
    if (growsForMs === 0 || nowMs - this.createdMs >= allowanceLimits.idleMs) return
    if (bucket.wantedMs === never) {
      bucket.tokens = 0
      bucket.filledMs = nowMs
    }
    bucket.rampFromMs = Math.min(bucket.rampFromMs, nowMs - growsForMs)
    bucket.wantedMs = nowMs
  }

  private bucketOf(name: LimitScope, nowMs: number): Bucket {
    const known = this.buckets.get(name)
    if (known !== undefined) {
      known.usedMs = nowMs
      return known
    }
    if (this.buckets.size >= this.evictAt) this.evict(nowMs)
    // This limiter has issued nothing for the scope, or evicted it with a full bucket.
    const since = { filledMs: this.createdMs, rampFromMs: this.createdMs, fullAtMs: nowMs }
    const bucket: Bucket = {
      ...since,
      tokens: 1,
      wantedMs: never,
      usedMs: nowMs,
      shards: new Map(),
    }
    this.buckets.set(name, bucket)
    return bucket
  }

  /** Runs whenever the number of scopes has doubled, which amortizes the scan. */
  private evict(nowMs: number): void {
    const { forgetMs, forgetMsMax, scopesCached } = allowanceLimits
    for (const [name, { usedMs, fullAtMs }] of this.buckets) {
      const quietMs = nowMs - usedMs
      const isFull = quietMs >= forgetMs && nowMs >= fullAtMs
      if (isFull || quietMs >= forgetMsMax) this.buckets.delete(name)
    }
    this.evictAt = Math.max(scopesCached, 2 * this.buckets.size)
  }

  /** LIMIT-2, LIMIT-3. */
  private shareFor(bucket: Bucket, shard: number, limit: ScopeLimit, nowMs: number): number {
    if (limit.concurrentMax === Number.POSITIVE_INFINITY) return -1
    const requester = bucket.shards.get(shard) as ShareOfShard
    const { validMs, graceMs } = allowanceLimits
    if (nowMs - this.createdMs < validMs + graceMs) return requester.used
    let others = 0
    let demand = 0
    for (const [id, { share, used, wanted }] of bucket.shards) {
      demand += used + wanted
      if (id !== shard) others += Math.max(share, used)
    }
    const own = requester.used + requester.wanted
    const isEnough = demand <= limit.concurrentMax
    const wanted = isEnough ? own : Math.min(own, fairShare(bucket, shard, limit, nowMs))
    // May be less than the shard has in flight: attempts that end are then not replaced.
    const share = Math.max(0, Math.min(wanted, limit.concurrentMax - others))
    // The answer may be lost, and the shard then keeps its previous share.
    requester.share = Math.max(requester.share, share)
    return share
  }

  /** LIMIT-1. */
  private tokensFor(bucket: Bucket, mayStart: number, limit: ScopeLimit, nowMs: number): number {
    if (limit.ratePerSecond === Number.POSITIVE_INFINITY) return mayStart
    bucket.tokens = Math.min(capacityOf(limit), bucket.tokens + filled(bucket, limit, nowMs))
    bucket.filledMs = nowMs
    if (mayStart > 0) {
      if (nowMs - bucket.wantedMs >= allowanceLimits.idleMs) beginSlowStart(bucket, limit, nowMs)
      bucket.wantedMs = nowMs
    }
    let demand = 0
    for (const shard of bucket.shards.values()) demand += shard.mayStart
    // Proportional to each shard's demand; the first requester gets a leftover token.
    const part = Math.ceil((bucket.tokens * mayStart) / Math.max(1, demand))
    const tokens = Math.min(mayStart, part, Math.floor(bucket.tokens))
    bucket.tokens -= tokens
    const lackingMs = ((capacityOf(limit) - bucket.tokens) * 1_000) / limit.ratePerSecond
    bucket.fullAtMs = nowMs + lackingMs + limit.slowStartMs
    return tokens
  }
}

const never = Number.NEGATIVE_INFINITY

/** Tokens that accrued during an idle period must not be spent all at once. */
function beginSlowStart(bucket: Bucket, { burst, slowStartMs }: ScopeLimit, nowMs: number): void {
  if (slowStartMs === 0) return
  bucket.rampFromMs = nowMs
  bucket.tokens = Math.min(bucket.tokens, Math.max(1, burst / 10))
}

/** At least the tokens that accrue between two requests, or a shard could not reach the rate. */
function capacityOf({ burst, ratePerSecond }: ScopeLimit): number {
  return Math.max(burst, (ratePerSecond * allowanceLimits.bucketMsMin) / 1_000)
}

/**
 * Proportional to a shard's running and waiting tasks. The remainder rotates, so that a limit below
 * the number of shards does not always go to the same ones.
 */
function fairShare(bucket: Bucket, shard: number, limit: ScopeLimit, nowMs: number): number {
  const demands = [...bucket.shards]
    .map(([id, { used, wanted }]) => ({ id, demand: used + wanted }))
    .filter(({ demand }) => demand > 0)
    .sort((a, b) => a.id - b.id)
  const all = demands.reduce((sum, { demand }) => sum + demand, 0)
  const partOf = (demand: number): number => Math.floor((limit.concurrentMax * demand) / all)
  const rest = limit.concurrentMax - demands.reduce((sum, d) => sum + partOf(d.demand), 0)
  const rotation = Math.floor(nowMs / allowanceLimits.rotationMs)
  const at = demands.findIndex(({ id }) => id === shard)
  if (at === -1) return 0
  const rank = (at + rotation) % demands.length
  return partOf(demands[at]?.demand ?? 0) + (rank < rest ? 1 : 0)
}

/** Tokens accrued since the last refill, at a reduced rate during a slow start. */
function filled(bucket: Bucket, limit: ScopeLimit, nowMs: number): number {
  const { ratePerSecond, slowStartMs } = limit
  const sinceMs = nowMs - bucket.filledMs
  const middleMs = bucket.filledMs + sinceMs / 2 - bucket.rampFromMs
  const grown = slowStartMs === 0 ? 1 : Math.min(1, 0.1 + (0.9 * middleMs) / slowStartMs)
  return (ratePerSecond * grown * sinceMs) / 1_000
}

export interface AllowanceRequest {
  /** The requesting shard. */
  readonly shard: number
  readonly asks: readonly AllowanceDemand[]
}

const unlimited: ScopeLimit = {
  ratePerSecond: Number.POSITIVE_INFINITY,
  burst: 1,
  concurrentMax: Number.POSITIVE_INFINITY,
  slowStartMs: 0,
}

/** Serves the scopes whose home is this shard, with a new limiter for each leadership. */
export class RateLimiterHome {
  private readonly view: Pick<LimitView, 'limitOf'>
  private readonly clock: Clock
  private limiter: DistributedRateLimiter | undefined

  constructor(view: Pick<LimitView, 'limitOf'>, clock: Clock) {
    this.view = view
    this.clock = clock
  }

  /**
   * Called when the leadership changes: another leader may have issued unknown allowances. The
   * wait for their end (LIMIT-3) begins now, so that it does not delay a task days later.
   */
  reset(): void {
    this.limiter = new DistributedRateLimiter(this.clock.monotonicMs())
  }

  /** Only while this replica leads. */
  answer({ shard, asks }: AllowanceRequest): Allowance[] {
    const nowMs = this.clock.monotonicMs()
    this.limiter ??= new DistributedRateLimiter(nowMs)
    const { limiter } = this
    return asks
      .slice(0, allowanceLimits.scopesMax)
      .map((ask) => limiter.give(shard, ask, this.view.limitOf(ask.place) ?? unlimited, nowMs))
  }
}
