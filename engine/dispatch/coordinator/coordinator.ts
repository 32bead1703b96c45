// The coordinator of rate and concurrency limits. Each namespace has a "home" shard, whose leader
// hands out the permits of all limits in that namespace (permit-calls.ts). Only the buckets of slow
// rates are replicated. A new leader asks the shards what they have running and waiting.
//   LIMIT-3. A new coordinator gives out no slot until every shard has reported its attempts, or
//       has missed `missedHeartbeatsMax` heartbeats.
//   LIMIT-42. The reports that arrive in one turn of the event loop are all read before any gets a
//       permit. A node runs its shards in no order of urgency, so the first must have no advantage.

import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import type { Clock, Timer } from '#base/clock'
import type { BucketStore } from './bucket-store.ts'
import { Ledger } from './ledger.ts'
import type { LimitView } from '../scopes/limit-view.ts'
import { type PermitAnswer, type PermitReport, permitLimits } from './permit-calls.ts'
import { PermitQueue } from './permit-queue.ts'
import { ShardAccount } from './shard-account.ts'
import { TokenHold } from './token-hold.ts'

export interface CoordinatorOptions {
  readonly view: Pick<LimitView, 'limitOf' | 'version'>
  readonly clock: Clock
  readonly term: number
  readonly buckets?: BucketStore | undefined
  /** The monotonic time at which this leadership began. */
  readonly sinceMs: number
  /** The shards that report to this coordinator. */
  readonly shards: readonly RaftGroupId[]
  /** Asks a shard for a report. It rejects if the shard's leader cannot be reached soon. */
  readonly callShard: (shard: RaftGroupId) => Promise<unknown>
  /** This is called when a silent shard's attempts stop counting towards the limits. */
  readonly onGiveUp?: ((shard: RaftGroupId) => void) | undefined
}

export const refusal: PermitAnswer = {
  isAccepted: false,
  term: 0,
  grants: [],
  dismissed: [],
  blockers: [],
  ramps: [],
}

interface PendingReport {
  readonly report: PermitReport
  readonly resolve: (answer: PermitAnswer | Promise<PermitAnswer>) => void
}

export class Coordinator {
  readonly #options: CoordinatorOptions
  readonly #ledger: Ledger
  readonly #queue: PermitQueue
  readonly #accounts = new Map<RaftGroupId, ShardAccount>()
  /** The reports of this turn of the event loop (LIMIT-42). */
  readonly #pending = new Map<ShardAccount, PendingReport>()
  #isComplete = false
  #isStopped = false
  #viewVersion = 0
  #storesBuckets = false
  /** The latest of the shards' clocks. */
  #clockMs = 0
  #heartbeat: Timer | undefined
  #refill: { readonly timer: Timer; readonly atMs: number } | undefined

