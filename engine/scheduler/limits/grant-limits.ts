// The client side of the distributed rate limiter. A limit applies to a "scope": a namespace,
// queue, concurrency key or host. Each scope has a "home" shard, whose leader divides the limit
// among all shards (rate-limiter.ts). This file requests and spends one shard's "allowances":
// tokens for a rate limit, and a share of a concurrency limit.
//   LIMIT-4. Each lease that is granted in a limited scope takes a token, and the attempts in
//       flight stay within the shard's share.
//   LIMIT-5. An allowance is invalid if it was requested before the current leadership began, or
//       too long ago.

import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import { hostOfTask } from '#engine/shard/task-host'
import type { TaskRecord } from '#machine'
import { type LimitScope, type LimitView, type ScopeLimit, toHostScope } from './limit-view.ts'
import { type Allowance, type AllowanceDemand, allowanceLimits } from './rate-limiter.ts'

/** The kind of limit that blocks a scope. */
export type LimitKind = 'rate' | 'concurrency'

export interface GrantLimitsOptions {
  readonly view: Pick<LimitView, 'scopesOf' | 'limitOf' | 'limitedHosts' | 'weightOf'>
  readonly clock: Clock
  /** Returns the number of this shard's attempts in flight in the scope. */
  readonly used: (scope: LimitScope) => number
  /** Returns the number of this shard's tasks that wait for the scope's limit. */
  readonly waiting: (scope: LimitScope) => number
  readonly homeOf: (scope: LimitScope) => RaftGroupId
  /**
   * Makes the state machine also count each attempt in flight under the scope that the callback
   * returns. It is used for hosts, which the machine does not count by itself.
   */
  readonly setLeaseScope?: (scopeOf: (task: TaskRecord) => LimitScope | undefined) => void
  /** Asks a home shard for allowances. It rejects if the home does not respond in time. */
  readonly request: (
    home: RaftGroupId,
    demands: readonly AllowanceDemand[],
  ) => Promise<readonly Allowance[]>
  /** Called when more tasks may be able to start. */
  readonly onAllowance: () => void
}

const noHosts: ReadonlySet<LimitScope> = new Set()
const noAllowance: Allowance = { tokens: 0, share: 0 }

interface Balance {
  tokens: number
  share: number
  untilMs: number
  /** The number of attempts started by the log entry that is being planned or is in flight. */
  taken: number
  /**
   * When the rate began to ramp up (slow start), as the home reported at `reportedMs`. The shard
   * sends it back, so that a new leader of the home can continue the ramp (LIMIT-14).
   */
  growsFromMs: number
  reportedMs: number
  /** The limit that last held a task back. */
  blockedBy?: LimitKind
}

export class GrantLimits {
  private readonly options: GrantLimitsOptions
  private readonly balances = new Map<LimitScope, Balance>()
  /** The home shards to which a request is in flight. */
  private readonly requesting = new Set<RaftGroupId>()
  private readonly nextRequestMs = new Map<RaftGroupId, number>()
  private epoch = 0
  /** The limited hosts for which the state machine currently counts attempts in flight. */
  private countedHosts: ReadonlySet<LimitScope> = noHosts

  constructor(options: GrantLimitsOptions) {
    this.options = options
  }

  /** Discards all allowances. Called when a leadership begins or ends (LIMIT-5). */
  reset(): void {
    this.epoch += 1
    this.countedHosts = noHosts
    this.balances.clear()
    this.requesting.clear()
    this.nextRequestMs.clear()
  }

  /**
   * Prepares for planning the next log entry. The tasks of the previous entry have by now been
   * leased or requeued, so they no longer count as `taken`.
   */
  begin(): void {
    for (const balance of this.balances.values()) balance.taken = 0
    const hosts = this.options.view.limitedHosts()
    if (hosts === this.countedHosts || hosts.size + this.countedHosts.size === 0) return
    this.countedHosts = hosts
    this.options.setLeaseScope?.((task) => this.hostScopeOf(task))
  }

  /** Returns the scope of the task's host, or undefined if the host has no limit. */
  hostScopeOf(task: Pick<TaskRecord, 'key' | 'definition'>): LimitScope | undefined {
    const hosts = this.options.view.limitedHosts()
    if (hosts.size === 0) return undefined
    const scope = toHostScope(hostOfTask(task))
    return hosts.has(scope) ? scope : undefined
  }

  /** Returns the scopes whose limits apply to a task, the narrowest first. */
  scopesOf(taskKey: string, queue: string, concurrencyKey?: string): readonly LimitScope[] {
    return this.options.view.scopesOf(taskKey, queue, concurrencyKey)
  }

