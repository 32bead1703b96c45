// Counts what a shard uses of one coordinator's scopes, and finds what that coordinator has yet to
// be told.
//   LIMIT-35. A report looks only at the scopes in which a lease or a permit has come or gone, so
//       its cost does not depend on how many keys wait or run.

import { assert } from '#base/assert'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { LimitScope, LimitView } from '../scopes/limit-view.ts'
import type { ScopeUse } from '../coordinator/permit-calls.ts'

const unused: ScopeUse = { used: 0, unspent: 0 }

export class ScopeUses {
  readonly #view: LimitView
  readonly #due: DueTasks
  /** A planned permit has been spent on a lease whose log entry is still in flight. */
  readonly #permits = {
    unspent: new Map<LimitScope, number>(),
    planned: new Map<LimitScope, number>(),
  }
  /** The uses as the coordinator counts them. Only those in `#touched` can be outdated. */
  readonly #known = new Map<LimitScope, ScopeUse>()
  readonly #touched = new Set<LimitScope>()

  constructor(view: LimitView, due: DueTasks) {
    this.#view = view
    this.#due = due
  }

  get knownCount(): number {
    return this.#known.size
  }

  touch(scope: LimitScope): void {
    this.#touched.add(scope)
  }

  touchAll(): void {
    // A planned permit is unknown if its scope has only now got a concurrency limit.
    for (const scope of [...this.#known.keys(), ...this.#permits.planned.keys()]) this.touch(scope)
  }

  addPermits(kind: 'unspent' | 'planned', scopes: readonly LimitScope[], change: number): void {
    const counts = this.#permits[kind]
    for (const scope of scopes) {
      const count = (counts.get(scope) ?? 0) + change
      if (count === 0) counts.delete(scope)
      else counts.set(scope, count)
      this.touch(scope)
    }
  }

  /** The coordinator counts the permits of its answer, whether or not the shard keeps them. */
  noteGranted(scopes: readonly LimitScope[], count: number): void {
    for (const scope of scopes) {
      const { used, unspent } = this.#known.get(scope) ?? unused
      this.#known.set(scope, { used: used + count, unspent: unspent + count })
      this.touch(scope)
    }
  }

  /** Returns the uses for the next report, which the coordinator is then assumed to have. */
  takeChanges(isFull: boolean): [LimitScope, ScopeUse][] {
    if (isFull) {
      this.touchAll()
      this.#known.clear()
    }
    const changes: [LimitScope, ScopeUse][] = []
    for (const scope of this.#touched) {
      const limit = this.#view.limitOf(scope)
      const use = this.#measure(scope, limit !== undefined && limit.concurrentMax < Infinity)
      const known = this.#known.get(scope) ?? unused
      // Only a rate depends on whether a permit has been spent (LIMIT-20). A task under a mere
      // concurrency limit thus needs one report to ask and one to end, and none in between.
      const hasRate = limit?.ratePerSecond !== Infinity
      if (use.used === known.used && (use.unspent === known.unspent || !hasRate)) continue
      if (use.used === 0) this.#known.delete(scope)
      else this.#known.set(scope, use)
      changes.push([scope, use])
    }
    this.#touched.clear()
    return changes
  }

  audit(permits: readonly { readonly scopes: readonly LimitScope[] }[]): void {
    const { unspent, planned } = this.#permits
    const byScope = Map.groupBy(
      permits.flatMap(({ scopes }) => scopes),
      (scope) => scope,
    )
    assert(planned.size === 0 && unspent.size === byScope.size, 'DISPATCH-2: only permits count')
    for (const [scope, { length }] of byScope) {
      assert(unspent.get(scope) === length, 'DISPATCH-2: a scope counts its permits', () => scope)
    }
  }

  /** The leases are counted and not the spent permits, since an earlier leader granted some. */
  #measure(scope: LimitScope, hasSlots: boolean): ScopeUse {
    const unspent = this.#permits.unspent.get(scope) ?? 0
    if (!hasSlots) return { used: unspent, unspent }
    const leased = this.#due.leases.countAt(scope)
    return { used: unspent + leased + (this.#permits.planned.get(scope) ?? 0), unspent }
  }
}
