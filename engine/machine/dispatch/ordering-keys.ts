// Keeps the timers of the waiting tasks of each ordering key, sorted by scheduled time and then by
// creation. Tasks with the same ordering key run one at a time, in this order.
//   ORDER-7. An attempt begins only if no task with the same key is in flight or waits ahead of it.
//       Every replica checks this in grants.ts, whatever the leader assumed.
//   ORDER-8. A task between two attempts is always listed here, because it is loaded at startup. A
//       task before its first attempt is listed by the time it is due, because its timer has been
//       loaded from disk by then, or else `findStored` sees it in the replica's backlog index. So
//       all replicas agree about every due task.

import { assert } from '#base/assert'
import type { DueRow, Turn } from '../machine.ts'

type Waiting = DueRow & { readonly extra: { readonly turn: Turn } }

export class Order {
  readonly #waiting = new Map<string, Waiting[]>()
  /** The latest due time of any task that was parked behind another. */
  lastDueMs = 0
  /** The number of listed tasks that are between two attempts. */
  betweenCount = 0
  /**
   * Some tasks that were due before this time are neither here nor in the backlog index yet. Until
   * this is 0 again, a leader grants no task with an ordering key, and such a grant is not applied.
   */
  unreadUntilMs = 0
  /** Returns a key's first task in the backlog index, unless its timer has changed. It is due. */
  findStored: ((among: string) => DueRow | undefined) | undefined

  /** Inserts a task's timer. Adding the same timer again changes nothing. */
  add(row: DueRow): void {
    if (!hasTurn(row)) return
    const { among } = row.extra.turn
    const rows = this.#waiting.get(among)
    this.betweenCount += countBetween(row)
    if (rows === undefined) {
      this.#waiting.set(among, [row])
      return
    }
    const at = findSortedIndex(rows, row)
    const [replaced] = rows.splice(at, rows[at]?.number === row.number ? 1 : 0, row)
    this.betweenCount -= countBetween(replaced)
  }

  remove(row: DueRow): void {
    if (!hasTurn(row)) return
    const { among } = row.extra.turn
    const rows = this.#waiting.get(among) ?? []
    const at = findSortedIndex(rows, row)
    if (rows[at]?.number === row.number) this.betweenCount -= countBetween(rows.splice(at, 1)[0])
    if (rows.length === 0) this.#waiting.delete(among)
  }

  /** Whether another task waits ahead of this one. */
  isBehind(turn: Turn, number: number, clockMs: number): boolean {
    return this.findAhead(turn, number, clockMs) !== undefined
  }

  /** The first task that waits ahead of this one. */
  findAhead({ among, atMs }: Turn, number: number, clockMs: number): DueRow | undefined {
    for (const row of this.listWaiting(among)) {
      if (!isBefore(row, atMs, number)) return undefined
      // A task that is not due yet may be loaded on some replicas only, so none may count it.
      if (row.extra.turn.isBetween || row.dueMs <= clockMs) return row
    }
    return undefined
  }

  /** Lists the key's waiting tasks in order, up to the first that is in the backlog index. */
  listWaiting(among: string): Iterable<Waiting> {
    const rows = this.#waiting.get(among) ?? []
    const stored = this.findStored?.(among)
    return stored !== undefined && hasTurn(stored) ? listUpTo(rows, stored) : rows
  }

  has(row: DueRow): boolean {
    if (!hasTurn(row)) return false
    const rows = this.#waiting.get(row.extra.turn.among) ?? []
    const found = rows[findSortedIndex(rows, row)]
    return found?.number === row.number && found.dueMs === row.dueMs
  }

  checkInvariants(): void {
    for (const [among, rows] of this.#waiting) {
      assert(rows.length > 0, 'a key is known while tasks of it wait', () => among)
      for (const [at, row] of rows.entries()) {
        const next = rows[at + 1]
        if (next === undefined) continue
        const isSorted = isBefore(row, next.extra.turn.atMs, next.number)
        assert(isSorted, 'ORDER-7: tasks of a key are in order', () => among)
      }
    }
  }
}

function* listUpTo(rows: readonly Waiting[], last: Waiting): Generator<Waiting> {
  for (const row of rows) {
    if (!isBefore(row, last.extra.turn.atMs, last.number)) break
    yield row
  }
  yield last
}

function countBetween(row: Waiting | undefined): number {
  return row?.extra.turn.isBetween === true ? 1 : 0
}

function hasTurn(row: DueRow): row is Waiting {
  return row.extra?.turn !== undefined
}

function isBefore({ extra, number }: Waiting, atMs: number, thanNumber: number): boolean {
  const { turn } = extra
  return turn.atMs < atMs || (turn.atMs === atMs && number < thanNumber)
}

/** Binary search for the row's index or insertion point. */
function findSortedIndex(rows: readonly Waiting[], { extra, number }: Waiting): number {
  const { atMs } = extra.turn
  let [from, until] = [0, rows.length]
  while (from < until) {
    const middle = (from + until) >> 1
    if (isBefore(rows[middle] as Waiting, atMs, number)) from = middle + 1
    else until = middle
  }
  return from
}
