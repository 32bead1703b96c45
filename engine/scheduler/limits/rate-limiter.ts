// The server side of the distributed rate limiter. A limit applies to a "scope": a namespace,
// queue, concurrency key or host. Each scope has a "home" shard, whose leader runs this code and
// divides the limit among all shards. A shard's "allowance" consists of tokens from the scope's
// token bucket and a share of its concurrency limit. After an idle period the rate ramps up
// gradually ("slow start"). The limiter's state is not replicated.
//   LIMIT-1. The tokens issued in any interval are at most the rate times the interval, plus one
//       full bucket.
//   LIMIT-2. Valid shares add up to at most `concurrentMax`, except for attempts that were in
//       flight before the limit was lowered or the home's leader changed.
//   LIMIT-3. A new limiter issues no share while shares of its predecessor may still be valid.
//   LIMIT-14. A slow start continues across a failover of the home: shards remember its progress.
//   LIMIT-20. A shard's unspent tokens count towards its part of the bucket, so a shard that cannot
//       start its tasks does not save up the rate.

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
  /** The number of scopes that are cached before eviction begins. */
  scopesCached: 1_000,
  /** A scope without demand for this long begins a new slow start. */
  idleMs: 10_000,
  /** The maximum number of scopes in one request. */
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

/** A shard's request for an allowance in the scope `place`. It is sent between nodes. */
export interface AllowanceDemand {
  readonly place: LimitScope
  /** The number of the shard's tasks that wait for the scope. */
  readonly wanted: number
  /** The number of the shard's attempts in flight in the scope. */
  readonly used: number
  /** The shard's current share. */
  readonly share: number
  /** The number of tokens that the shard still holds. Nodes of 0.6.0 do not send it. */
  readonly unspent?: number
  /** The time since the slow start began, or 0 or absent if the shard does not know (LIMIT-14). */
  readonly growsForMs?: number
}

export interface Allowance {
  readonly tokens: number
  /** The number of attempts that the shard may have in flight, or -1 if there is no limit. */
  readonly share: number
  /** The time since the slow start began, or 0 if there is no recent demand or no rate limit. */
  readonly growsForMs?: number
}

interface ShareOfShard {
  wanted: number
  /** The number of waiting tasks that fit into the shard's concurrency share. */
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
  /** When the bucket will be full again. Evicting the scope earlier would refill it too soon. */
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

  /** Records a shard's demand and returns its allowance. `nowMs` is on a monotonic clock. */
  issueAllowance(
    shard: number,
    request: AllowanceDemand,
    limit: ScopeLimit,
    nowMs: number,
  ): Allowance {
    const bucket = this.getOrCreateBucket(request.place, nowMs)
    this.resumeSlowStart(bucket, request.growsForMs ?? 0, nowMs)
    const { validMs, graceMs } = allowanceLimits
    for (const [id, { untilMs }] of bucket.shards) if (untilMs <= nowMs) bucket.shards.delete(id)
    const untilMs = nowMs + validMs + graceMs
    const { wanted, used, unspent = 0 } = request
    const requester = { wanted, used, mayStart: 0, share: Math.max(request.share, used), untilMs }
    bucket.shards.set(shard, requester)
    const share = this.allocateShare(bucket, shard, limit, nowMs)
    const mayStart = share === -1 ? wanted : Math.max(0, Math.min(wanted, share - used))
    requester.mayStart = mayStart
    const tokens = this.allocateTokens(bucket, { mayStart, unspent }, limit, nowMs)
    const isIdle = nowMs - bucket.wantedMs >= allowanceLimits.idleMs
    return { tokens, share, growsForMs: isIdle ? 0 : nowMs - bucket.rampFromMs }
  }

  /**
   * Continues the previous leader's slow start from the progress that a shard reports (LIMIT-14).
   * This applies only shortly after the failover, since the scope may later have gone idle.
   */
  private resumeSlowStart(bucket: Bucket, growsForMs: number, nowMs: number): void {
    if (growsForMs === 0 || nowMs - this.createdMs >= allowanceLimits.idleMs) return
    if (bucket.wantedMs === never) {
      bucket.tokens = 0
      bucket.filledMs = nowMs
    }
    bucket.rampFromMs = Math.min(bucket.rampFromMs, nowMs - growsForMs)
    bucket.wantedMs = nowMs
  }

