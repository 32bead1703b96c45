// Counts the tokens and slots of a coordinator's scopes, and wakes whatever waits for one of them.
//   LIMIT-2. A scope's attempts in flight and unspent permits add up to at most `concurrentMax`,
//       except for attempts that began before the limit was set or lowered.
//   LIMIT-14. A slow start continues under a new coordinator, because shards remember its progress.
//   LIMIT-40. A blocked scope is not looked at until a token is due, a slot is freed or a limit
//       changes. An unused scope leaves memory even if its stored bucket has yet to fill.

import { assert } from '#base/assert'
import type { Clock } from '#base/clock'
import { Heap, type HeapItem } from '#base/heap'
import { type BucketStore, isSlow } from './bucket-store.ts'
import type { LimitKind, LimitScope, LimitView, ScopeLimit } from '../scopes/limit-view.ts'
import type { ScopeUse } from './permit-calls.ts'
import { idleMs, TokenBucket } from '../scopes/token-bucket.ts'

/**
 * A blocked scope is woken when its next token is due, but not sooner than this. At 1,000 a second,
 * each token would otherwise cost a call to a shard and a report.
 */
const refillMsMin = 10
/** Scopes at rest are forgotten above this count. */
const pruneFrom = 1_000
/** Above this count, idle buckets that are stored are forgotten too, and read when needed. */
const cachedMax = 10_000
/** Each new scope checks this many others, so that unused ones leave faster than new ones come. */
const prunedPerScope = 3
/** At most this many changed buckets are stored with one answer, beside those of its permits. */
const changesPerWriteMax = 1_000

export interface Waiter {
  wake(): void
}

interface Balance extends ScopeUse, HeapItem {
  readonly scope: LimitScope
  readonly bucket: TokenBucket
  /** This is set while something waits. Nothing else may pass it until it has been woken. */
  wait: { kind: LimitKind; readonly waiters: Set<Waiter> } | undefined
  refillAtMs: number
  /** The scope's limit as it was last seen, if its rate is slow. */
  slowLimit: ScopeLimit | undefined
  /** The number of the bucket's writes that are in flight. */
  writeCount: number
}

export interface LedgerOptions {
  readonly view: Pick<LimitView, 'limitOf'>
  readonly clock: Clock
  /** The monotonic time since which no other ledger has issued anything. */
  readonly sinceMs: number
  /** The Raft term of the coordinator's shard. */
  readonly term: number
  /** Returns whether the attempts of all shards are known (LIMIT-3). */
  readonly isComplete: () => boolean
  /** Without a store, slow rates begin anew with each ledger. */
  readonly buckets?: BucketStore | undefined
}

export class Ledger {
  readonly #options: LedgerOptions
  readonly #balances = new Map<LimitScope, Balance>()
  readonly #refills = new Heap<Balance>((a, b) => a.refillAtMs - b.refillAtMs)
  /** The stored buckets that have got tokens back, or another limit, since they were written. */
  readonly #changed = new Set<LimitScope>()
  /** A scope that has got back more than it gave out. The next audit reports it. */
  #overpaid: LimitScope | undefined
  #pruneCursor: Iterator<Balance, undefined> | undefined

  constructor(options: LedgerOptions) {
    this.#options = options
  }

  /** The monotonic time at which `wakeRefilled` has to be called. */
  get nextRefillMs(): number {
    return this.#refills.first()?.refillAtMs ?? Infinity
  }

  /** Returns the kind of limit that forbids another start in the scope, if any. */
  findBlockingLimit(scope: LimitScope): LimitKind | undefined {
    const balance = this.#balanceOf(scope)
    return balance.wait?.kind ?? this.#check(balance)
  }

  /** Returns true if the scope has no room, and then wakes the waiter once it has. */
  waitIfBlocked(scope: LimitScope, waiter: Waiter): boolean {
    const kind = this.findBlockingLimit(scope)
    if (kind === undefined) return false
    const balance = this.#balanceOf(scope)
    if (balance.wait === undefined) {
      balance.wait = { kind, waiters: new Set() }
      this.#planRefill(balance)
    }
    balance.wait.waiters.add(waiter)
    return true
  }

  stopWaiting(scope: LimitScope, waiter: Waiter): void {
    const balance = this.#balances.get(scope)
    if (balance?.wait?.waiters.delete(waiter) !== true || balance.wait.waiters.size > 0) return
    balance.wait = undefined
    this.#planRefill(balance)
  }

  /** Takes a token and a slot for one permit. */
  take(scope: LimitScope): void {
    this.changeUse(scope, { used: 1, unspent: 1 })
    this.#addTokens(this.#balanceOf(scope), -1)
  }

