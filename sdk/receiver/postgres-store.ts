// Remembers in PostgreSQL, in the transaction of the work itself: what the handler wrote, and that
// it was done, are committed together or not at all. This is exactly once, whatever dies when.
// Owns: the table, the transaction around a handler.  Does not: connect.
//   RECEIVER-10. One transaction at a time works on a key: it holds a lock that ends with it, and
//       with its
//        connection if the receiver dies.
//   RECEIVER-11. Work that was given up can write nothing more: its connection is closed.

import { borrow, checkedTable, oneAtATime, type PostgresClient } from './postgres-client.ts'
import { type Claim, type DedupeStore, type Done, keepMsDefault, type Result } from './store.ts'

export interface PostgresStoreOptions<Client extends PostgresClient> {
  /** A connection for one transaction: `() => pool.connect()`. */
  readonly connect: () => Promise<Client>
  /** Default `schedd_done`; may name its schema, too. */
  readonly table?: string
  /** How long a key is remembered after it was last heard of. Default ten days. */
  readonly keepMs?: number
}

const tableDefault = 'schedd_done'

/** The table and its index; run it once, or as one of your migrations. */
export function postgresStoreSchema(table: string = tableDefault): string {
  const name = checkedTable(table)
  return `${oneAtATime(name)}
create table if not exists ${name} (
  key text primary key,
  -- The highest fencing token that came with this key.
  token bigint not null,
  -- Null: no attempt has succeeded yet.
  answer text,
  forgotten_at timestamptz not null
);
create index if not exists ${name.replaceAll('.', '_')}_forgotten_at on ${name} (forgotten_at);
`
}

/** So many claims clear away keys whose time is over, and at most so many of them. */
const claimsPerSweep = 100
const sweptKeysMax = 500

/** The handler's second argument is the client of the transaction: write by it, never commit. */
export function postgresStore<Client extends PostgresClient>(
  options: PostgresStoreOptions<Client>,
): DedupeStore<Client> {
  const statements = statementsFor(checkedTable(options.table ?? tableDefault))
  const { keepMs = keepMsDefault } = options
  let claimCount = 0
  return {
    async once(claim, work) {
      const { client, giveBack } = await borrow(options.connect)
      const transaction = new Transaction(client, { statements, claim, keepMs })
      let isClean = false
      try {
        claimCount += 1
        if (claimCount % claimsPerSweep === 0) await client.query(statements.sweep)
        const result = await transaction.run(work)
        isClean = true
        return result
      } catch (error) {
        isClean = !claim.control.signal.aborted && (await transaction.end())
        throw error
      } finally {
        giveBack(isClean)
      }
    },
  }
}

type Statements = ReturnType<typeof statementsFor>

function statementsFor(table: string) {
  return {
    // Where two meet, the second gets nothing at once instead of waiting with its connection.
    claim: `insert into ${table} as known (key, token, forgotten_at)
      select $1::text, $2::bigint, now() + $3::bigint * interval '1 millisecond'
      where pg_try_advisory_xact_lock(hashtextextended('${table}:' || $1::text, 0))
      on conflict (key) do update
        set token = excluded.token, answer = null, forgotten_at = excluded.forgotten_at
        where known.forgotten_at <= now()
          or (known.answer is null and known.token <= excluded.token)
      returning key`,
    known: `select answer, token from ${table} where key = $1`,
    answer: `update ${table}
      set answer = $2, forgotten_at = now() + $3::bigint * interval '1 millisecond'
      where key = $1`,
    sweep: `delete from ${table} where key in (
      select key from ${table} where forgotten_at <= now()
      order by forgotten_at limit ${sweptKeysMax} for update skip locked)`,
  }
}

interface TransactionOptions {
  readonly statements: Statements
  readonly claim: Claim
  readonly keepMs: number
}

class Transaction<Client extends PostgresClient> {
  private readonly client: Client
  private readonly o: TransactionOptions
  private isWorking = false

  constructor(client: Client, options: TransactionOptions) {
    this.client = client
    this.o = options
  }

  async run(work: (client: Client) => Promise<Done>): Promise<Result> {
    const { client } = this
    const { statements, claim, keepMs } = this.o
    const { key, token } = claim
    // Each statement has to see what was committed before it: others wait for that, not for us.
    await client.query('begin isolation level read committed')
    const { rows } = await client.query(statements.claim, [key, token, keepMs])
    if (rows.length === 0) return await this.otherwise()
    await client.query('savepoint schedd_work')
    this.isWorking = true
    const { answer, final } = await work(client)
    if (final) {
      await client.query(statements.answer, [key, answer, keepMs])
      // Fails if the handler has ended the transaction: then this was not one.
      await client.query('release savepoint schedd_work; commit')
    } else await this.end()
    return { type: 'WORKED', answer }
  }

  /** Not our turn: why? */
  private async otherwise(): Promise<Result> {
    const { statements, claim } = this.o
    const { rows } = await this.client.query(statements.known, [claim.key])
    await this.client.query('rollback')
    const known = rows[0] as { readonly answer: string | null; readonly token: string } | undefined
    if (typeof known?.answer === 'string') return { type: 'REPEATED', answer: known.answer }
    const token = Number(known?.token ?? 0)
    return token > claim.token ? { type: 'STALE', token } : { type: 'BUSY' }
  }

  /**
   * Undoes the work and keeps its token (RECEIVER-4). False if the connection is not fit for more.
   */
  async end(): Promise<boolean> {
    try {
      await this.client.query(
        this.isWorking ? 'rollback to savepoint schedd_work; commit' : 'rollback',
      )
      return true
    } catch {
      return false
    }
  }
}
