// Keeps a relay out of the way while another one works through a backlog with few keys. Only one
// of them can send those rows (OUTBOX-6). If the others went on trying, they would lock the rows
// that it needs next, and parse the whole table in search of other keys.
//   OUTBOX-7. A relay whose batch was mostly blocked searches the rest of the table only once the
//       same row has blocked it for `stallMs`. Until then it follows the other relay's progress.

import { monotonicMs } from '../base/clock.ts'
import { borrow, type PostgresClient } from '../receiver/postgres-client.ts'

/** A hanging relay delays the rows of other keys by about this long. */
const stallMs = 1_000

/** A relay tries a batch at least this often, since the backlog may go on with many more keys. */
const standbyMsMax = 5_000

export class Standby {
  private readonly connect: () => Promise<PostgresClient>
  private readonly table: string
  /** The row that we wait for. It is undefined unless the last batch was mostly blocked. */
  private blocker: { readonly id: string; readonly sinceMs: number } | undefined
  private lastRoundMs = 0

  constructor(connect: () => Promise<PostgresClient>, table: string) {
    this.connect = connect
    this.table = table
  }

  get isStalled(): boolean {
    return this.blocker !== undefined && monotonicMs() - this.blocker.sinceMs >= stallMs
  }

  noteRound(blockerId: string | undefined): void {
    this.lastRoundMs = monotonicMs()
    this.follow(blockerId)
  }

  /** Returns whether another relay is still sending the rows ahead of ours, and has not stalled. */
  async shouldWait(): Promise<boolean> {
    if (this.blocker === undefined) return false
    const next = await this.findNextRow(this.blocker.id)
    this.follow(next?.id)
    const isOverdue = monotonicMs() - this.lastRoundMs >= standbyMsMax
    return next?.isLocked === true && !this.isStalled && !isOverdue
  }

  private follow(id: string | undefined): void {
    if (id === undefined) this.blocker = undefined
    else if (id !== this.blocker?.id) this.blocker = { id, sinceMs: monotonicMs() }
  }

  private async findNextRow(fromId: string): Promise<NextRow | undefined> {
    const { client, giveBack } = await borrow(this.connect)
    let isClean = false
    try {
      await client.query('begin isolation level read committed')
      const { rows } = await client.query(
        `select id::text, not exists (
           select from ${this.table} where id = oldest.id for update skip locked) as "isLocked"
         from (select id from ${this.table} where refused is null and id >= $1
           order by id limit 1) as oldest`,
        [fromId],
      )
      await client.query('commit')
      isClean = true
      return rows[0] as NextRow | undefined
    } finally {
      giveBack(isClean)
    }
  }
}

interface NextRow {
  readonly id: string
  readonly isLocked: boolean
}
