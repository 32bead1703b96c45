// What a coordinator knows of one shard: its use of each scope, its waiting lines, and the permits
// that it has not fetched yet.

import type { Ledger, Waiter } from './ledger.ts'
import type { LimitScope } from '../scopes/limit-view.ts'
import {
  type Blocker,
  type LineReport,
  type PermitAnswer,
  type PermitGrant,
  type PermitReport,
  permitLimits,
  type ScopeUse,
} from './permit-calls.ts'
import type { LineOwner, PermitQueue, QueuedLine } from './permit-queue.ts'

const unused: ScopeUse = { used: 0, unspent: 0 }

export class ShardAccount implements LineOwner {
  readonly waiters: Set<Waiter> = new Set()
  /** True until the shard has made its first report, or has been given up. */
  isUnknown = true
  /** True if the shard has been asked for a report since its last one. */
  isCalled = false
  /** The heartbeats that the shard has missed while the coordinator was waiting for one. */
  missedCount = 0
  readonly #ledger: Ledger
  readonly #queue: PermitQueue
  readonly #uses = new Map<LimitScope, ScopeUse>()
  readonly #lines = new Map<number, QueuedLine>()
  readonly #grants = new Map<number, PermitGrant>()
  #dismissed: number[] = []
  #unspentCount = 0
  #last = { term: 0, sequence: 0 }
  #needsFullReport = true

  constructor(ledger: Ledger, queue: PermitQueue) {
    this.#ledger = ledger
    this.#queue = queue
  }

  get isFull(): boolean {
    return this.#unspentCount >= permitLimits.unspentMax
  }

  get hasNews(): boolean {
    return this.#grants.size > 0 || this.#dismissed.length > 0
  }

  /** True if the coordinator expects heartbeats from the shard. */
  get isActive(): boolean {
    return this.isUnknown || this.hasNews || this.#uses.size > 0 || this.#lines.size > 0
  }

  grant({ id, scopes, count }: QueuedLine): void {
    this.#grants.set(id, { id, scopes, count: (this.#grants.get(id)?.count ?? 0) + 1 })
    this.#unspentCount += 1
    if (count === 0) this.#lines.delete(id)
  }

  dismiss({ id }: QueuedLine): void {
    this.#lines.delete(id)
    this.#dismissed.push(id)
  }

