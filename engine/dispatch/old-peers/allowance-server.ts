// Divides limits among shards in the way of the nodes before 0.8.0, and is used only until an
// upgrade from those is finalized. Each scope has a "home" shard, whose leader runs this code. A
// shard's "allowance" consists of tokens and a share of the concurrency limit, and soon expires. It
// keeps the limits, but knows nothing of the order of tasks.

import type { Clock } from '#base/clock'
import type { LimitScope, LimitView, ScopeLimit } from '../scopes/limit-view.ts'
import { idleMs, TokenBucket } from '../scopes/token-bucket.ts'

export const allowanceLimits = {
  /** Tokens and concurrency shares are valid this long after their request. */
  validMs: 2_000,
  /** The home counts a share this much longer, to allow for clock drift. */
  graceMs: 500,
  /** The number of scopes that are cached before eviction begins. */
  scopesCached: 1_000,
  /** The maximum number of scopes in one request. */
  scopesMax: 500,
  /** An unanswered request is retried after this time. */
  timeoutMs: 1_000,
  /** Minimum time between two requests of a shard to the same home. */
  intervalMs: 50,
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

interface Division {
  readonly bucket: TokenBucket
  readonly shards: Map<number, ShareOfShard>
  askedMs: number
}

export interface AllowanceRequest {
  /** The requesting shard. */
  readonly shard: number
  readonly asks: readonly AllowanceDemand[]
}

/** An instance serves one leadership of the home shard. */
export class AllowanceServer {
  private readonly view: Pick<LimitView, 'limitOf'>
  private readonly clock: Clock
  private readonly createdMs: number
  private evictAt: number = allowanceLimits.scopesCached
  private readonly divisions = new Map<LimitScope, Division>()

  constructor(view: Pick<LimitView, 'limitOf'>, clock: Clock) {
    this.view = view
    this.clock = clock
    this.createdMs = clock.monotonicMs()
  }

  /** Returns one allowance per demand. */
  answer({ shard, asks }: AllowanceRequest): Allowance[] {
    return asks.slice(0, allowanceLimits.scopesMax).map((ask) => {
      const limit = this.view.limitOf(ask.place)
      // The asking shard knows a limit that has not reached this node yet (LIMIT-19).
      return limit === undefined ? { tokens: 0, share: 0 } : this.issue(shard, ask, limit)
    })
  }

  private issue(shard: number, request: AllowanceDemand, limit: ScopeLimit): Allowance {
    const nowMs = this.clock.monotonicMs()
    const division = this.findOrCreateDivision(request.place, nowMs)
    const { growsForMs = 0 } = request
    if (growsForMs > 0 && nowMs - this.createdMs < idleMs)
      division.bucket.resumeRamp(growsForMs, nowMs)
    const { validMs, graceMs } = allowanceLimits
    for (const [id, { untilMs }] of division.shards)
      if (untilMs <= nowMs) division.shards.delete(id)
    const untilMs = nowMs + validMs + graceMs
    const { wanted, used, unspent = 0 } = request
    const requester = { wanted, used, mayStart: 0, share: Math.max(request.share, used), untilMs }
    division.shards.set(shard, requester)
    const share = this.allocateShare(division, shard, limit, nowMs)
    const mayStart = share === -1 ? wanted : Math.max(0, Math.min(wanted, share - used))
    requester.mayStart = mayStart
    const tokens = this.allocateTokens(division, { mayStart, unspent }, limit, nowMs)
    return { tokens, share, growsForMs: division.bucket.measureRampMs(nowMs) }
  }

  private findOrCreateDivision(scope: LimitScope, nowMs: number): Division {
    if (this.divisions.size >= this.evictAt) this.evict(nowMs)
    const division = this.divisions.get(scope) ?? {
      bucket: new TokenBucket(this.createdMs),
      shards: new Map(),
      askedMs: 0,
    }
    this.divisions.set(scope, division)
    division.askedMs = nowMs
    return division
  }

  /** Evicts idle scopes. It runs whenever their number has doubled, which amortizes the scan. */
  private evict(nowMs: number): void {
    for (const [scope, { askedMs, bucket }] of this.divisions) {
      const isIdle = nowMs - askedMs >= idleMs && bucket.isAtRest(this.view.limitOf(scope), nowMs)
      if (isIdle) this.divisions.delete(scope)
    }
    this.evictAt = Math.max(allowanceLimits.scopesCached, 2 * this.divisions.size)
  }

  /**
   * Computes a shard's share of the concurrency limit from what the other shards leave (LIMIT-2). A
   * new limiter confirms only the attempts in flight until its predecessor's shares have expired
   * (LIMIT-3).
   */
  private allocateShare(
    division: Division,
    shard: number,
    limit: ScopeLimit,
    nowMs: number,
  ): number {
    if (limit.concurrentMax === Number.POSITIVE_INFINITY) return -1
    const requester = division.shards.get(shard) as ShareOfShard
    const { validMs, graceMs } = allowanceLimits
    if (nowMs - this.createdMs < validMs + graceMs) return requester.used
    let others = 0
    let demand = 0
    for (const [id, { share, used, wanted }] of division.shards) {
      demand += used + wanted
      if (id !== shard) others += Math.max(share, used)
    }
    const own = requester.used + requester.wanted
    const isEnough = demand <= limit.concurrentMax
    const wanted = isEnough ? own : Math.min(own, computeFairShare(division, shard, limit, nowMs))
    // The share may be less than the shard has in flight. Attempts that end are then not replaced.
    const share = Math.max(0, Math.min(wanted, limit.concurrentMax - others))
    // Remember the larger share, because the shard keeps its previous one if the response is lost.
    requester.share = Math.max(requester.share, share)
    return share
  }

  /** Refills the bucket and takes the shard's part of the tokens out of it (LIMIT-1, 20). */
  private allocateTokens(
    division: Division,
    { mayStart, unspent }: { readonly mayStart: number; readonly unspent: number },
    limit: ScopeLimit,
    nowMs: number,
  ): number {
    if (limit.ratePerSecond === Number.POSITIVE_INFINITY) return Math.max(0, mayStart - unspent)
    const { bucket } = division
    bucket.refill(limit, nowMs)
    if (mayStart > 0) bucket.noteDemand(limit, nowMs)
    let demand = 0
    for (const shard of division.shards.values()) demand += shard.mayStart
    // Tokens are divided in proportion to demand. Rounding up gives a leftover token to the shard
    // that asks first.
    const part = Math.ceil((bucket.tokens * mayStart) / Math.max(1, demand))
    const tokens = Math.min(mayStart, Math.max(0, part - unspent), Math.floor(bucket.tokens))
    bucket.tokens -= tokens
    return tokens
  }
}

/**
 * Computes a shard's share in proportion to its running and waiting tasks. The remainder rotates,
 * so that a limit below the number of shards does not always go to the same shards.
 */
function computeFairShare(
  division: Division,
  shard: number,
  limit: ScopeLimit,
  nowMs: number,
): number {
  const demands = [...division.shards]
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
