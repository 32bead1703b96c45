// The permits that a shard has got from its coordinators, from their arrival until they are given
// back or their leases are applied. Each change is noted for the next report to that coordinator.
//   LIMIT-4. A task in a limited scope starts only with a permit for exactly its scopes.
//
// Every change of a permit's state (permit.ts) happens here. A wrong one is a bug, but no reason to
// stop the node. It is left undone, and the next audit reports it and rebuilds the shard's permits.

import { assert } from '#base/assert'
import type { Clock } from '#base/clock'
import type { LimitScope } from '../scopes/limit-view.ts'
import { permitLimits } from '../coordinator/permit-calls.ts'
import type { TaskLine } from '../lines/waiting-tasks.ts'
import type { LineDemand, Link } from './line-demand.ts'
import {
  type LineTaskPermit,
  movePermit,
  type OfferedPermit,
  type Permit,
  type PermitState,
  type TaskPermit,
  type UnspentPermit,
} from './permit.ts'

export class HeldPermits {
  readonly unspent: Set<UnspentPermit> = new Set()
  readonly #clock: Clock
  readonly #planReports: () => void
  /** The unspent permits that have been given to a task, by its key. */
  readonly #byTask = new Map<string, TaskPermit>()
  /** The keys of those tasks that have come from a line, by their narrowest scope. */
  readonly #returned = new Map<LimitScope | undefined, Set<string>>()
  /** The permits whose leases are in the log entry in flight. */
  #planned: Permit[] = []
  /** The first transition that the table has forbidden. */
  #wrongTransition: string | undefined

  constructor(clock: Clock, planReports: () => void) {
    this.#clock = clock
    this.#planReports = planReports
  }

  addOffered(demand: LineDemand, scopes: readonly LimitScope[], untilMs: number): OfferedPermit {
    const { link, line } = demand
    return this.#add({ type: 'offered', link, line, scopes, untilMs, key: undefined })
  }

  addForLineTask(
    type: LineTaskPermit['type'],
    { link, line }: LineDemand,
    scopes: readonly LimitScope[],
    key: string,
  ): void {
    this.#assign(this.#add({ type, link, line, scopes, untilMs: 0, key }))
  }

  addInPlace(link: Link, scopes: readonly LimitScope[], key: string): void {
    this.#assign(this.#add({ type: 'inPlace', link, line: undefined, scopes, untilMs: 0, key }))
  }

  /** Gives an offered permit to the job that a worker has ordered. */
  reserve(permit: OfferedPermit, key: string): void {
    if (!this.#move(permit, 'reserved')) return
    const reserved = permit as Permit as LineTaskPermit
    reserved.key = key
    this.#assign(reserved)
  }

  /** Returns whether the task has a valid permit for these scopes (LIMIT-4). */
  has(key: string, scopes: readonly LimitScope[]): boolean {
    const permit = this.#byTask.get(key)
    if (permit === undefined || this.#clock.monotonicMs() >= permit.untilMs) return false
    return areSameScopes(scopes, permit.scopes)
  }

  /** Returns the line from which a task came with its permit, if it has one. */
  findLine(key: string): TaskLine | undefined {
    return this.#byTask.get(key)?.line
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
    if (permit === undefined || !this.#move(permit, 'spent')) return
    this.#drop(permit)
    this.#planned.push(permit)
    permit.link.uses.addPermits('planned', permit.scopes, 1)
  }

  /** Called when that entry is applied or has failed. Its leases now count by themselves. */
  settle(): void {
    for (const permit of this.#planned) {
      if (this.#move(permit, 'settled')) permit.link.uses.addPermits('planned', permit.scopes, -1)
    }
    if (this.#planned.length > 0) this.#planned = []
    this.#planReports()
  }

  /** Gives back the permit of a task that does not start after all. */
  release(key: string): void {
    const permit = this.#byTask.get(key)
    if (permit !== undefined) this.giveBack(permit)
  }

  giveBack(permit: UnspentPermit): void {
    if (!this.#move(permit, 'returned')) return
    this.#drop(permit)
    permit.link.refund(permit.scopes, 1)
    this.#planReports()
  }

  audit(links: readonly Link[], demands: Iterable<LineDemand>, isFull: boolean): void {
    const { size } = this.unspent
    const reportedCount = links.reduce((sum, { unspentCount }) => sum + unspentCount, 0)
    const wrong = this.#wrongTransition
    assert(
      wrong === undefined,
      'DISPATCH-2: a permit makes only the listed transitions',
      () => wrong,
    )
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

  #move(permit: Permit, to: PermitState): boolean {
    if (movePermit(permit, to)) return true
    this.#wrongTransition ??= `${permit.type} to ${to}`
    return false
  }

  #add<P extends UnspentPermit>(permit: P): P {
    this.unspent.add(permit)
    permit.link.unspentCount += 1
    permit.link.uses.addPermits('unspent', permit.scopes, 1)
    return permit
  }

  /** Makes the permit that of its task, which gives back any other. Its validity begins now. */
  #assign(permit: TaskPermit): void {
    const { key } = permit
    this.release(key)
    permit.untilMs = this.#clock.monotonicMs() + permitLimits.validMs
    this.#byTask.set(key, permit)
    if (permit.type === 'inPlace') return
    const [scope] = permit.scopes
    this.#returned.set(scope, (this.#returned.get(scope) ?? new Set<string>()).add(key))
  }

  /** Stops counting a permit that has just been spent or returned. */
  #drop(permit: UnspentPermit): void {
    this.unspent.delete(permit)
    permit.link.unspentCount -= 1
    permit.link.uses.addPermits('unspent', permit.scopes, -1)
    if (permit.key === undefined) return
    this.#byTask.delete(permit.key)
    const scope = permit.scopes[0]
    const returned = this.#returned.get(scope)
    returned?.delete(permit.key)
    if (returned?.size === 0) this.#returned.delete(scope)
  }
}

function areSameScopes(a: readonly LimitScope[], b: readonly LimitScope[]): boolean {
  if (a.length !== b.length) return false
  for (let at = 0; at < a.length; at += 1) if (a[at] !== b[at]) return false
  return true
}
