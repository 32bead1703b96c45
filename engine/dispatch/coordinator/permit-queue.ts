// The lines of all shards that wait at a coordinator, and the choice of the one that gets the next
// permit. Lines with the same target wait in one set. A set sleeps while its queue, host or
// namespace is at its limit, and a single line while its concurrency key is. Blocked work therefore
// costs nothing until the ledger wakes it.
//   LIMIT-21. A permit takes from all of its scopes at once. A task that waits for one limit holds
//       nothing of another, unless other tasks keep both full in turn. Its set may then keep one
//       unit for a short time, since it would otherwise never find both free.

import { assert } from '#base/assert'
import type { Clock } from '#base/clock'
import { Turns } from '#engine/dispatch/lanes/turns'
import { type Line, type LineHead, LineSet } from '../lines/line-set.ts'
import type { Ledger, Waiter } from './ledger.ts'
import { classifyScope, type LimitScope } from '../scopes/limit-view.ts'
import type { LineReport } from './permit-calls.ts'
import type { TokenHold } from './token-hold.ts'

/**
 * A task under two limits needs room in both at once. If both are busy, tasks with only one limit
 * take each slot as it becomes free, and the task starves. So after this many misses, its set keeps
 * the next slot or token of one limit while it waits for the other. That ends with its permit.
 */
const missesMax = 3
/**
 * What a set keeps is idle meanwhile, and the other limit may stay full for hours. So the set gives
 * it back after as long as it had waited for it, and after this time at the latest.
 */
const keepMsMax = 2_000

const isKeyScope = (scope: LimitScope): boolean => classifyScope(scope) === 'KEY'

/** The shard that a line belongs to. */
export interface LineOwner {
  /** True if the shard holds as many unspent permits as it may. */
  readonly isFull: boolean
  /** The lines that are set aside until it has spent some. */
  readonly waiters: Set<Waiter>
  grant(line: QueuedLine): void
  dismiss(line: QueuedLine): void
}

/** A million lines may wait, so each leaves to its set what it has in common with the others. */
export class QueuedLine implements Line, Waiter {
  readonly id: number
  readonly priority: number
  readonly key: string
  readonly weight: number
  readonly dueMs: number
  readonly agingMs: number
  readonly owner: LineOwner
  readonly lineSet: TargetLines
  readonly keyScope: LimitScope | undefined
  count: number
  servedMs = 0
  countInSet = 0
  heapIndex = -1
  /** The position of `keyScope` among the line's scopes, or -1. */
  readonly #keyAt: number

  constructor(report: LineReport, keyAt: number, owner: LineOwner, lineSet: TargetLines) {
    this.id = report.id
    this.priority = report.priority
    this.key = report.key
    this.weight = report.weight
    this.dueMs = report.dueMs
    this.agingMs = report.agingMs
    this.owner = owner
    this.lineSet = lineSet
    this.keyScope = report.scopes[keyAt]
    this.count = report.count
    this.#keyAt = keyAt
  }

  get queue(): string {
    return this.lineSet.queue
  }

  get scopes(): readonly LimitScope[] {
    const { lineSet, keyScope } = this
    return keyScope === undefined
      ? lineSet.scopes
      : lineSet.scopes.toSpliced(this.#keyAt, 0, keyScope)
  }

  wake(): void {
    this.lineSet.lines.set(this, this.count)
    this.lineSet.wake()
  }
}

interface TargetLines extends Waiter {
  readonly name: string
  readonly queue: string
  readonly target: string
  /** The scopes that all of its lines have. */
  readonly scopes: readonly LimitScope[]
  readonly lines: LineSet<QueuedLine>
  count: number
  /** The scope that the set has last waited for, and since when on the monotonic clock. */
  waited?: { readonly scope: LimitScope; readonly sinceMs: number } | undefined
  /** How often since its last permit the set had its turn at one scope, but another was full. */
  missCount: number
}

export class PermitQueue {
  readonly #ledger: Ledger
  readonly #turns = new Turns()
  readonly #lineSets = new Map<string, TargetLines>()
  /** The sets that may have a line which can start. */
  readonly #open = new Set<TargetLines>()
  /** The units that sets keep while they wait for another scope (LIMIT-21). */
  readonly #kept = new Map<TargetLines, { readonly scope: LimitScope; readonly untilMs: number }>()
  readonly #clock: Clock
  readonly #hold: TokenHold | undefined