  /** Takes a token from each scope for a task that starts (LIMIT-4). */
  take(scopes: readonly LimitScope[]): void {
    for (const scope of scopes) {
      const balance = this.balanceOf(scope)
      balance.tokens -= 1
      balance.taken += 1
    }
  }

  /**
   * Returns the fairness weight that an operator gave to a key in its queue, or 0 if none is set.
   */
  weightOf(queue: LimitScope, key: string): number {
    return this.options.view.weightOf(queue, key)
  }

  /** Returns how many tasks may be released from the scope's wait list now. */
  roomAt(scope: LimitScope): number {
    const limit = this.options.view.limitOf(scope)
    if (limit === undefined) return Number.POSITIVE_INFINITY
    const { tokens, share } = this.validAllowance(scope, limit)
    return Math.max(0, Math.min(tokens, share - this.countInFlight(scope)))
  }

  /** Returns the kind of limit that blocks the scope now, if any. */
  findBlockingLimit(scope: LimitScope): LimitKind | undefined {
    const limit = this.options.view.limitOf(scope)
    if (limit === undefined) return undefined
    const { tokens, share } = this.validAllowance(scope, limit)
    const kind =
      this.countInFlight(scope) >= share ? 'concurrency' : tokens < 1 ? 'rate' : undefined
    if (kind !== undefined) this.balanceOf(scope).blockedBy = kind
    return kind
  }

  /**
   * Returns which limit the scope's waiting tasks are held by. Unlike `findBlockingLimit`, it also
   * has an answer when capacity has just become free and the tasks are not released yet.
   */
  waitReasonAt(scope: LimitScope): LimitKind {
    if (this.options.view.limitOf(scope)?.ratePerSecond === Infinity) return 'concurrency'
    return this.findBlockingLimit(scope) ?? this.balances.get(scope)?.blockedBy ?? 'rate'
  }

  private countInFlight(scope: LimitScope): number {
    return this.options.used(scope) + this.balanceOf(scope).taken
  }

  private validAllowance(scope: LimitScope, limit: ScopeLimit): Allowance {
    const balance = this.balanceOf(scope)
    const { tokens, share } =
      this.options.clock.monotonicMs() < balance.untilMs ? balance : noAllowance
    return {
      tokens: limit.ratePerSecond === Infinity ? Infinity : tokens,
      // Cap the share, so that a lowered limit applies before the next allowance arrives.
      share: limit.concurrentMax === Infinity ? Infinity : Math.min(share, limit.concurrentMax),
    }
  }

  private balanceOf(scope: LimitScope): Balance {
    let balance = this.balances.get(scope)
    if (balance === undefined) {
      const never = Number.NEGATIVE_INFINITY
      balance = { tokens: 0, share: 0, untilMs: never, taken: 0, growsFromMs: 0, reportedMs: never }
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
      const used = this.countInFlight(scope)
      if (wanted === 0 && used === 0) {
        if (nowMs >= balance.untilMs) this.balances.delete(scope)
        continue
      }
      const home = this.options.homeOf(scope)
      const dueMs = Math.max(
        this.nextRequestMs.get(home) ?? 0,
        wanted > 0 ? 0 : balance.untilMs - allowanceLimits.validMs + allowanceLimits.reportMs,
      )
      if (dueMs > nowMs || this.requesting.has(home)) {
        againMs = Math.min(againMs, Math.max(dueMs, nowMs + 1))
        continue
      }
      const demands = byHome.get(home) ?? []
      if (demands.length === 0) byHome.set(home, demands)
      const { share, tokens } = nowMs < balance.untilMs ? balance : noAllowance
      // Do not send old slow-start progress, because the scope may have been idle since.
      const isRecent = nowMs - balance.reportedMs < allowanceLimits.idleMs
      const growsForMs = isRecent ? nowMs - balance.growsFromMs : 0
      if (demands.length < allowanceLimits.scopesMax) {
        demands.push({
          place: scope,
          wanted,
          used,
          share,
          unspent: Math.max(0, tokens),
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
    const { epoch } = this
    this.requesting.add(home)
    this.nextRequestMs.set(home, nowMs + allowanceLimits.intervalMs)
    const settle = (answers: readonly Allowance[]): void => {
      if (epoch !== this.epoch) return
      this.requesting.delete(home)
      for (const [position, answer] of answers.entries()) {
        const scope = demands[position]?.place
        if (scope !== undefined) this.storeAllowance(scope, answer, nowMs)
      }
      this.options.onAllowance()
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