  /** Undoes `take`. */
  giveBack(scope: LimitScope, count: number): void {
    this.changeUse(scope, { used: -count, unspent: -count })
    this.refund(scope, count)
  }

  /** Returns the tokens of unspent permits. `changeUse` must have freed their slots before. */
  refund(scope: LimitScope, count: number): void {
    const balance = this.#balanceOf(scope)
    this.#addTokens(balance, count)
    if (balance.bucket.isStored) this.#changed.add(scope)
    this.#wake(balance)
  }

  changeUse(scope: LimitScope, change: ScopeUse): void {
    const balance = this.#balanceOf(scope)
    const limit = this.#options.view.limitOf(scope)
    if (limit !== undefined && limit.ratePerSecond < Infinity)
      balance.bucket.refill(limit, this.#options.clock.monotonicMs(), balance.unspent)
    balance.used += change.used
    balance.unspent += change.unspent
    if (balance.used < 0 || balance.unspent < 0) this.#overpaid = scope
    if (balance.wait?.kind === 'concurrency') this.#wake(balance)
  }

  wakeRefilled(): void {
    const nowMs = this.#options.clock.monotonicMs()
    while (this.nextRefillMs <= nowMs) this.#wake(this.#refills.first() as Balance)
  }

  /** Checks all scopes again. */
  wakeAll(): void {
    for (const balance of this.#balances.values()) {
      this.#followLimit(balance)
      this.#wake(balance)
    }
  }

  /**
   * Stores the slow buckets among the scopes of some permits, and others that have changed. If the
   * permits have to wait for that, it returns a promise of whether the write has committed.
   */
  storeBuckets(granted: readonly LimitScope[]): Promise<boolean> | undefined {
    const { clock } = this.#options
    const fillsMs = new Map<LimitScope, number>()
    const scopes = [...granted]
    for (const scope of this.#changed) {
      if (scopes.push(scope) >= granted.length + changesPerWriteMax) break
    }
    for (const scope of scopes) {
      const balance = this.#balanceOf(scope)
      const { bucket, slowLimit, unspent } = balance
      this.#changed.delete(scope)
      if (!bucket.isStored || slowLimit === undefined) continue
      bucket.refill(slowLimit, clock.monotonicMs(), unspent)
      if (!fillsMs.has(scope)) balance.writeCount += 1
      fillsMs.set(scope, bucket.measureFillMs(slowLimit))
    }
    const written = fillsMs.size === 0 ? undefined : this.#write(fillsMs)
    return granted.some((scope) => fillsMs.has(scope)) ? written : undefined
  }

  async #write(fillsMs: ReadonlyMap<LimitScope, number>): Promise<boolean> {
    const isCommitted = (await this.#options.buckets?.write(fillsMs)) === true
    for (const scope of fillsMs.keys()) {
      this.#balanceOf(scope).writeCount -= 1
      if (!isCommitted) this.#changed.add(scope)
    }
    return isCommitted
  }

  /** The number of scopes in memory. */
  get size(): number {
    return this.#balances.size
  }

  /** Returns the time until a slow rate has earned its next token, and 0 for any other limit. */
  measureWaitMs(scope: LimitScope): number {
    const limit = this.#options.view.limitOf(scope)
    if (limit === undefined || limit.ratePerSecond >= 1) return 0
    const { bucket, unspent } = this.#balanceOf(scope)
    bucket.refill(limit, this.#options.clock.monotonicMs(), unspent)
    return Math.max(0, ((1 - bucket.tokens) * 1_000) / limit.ratePerSecond)
  }

  measureRampMs(scope: LimitScope): number {
    return this.#balanceOf(scope).bucket.measureRampMs(this.#options.clock.monotonicMs())
  }

  /** This applies only shortly after a change of leader, since the scope may later go idle. */
  resumeRamp(scope: LimitScope, rampMs: number): void {
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs - this.#options.sinceMs >= idleMs) return
    const balance = this.#balanceOf(scope)
    balance.bucket.resumeRamp(rampMs, nowMs)
    this.#wake(balance)
  }

  isWaiting(scope: LimitScope, waiter: Waiter): boolean {
    return this.#balances.get(scope)?.wait?.waiters.has(waiter) === true
  }

  audit(): void {
    assert(this.#overpaid === undefined, 'DISPATCH-2: a permit returns once', () => this.#overpaid)
  }

  auditScopes(uses: readonly (readonly [LimitScope, number])[]): void {
    const sums = new Map<LimitScope, number>()
    for (const [scope, count] of uses) sums.set(scope, (sums.get(scope) ?? 0) + count)
    for (const { scope, used, wait, heapIndex } of this.#balances.values()) {
      assert(used === (sums.get(scope) ?? 0), 'DISPATCH-2: a used slot has a holder', () => scope)
      const needsRefill = wait?.kind === 'rate'
      assert(!needsRefill || heapIndex >= 0, 'DISPATCH-3: an empty bucket refills', () => scope)
    }
  }

  #check({ scope, used, unspent, bucket }: Balance): LimitKind | undefined {
    const { view, clock, isComplete } = this.#options
    const limit = view.limitOf(scope)
    // Either this node or the asking shard's has yet to learn of a changed limit (LIMIT-19).
    if (limit === undefined) return 'concurrency'
    if (limit.concurrentMax < Infinity && (used >= limit.concurrentMax || !isComplete()))
      return 'concurrency'
    if (limit.ratePerSecond === Infinity) return undefined
    const nowMs = clock.monotonicMs()
    bucket.refill(limit, nowMs, unspent)
    bucket.noteDemand(limit, nowMs)
    return bucket.countAvailable(limit, nowMs) < 1 ? 'rate' : undefined
  }

  #addTokens({ scope, bucket }: Balance, count: number): void {
    if (this.#options.view.limitOf(scope)?.ratePerSecond !== Infinity) bucket.tokens += count
  }

  #wake(balance: Balance): void {
    const { wait } = balance
    if (wait === undefined) return
    const kind = this.#check(balance)
    if (kind === undefined) balance.wait = undefined
    else wait.kind = kind
    this.#planRefill(balance)
    if (kind === undefined) for (const waiter of wait.waiters) waiter.wake()
  }

  #planRefill(balance: Balance): void {
    const limit = this.#options.view.limitOf(balance.scope)
    const nowMs = this.#options.clock.monotonicMs()
    balance.bucket.setAwaited(balance.wait?.kind === 'rate', nowMs)
    if (balance.wait?.kind !== 'rate' || limit === undefined) {
      this.#refills.remove(balance)
      return
    }
    balance.refillAtMs = nowMs + Math.max(refillMsMin, balance.bucket.estimateWaitMs(limit, nowMs))
    this.#refills.put(balance)
  }

