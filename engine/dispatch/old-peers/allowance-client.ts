// Requests one shard's part of each limit from the scopes' home shards (allowance-server.ts), while
// the cluster may still have nodes before 0.8.0.

import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { LimitKind, LimitScope, ScopeLimit } from '../limits/limit-view.ts'
import { idleMs } from '../limits/token-bucket.ts'
import { type Allowance, type AllowanceDemand, allowanceLimits } from './allowance-server.ts'

export interface AllowanceRoutes {
  readonly homeOf: (scope: LimitScope) => RaftGroupId
  /** Asks a home shard for allowances. It rejects if the home does not respond in time. */
  readonly request: (
    home: RaftGroupId,
    demands: readonly AllowanceDemand[],
  ) => Promise<readonly Allowance[]>
}

export interface AllowanceClientOptions extends AllowanceRoutes {
  readonly clock: Clock
  /** Returns the number of this shard's attempts and unspent permits in the scope. */
  readonly used: (scope: LimitScope) => number
  /** Returns the number of those permits, whose tokens the shard still holds (LIMIT-20). */
  readonly unspent: (scope: LimitScope) => number
  /** Returns the number of this shard's tasks that wait for the scope's limit. */
  readonly waiting: (scope: LimitScope) => number
  /** Called when the request for these scopes has ended. */
  readonly onAllowance: (scopes: readonly LimitScope[]) => void
}

const noAllowance: Allowance = { tokens: 0, share: 0 }

interface Balance {
  tokens: number
  share: number
  untilMs: number
  /**
   * When the rate began to ramp up (slow start), as the home reported at `reportedMs`. The shard
   * sends it back, so that a new leader of the home can continue the ramp (LIMIT-14).
   */
  growsFromMs: number
  reportedMs: number
}

export class AllowanceClient {
  private readonly options: AllowanceClientOptions
  private readonly balances = new Map<LimitScope, Balance>()
  /** The home shards to which a request is in flight. */
  private readonly requesting = new Set<RaftGroupId>()
  private readonly nextRequestMs = new Map<RaftGroupId, number>()

  constructor(options: AllowanceClientOptions) {
    this.options = options
  }

  /** Makes sure that the scope's attempts are reported, even if nothing waits for it. */
  track(scope: LimitScope): void {
    this.balanceOf(scope)
  }

  addTokens(scope: LimitScope, count: number): void {
    this.balanceOf(scope).tokens += count
  }

  /** Returns the kind of limit that blocks the scope now, if any. */
  findBlockingLimit(scope: LimitScope, limit: ScopeLimit): LimitKind | undefined {
    const { clock, used } = this.options
    const { concurrentMax, ratePerSecond } = limit
    const balance = this.balanceOf(scope)
    const { tokens, share } = clock.monotonicMs() < balance.untilMs ? balance : noAllowance
    // Cap the share, so that a lowered limit applies before the next allowance arrives.
    if (concurrentMax < Infinity && used(scope) >= Math.min(share, concurrentMax))
      return 'concurrency'
    return ratePerSecond < Infinity && tokens < 1 ? 'rate' : undefined
  }

  private balanceOf(scope: LimitScope): Balance {
    let balance = this.balances.get(scope)
    if (balance === undefined) {
      const never = Number.NEGATIVE_INFINITY
      balance = { tokens: 0, share: 0, untilMs: never, growsFromMs: 0, reportedMs: never }
      this.balances.set(scope, balance)
    }
    return balance
  }

  /**
   * Requests allowances for scopes with waiting or running tasks. Returns the monotonic time by
   * which it must be called again, or Infinity if that is only needed after a change.
   */
  requestAllowances(): number {
    const nowMs = this.options.clock.monotonicMs()
    const byHome = new Map<RaftGroupId, AllowanceDemand[]>()
    let againMs = Number.POSITIVE_INFINITY
    for (const [scope, balance] of this.balances) {
      const wanted = this.options.waiting(scope)
      const used = this.options.used(scope)
      if (wanted === 0 && used === 0) {
        if (nowMs >= balance.untilMs) this.balances.delete(scope)
        continue
      }
      const home = this.options.homeOf(scope)
      const dueMs = Math.max(
        this.nextRequestMs.get(home) ?? 0,
        wanted > 0 ? 0 : balance.untilMs - allowanceLimits.validMs + allowanceLimits.reportMs,
      )
      if (this.requesting.has(home)) continue
      if (dueMs > nowMs) {
        againMs = Math.min(againMs, dueMs)
        continue
      }
      const demands = byHome.get(home) ?? []
      if (demands.length === 0) byHome.set(home, demands)
      const { share, tokens } = nowMs < balance.untilMs ? balance : noAllowance
      // Do not send old slow-start progress, because the scope may have been idle since.
      const isRecent = nowMs - balance.reportedMs < idleMs
      const growsForMs = isRecent ? nowMs - balance.growsFromMs : 0
      if (demands.length < allowanceLimits.scopesMax) {
        demands.push({
          place: scope,
          wanted,
          used,
          share,
          unspent: Math.max(0, tokens) + this.options.unspent(scope),
          growsForMs,
        })
      }
    }
    for (const [home, demands] of byHome) {
      this.requestFrom(home, demands, nowMs)
      // Move the requested scopes to the end of the map, so that scopes take turns when one request
      // cannot hold them all.
      for (const { place: scope } of demands) {
        const balance = this.balanceOf(scope)
        this.balances.delete(scope)
        this.balances.set(scope, balance)
      }
    }
    return againMs
  }

  private requestFrom(home: RaftGroupId, demands: readonly AllowanceDemand[], nowMs: number): void {
    this.requesting.add(home)
    this.nextRequestMs.set(home, nowMs + allowanceLimits.intervalMs)
    const settle = (answers: readonly Allowance[]): void => {
      this.requesting.delete(home)
      for (const [position, answer] of answers.entries()) {
        const scope = demands[position]?.place
        if (scope !== undefined) this.storeAllowance(scope, answer, nowMs)
      }
      this.options.onAllowance(demands.map(({ place }) => place))
    }
    // While the home has no leader, the current allowances expire and nothing starts.
    this.options.request(home, demands).then(settle, () => settle([]))
  }

  private storeAllowance(scope: LimitScope, answer: Allowance, requestedMs: number): void {
    const { tokens, share, growsForMs = 0 } = answer
    const balance = this.balanceOf(scope)
    const nowMs = this.options.clock.monotonicMs()
    const wasValid = nowMs < balance.untilMs
    balance.growsFromMs = nowMs - growsForMs
    balance.reportedMs = growsForMs === 0 ? Number.NEGATIVE_INFINITY : nowMs
    balance.tokens = (wasValid ? Math.max(0, balance.tokens) : 0) + tokens
    // A share of -1 means unlimited. Store 0, so that it allows nothing if a limit is set later.
    balance.share = Math.max(0, share)
    balance.untilMs = requestedMs + allowanceLimits.validMs
  }
}
