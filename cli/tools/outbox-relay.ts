// Runs `schedctl outbox relay`, which turns the rows of a PostgreSQL table into tasks. This file
// handles the start, logging and signals. The SDK's relay forwards the rows.

import { DatabaseError } from 'pg'
import { createOutboxRelay, SchedulerError, type SchedulerClient } from '#sdk'
import { errorMessage, UsageError } from '../process/failure.ts'
import type { Session } from '../session/session.ts'
import { readSecretInput } from '../input/values.ts'
import { type Parameters, parseConnectionString, planConnections } from './postgres-address.ts'
import {
  isRefusedByRules,
  isTlsError,
  lacksTls,
  PostgresConnection,
  UnboundLogin,
} from './postgres-connection.ts'

export interface RelayOptions {
  readonly database?: string
  readonly databaseFile?: string
  readonly table: string
  readonly pollMs: number
  readonly rowsMax: number
}

type Log = (text: string) => void

const startRetryMs = 1_000
const countEveryMs = 10_000

export async function runRelay(session: Session, options: RelayOptions): Promise<void> {
  const log: Log = (text) => session.out.note(`${new Date().toISOString()} ${text}`)
  const client = await session.connect()
  const warn = (error: unknown): void => log(`warning: ${describeError(error)}; trying again`)
  const hosts = planConnections(await readParameters(options, log), process.env)
  const database = new PostgresConnection(hosts, {
    onConnect: (description) => log(`connected to ${description}`),
    onError: warn,
  })
  // Treat SIGTERM like SIGINT: the first signal aborts `session.signal`, and a later one exits.
  process.on('SIGTERM', () => process.emit('SIGINT', 'SIGINT'))
  const counted = createCountingClient(client, log)
  const timer = setInterval(counted.report, countEveryMs)
  try {
    while (!(await isReady(database, options.table, warn))) {
      if (await session.interrupted(startRetryMs)) return
    }
    log(`forwarding the rows of ${options.table} to ${session.settings.endpoints.join(', ')}`)
    await createOutboxRelay({
      client: counted.client,
      connect: () => database.borrow(),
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
    await database.close()
  }
}

/** Reads the connection string. Without one, PGHOST and libpq's other variables decide. */
async function readParameters(options: RelayOptions, log: Log): Promise<Parameters> {
  const { database, databaseFile } = options
  if (database !== undefined && databaseFile !== undefined) {
    const what = 'give --database or --database-file, not both'
    throw new UsageError(what, 'both name the database', 'drop one')
  }
  const inFile = databaseFile && (await readSecretInput(databaseFile, '--database-file')).trim()
  const url = database ?? inFile ?? (process.env['DATABASE_URL'] || undefined)
  if (url === undefined) return {}
  const parsed = parseConnectionString(url)
  if (parsed === undefined) {
    // The error must not quote the URL, which may contain a password.
    throw new UsageError(
      `${database ? '--database' : (databaseFile ?? 'DATABASE_URL')} is not a PostgreSQL URL`,
      'it begins with postgres://, and "/", "?" or "#" in its password is percent-encoded',
      'write for example postgres://shop@localhost:5432/shop',
    )
  }
  if (database !== undefined && parsed['password'] !== undefined) {
    log('warning: other users can read the password in --database; use PGPASSWORD')
  }
  return parsed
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
async function isReady(
  database: PostgresConnection,
  table: string,
  warn: (error: unknown) => void,
): Promise<boolean> {
  let client: Awaited<ReturnType<PostgresConnection['borrow']>> | undefined
  try {
    client = await database.borrow()
    await client.query(`select id, request_id, task from ${table} limit 0;
      update ${table} set refused = null where false; delete from ${table} where false`)
    return true
  } catch (error) {
    client?.release(true)
    const remedy = listCauses(error).map(findRemedy).find(Boolean)
    if (remedy !== undefined)
      throw new UsageError('the relay cannot start', describeError(error), remedy)
    warn(error)
    return false
  }
}

function findRemedy(error: unknown): string | undefined {
  if (lacksTls(error)) return 'turn on TLS in the server, or set sslmode=disable'
  if (error instanceof UnboundLogin) {
    return 'use TLS and scram-sha-256 in pg_hba.conf, or set channel_binding=prefer'
  }
  if (isTlsError(error)) {
    return (
      'name the CA in sslrootcert and the host as its certificate does, ' +
      'or skip the check with sslmode=no-verify'
    )
  }
  if (isRefusedByRules(error)) return 'check the user, sslmode, and the rules in pg_hba.conf'
  // A missing password has no SQLSTATE, because `pg` detects it on the client side.
  const lacksPassword = errorMessage(error).startsWith('SASL')
  const code = error instanceof DatabaseError ? error.code : lacksPassword ? '28' : undefined
  return remedies.find(([state]) => code?.startsWith(state))?.[1]
}

/** Several hosts, or a host with several addresses, fail with one error for each. */
const listCauses = (error: unknown): unknown[] =>
  error instanceof AggregateError ? error.errors.flatMap(listCauses) : [error]

function describeError(error: unknown): string {
  if (error instanceof SchedulerError) return `the cluster: ${error.code}: ${error.message}`
  return `PostgreSQL: ${listCauses(error).map(errorMessage).join(', ')}`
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