  #balanceOf(scope: LimitScope): Balance {
    const known = this.#balances.get(scope)
    if (known !== undefined) return known
    if (this.#balances.size >= pruneFrom) this.#prune()
    const { view, sinceMs, term } = this.#options
    const bucket = new TokenBucket(sinceMs)
    // An earlier leader may just have spent the first token. A slow rate that cannot be stored yet
    // gets it all the same, or each change of leader would delay every key by a whole period.
    if (term > 1 && (view.limitOf(scope)?.ratePerSecond ?? 0) >= 1) bucket.tokens = 0
    const balance = {
      scope,
      bucket,
      used: 0,
      unspent: 0,
      wait: undefined,
      refillAtMs: 0,
      slowLimit: undefined,
      writeCount: 0,
      heapIndex: -1,
    }
    this.#balances.set(scope, balance)
    this.#followLimit(balance)
    return balance
  }

  /** Reads the bucket of a rate that is new or has become slow, and notes other changes. */
  #followLimit(balance: Balance): void {
    const { view, clock, buckets } = this.#options
    const { scope, bucket, slowLimit: before } = balance
    // What a key has earned while it waited is counted at the rate that applied until now.
    if (before !== undefined && balance.wait?.kind === 'rate')
      bucket.refill(before, clock.monotonicMs(), balance.unspent)
    const wasStored = bucket.isStored
    const limit = view.limitOf(scope)
    balance.slowLimit = limit !== undefined && isSlow(limit) ? limit : undefined
    bucket.isStored = balance.slowLimit !== undefined && buckets?.isEnabled === true
    if (!bucket.isStored || limit === undefined || buckets === undefined) return
    if (before === undefined) bucket.restore(limit, clock.monotonicMs(), buckets.readFillMs(scope))
    else if (
      !wasStored ||
      before.ratePerSecond !== limit.ratePerSecond ||
      before.burst !== limit.burst
    )
      this.#changed.add(scope)
  }

  #prune(): void {
    for (let count = 0; count < prunedPerScope; count += 1) {
      this.#pruneCursor ??= this.#balances.values()
      const balance = this.#pruneCursor.next().value
      if (balance === undefined) this.#pruneCursor = undefined
      else if (this.#canForget(balance)) this.#balances.delete(balance.scope)
    }
  }

  #canForget({ scope, used, wait, bucket, writeCount }: Balance): boolean {
    if (used > 0 || wait !== undefined || writeCount > 0 || this.#changed.has(scope)) return false
    const nowMs = this.#options.clock.monotonicMs()
    if (bucket.isStored && this.#balances.size > cachedMax) return bucket.isIdle(nowMs)
    return bucket.isAtRest(this.#options.view.limitOf(scope), nowMs)
  }
}