  constructor(ledger: Ledger, clock: Clock, hold: TokenHold | undefined) {
    this.#hold = hold
    this.#ledger = ledger
    this.#clock = clock
  }

  /** The monotonic time at which `grantAll` has to be called, to free a kept or held unit. */
  get nextReleaseMs(): number {
    const keptUntilMs = [...this.#kept.values()].map(({ untilMs }) => untilMs)
    return Math.min(this.#hold?.nextReleaseMs ?? Infinity, ...keptUntilMs)
  }

  /**
   * Queues a line. `servedMs` is that of the line's previous report. Without it, a key with an old
   * backlog would be first in turn again after each report.
   */
  add(report: LineReport, owner: LineOwner, servedMs: number): QueuedLine {
    const keyAt = report.scopes.findIndex(isKeyScope)
    const shared = keyAt === -1 ? report.scopes : report.scopes.toSpliced(keyAt, 1)
    const line = new QueuedLine(report, keyAt, owner, this.#findOrCreateSet(report, shared))
    line.servedMs = servedMs
    line.lineSet.count += line.count
    const sleeps =
      line.keyScope !== undefined &&
      (this.#ledger.waitIfBlocked(line.keyScope, line) || this.#hold?.holdBack(report, line))
    if (sleeps !== true) line.wake()
    return line
  }

  remove(line: QueuedLine): void {
    if (line.keyScope !== undefined) this.#ledger.stopWaiting(line.keyScope, line)
    line.owner.waiters.delete(line)
    this.#hold?.remove(line.queue, line)
    this.#shorten(line, line.count)
  }

  /**
   * Sends away the lines of a target that could start, because its workers are all busy. Otherwise
   * a permit would go from one line to the next, and a worker that became free would get whichever
   * task had it just then.
   */
  dismiss(target: string): void {
    for (const lineSet of this.#open) {
      if (lineSet.target !== target) continue
      for (const line of lineSet.lines.listLines()) {
        this.remove(line)
        line.owner.dismiss(line)
      }
    }
  }

  /** Hands out permits, the most urgent first, until no line can get one. */
  grantAll(clockMs: number): void {
    const ledger = this.#ledger
    const nowMs = this.#clock.monotonicMs()
    for (const [lineSet, { scope, untilMs }] of this.#kept) {
      if (untilMs > nowMs && lineSet.count > 0) continue
      this.#kept.delete(lineSet)
      ledger.giveBack(scope, 1)
    }
    this.#hold?.release()
    for (;;) {
      for (const lineSet of this.#open) {
        // A set that may keep a unit must first win its turn at the scope that it waited for.
        if (lineSet.lines.isEmpty) this.#open.delete(lineSet)
        else this.#closeIfBlocked(lineSet, lineSet.missCount >= missesMax ? [] : lineSet.scopes)
      }
      const heads: LineHead<QueuedLine>[] = []
      for (const { lines } of this.#open) lines.listHeads(clockMs, heads)
      const head = this.#turns.choose(heads)
      if (head === undefined) return
      const hasUnnamedKeys = heads.some(({ turnMs }) => turnMs !== undefined)
      const line = hasUnnamedKeys ? this.#findOldestOfKey(head.line) : head.line
      if (this.#setAsideIfBlocked(line)) continue
      this.#turns.charge(head, heads)
      const { lineSet } = line
      const { waited } = lineSet
      if (
        lineSet.missCount >= missesMax &&
        waited &&
        this.#closeIfBlocked(lineSet, lineSet.scopes)
      ) {
        if (this.#kept.has(lineSet)) continue
        ledger.take(waited.scope)
        const untilMs = nowMs + Math.min(nowMs - waited.sinceMs, keepMsMax)
        this.#kept.set(lineSet, { scope: waited.scope, untilMs })
        continue
      }
      // A kept token is taken anew, so that the next one follows a whole period after this start.
      const kept = this.#kept.get(lineSet)
      if (kept !== undefined) ledger.giveBack(kept.scope, 1)
      for (const scope of line.scopes) ledger.take(scope)
      this.#kept.delete(lineSet)
      lineSet.missCount = 0
      lineSet.waited = undefined
      head.line.lineSet.lines.charge(head.line, clockMs)
      if (head.line !== line) head.line.wake()
      this.#shorten(line, 1)
      line.owner.grant(line)
      if (lineSet.scopes.length === 0) this.#setAsideRestOfKey(line)
    }
  }

  listUses(): (readonly [LimitScope, number])[] {
    return Array.from(this.#kept.values(), ({ scope }) => [scope, 1])
  }

  auditLine(line: QueuedLine): void {
    const { lineSet, owner, keyScope = '' } = line
    const willWake =
      line.countInSet === 0
        ? owner.waiters.has(line) ||
          this.#ledger.isWaiting(keyScope, line) ||
          this.#hold?.has(line.queue, line) === true
        : this.#open.has(lineSet) ||
          lineSet.scopes.some((scope) => this.#ledger.isWaiting(scope, lineSet))
    assert(willWake, 'DISPATCH-3: a blocked line waits for one of its limits', () => line.scopes)
  }

  /**
   * A line is normally set aside when it has been chosen and its key is full. But a freed slot
   * wakes its key's lines in all shards, and each that comes too late would cost a comparison of
   * all heads. With fifteen lines a key, that doubles the cost of a permit. So they are set aside
   * right after the permit, until the key has room again. A shared limit would end the comparisons
   * by itself.
   */
  #setAsideRestOfKey({ lineSet, priority, key }: QueuedLine): void {
    for (;;) {
      const next = lineSet.lines.findHead(priority, key, 0)?.line
      if (next === undefined || !this.#setAsideIfBlocked(next)) return
    }
  }

  /**
   * A set with over `namedKeysMax` keys keeps their turns by itself. A key with jobs for two
   * handlers then has a turn in each set, and its newer job could pass the older one (TURN-4). So
   * whichever turn has come goes to the key's oldest line.
   */
  #findOldestOfKey(inTurn: QueuedLine): QueuedLine {
    let oldest = inTurn
    for (const { lines } of this.#open) {
      const line = lines.findHead(inTurn.priority, inTurn.key, 0)?.line
      if (line?.queue === inTurn.queue && line.dueMs < oldest.dueMs) oldest = line
    }
    return oldest
  }

  #closeIfBlocked(lineSet: TargetLines, scopes: readonly LimitScope[]): boolean {
    const { waited } = lineSet
    const kept = this.#kept.get(lineSet)?.scope
    // A set stays with the scope that it waits for, until that has room.
    const scope = (waited ? [waited.scope, ...scopes] : scopes).find(
      (one) => one !== kept && this.#ledger.waitIfBlocked(one, lineSet),
    )
    if (scope === undefined) return false
    this.#open.delete(lineSet)
    if (scope === waited?.scope) return true
    if (waited !== undefined) lineSet.missCount += 1
    lineSet.waited = { scope, sinceMs: this.#clock.monotonicMs() }
    return true
  }

  #setAsideIfBlocked(line: QueuedLine): boolean {
    const { owner, keyScope, lineSet } = line
    if (owner.isFull) owner.waiters.add(line)
    else if (keyScope === undefined || !this.#ledger.waitIfBlocked(keyScope, line)) return false
    lineSet.lines.set(line, 0)
    return true
  }

  #shorten(line: QueuedLine, count: number): void {
    const { lineSet } = line
    line.count -= count
    lineSet.count -= count
    lineSet.lines.set(line, line.count)
    if (lineSet.count > 0 || count === 0) return
    this.#lineSets.delete(lineSet.name)
    this.#open.delete(lineSet)
    for (const scope of lineSet.scopes) this.#ledger.stopWaiting(scope, lineSet)
  }

  #findOrCreateSet(report: LineReport, scopes: readonly LimitScope[]): TargetLines {
    const name = scopes.length === 0 ? report.target : [report.target, ...scopes].join('\n')
    return this.#lineSets.get(name) ?? this.#addSet(name, report, scopes)
  }

  #addSet(name: string, { queue, target }: LineReport, scopes: readonly LimitScope[]): TargetLines {
    const wake = (): void => void this.#open.add(lineSet)
    const lineSet: TargetLines = {
      name,
      queue,
      target,
      scopes,
      lines: new LineSet(),
      count: 0,
      missCount: 0,
      wake,
    }
    this.#lineSets.set(name, lineSet)
    return lineSet
  }
}
