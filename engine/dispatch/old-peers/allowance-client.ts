// Nodes before 0.8.0 know no permits. Until an upgrade from them is finalized, each shard therefore
// coordinates only itself, within the part of each limit that it requests from the scope's home
// shard (allowance-server.ts).

import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import { type Coordination, findHome } from '../coordinator/coordination.ts'
import type { Ledger } from '../coordinator/ledger.ts'
import type { SuppliedScope, Supply } from '../coordinator/supply.ts'
import type { LimitKind, LimitScope, ScopeLimit } from '../scopes/limit-view.ts'
import { idleMs } from '../scopes/token-bucket.ts'
import {
  type Allowance,
  type AllowanceDemand,
  type AllowanceRequest,
  allowanceLimits,
} from './allowance-server.ts'

export interface AllowanceCall {
  readonly request: AllowanceRequest
  /** It has one allowance for each requested scope, in order. */
  readonly answer: { readonly allowances: readonly Allowance[] }
}

interface AllowanceOptions {
  readonly shard: RaftGroupId
  readonly shardCount: () => number
  readonly clock: Clock
  readonly call: (
    home: RaftGroupId,
    name: 'allowances',
    request: AllowanceRequest,
    timeoutMs: number,
  ) => Promise<AllowanceCall['answer']>
}

export function coordinateByAllowances(options: AllowanceOptions): Coordination {
  return {
    homeOf: () => options.shard,
    shards: [options.shard],
    createSupply: (ledger, serve) => new AllowanceClient({ ...options, ledger, serve }),
  }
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

class AllowanceClient implements Supply {
  readonly fillsBuckets = false
  private readonly options: AllowanceOptions & { ledger: Ledger; serve: () => void }
  private readonly balances = new Map<LimitScope, Balance>()
  /** The home shards to which a request is in flight. */
  private readonly requesting = new Set<RaftGroupId>()
  private readonly nextRequestMs = new Map<RaftGroupId, number>()

  constructor(options: AllowanceClient['options']) {
    this.options = options
  }

  /** Makes sure that the scope's attempts are reported, even if nothing waits for it. */
  track(scope: LimitScope): void {
    this.balanceOf(scope)
  }

  addTokens({ scope }: SuppliedScope, count: number): void {
    this.balanceOf(scope).tokens += count
  }

  findBlockingLimit({ scope, used }: SuppliedScope, limit: ScopeLimit): LimitKind | undefined {
    const { clock } = this.options
    const { concurrentMax, ratePerSecond } = limit
    const balance = this.balanceOf(scope)
    const { tokens, share } = clock.monotonicMs() < balance.untilMs ? balance : noAllowance
    // Cap the share, so that a lowered limit applies before the next allowance arrives.
    if (concurrentMax < Infinity && used >= Math.min(share, concurrentMax)) return 'concurrency'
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
  replenish(): number {
    const nowMs = this.options.clock.monotonicMs()
    const byHome = new Map<RaftGroupId, AllowanceDemand[]>()
    let againMs = Number.POSITIVE_INFINITY
    for (const [scope, balance] of this.balances) {
      const wanted = this.options.ledger.countWaiting(scope)
      const used = this.options.ledger.countUsed(scope)
      if (wanted === 0 && used === 0) {
        if (nowMs >= balance.untilMs) this.balances.delete(scope)
        continue
      }
      const home = findHome(scope, this.options.shardCount())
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
          unspent: Math.max(0, tokens) + this.options.ledger.countUnspent(scope),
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
    const { shard, call, ledger, serve } = this.options
    this.requesting.add(home)
    this.nextRequestMs.set(home, nowMs + allowanceLimits.intervalMs)
    const settle = (answers: readonly Allowance[]): void => {
      this.requesting.delete(home)
      for (const [position, answer] of answers.entries()) {
        const scope = demands[position]?.place
        if (scope !== undefined) this.storeAllowance(scope, answer, nowMs)
      }
      ledger.wakeAll(demands.map(({ place }) => place))
      serve()
    }
    // While the home has no leader, the current allowances expire and nothing starts.
    call(home, 'allowances', { shard, asks: demands }, allowanceLimits.timeoutMs).then(
      ({ allowances }) => settle(allowances),
      () => settle([]),
    )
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
