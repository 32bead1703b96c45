// Enumerates the inputs that are possible in a state of the Raft group, for the model checker. It
// also tracks the budgets that keep the search finite.
//   EXPLORE-12. Timeouts may fire and sent messages may arrive at any time. A scope bounds only
//       terms, entries, crashes, reads, membership changes and compactions.

import { encodeInput, type InputKind } from './inputs.ts'
import type { Locals } from './locals.ts'
import type { Scope } from './scope.ts'

/** The number `used` has a two-bit counter for each of these budgets, in this order. */
const budgets = ['entries', 'crashes', 'reads', 'changes', 'compactions'] as const
type Budget = (typeof budgets)[number]

/** A crash may interrupt an input before each of its first writes, up to this many. */
export const cutsMax = 3

/** Visits one possible input. Returning false stops the enumeration. */
export type Act = (place: number, input: number, used: number) => boolean

export class Possibilities {
  readonly #scope: Scope
  readonly #locals: Locals
  readonly #max: Readonly<Record<Budget, number>>

  constructor(scope: Scope, locals: Locals) {
    this.#scope = scope
    this.#locals = locals
    this.#max = {
      entries: scope.entriesMax,
      crashes: scope.crashesMax,
      reads: scope.readsMax,
      changes: scope.changes.length,
      compactions: scope.compactionsMax,
    }
  }

  /** Calls `act` for each possible input, until it returns false. */
  forEach(
    locals: readonly number[],
    used: number,
    act: (place: number, input: number, used: number) => boolean,
  ): void {
    for (let place = 0; place < 3; place++) {
      for (const [input, usedThen] of this.#ownInputs(locals, place, used)) {
        if (!act(place, input, usedThen)) return
      }
      if (this.isFull(locals[place] as number)) continue
      if (!this.#forEachDelivery(locals, place, used, act)) return
    }
  }

  /** Returns false if `act` stopped the enumeration. */
  #forEachDelivery(
    locals: readonly number[],
    place: number,
    used: number,
    act: (place: number, input: number, used: number) => boolean,
  ): boolean {
    const { core } = this.#locals.at(locals[place] as number)
    for (let from = 0; from < 3; from++) {
      if (from === place) continue
      for (const meeting of this.#locals.listDeliveryResults(core, locals[from] as number)) {
        if (!meeting.moves.every((input) => act(place, input, used))) return false
        if (!this.#has(used, 'crashes')) continue
        const spent = this.#spend(used, 'crashes')
        if (!meeting.cuts.every((input) => act(place, input, spent))) return false
      }
    }
    return true
  }

  /** Returns the inputs other than messages, each with the budgets that are used after it. */
  #ownInputs(locals: readonly number[], place: number, used: number): [number, number][] {
    const scope = this.#scope
    const { core } = this.#locals.at(locals[place] as number)
    const local = this.#locals.cores.at(core)
    const inputs: [number, number][] = []
    const add = (kind: InputKind, argument: number, then: number): void => {
      const input = encodeInput(kind, argument)
      inputs.push([input, then])
      if (scope.writing === 'async' || kind === 'crash' || !this.#has(then, 'crashes')) return
      const { writes = 0 } = this.#locals.cores.effect(core, input) ?? {}
      for (let cut = 1; cut <= Math.min(writes, cutsMax); cut++) {
        inputs.push([encodeInput(kind, argument, cut), this.#spend(then, 'crashes')])
      }
    }
    if (local.writesCount > 0) add('persist', 0, used)
    if (this.#has(used, 'crashes')) add('crash', 0, this.#spend(used, 'crashes'))
    if (this.isFull(locals[place] as number)) return inputs
    if (local.mayCampaign) add('campaign', 0, used)
    if (local.mayForget) add('forget', 0, used)
    if (local.mayRecall && scope.flow === 'any') add('recall', 0, used)
    if (scope.checkQuorum || (scope.heartbeats && local.isLeader)) add('tick', 0, used)
    if (local.isLeader && this.#has(used, 'entries')) {
      add('propose', this.#count(used, 'entries'), this.#spend(used, 'entries'))
    }
    if (local.isLeader && this.#has(used, 'changes')) {
      add('change', this.#count(used, 'changes'), this.#spend(used, 'changes'))
    }
    if (local.knowsLeader && this.#has(used, 'reads')) {
      const committed = Math.max(...locals.map((id) => this.#locals.coreOf(id).knownCount))
      add('read', committed, this.#spend(used, 'reads'))
    }
    if (this.#has(used, 'compactions')) {
      add('compact', 0, this.#spend(used, 'compactions'))
    }
    if (scope.compactionsMax > 0 && local.isLeader) {
      for (const to of [1, 2, 3]) if (to !== local.self) add('snapshot', to, used)
    }
    return inputs
  }

  /** Returns true if the replica has so many pending writes that it must finish one first. */
  isFull(local: number): boolean {
    return (
      this.#scope.writing === 'async' &&
      this.#locals.coreOf(local).writesCount >= this.#scope.writesMax
    )
  }

  #count(used: number, budget: Budget): number {
    return (used >>> (2 * budgets.indexOf(budget))) & 3
  }

  #spend(used: number, budget: Budget): number {
    return used + (1 << (2 * budgets.indexOf(budget)))
  }

  #has(used: number, budget: Budget): boolean {
    return this.#count(used, budget) < this.#max[budget]
  }
}
