// An in-memory index of the attempts in flight, derived from the `lease` field of task records. It
// finds leases by task and by the session of the node or worker that holds them. It also counts
// them by scope: a namespace, queue or key to which a concurrency limit can apply. Leases begin in
// grants.ts and end in attempts.ts.
//   LEASE-1. A task has at most one lease.
//   LEASE-2. A task's token only grows: it is the log index of the grant, which no leader
//       can reuse and which needs no counter.
//   LEASE-3. Only a command ends a lease: a result, a cancel, the close of its session, or an
//       AdvanceClock that passes its expiry.
//   LEASE-4. A result counts only under the lease in force: same task, session and token. The
//       one exception is a late success (LEASE-9).
//   LEASE-5. The index can be rebuilt from the records at any moment.
//   LEASE-6. A webhook's receiver can take a lease over, to report the result later. Such a lease
//       has no session. It outlives the node that sent the attempt, and ends with a report under
//       its token or at its deadline.
//   LEASE-7. A worker's lease outlasts the cancellation of its task, until the worker reports or
//       the lease is lost: a handler that is still stopping counts for limits and ordering keys.
//   LEASE-10. Two handlers of one task do not run at the same time. If the worker reports the end
//       of a handler that has timed out, the lease outlasts the timeout until the worker reports or
//       falls silent. This time is called the overrun, and overruns.ts limits it.

import { assert } from '#base/assert'
import { compareNumbers } from '#base/order'
import { SlotMap } from '#base/slot-map'
import { limits } from '../limits.ts'
import type { LeasedTask } from '../machine.ts'
import { childKey, QueueNamer, type QueueNames } from '../qualified-name.ts'
import type { Lease, TaskRecord } from '../records/records.ts'
import { qualifyOrderingKey } from '../tasks/task-rules.ts'

/** The session id of a lease that its receiver has taken over (LEASE-6). */
export const noSession = 0

/**
 * When the attempt times out, or when its overrun ends once that has begun. The lease lasts longer,
 * so that a result can still be recorded.
 */
export function timeoutAtMs(lease: Pick<Lease, 'sessionId' | 'deadlineMs'>): number {
  return lease.deadlineMs - (lease.sessionId === noSession ? 0 : limits.leaseGraceMs)
}

interface IndexedLease extends LeasedTask {
  readonly scopes: readonly string[]
}

export interface LeaseListener {
  leaseAdded(task: TaskRecord, scopes: readonly string[]): void
  leaseRemoved(lease: LeasedTask, scopes: readonly string[]): void
}

export class LeaseIndex {
  listener: LeaseListener | undefined
  readonly #byTask = new SlotMap<number, IndexedLease>()
  readonly #bySession = new Map<number, Set<number>>()
  /**
   * The number of leases in each scope: `namespace/`, `namespace/queue` or `namespace/queue/key`.
   */
  readonly #byScope = new Map<string, number>()
  readonly #queues = new QueueNamer()

  get byScope(): ReadonlyMap<string, number> {
    return this.#byScope
  }

  get size(): number {
    return this.#byTask.size
  }

  /** Returns the lease of the task with this number. */
  get(task: number): IndexedLease | undefined {
    return this.#byTask.get(task)
  }

  add(task: TaskRecord): void {
    const { lease, key, number } = task
    assert(lease !== undefined, 'the task has a lease')
    assert(!this.#byTask.has(number), 'LEASE-1: a task has at most one lease', key)
    const { sessionId, token, attempt, deadlineMs } = lease
    const scopes = listScopes(task, this.#queues.buildNames(key, task.definition.queue))
    const isOverrunning = lease.overrun === 'BEGUN'
    this.#byTask.set(number, {
      key,
      number,
      sessionId,
      token,
      attempt,
      deadlineMs,
      isOverrunning,
      scopes,
    })
    scopes.forEach(this.#increase)
    this.listener?.leaseAdded(task, scopes)
    const ofSession = this.#bySession.get(sessionId)
    if (ofSession === undefined) this.#bySession.set(sessionId, new Set([number]))
    else ofSession.add(number)
  }

  remove(task: number): void {
    const held = this.#byTask.get(task)
    assert(held !== undefined, 'the lease is in the index', task)
    this.#byTask.delete(task)
    held.scopes.forEach(this.#decrease)
    const ofSession = this.#bySession.get(held.sessionId)
    ofSession?.delete(task)
    if (ofSession?.size === 0) this.#bySession.delete(held.sessionId)
    this.listener?.leaseRemoved(held, held.scopes)
  }

  readonly #increase = (scope: string): void => this.#changeCount(scope, 1)
  readonly #decrease = (scope: string): void => this.#changeCount(scope, -1)

  #changeCount(scope: string, change: number): void {
    const count = this.countAt(scope) + change
    if (count === 0) this.#byScope.delete(scope)
    else this.#byScope.set(scope, count)
  }

  listSessions(): number[] {
    return [...this.#bySession.keys()]
  }

  countOf(sessionId: number): number {
    return this.#bySession.get(sessionId)?.size ?? 0
  }

  /** Returns the number of leases in a namespace, a queue, or a concurrency key of a queue. */
  countAt(scope: string): number {
    return this.#byScope.get(scope) ?? 0
  }

  /** Returns the key of some leased task in the scope. This scans all leases. */
  firstAt(scope: string): string | undefined {
    if (this.countAt(scope) === 0) return undefined
    for (const { key, scopes } of this.#byTask.values()) if (scopes.includes(scope)) return key
    return undefined
  }

  /** Returns a session's leases, sorted by task number. */
  listBySession(sessionId: number): LeasedTask[] {
    const numbers = [...(this.#bySession.get(sessionId) ?? [])].sort(compareNumbers)
    return numbers.map((number) => {
      const held = this.#byTask.get(number)
      assert(held !== undefined, 'LEASE-5: both sides of the index agree')
      return held
    })
  }

  /** Returns all leases, in an order that may differ between replicas. */
  unordered(): Iterable<LeasedTask> {
    return this.#byTask.values()
  }

  /** Returns all leases sorted by task number, for invariant checks. */
  all(): IndexedLease[] {
    return [...this.#byTask.values()].sort((a, b) => a.number - b.number)
  }
}

function listScopes(task: TaskRecord, names: QueueNames): readonly string[] {
  const { extra } = task.definition
  if (extra === undefined) return names
  const { concurrencyKey } = extra
  const scopes =
    concurrencyKey === undefined ? names : [names[0], names[1], childKey(names[1], concurrencyKey)]
  const order = qualifyOrderingKey(task)
  return order === undefined ? scopes : [...scopes, order]
}