  constructor(options: CoordinatorOptions) {
    const { view, clock, shards } = options
    const ledger = new Ledger({ ...options, isComplete: () => this.#isComplete })
    this.#options = options
    this.#ledger = ledger
    // A single shard has nobody to wait for, and a test clock may stand still.
    const mayHold = shards.length > 1 && clock.expect === undefined
    this.#queue = new PermitQueue(ledger, clock, mayHold ? new TokenHold(view, clock) : undefined)
    for (const shard of shards) this.#accounts.set(shard, new ShardAccount(ledger, this.#queue))
  }

  stop(): void {
    this.#isStopped = true
    this.#heartbeat?.cancel()
    this.#refill?.timer.cancel()
  }

  answer(report: PermitReport): Promise<PermitAnswer> {
    const account = this.#accounts.get(report.shard as RaftGroupId)
    if (account === undefined) return Promise.resolve(refusal)
    // A shard sends a second report only if it has a new leader, or has given up on the first.
    if (this.#pending.has(account)) this.#answerPending()
    if (this.#pending.size === 0) this.#options.clock.soon(() => this.#answerPending())
    return new Promise((resolve) => this.#pending.set(account, { report, resolve }))
  }

  #answerPending(): void {
    const accepted: (readonly [ShardAccount, PendingReport])[] = []
    for (const [account, pending] of this.#pending) {
      if (!this.#isStopped && account.accept(pending.report)) accepted.push([account, pending])
      else pending.resolve(refusal)
    }
    this.#pending.clear()
    if (accepted.length === 0) return
    // A shard assumes that no line of its report is dismissed by the answer to it, so the lines are
    // queued only after all reports have made their dismissals.
    for (const [account, { report }] of accepted) {
      account.queueLines(report)
      this.#clockMs = Math.max(this.#clockMs, report.clockMs)
    }
    this.#grant()
    for (const [account, { report, resolve }] of accepted)
      resolve(this.#buildAnswer(account, report))
    this.#followUp()
  }

  /** Hands over the shard's permits at once, but resolves only when their buckets are stored. */
  async #buildAnswer(account: ShardAccount, report: PermitReport): Promise<PermitAnswer> {
    const answer = { ...account.buildAnswer(report), term: this.#options.term }
    const stored = this.#ledger.storeBuckets(answer.grants.flatMap(({ scopes }) => scopes))
    if (stored === undefined || (await stored)) return answer
    // The permits never leave (LIMIT-22). Without a refund, an overloaded shard would burn tokens.
    if (this.#isStopped) return refusal
    account.dropLines()
    for (const { scopes, count } of answer.grants) {
      for (const scope of scopes) this.#ledger.refund(scope, count)
    }
    return refusal
  }

  /** Hands out what has become free, and calls the shards that have to report. */
  serve(): void {
    if (this.#isStopped) return
    this.#grant()
    this.#followUp()
  }

  /** Makes a test clock stop at the next refill. Such a clock has to be told again at each stop. */
  announceRefill(): void {
    const { clock } = this.#options
    if (this.#refill === undefined || clock.expect === undefined) return
    clock.expect(clock.wallMs() + Math.max(1, this.#refill.atMs - clock.monotonicMs()))
  }

  audit(isFull: boolean): void {
    this.#ledger.audit()
    const refillAtMs = this.#refill?.atMs ?? Infinity
    assert(refillAtMs <= this.#ledger.nextRefillMs, 'DISPATCH-3: a timer awaits the next token')
    if (!isFull) return
    const accounts = [...this.#accounts.values()]
    this.#ledger.auditScopes([this.#queue, ...accounts].flatMap((holder) => holder.listUses()))
    for (const account of accounts) account.audit()
  }

  #grant(): void {
    const { version } = this.#options.view
    const wasComplete = this.#isComplete
    this.#isComplete ||= ![...this.#accounts.values()].some(({ isUnknown }) => isUnknown)
    if (version !== this.#viewVersion || wasComplete !== this.#isComplete) this.#ledger.wakeAll()
    this.#viewVersion = version
    if (!this.#storesBuckets && this.#options.buckets?.isEnabled === true) {
      this.#storesBuckets = true
      this.#ledger.wakeAll()
    }
    this.#ledger.wakeRefilled()
    this.#queue.grantAll(this.#clockMs)
  }

  #followUp(): void {
    const { clock, callShard } = this.#options
    for (const [shard, account] of this.#accounts) {
      if (!account.isActive) continue
      this.#heartbeat ??= clock.after(permitLimits.heartbeatMs, () => this.#countHeartbeats())
      // A shard's new leader may have nothing to report, and then does so only if it is called.
      const isNeeded = account.hasNews || account.isUnknown || account.missedCount > 1
      if (!isNeeded || account.isCalled) continue
      account.isCalled = true
      // A shard without a leader cannot fetch its permits, which would be idle until its election
      // ends. So they go to the next lines, and the shard queues again with its next report.
      callShard(shard).catch(() => {
        if (account.isCalled) account.dropLines()
        this.serve()
      })
    }
    this.#planRefill(Math.min(this.#ledger.nextRefillMs, this.#queue.nextReleaseMs))
  }

  /**
   * Silence is counted in heartbeats and not in time. Otherwise a coordinator that had stalled
   * would give up on all shards at once, and hand out the slots of their running attempts.
   */
  #countHeartbeats(): void {
    this.#heartbeat = undefined
    for (const [shard, account] of this.#accounts) {
      if (!account.isActive) continue
      account.missedCount += 1
      account.isCalled = false
      if (account.missedCount >= permitLimits.missedHeartbeatsMax) {
        account.forget()
        this.#options.onGiveUp?.(shard)
      } else if (account.missedCount > 2) account.dropLines()
    }
    this.serve()
  }

  #planRefill(atMs: number): void {
    if (atMs >= (this.#refill?.atMs ?? Infinity)) return
    const { clock } = this.#options
    const waitMs = Math.max(1, Math.ceil(atMs - clock.monotonicMs()))
    this.#refill?.timer.cancel()
    const timer = clock.after(waitMs, () => {
      this.#refill = undefined
      this.serve()
    })
    this.#refill = { timer, atMs }
    this.announceRefill()
  }
}
