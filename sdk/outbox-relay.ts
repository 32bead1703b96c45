// The relay of the transactional outbox. Any number may run at once, and crash at any moment.
//   OUTBOX-1. A row is deleted after its task was acknowledged, never before.
//   OUTBOX-2. A row that is forwarded again makes no second task: its task id and its request id
//       are the same as the first time, whichever rows it travels with.
//   OUTBOX-3. A permanently refused row stays in the table with the reason, and blocks no other.

import { setTimeout as delay } from 'node:timers/promises'
import type { SchedulerClient } from './client.ts'
import { SchedulerError } from './errors.ts'
import { outboxTableDefault, taskOfStored } from './outbox.ts'
import { borrow, checkedTable, type PostgresClient } from './receiver/postgres-client.ts'
import type { TaskInput } from './task-types.ts'

export interface OutboxRelayOptions {
  /** A connection for one transaction: `() => pool.connect()`. */
  readonly connect: () => Promise<PostgresClient>
  readonly client: Pick<SchedulerClient, 'batchCreateTasks' | 'submitTask'>
  /** Default `schedd_outbox`. */
  readonly table?: string
  /** Rows of one transaction. Default 500. */
  readonly rowsMax?: number
  /** The polling interval while the outbox is empty. Default 200. */
  readonly pollMs?: number
  /** Called for a task that the cluster refused permanently. Default: `console.error`. */
  readonly onRefused?: (task: TaskInput, error: SchedulerError) => void
  /** Called when the database or the cluster is unreachable. Default: `console.error`. */
  readonly onError?: (error: unknown) => void
}

export interface OutboxRelay {
  /** Forwards until the signal aborts, riding out failures of the database and the cluster. */
  run(signal: AbortSignal): Promise<void>
  /** Forwards at most one batch. Rejects if the database is unreachable. */
  forward(): Promise<Forwarded>
}

export interface Forwarded {
  readonly doneCount: number
  /** The errors of the rows that stay in the outbox for the next round. */
  readonly left: readonly SchedulerError[]
}

const rowsMaxDefault = 500
const pollMsDefault = 200
const backoffMsMax = 5_000

/** Shared by all batches: the task ids distinguish the requests, in any batch (OUTBOX-2). */
const requestId = 'outbox'

interface Row {
  readonly id: string
  readonly request_id: string
  readonly task: Parameters<typeof taskOfStored>[0]
}

const isNamedByServer = ({ dedupe, orderingKey }: Row['task']): boolean =>
  dedupe !== undefined || Boolean(orderingKey)

interface RowResult {
  readonly row: Row
  readonly error: SchedulerError | undefined
}

export function createOutboxRelay(options: OutboxRelayOptions): OutboxRelay {
  const table = checkedTable(options.table ?? outboxTableDefault)
  const relay = { ...options, table, rowsMax: options.rowsMax ?? rowsMaxDefault }
  return { run: (signal) => run(relay, signal), forward: () => forward(relay) }
}

type Relay = OutboxRelayOptions & { readonly table: string; readonly rowsMax: number }

async function run(relay: Relay, signal: AbortSignal): Promise<void> {
  const { pollMs = pollMsDefault, onError = console.error } = relay
  let waitMs = 0
  while (!signal.aborted) {
    try {
      const { doneCount, left } = await forward(relay)
      if (left[0] !== undefined) throw left[0]
      waitMs = doneCount === relay.rowsMax ? 0 : pollMs
    } catch (error) {
      onError(error)
      waitMs = Math.min(Math.max(2 * waitMs, pollMs), backoffMsMax)
    }
    if (waitMs > 0) await delay(waitMs, undefined, { signal }).catch(() => {})
  }
}

async function forward(relay: Relay): Promise<Forwarded> {
  const { client, giveBack } = await borrow(relay.connect)
  let isClean = false
  try {
    await client.query('begin')
    // Other relays skip the locked rows; if this one dies, its connection releases them.
    const { rows } = await client.query(
      `select id, request_id, task from ${relay.table} where refused is null
         order by id limit $1 for update skip locked`,
      [relay.rowsMax],
    )
    const outcomes = rows.length === 0 ? [] : await send(relay, rows as Row[])
    const forwarded = await settle(relay, client, outcomes)
    await client.query('commit')
    isClean = true
    return forwarded
  } finally {
    giveBack(isClean)
  }
}

async function send({ client }: Relay, rows: readonly Row[]): Promise<RowResult[]> {
  // With a dedupe or ordering key the server picks the id, so a retry needs its own request id.
  const alone = rows.filter(({ task }) => isNamedByServer(task))
  const together = rows.filter(({ task }) => !isNamedByServer(task))
  // Rows written by other programs may lack a task id; it must be the same on every retry.
  const inputs = together.map((row) => ({ taskId: row.request_id, ...taskOfStored(row.task) }))
  const [results, ...others] = await Promise.all([
    client.batchCreateTasks(inputs, { requestId }),
    ...alone.map((row) => sendAlone(client, row)),
  ])
  return [...together.map((row, i) => ({ row, error: results[i]?.error })), ...others]
}

async function sendAlone(client: Relay['client'], row: Row): Promise<RowResult> {
  try {
    await client.submitTask(taskOfStored(row.task), { requestId: row.request_id })
    return { row, error: undefined }
  } catch (error) {
    if (error instanceof SchedulerError) return { row, error }
    throw error
  }
}

async function settle(
  relay: Relay,
  client: PostgresClient,
  outcomes: RowResult[],
): Promise<Forwarded> {
  const { onRefused = reportRefused } = relay
  const done = outcomes.filter(({ error }) => error === undefined).map(({ row }) => row.id)
  if (done.length > 0) {
    await client.query(`delete from ${relay.table} where id = any($1::bigint[])`, [done])
  }
  const left: SchedulerError[] = []
  for (const { row, error } of outcomes) {
    if (error === undefined) continue
    if (error.tryAgain !== 'no' || relayErrorCodes.has(error.code)) {
      left.push(error)
      continue
    }
    const reason = `${error.code}: ${error.message}`
    await client.query(`update ${relay.table} set refused = $2 where id = $1`, [row.id, reason])
    onRefused(taskOfStored(row.task), error)
  }
  return { doneCount: done.length, left }
}

/** These errors are not the task's fault: its row is retried until the cause is fixed. */
const relayErrorCodes: ReadonlySet<string> = new Set([
  'CLOSED',
  'INTERNAL',
  'PERMISSION_DENIED',
  'UNAUTHENTICATED',
])

function reportRefused(task: TaskInput, error: SchedulerError): void {
  console.error(`outbox: task ${task.taskId} is refused:`, error)
}
