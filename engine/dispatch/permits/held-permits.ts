// The permits that a shard has got from its coordinators, from their arrival until they are given
// back or their leases are applied. Each change is noted for the next report to that coordinator.
//   LIMIT-4. A task in a limited scope starts only with a permit for exactly its scopes.

import { assert } from '#base/assert'
import type { Clock } from '#base/clock'
import type { LimitScope } from '../limits/limit-view.ts'
import { permitLimits } from '../limits/permit-calls.ts'
import type { TaskLine } from '../lines/waiting-tasks.ts'
import type { LineDemand, Permit } from './line-demand.ts'

export class HeldPermits {
  readonly unspent: Set<Permit> = new Set()
  readonly #clock: Clock
  readonly #planReports: () => void
  /** The unspent permits that have been given to a task, by its key. */
  readonly #byTask = new Map<string, Permit>()
  /** The keys of those tasks that have come from a line, by their narrowest scope. */
  readonly #returned = new Map<LimitScope | undefined, Set<string>>()
  /** The permits whose leases are in the log entry in flight. */
  #planned: Permit[] = []

  constructor(clock: Clock, planReports: () => void) {
    this.#clock = clock
    this.#planReports = planReports
  }

  add(permit: Permit): Permit {
    this.unspent.add(permit)
    permit.link.unspentCount += 1
    permit.link.uses.addPermits('unspent', permit.scopes, 1)
    return permit
  }

  assign(permit: Permit, key: string): void {
    this.release(key)
    permit.key = key
    permit.untilMs = this.#clock.monotonicMs() + permitLimits.validMs
    this.#byTask.set(key, permit)
    if (permit.demand === undefined) return
    const [scope] = permit.scopes
    this.#returned.set(scope, (this.#returned.get(scope) ?? new Set<string>()).add(key))
  }

  /** Returns whether the task has a valid permit for these scopes (LIMIT-4). */
  has(key: string, scopes: readonly LimitScope[]): boolean {
    const permit = this.#byTask.get(key)
    if (permit === undefined || this.#clock.monotonicMs() >= permit.untilMs) return false
    return scopes.length === permit.scopes.length && scopes.every((s, i) => s === permit.scopes[i])
  }

  /** Returns the line from which a task came with its permit, if it has one. */
  findLine(key: string): TaskLine | undefined {
    return this.#byTask.get(key)?.demand?.line
  }

  /** Returns whether a task of this scope has left its line with a permit, and has yet to start. */
  hasReturnedTask(scope: LimitScope): boolean {
    return this.#returned.has(scope)
  }

  /** Returns the keys of those tasks. */
  listReturnedTasks(scope: LimitScope): Iterable<string> {
    return this.#returned.get(scope) ?? []
  }

  /** Spends the task's permit, if it has one, on a lease in the entry that is being planned. */
  spend(key: string): void {
    const permit = this.#byTask.size === 0 ? undefined : this.#byTask.get(key)
    if (permit === undefined) return
    this.#drop(permit)
    this.#planned.push(permit)
    permit.link.uses.addPermits('planned', permit.scopes, 1)
  }

  /** Called when that entry is applied or has failed. Its leases now count by themselves. */
  settle(): void {
    for (const { link, scopes } of this.#planned) link.uses.addPermits('planned', scopes, -1)
    if (this.#planned.length > 0) this.#planned = []
    this.#planReports()
  }

  /** Gives back the permit of a task that does not start after all. */
  release(key: string): void {
    const permit = this.#byTask.get(key)
    if (permit !== undefined) this.giveBack(permit)
  }

  giveBack(permit: Permit): void {
    this.#drop(permit)
    permit.link.refund(permit.scopes, 1)
    this.#planReports()
  }

  audit(
    links: readonly LineDemand['link'][],
    demands: Iterable<LineDemand>,
    isFull: boolean,
  ): void {
    const { size } = this.unspent
    const reportedCount = links.reduce((sum, { unspentCount }) => sum + unspentCount, 0)
    assert(this.#planned.length === 0, 'DISPATCH-2: a spent permit ends with its entry')
    assert(reportedCount === size, 'DISPATCH-2: each unspent permit is reported')
    assert(size > 0 || this.#returned.size === 0, 'DISPATCH-2: only holders of permits count')
    if (!isFull) return
    for (const link of links) link.uses.audit([...this.unspent].filter((one) => one.link === link))
    const offeredCount = [...demands].reduce((sum, { offered }) => sum + offered.length, 0)
    assert(
      offeredCount + this.#byTask.size === size,
      'DISPATCH-2: a task or a line has each permit',
    )
  }

  #drop(permit: Permit): void {
    if (!this.unspent.delete(permit)) return
    permit.link.unspentCount -= 1
    permit.link.uses.addPermits('unspent', permit.scopes, -1)
    if (permit.key === undefined) return
    this.#byTask.delete(permit.key)
    const [scope] = permit.scopes
    const returned = this.#returned.get(scope)
    returned?.delete(permit.key)
    if (returned?.size === 0) this.#returned.delete(scope)
  }
}
