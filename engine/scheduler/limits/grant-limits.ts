// Distributed rate limiter, the client side: the tokens and concurrency shares that a shard's
// leader holds, and its requests for more to each scope's home shard (rate-limiter.ts).
//   LIMIT-4. A grant in a limited scope takes a token, and keeps the attempts in flight within the
//       shard's share.
//   LIMIT-5. An allowance is void if it was requested before this leadership, or too long ago.

import type { GroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import { hostOfTask } from '#engine/shard/task-host'
import type { TaskRecord } from '#machine'
import { type LimitScope, type LimitView, type ScopeLimit, scopeOfHost } from './limit-view.ts'
import { type Allowance, type AllowanceDemand, allowanceLimits } from './rate-limiter.ts'

/** The kind of limit that blocks a scope. */
export type LimitKind = 'rate' | 'concurrency'

export interface GrantLimitsOptions {
  readonly view: Pick<LimitView, 'scopesOf' | 'limitOf' | 'limitedHosts' | 'weightOf'>
  readonly clock: Clock
  /** This shard's attempts in flight in the scope. */
  readonly used: (scope: LimitScope) => number
  /** This shard's tasks that wait for the scope. */
  readonly waiting: (scope: LimitScope) => number
  readonly homeOf: (scope: LimitScope) => GroupId
  /** Makes the machine count each attempt in flight in one more scope. */
  readonly setLeaseScope?: (scopeOf: (task: TaskRecord) => LimitScope | undefined) => void
  /** Rejects when the home did not answer in time. */
  readonly request: (
    home: GroupId,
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
  /** Starts in the entry that is being planned or in flight. */
  taken: number
  /** The beginning of the slow start as last reported by the home, and when (LIMIT-14). */
  growsFromMs: number
  reportedMs: number
  /** The limit that last held a task back. */
  blockedBy?: LimitKind
}

export class GrantLimits {
  private readonly options: GrantLimitsOptions
  private readonly balances = new Map<LimitScope, Balance>()
  /** Homes with a request in flight. */
  private readonly requesting = new Set<GroupId>()
  private readonly nextRequestMs = new Map<GroupId, number>()
  private epoch = 0
  /** The limited hosts by which attempts in flight are currently counted. */
  private countedHosts: ReadonlySet<LimitScope> = noHosts

  constructor(options: GrantLimitsOptions) {
    this.options = options
  }

  /** Called when a leadership begins or ends (LIMIT-5). */
  reset(): void {
    this.epoch += 1
    this.countedHosts = noHosts
    this.balances.clear()
    this.requesting.clear()
    this.nextRequestMs.clear()
  }

  /** Starts a plan. The starts of the previous one are by now leased or requeued. */
  begin(): void {
    for (const balance of this.balances.values()) balance.taken = 0
    const hosts = this.options.view.limitedHosts()
    if (hosts === this.countedHosts || hosts.size + this.countedHosts.size === 0) return
    this.countedHosts = hosts
    this.options.setLeaseScope?.((task) => this.hostScopeOf(task))
  }

  /** The scope of the task's host, if that has a limit. */
  hostScopeOf(task: Pick<TaskRecord, 'key' | 'definition'>): LimitScope | undefined {
    const hosts = this.options.view.limitedHosts()
    if (hosts.size === 0) return undefined
    const scope = scopeOfHost(hostOfTask(task))
    return hosts.has(scope) ? scope : undefined
  }

  /** The limited scopes of a task, the narrowest first. */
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

  /** The weight that an operator gave to a key within its queue; 0: none. */
  weightOf(queue: LimitScope, key: string): number {
    return this.options.view.weightOf(queue, key)
  }

  /** How many tasks may be released from the scope's wait list now. */
  roomAt(scope: LimitScope): number {
    const limit = this.options.view.limitOf(scope)
    if (limit === undefined) return Number.POSITIVE_INFINITY
    const { tokens, share } = this.validAllowance(scope, limit)
    return Math.max(0, Math.min(tokens, share - this.usedAt(scope)))
  }

  /** The limit that blocks the scope now, if any. */
  blockedAt(scope: LimitScope): LimitKind | undefined {
    const limit = this.options.view.limitOf(scope)
    if (limit === undefined) return undefined
    const { tokens, share } = this.validAllowance(scope, limit)
    const kind = this.usedAt(scope) >= share ? 'concurrency' : tokens < 1 ? 'rate' : undefined
    if (kind !== undefined) this.balanceOf(scope).blockedBy = kind
    return kind
  }

  /** Why the scope's wait list waits, also in the moment between room and the next release. */
  waitReasonAt(scope: LimitScope): LimitKind {
    if (this.options.view.limitOf(scope)?.ratePerSecond === Infinity) return 'concurrency'
    return this.blockedAt(scope) ?? this.balances.get(scope)?.blockedBy ?? 'rate'
  }

  private usedAt(scope: LimitScope): number {
    return this.options.used(scope) + this.balanceOf(scope).taken
  }

  private validAllowance(scope: LimitScope, limit: ScopeLimit): Allowance {
    const balance = this.balanceOf(scope)
    const { tokens, share } =
      this.options.clock.monotonicMs() < balance.untilMs ? balance : noAllowance
    return {
      tokens: limit.ratePerSecond === Infinity ? Infinity : tokens,
      // A lowered limit applies at once.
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
   * which it must be called again; Infinity: only when something changes.
   */
  requestAllowances(): number {
    const nowMs = this.options.clock.monotonicMs()
    const byHome = new Map<GroupId, AllowanceDemand[]>()
    let againMs = Number.POSITIVE_INFINITY
    for (const [scope, balance] of this.balances) {
      const wanted = this.options.waiting(scope)
      const used = this.usedAt(scope)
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
      const share = nowMs < balance.untilMs ? balance.share : 0
      // An old report is ignored: the scope may have been idle since.
      const isRecent = nowMs - balance.reportedMs < allowanceLimits.idleMs
      const growsForMs = isRecent ? nowMs - balance.growsFromMs : 0
      if (demands.length < allowanceLimits.scopesMax) {
        demands.push({ place: scope, wanted, used, share, growsForMs })
      }
    }
    for (const [home, demands] of byHome) {
      this.requestFrom(home, demands, nowMs)
      // Move them to the end, so that scopes rotate when one request cannot hold them all.
      for (const { place: scope } of demands) {
        const balance = this.balanceOf(scope)
        this.balances.delete(scope)
        this.balances.set(scope, balance)
      }
    }
    return againMs
  }

  private requestFrom(home: GroupId, demands: readonly AllowanceDemand[], nowMs: number): void {
    const { epoch } = this
    this.requesting.add(home)
    this.nextRequestMs.set(home, nowMs + allowanceLimits.intervalMs)
    const settle = (answers: readonly Allowance[]): void => {
      if (epoch !== this.epoch) return
      this.requesting.delete(home)
      for (const [position, answer] of answers.entries()) {
        const scope = demands[position]?.place
        if (scope !== undefined) this.received(scope, answer, nowMs)
      }
      this.options.onAllowance()
    }
    // While the home has no leader, the current allowances expire and nothing starts.
    this.options.request(home, demands).then(settle, () => settle([]))
  }

  private received(scope: LimitScope, answer: Allowance, requestedMs: number): void {
    const { tokens, share, growsForMs = 0 } = answer
    const balance = this.balanceOf(scope)
    const nowMs = this.options.clock.monotonicMs()
    const wasValid = nowMs < balance.untilMs
    balance.growsFromMs = nowMs - growsForMs
    balance.reportedMs = growsForMs === 0 ? Number.NEGATIVE_INFINITY : nowMs
    balance.tokens = (wasValid ? Math.max(0, balance.tokens) : 0) + tokens
    // The share -1 (unlimited) must not count under a limit that is set later.
    balance.share = Math.max(0, share)
    balance.untilMs = requestedMs + allowanceLimits.validMs
  }
}
