// The lease index: which attempts are under way, by task and by session.
// Owns: an index over the `lease` field of task records.  Does not: grant or end leases
// (attempts.ts, sessions.ts), hold records, choose executors.
//   LEASE-1. A task has at most one lease.
//   LEASE-2. A task's token only grows: it is the log index of the grant.
//   LEASE-3. A lease ends by a command only: complete, cancel, close, or an AdvanceClock that
//       passed it.
//   LEASE-4. A result counts only under the lease in force: same task, session and token.
//   LEASE-5. The index can be rebuilt from the records at any moment.
//   LEASE-6. A lease that its receiver took over has no session: it outlives whoever sent the
//       attempt, and ends by a report under its token, or at its deadline.

import { assert } from '#base/assert'
import { compareNumbers } from '#base/order'
import { SlotMap } from '#base/slot-map'
import type { LeasedTask } from './machine.ts'
import type { TaskRecord } from './records.ts'
import { orderOf } from './tasks.ts'

/** Stands for the session of a lease that its receiver took over (LEASE-6). */
export const noSession = 0

interface Held extends LeasedTask {
  readonly deadlineMs: number
  readonly places: readonly string[]
}

export class LeaseIndex {
  readonly #byTask = new SlotMap<number, Held>()
  readonly #bySession = new Map<number, Set<number>>()
  /** Leases by `namespace/`, `namespace/queue` and `namespace/queue/key`. */
  readonly #byPlace = new Map<string, number>()
  /** A leader's word on where else a lease counts, and what it said of whom, by task. */
  #placeOf: (task: TaskRecord) => string | undefined = () => undefined
  readonly #alsoAt = new Map<number, string>()

  get size(): number {
    return this.#byTask.size
  }

  /** The lease of a task, by its number. */
  get(task: number): Held | undefined {
    return this.#byTask.get(task)
  }

  add(task: TaskRecord): void {
    const { lease, key, number } = task
    assert(lease !== undefined, 'the task has a lease')
    assert(!this.#byTask.has(number), 'LEASE-1: a task has at most one lease', () => key)
    const { sessionId, token, attempt, deadlineMs } = lease
    const places = placesOf(task)
    this.#byTask.set(number, { key, number, sessionId, token, attempt, deadlineMs, places })
    for (const place of places) this.#byPlace.set(place, this.countAt(place) + 1)
    this.#placeAlso(task)
    const ofSession = this.#bySession.get(sessionId)
    if (ofSession === undefined) this.#bySession.set(sessionId, new Set([number]))
    else ofSession.add(number)
  }

  remove(task: number): void {
    const held = this.#byTask.get(task)
    assert(held !== undefined, 'the lease is in the index', () => task)
    this.#byTask.delete(task)
    for (const place of held.places) this.#leave(place)
    const also = this.#alsoAt.get(task)
    if (also !== undefined) this.#leave(also)
    this.#alsoAt.delete(task)
    const ofSession = this.#bySession.get(held.sessionId)
    ofSession?.delete(task)
    if (ofSession?.size === 0) this.#bySession.delete(held.sessionId)
  }

  #leave(place: string): void {
    const left = this.countAt(place) - 1
    if (left === 0) this.#byPlace.delete(place)
    else this.#byPlace.set(place, left)
  }

  #placeAlso(task: TaskRecord): void {
    const place = this.#placeOf(task)
    if (place === undefined) return
    this.#alsoAt.set(task.number, place)
    this.#byPlace.set(place, this.countAt(place) + 1)
  }

  /** From now on leases count at one more place each. Reads the tasks of all that there are. */
  placeBy(
    placeOf: (task: TaskRecord) => string | undefined,
    read: (key: string) => TaskRecord | undefined,
  ): void {
    for (const place of this.#alsoAt.values()) this.#leave(place)
    this.#alsoAt.clear()
    this.#placeOf = placeOf
    for (const { key } of this.#byTask.values()) {
      const task = read(key)
      if (task !== undefined) this.#placeAlso(task)
    }
  }

  countOf(sessionId: number): number {
    return this.#bySession.get(sessionId)?.size ?? 0
  }

  /** Leases of tasks of a namespace, a queue, or a concurrency key of it. */
  countAt(place: string): number {
    return this.#byPlace.get(place) ?? 0
  }

  /** The task of a lease there; looks at all of them. */
  firstAt(place: string): string | undefined {
    if (this.countAt(place) === 0) return undefined
    for (const { key, places } of this.#byTask.values()) if (places.includes(place)) return key
    return undefined
  }

  /** Ascending by task number. */
  of(sessionId: number): LeasedTask[] {
    const numbers = [...(this.#bySession.get(sessionId) ?? [])].sort(compareNumbers)
    return numbers.map((number) => {
      const held = this.#byTask.get(number)
      assert(held !== undefined, 'LEASE-5: both sides of the index agree')
      return {
        key: held.key,
        number,
        sessionId,
        token: held.token,
        attempt: held.attempt,
      }
    })
  }

  /** All leases, ascending by task number: for checks. */
  all(): Held[] {
    return [...this.#byTask.values()].sort((a, b) => a.number - b.number)
  }
}

function placesOf(task: TaskRecord): string[] {
  const { key, definition } = task
  const { queue, extra } = definition
  const ofNamespace = key.slice(0, key.indexOf('/') + 1)
  const places = [ofNamespace, `${ofNamespace}${queue}`]
  const concurrencyKey = extra?.concurrencyKey
  if (concurrencyKey !== undefined) places.push(`${ofNamespace}${queue}/${concurrencyKey}`)
  const order = orderOf(task)
  if (order !== undefined) places.push(order)
  return places
}