  private getOrCreateBucket(name: LimitScope, nowMs: number): Bucket {
    const known = this.buckets.get(name)
    if (known !== undefined) {
      known.usedMs = nowMs
      return known
    }
    if (this.buckets.size >= this.evictAt) this.evict(nowMs)
    // The bucket may count as filling since the limiter was created: either nothing was issued for
    // the scope, or it was evicted with a full bucket.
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

  /** Evicts idle scopes. It runs whenever their number has doubled, which amortizes the scan. */
  private evict(nowMs: number): void {
    const { forgetMs, forgetMsMax, scopesCached } = allowanceLimits
    for (const [name, { usedMs, fullAtMs }] of this.buckets) {
      const quietMs = nowMs - usedMs
      const isFull = quietMs >= forgetMs && nowMs >= fullAtMs
      if (isFull || quietMs >= forgetMsMax) this.buckets.delete(name)
    }
    this.evictAt = Math.max(scopesCached, 2 * this.buckets.size)
  }

  /**
   * Computes a shard's share of the concurrency limit from what the other shards leave (LIMIT-2). A
   * new limiter confirms only the attempts in flight until its predecessor's shares have expired
   * (LIMIT-3).
   */
  private allocateShare(bucket: Bucket, shard: number, limit: ScopeLimit, nowMs: number): number {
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
    const wanted = isEnough ? own : Math.min(own, computeFairShare(bucket, shard, limit, nowMs))
    // The share may be less than the shard has in flight. Attempts that end are then not replaced.
    const share = Math.max(0, Math.min(wanted, limit.concurrentMax - others))
    // Remember the larger share, because the shard keeps its previous one if the response is lost.
    requester.share = Math.max(requester.share, share)
    return share
  }

  /** Refills the bucket and takes the shard's part of the tokens out of it (LIMIT-1, 20). */
  private allocateTokens(
    bucket: Bucket,
    { mayStart, unspent }: { readonly mayStart: number; readonly unspent: number },
    limit: ScopeLimit,
    nowMs: number,
  ): number {
    if (limit.ratePerSecond === Number.POSITIVE_INFINITY) return Math.max(0, mayStart - unspent)
    bucket.tokens = Math.min(
      capacityOf(limit),
      bucket.tokens + computeAccruedTokens(bucket, limit, nowMs),
    )
    bucket.filledMs = nowMs
    if (mayStart > 0) {
      if (nowMs - bucket.wantedMs >= allowanceLimits.idleMs) beginSlowStart(bucket, limit, nowMs)
      bucket.wantedMs = nowMs
    }
    let demand = 0
    for (const shard of bucket.shards.values()) demand += shard.mayStart
    // Tokens are divided in proportion to demand. Rounding up gives a leftover token to the shard
    // that asks first.
    const part = Math.ceil((bucket.tokens * mayStart) / Math.max(1, demand))
    const tokens = Math.min(mayStart, Math.max(0, part - unspent), Math.floor(bucket.tokens))
    bucket.tokens -= tokens
    const lackingMs = ((capacityOf(limit) - bucket.tokens) * 1_000) / limit.ratePerSecond
    bucket.fullAtMs = nowMs + lackingMs + limit.slowStartMs
    return tokens
  }
}

const never = Number.NEGATIVE_INFINITY

/** Restarts the ramp, and drops most tokens from the idle period so that they cause no burst. */
function beginSlowStart(bucket: Bucket, { burst, slowStartMs }: ScopeLimit, nowMs: number): void {
  if (slowStartMs === 0) return
  bucket.rampFromMs = nowMs
  bucket.tokens = Math.min(bucket.tokens, Math.max(1, burst / 10))
}

/**
 * Returns the bucket's size. It must hold at least the tokens that accrue between two requests, or
 * a shard could never reach the rate.
 */
function capacityOf({ burst, ratePerSecond }: ScopeLimit): number {
  return Math.max(burst, (ratePerSecond * allowanceLimits.bucketMsMin) / 1_000)
}

/**
 * Computes a shard's share in proportion to its running and waiting tasks. The remainder rotates,
 * so that a limit below the number of shards does not always go to the same shards.
 */
function computeFairShare(bucket: Bucket, shard: number, limit: ScopeLimit, nowMs: number): number {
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

/** Returns the tokens accrued since the last refill. The rate is reduced during a slow start. */
function computeAccruedTokens(bucket: Bucket, limit: ScopeLimit, nowMs: number): number {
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

type HomeView = Pick<LimitView, 'limitOf'> & Partial<Pick<LimitView, 'lacksQueue'>>

/** Serves the scopes whose home is this shard, with a new limiter for each leadership. */
export class RateLimiterHome {
  private readonly view: HomeView
  private readonly clock: Clock
  private limiter: DistributedRateLimiter | undefined

  constructor(view: HomeView, clock: Clock) {
    this.view = view
    this.clock = clock
  }

  /**
   * Starts a new limiter when the leadership changes, because another leader may have issued
   * allowances. The wait for those to expire (LIMIT-3) begins now and not at the first request,
   * which could come days later and would be delayed for nothing.
   */
  reset(): void {
    this.limiter = new DistributedRateLimiter(this.clock.monotonicMs())
  }

  /** Returns one allowance per demand. It may be called only while this replica is the leader. */
  answer({ shard, asks }: AllowanceRequest): Allowance[] {
    const nowMs = this.clock.monotonicMs()
    this.limiter ??= new DistributedRateLimiter(nowMs)
    const { limiter } = this
    return asks.slice(0, allowanceLimits.scopesMax).map((ask) => {
      const limit = this.view.limitOf(ask.place)
      // The asking shard knows a limit that has not reached this node yet (LIMIT-19).
      if (!limit && this.view.lacksQueue?.(ask.place)) return { tokens: 0, share: 0 }
      return limiter.issueAllowance(shard, ask, limit ?? unlimited, nowMs)
    })
  }
}