  /**
   * Takes in a report, except for its lines. Returns false if it is outdated, or if an earlier one
   * is missing.
   */
  accept(report: PermitReport): boolean {
    const { term, sequence, isFull } = report
    const last = this.#last
    if ((term - last.term || sequence - last.sequence) <= 0) return false
    const isNext = term === last.term && sequence === last.sequence + 1 && !this.#needsFullReport
    if (!isFull && !isNext) return false
    if (isFull) this.forget()
    this.#last = { term, sequence }
    this.#needsFullReport = false
    this.isCalled = false
    this.missedCount = 0
    this.#unspentCount = report.unspentCount
    for (const { count } of this.#grants.values()) this.#unspentCount += count
    for (const [scope, rampMs] of report.ramps) this.#ledger.resumeRamp(scope, rampMs)
    for (const [scope, use] of report.uses) this.#setUse(scope, use)
    for (const [scope, count] of report.refunds) this.#ledger.refund(scope, count)
    for (const target of report.unclaimed) this.#queue.dismiss(target)
    return true
  }

  /** Takes in the lines of a report that has been accepted. */
  queueLines({ lines }: PermitReport): void {
    for (const line of lines) this.#setLine(line)
    // A full shard may have thousands of lines. If each spent permit woke them, nearly all would be
    // set aside again at once, so they sleep until there is room for many.
    if (this.#unspentCount <= permitLimits.unspentMax / 2) {
      for (const waiter of this.waiters) waiter.wake()
      this.waiters.clear()
    }
  }

  /** Hands over the permits. From now on they count as a part of the shard's own use. */
  buildAnswer({ lines }: PermitReport): Omit<PermitAnswer, 'term'> {
    const grants = [...this.#grants.values()]
    for (const { scopes, count } of grants) {
      for (const scope of scopes) {
        const { used, unspent } = this.#uses.get(scope) ?? unused
        this.#uses.set(scope, { used: used + count, unspent: unspent + count })
      }
    }
    this.#grants.clear()
    const blockers = lines
      .filter(({ id }) => this.#lines.has(id))
      .flatMap(({ id }) => this.#findBlocker(id))
    const dismissed = this.#dismissed.splice(0)
    const ramps = new Map<LimitScope, number>()
    const noteRamp = (scope: LimitScope): void => {
      const rampMs = this.#ledger.measureRampMs(scope)
      if (rampMs > 0) ramps.set(scope, rampMs)
    }
    grants.forEach(({ scopes }) => scopes.forEach(noteRamp))
    blockers.forEach(([, { scope }]) => noteRamp(scope))
    return { isAccepted: true, grants, dismissed, blockers, ramps: [...ramps] }
  }

  /** Stops serving a shard that does not answer, and takes back what it has not fetched. */
  dropLines(): void {
    this.#needsFullReport = true
    for (const line of this.#lines.values()) this.#queue.remove(line)
    for (const grant of this.#grants.values()) this.#takeBack(grant)
    // The shard may have spent its permits. They keep their slots, but let the buckets fill again.
    for (const [scope, { used }] of this.#uses) this.#setUse(scope, { used, unspent: 0 })
    this.#lines.clear()
    this.#dismissed = []
  }

  /** Drops the shard's lines, and also stops counting its attempts. */
  forget(): void {
    this.isUnknown = false
    this.dropLines()
    for (const scope of this.#uses.keys()) this.#setUse(scope, unused)
  }

  /** Lists the slots that the shard has reported, or has yet to fetch. */
  listUses(): (readonly [LimitScope, number])[] {
    const granted = [...this.#grants.values()].flatMap(({ scopes, count }) =>
      scopes.map((scope) => [scope, count] as const),
    )
    return [...granted, ...Array.from(this.#uses, ([scope, { used }]) => [scope, used] as const)]
  }

  audit(): void {
    for (const line of this.#lines.values()) this.#queue.auditLine(line)
  }

  /** Takes back permits that the shard has not fetched. */
  #takeBack({ id, scopes, count }: PermitGrant): void {
    this.#grants.delete(id)
    this.#unspentCount -= count
    for (const scope of scopes) this.#ledger.giveBack(scope, count)
  }

  #setUse(scope: LimitScope, { used, unspent }: ScopeUse): void {
    const before = this.#uses.get(scope) ?? unused
    if (used === 0) this.#uses.delete(scope)
    else this.#uses.set(scope, { used, unspent })
    this.#ledger.changeUse(scope, { used: used - before.used, unspent: unspent - before.unspent })
  }

  #setLine(report: LineReport): void {
    const { id } = report
    const before = this.#lines.get(id)
    const granted = this.#grants.get(id)
    // A limit was added or removed after the line had got permits, which are now useless (LIMIT-4).
    if (granted !== undefined && granted.scopes.join('\n') !== report.scopes.join('\n'))
      this.#takeBack(granted)
    // The shard does not know yet of the permits that the answer to this report will bring.
    const count = report.count - (this.#grants.get(id)?.count ?? 0)
    const wanted = count === report.count ? report : { ...report, count }
    if (count <= 0) this.#lines.delete(id)
    else this.#lines.set(id, this.#queue.add(wanted, this, before?.servedMs ?? 0))
    // The old line leaves last. Otherwise its set could become empty for a moment, and forget its
    // keys' turns and its misses (LIMIT-21) at each heartbeat.
    if (before !== undefined) this.#queue.remove(before)
  }

  #findBlocker(id: number): [number, Blocker][] {
    for (const scope of this.#lines.get(id)?.scopes ?? []) {
      const kind = this.#ledger.findBlockingLimit(scope)
      if (kind === undefined) continue
      return [[id, { scope, kind, waitMs: this.#ledger.measureWaitMs(scope) }]]
    }
    return []
  }
}
