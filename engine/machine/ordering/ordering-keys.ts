// Lists the waiting tasks of each ordering key, sorted by scheduled time and then by creation.
// Tasks with the same ordering key run one at a time, in this order. Neither a task nor a key takes
// any of the JavaScript heap here.
//   ORDER-7. An attempt begins only if no task with the same key is in flight or waits ahead of it.
//       Every replica checks this in grants.ts, whatever the leader assumed.
//   ORDER-8. A task between two attempts is always listed here, because it is loaded at startup. A
//       task before its first attempt is listed by the time it is due, because its timer has been
//       loaded from disk by then. So all replicas agree about every due task. Only an old backlog
//       is listed later (ORDER-9).

import { defined } from '#base/assert'
import { IdPool, noId, NumberColumn, plainText, TextColumn } from '#base/compact/columns'
import { KeyTable } from '#base/compact/key-table'
import { SortedSets } from '#base/compact/sorted-sets'
import type { DueRow, Turn } from '../records/rows.ts'
import { qualifyQueue } from '../qualified-name.ts'
import type { UnreadOrder } from './unread-order.ts'

/** Describes the tasks with ordering keys that are due before some time. */
export interface OrderSurvey {
  /** The earliest different due times outside the given queues. */
  readonly timesMs: number[]
  /** The `orderLagMs` of a backlog of those queues, or undefined if they have no such task. */
  readonly lagMs: number | undefined
}

export class Order {
  unread: UnreadOrder | undefined
  readonly #orderingKeys = new KeyTable()
  /** The set of each ordering key's tasks, by the key's id. The other columns describe tasks. */
  readonly #roots = new NumberColumn()
  readonly #ids = new IdPool()
  readonly #sets = new SortedSets()
  readonly #taskKeys = new TextColumn(plainText)
  readonly #dueMs = new NumberColumn(Float64Array)
  readonly #isBetween = new NumberColumn()
  readonly #queueIds = new NumberColumn()
  readonly #queues = new KeyTable()

  get size(): number {
    return this.#ids.size
  }

  /** Inserts a task's timer. Adding the same timer again changes nothing. */
  add(row: DueRow): void {
    const turn = row.extra?.turn
    if (turn === undefined) return
    const id = this.#find(row) || this.#insert(row, turn)
    this.#dueMs.set(id, row.dueMs)
    this.#isBetween.set(id, Number(turn.isBetween))
  }

  remove(row: DueRow): void {
    if (row.extra?.turn !== undefined) this.unread?.changed.add(row.number)
    const id = this.#find(row)
    if (id === noId) return
    const keyId = this.#orderingKeys.find(row.extra?.turn?.orderingKey ?? '')
    const root = this.#sets.remove(this.#roots.get(keyId), id)
    this.#roots.set(keyId, root)
    if (root === noId) this.#orderingKeys.delete(keyId)
    this.#taskKeys.delete(id)
    this.#dueMs.set(id, Infinity)
    this.#ids.release(id)
  }

  /** Visits each task, and lists at most `limit` times. */
  survey(untilMs: number, limit: number, queues: readonly string[]): OrderSurvey {
    const queueIds = new Set(queues.map((queue) => this.#queues.find(queue)))
    let lagMs: number | undefined
    let [times, boundMs] = [new Set<number>(), untilMs]
    const listFirst = (): number[] => [...times].sort((a, b) => a - b).slice(0, limit)
    for (let id = 1, left = this.size; left > 0; id += 1) {
      const dueMs = this.#dueMs.get(id)
      if (dueMs < Infinity) left -= 1
      if (dueMs < untilMs && queueIds.has(this.#queueIds.get(id))) {
        // A start lists the tasks between two attempts in any case (ORDER-8).
        const ownMs = this.#isBetween.get(id) === 1 ? 0 : dueMs - this.#sets.times.get(id)
        lagMs = Math.max(lagMs ?? 0, ownMs)
        continue
      }
      if (dueMs >= boundMs || times.add(dueMs).size < 2 * limit) continue
      times = new Set(listFirst())
      boundMs = Math.max(...times)
    }
    return { timesMs: listFirst(), lagMs }
  }

  has(row: DueRow): boolean {
    const id = this.#find(row)
    return id !== noId && this.#dueMs.get(id) === row.dueMs
  }

  /** Whether another task waits ahead of this one. */
  isBehind(turn: Turn, number: number, clockMs: number): boolean {
    return this.findAhead(turn, number, clockMs) !== undefined
  }

  /** Returns the key of the first task that waits ahead of this one. */
  findAhead({ orderingKey, atMs }: Turn, number: number, clockMs: number): string | undefined {
    for (const id of this.#list(orderingKey)) {
      if (this.#sets.compare(id, atMs, number) >= 0) return undefined
      if (this.#blocksOthers(id, clockMs)) return this.#taskKeys.get(id)
    }
    return undefined
  }

  /** Lists the keys of the waiting tasks in order, up to the first that blocks those behind it. */
  *listUnblocked(orderingKey: string, clockMs: number): Generator<string> {
    for (const id of this.#list(orderingKey)) {
      yield defined(this.#taskKeys.get(id), 'a listed task has a key')
      if (this.#blocksOthers(id, clockMs)) return
    }
  }

  /** A task that is not due yet may be loaded on some replicas only, so none may count it. */
  #blocksOthers(id: number, clockMs: number): boolean {
    return this.#isBetween.get(id) === 1 || this.#dueMs.get(id) <= clockMs
  }

  *#list(orderingKey: string): Generator<number> {
    const root = this.#rootOf(orderingKey)
    for (let id = this.#sets.first(root); id !== noId; id = this.#sets.next(root, id)) yield id
  }

  #rootOf(orderingKey: string): number {
    return this.#roots.get(this.#orderingKeys.find(orderingKey))
  }

  #find({ extra, number }: DueRow): number {
    if (extra?.turn === undefined) return noId
    const id = this.#sets.findFrom(this.#rootOf(extra.turn.orderingKey), extra.turn.atMs, number)
    return this.#sets.numbers.get(id) === number ? id : noId
  }

  #insert({ key, number, extra }: DueRow, { orderingKey, atMs }: Turn): number {
    const [id, keyId] = [this.#ids.take(), this.#orderingKeys.add(orderingKey)]
    this.#taskKeys.set(id, key)
    this.#queueIds.set(id, this.#queues.add(qualifyQueue(key, extra?.queue ?? '')))
    this.#sets.times.set(id, atMs)
    this.#sets.numbers.set(id, number)
    this.#roots.set(keyId, this.#sets.insert(this.#roots.get(keyId), id))
    return id
  }
}
