// Tasks with an ordering key: one of a key at a time, in the order of their schedule times, then
// of creation.
// Owns: for each key, which of its tasks wait for an attempt.  Does not: know what is under way
// (the leases do), hold records.
//   ORDER-7. An attempt begins only if no task of the same key is under way and none waits that
//       comes before it: in grants.ts, on every replica alike, whatever the leader thought.
//   ORDER-8. What waits between two attempts is known from the start on (its row says that it holds
//       up others); what waits for its first one is known when it is due: its row is in the wheel
//       by then. So all replicas know the same of all that is due.

import { assert } from '#base/assert'
import type { DueRow } from './machine.ts'

/** As its row tells it. */
export interface Turn {
  /** Namespace, queue and key. */
  readonly among: string
  /** Its place in the order: when it was to start, whatever became of that. */
  readonly atMs: number
  /** An attempt was made, or put off: it holds up the rest although it is not due. */
  readonly isBetween: boolean
}

type Waiting = DueRow & { readonly extra: { readonly turn: Turn } }

export class Order {
  readonly #waiting = new Map<string, Waiting[]>()
  /** The last due time of what was found due and has to wait for others. */
  lastDueMs = 0

  /** A row that is known already changes nothing. */
  add(row: DueRow): void {
    if (!hasTurn(row)) return
    const { among } = row.extra.turn
    const rows = this.#waiting.get(among)
    if (rows === undefined) {
      this.#waiting.set(among, [row])
      return
    }
    const at = placeIn(rows, row)
    if (rows[at]?.number === row.number) rows[at] = row
    else rows.splice(at, 0, row)
  }

  remove(row: DueRow): void {
    if (!hasTurn(row)) return
    const { among } = row.extra.turn
    const rows = this.#waiting.get(among) ?? []
    const at = placeIn(rows, row)
    if (rows[at]?.number === row.number) rows.splice(at, 1)
    if (rows.length === 0) this.#waiting.delete(among)
  }

  /** Whether another one waits that comes before it. */
  isBehind(turn: Turn, number: number, clockMs: number): boolean {
    return this.ahead(turn, number, clockMs) !== undefined
  }

  /** The first one that waits and comes before it. */
  ahead({ among, atMs }: Turn, number: number, clockMs: number): DueRow | undefined {
    for (const row of this.#waiting.get(among) ?? []) {
      if (!isBefore(row, atMs, number)) return undefined
      // What is not due yet may be known here and not elsewhere: it counts nowhere.
      if (row.extra.turn.isBetween || row.dueMs <= clockMs) return row
    }
    return undefined
  }

  /** Those that wait, in order. */
  of(among: string): readonly DueRow[] {
    return this.#waiting.get(among) ?? []
  }

  has(row: DueRow): boolean {
    if (!hasTurn(row)) return false
    const rows = this.#waiting.get(row.extra.turn.among) ?? []
    const found = rows[placeIn(rows, row)]
    return found?.number === row.number && found.dueMs === row.dueMs
  }

  checkInvariants(): void {
    for (const [among, rows] of this.#waiting) {
      assert(rows.length > 0, 'a key is known while tasks of it wait', () => among)
      for (const [at, row] of rows.entries()) {
        const next = rows[at + 1]
        if (next === undefined) continue
        const { atMs } = next.extra.turn
        assert(
          isBefore(row, atMs, next.number),
          'ORDER-7: tasks of a key are in order',
          () => among,
        )
      }
    }
  }
}

function hasTurn(row: DueRow): row is Waiting {
  return row.extra?.turn !== undefined
}

function isBefore({ extra, number }: Waiting, atMs: number, thanNumber: number): boolean {
  const { turn } = extra
  return turn.atMs < atMs || (turn.atMs === atMs && number < thanNumber)
}

/** Where the row is, or has to go. */
function placeIn(rows: readonly Waiting[], { extra, number }: Waiting): number {
  const { atMs } = extra.turn
  let [from, until] = [0, rows.length]
  while (from < until) {
    const middle = (from + until) >> 1
    if (isBefore(rows[middle] as Waiting, atMs, number)) from = middle + 1
    else until = middle
  }
  return from
}
