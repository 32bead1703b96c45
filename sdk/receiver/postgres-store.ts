// An exactly-once dedupe store: PostgreSQL commits the handler's writes and the key together.
//   RECEIVER-10. One transaction at a time works on a key. Its lock ends with the transaction, or
//       with the connection if the receiver dies.
//   RECEIVER-11. Aborted work can write nothing more: its connection is closed.
//   RECEIVER-13. The answer is stored where the key was claimed, even if the handler has switched
//       to another role or schema.
//   RECEIVER-14. The handler runs at the connection's isolation level. A serialization failure
//       fails the attempt, and only the task's next attempt calls the handler again, because it may
//       have sent an email that no rollback takes back.

import {
  borrow,
  buildIndexSql,
  checkedTable,
  isSerializationFailure,
  migrationLock,
  type PostgresClient,
} from './postgres-client.ts'
import { type Claim, type DedupeStore, keepMsDefault, type Result } from './store.ts'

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
 * Returns the SQL that creates the table and its index. It is safe to run at every start, because
 * it locks nothing that exists.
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
${buildIndexSql(name, 'forgotten_at', '(forgotten_at)')}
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
        await client.query('begin')
        const claimed = await claimKey(client, statements, { key, token, keepMs })
        if (claimed.type !== 'CLAIMED') {
          await client.query('rollback')
          return claimed
        }
        await client.query('savepoint schedd_work')
        // From here on, a failure rolls back only the handler's writes. The fencing token is still
        // committed, so that an older attempt cannot start afterwards (RECEIVER-4).
        undo = 'rollback to savepoint schedd_work; commit'
        const { answer, final } = await work(client)
        if (final) {
          await withSettings(client, claimed.settings, () =>
            client.query(statements.answer, [key, token, keepMs, answer]),
          )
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

/** The settings that decide which table a statement reaches, and which rows it sees there. */
interface Settings {
  readonly role: string
  readonly path: string
}

const settingsColumns = `current_setting('role') as role, current_setting('search_path') as path`

type Statements = Readonly<Record<'claim' | 'known' | 'answer' | 'sweep', string>>

function buildStatements(table: string): Statements {
  const expiry = `now() + $3::bigint * interval '1 millisecond'`
  return {
    // A concurrent attempt gets no row at once, instead of blocking a connection.
    claim: `insert into ${table} as known (key, token, forgotten_at)
      select $1::text, $2::bigint, ${expiry}
      where pg_try_advisory_xact_lock(hashtextextended('${table}:' || $1::text, 0))
      on conflict (key) do update
        set token = excluded.token, answer = null, forgotten_at = excluded.forgotten_at
        where known.forgotten_at <= now()
          or (known.answer is null and known.token <= excluded.token)
      returning ${settingsColumns}`,
    known: `select answer, token from ${table} where key = $1`,
    // An `update` would silently skip a row that row-level security hides. It would also count as a
    // read under `serializable`, and so make the transactions of unrelated tasks conflict.
    answer: `insert into ${table} (key, token, forgotten_at, answer) values ($1, $2, ${expiry}, $4)
      on conflict (key) do update set answer = excluded.answer, forgotten_at = excluded.forgotten_at`,
    // At a stricter level, the sweep and the running handlers could fail each other.
    sweep: `begin isolation level read committed;
      delete from ${table} where key in (
        select key from ${table} where forgotten_at <= now()
        order by forgotten_at limit ${sweptKeysMax} for update skip locked);
      commit`,
  }
}

async function claimKey(
  client: PostgresClient,
  statements: Statements,
  { key, token, keepMs }: Pick<Claim, 'key' | 'token'> & { readonly keepMs: number },
): Promise<Result | { readonly type: 'CLAIMED'; readonly settings: Settings }> {
  try {
    const [settings] = (await client.query(statements.claim, [key, token, keepMs])).rows
    if (settings !== undefined) return { type: 'CLAIMED', settings: settings as Settings }
    return whyUnclaimed((await client.query(statements.known, [key])).rows[0], token)
  } catch (error) {
    // Another attempt has committed since our snapshot. Nothing has run, so the caller asks again.
    if (isSerializationFailure(error)) return { type: 'BUSY' }
    throw error
  }
}

function whyUnclaimed(row: unknown, ownToken: number): Result {
  const known = row as { readonly answer: string | null; readonly token: string } | undefined
  if (typeof known?.answer === 'string') return { type: 'REPEATED', answer: known.answer }
  const token = Number(known?.token ?? 0)
  return token > ownToken ? { type: 'STALE', token } : { type: 'BUSY' }
}

/**
 * Runs `write` with the settings that the connection had before the handler (RECEIVER-13).
 *
 * They are restored for the session, because a handler's plain `set` would outlast the commit, and
 * send the connection's next claim to a tenant's table. The handler's settings then apply again
 * until the commit, since its deferred triggers run there.
 */
async function withSettings(
  client: PostgresClient,
  original: Settings,
  write: () => Promise<unknown>,
): Promise<void> {
  const [current] = (await client.query(`select ${settingsColumns}`)).rows as [Settings]
  // Some poolers pin a connection once it has set anything, so the usual handler causes no `set`.
  const isChanged = current.role !== original.role || current.path !== original.path
  const set = `select set_config('role', $1, $3), set_config('search_path', $2, $3)`
  if (isChanged) await client.query(set, [original.role, original.path, false])
  await write()
  if (isChanged) await client.query(set, [current.role, current.path, true])
}

async function tryQuery(client: PostgresClient, statement: string): Promise<boolean> {
  try {
    await client.query(statement)
    return true
  } catch {
    return false
  }
}
