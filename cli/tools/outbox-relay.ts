// Runs `schedctl outbox relay`, which turns the rows of a PostgreSQL table into tasks. This file
// handles the database connection, logging and signals. The SDK's relay forwards the rows.

import { Socket } from 'node:net'
import { DatabaseError, Pool } from 'pg'
import { createOutboxRelay, SchedulerError, type SchedulerClient } from '#sdk'
import { errorMessage, UsageError } from '../process/failure.ts'
import type { Session } from '../session/session.ts'
import { readSecretInput } from '../input/values.ts'

export interface RelayOptions {
  readonly database?: string
  readonly databaseFile?: string
  readonly table: string
  readonly pollMs: number
  readonly rowsMax: number
}

type Log = (text: string) => void

/** Without these, a host that vanishes would hold the relay until TCP gives up. */
const timeouts = { connectionTimeoutMillis: 10_000, query_timeout: 60_000 }
const startRetryMs = 1_000
const countEveryMs = 10_000

export async function runRelay(session: Session, options: RelayOptions): Promise<void> {
  const log: Log = (text) => session.out.note(`${new Date().toISOString()} ${text}`)
  const client = await session.connect()
  let socket: Socket | undefined
  const pool = new Pool({
    stream: () => (socket = new Socket()),
    connectionString: await resolveDatabaseUrl(options, log),
    fallback_application_name: 'schedctl outbox relay',
    max: 1,
    idleTimeoutMillis: 0,
    ...timeouts,
  })
  const warn = (error: unknown): void => log(`warning: ${describeError(error)}; trying again`)
  pool.on('error', warn)
  pool.on('connect', ({ database, host, port }) => log(`connected to ${host}:${port}/${database}`))
  // Treat SIGTERM like SIGINT: the first signal aborts `session.signal`, and a later one exits.
  process.on('SIGTERM', () => process.emit('SIGINT', 'SIGINT'))
  const counted = createCountingClient(client, log)
  const timer = setInterval(counted.report, countEveryMs)
  try {
    while (!(await isReady(pool, options.table, warn))) {
      if (await session.interrupted(startRetryMs)) return
    }
    log(`forwarding the rows of ${options.table} to ${session.settings.endpoints.join(', ')}`)
    await createOutboxRelay({
      client: counted.client,
      connect: () => pool.connect(),
      table: options.table,
      pollMs: options.pollMs,
      rowsMax: options.rowsMax,
      onError: warn,
      onRefused: ({ taskId }, { message }) =>
        log(`refused: task ${taskId ?? 'without an id'} stays in the table: ${message}`),
    }).run(session.signal)
    counted.report()
    log('stopped')
  } finally {
    clearInterval(timer)
    await pool.end()
    // When `pg` gives up a login, it leaves the socket open until the server's timeout.
    socket?.destroy()
  }
}

/** Returns the database's URL. If there is none, `pg` reads PGHOST and libpq's other variables. */
async function resolveDatabaseUrl(options: RelayOptions, log: Log): Promise<string | undefined> {
  const { database, databaseFile } = options
  if (database !== undefined && databaseFile !== undefined) {
    const what = 'give --database or --database-file, not both'
    throw new UsageError(what, 'both name the database', 'drop one')
  }
  const inFile = databaseFile && (await readSecretInput(databaseFile, '--database-file')).trim()
  const url = database ?? inFile ?? (process.env['DATABASE_URL'] || undefined)
  if (url === undefined) return undefined
  // The URL of a Unix socket has no host, so add one for parsing. The error must not quote the URL,
  // which may contain a password.
  const parsed = URL.parse(url.replace('@/', '@localhost/'))
  if (parsed === null || !/^postgres(ql)?(\+\w+)?:$/.test(parsed.protocol)) {
    throw new UsageError(
      `${database ? '--database' : (databaseFile ?? 'DATABASE_URL')} is not a PostgreSQL URL`,
      'it begins with postgres://, and "/", "?" or "#" in its password is percent-encoded',
      'write for example postgres://shop@localhost:5432/shop',
    )
  }
  if (database !== undefined && (parsed.password !== '' || parsed.searchParams.has('password'))) {
    log('warning: other users can read the password in --database; use PGPASSWORD')
  }
  return url
}

/** Advice for setup mistakes that retrying would not fix, keyed by the prefix of their SQLSTATE. */
const remedies: readonly (readonly [state: string, remedy: string])[] = [
  ['28', 'check the user, and the password in PGPASSWORD, DATABASE_URL or --database-file'],
  ['3D', 'check the name of the database'],
  ['42501', 'grant select, update and delete on the table'],
  ['42', 'check --table, or create the table with the SQL of "schedctl outbox schema"'],
  ['25006', 'connect to the primary, not to a replica'],
]

/**
 * Checks that the table can be used. Returns false if the database is unreachable, since it may
 * still be starting, and throws for a setup mistake.
 */
async function isReady(pool: Pool, table: string, warn: (error: unknown) => void) {
  try {
    await pool.query(`select id, request_id, task from ${table} limit 0;
      update ${table} set refused = null where false; delete from ${table} where false`)
    return true
  } catch (error) {
    // A missing password has no SQLSTATE, because `pg` detects it on the client side.
    const lacksPassword = errorMessage(error).startsWith('SASL')
    const code = error instanceof DatabaseError ? error.code : lacksPassword ? '28' : undefined
    const [, remedy] = remedies.find(([state]) => code?.startsWith(state)) ?? []
    if (remedy !== undefined)
      throw new UsageError('the relay cannot start', describeError(error), remedy)
    warn(error)
    return false
  }
}

function describeError(error: unknown): string {
  if (error instanceof SchedulerError) return `the cluster: ${error.code}: ${error.message}`
  // A host with two addresses fails with an error that has no message of its own.
  const errors: unknown[] = error instanceof AggregateError ? error.errors : [error]
  return `PostgreSQL: ${errors.map(errorMessage).join(', ')}`
}

/** Wraps the client to count the tasks that it creates. `report` logs and resets the count. */
function createCountingClient(client: SchedulerClient, log: Log) {
  let count = 0
  const batchCreateTasks: SchedulerClient['batchCreateTasks'] = async (tasks, options) => {
    const results = await client.batchCreateTasks(tasks, options)
    count += results.filter(({ error }) => error === undefined).length
    return results
  }
  const report = (): void => {
    if (count > 0) log(`forwarded ${count} ${count === 1 ? 'task' : 'tasks'}`)
    count = 0
  }
  return { client: { batchCreateTasks, getTask: client.getTask.bind(client) }, report }
}
