// An exactly-once dedupe store: PostgreSQL commits the handler's writes and the key together.
//   RECEIVER-10. One transaction at a time works on a key. Its lock ends with the transaction, or
//       with the connection if the receiver dies.
//   RECEIVER-11. Aborted work can write nothing more: its connection is closed.

import { borrow, checkedTable, migrationLock, type PostgresClient } from './postgres-client.ts'
import { type DedupeStore, keepMsDefault, type Result } from './store.ts'

export interface PostgresStoreOptions<Client extends PostgresClient> {
  /** Returns a database connection for one transaction, for example `() => pool.connect()`. */
  readonly connect: () => Promise<Client>
  /** The name of the table, optionally with its schema. Defaults to `schedd_done`. */
  readonly table?: string
  /** How long a key is retained after its last use. Defaults to ten days. */
  readonly keepMs?: number
}

const tableDefault = 'schedd_done'

/**
 * Returns the SQL that creates the table and its index. Run it once, for example as a migration.
 */
export function postgresStoreSchema(table: string = tableDefault): string {
  const name = checkedTable(table)
  return `${migrationLock(name)}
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

/** Expired keys are swept in bounded batches, once per this many claims. */
const claimsPerSweep = 100
const sweptKeysMax = 500

/**
 * Creates a dedupe store in PostgreSQL. The handler receives a client with an open transaction. It
 * must make its writes through that client, and must not commit.
 */
export function postgresStore<Client extends PostgresClient>(
  options: PostgresStoreOptions<Client>,
): DedupeStore<Client> {
  const statements = buildStatements(checkedTable(options.table ?? tableDefault))
  const { keepMs = keepMsDefault } = options
  let claimCount = 0
  return {
    async once({ key, token, control }, work) {
      const { client, giveBack } = await borrow(options.connect)
      let undo = 'rollback'
      let isClean = true
      try {
        claimCount += 1
        if (claimCount % claimsPerSweep === 0) await client.query(statements.sweep)
        // Each statement must see what other attempts have committed before it.
        await client.query('begin isolation level read committed')
        const claimed = await client.query(statements.claim, [key, token, keepMs])
        if (claimed.rows.length === 0) {
          const { rows } = await client.query(statements.known, [key])
          await client.query('rollback')
          return whyUnclaimed(rows[0], token)
        }
        await client.query('savepoint schedd_work')
        // From here on, a failure rolls back only the handler's writes. The fencing token is still
        // committed, so that an older attempt cannot start afterwards (RECEIVER-4).
        undo = 'rollback to savepoint schedd_work; commit'
        const { answer, final } = await work(client)
        if (final) {
          await client.query(statements.answer, [key, answer, keepMs])
          // Fails if the handler has ended the transaction itself, which broke atomicity.
          await client.query('release savepoint schedd_work; commit')
        } else isClean = await tryQuery(client, undo)
        return { type: 'WORKED', answer }
      } catch (error) {
        isClean = !control.signal.aborted && (await tryQuery(client, undo))
        throw error
      } finally {
        giveBack(isClean)
      }
    },
  }
}

function buildStatements(table: string) {
  return {
    // A concurrent attempt gets no row at once, instead of blocking a connection.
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

function whyUnclaimed(row: unknown, ownToken: number): Result {
  const known = row as { readonly answer: string | null; readonly token: string } | undefined
  if (typeof known?.answer === 'string') return { type: 'REPEATED', answer: known.answer }
  const token = Number(known?.token ?? 0)
  return token > ownToken ? { type: 'STALE', token } : { type: 'BUSY' }
}

async function tryQuery(client: PostgresClient, statement: string): Promise<boolean> {
  try {
    await client.query(statement)
    return true
  } catch {
    return false
  }
}
