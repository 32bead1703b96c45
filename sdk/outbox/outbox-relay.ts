// The relay of the transactional outbox. It reads tasks from the application's PostgreSQL table and
// creates them in the cluster. Any number of relays may run at once, and each may crash at any
// moment.
//   OUTBOX-1. A row is deleted after its task was acknowledged, never before.
//   OUTBOX-2. Forwarding a row again does not create a second task, because its task id and request
//       id do not depend on which batch it is sent in.
//   OUTBOX-3. A row that is refused permanently stays in the table with the reason, and does not
//       block other rows.
//   OUTBOX-5. Rows whose queue is full do not delay the rows of other queues.

import { setTimeout as delay } from 'node:timers/promises'
import { guardCallback } from '../base/callbacks.ts'
import { logError } from '../base/process-log.ts'
import { monotonicMs } from '../base/clock.ts'
import { isQuotaError, type SchedulerError } from '../base/errors.ts'
import type { TaskInput } from '../generated/types.ts'
import { outboxTableDefault } from './outbox.ts'
import { type OutboxClient, type Row, sendRows, type Sent } from './outbox-send.ts'
import { borrow, checkedTable, type PostgresClient } from '../receiver/postgres-client.ts'

export interface OutboxRelayOptions {
  /** Returns a database connection for one transaction, for example `() => pool.connect()`. */
  readonly connect: () => Promise<PostgresClient>
  readonly client: OutboxClient
  /** The name of the outbox table. Defaults to `schedd_outbox`. */
  readonly table?: string
  /** The maximum number of rows to forward in one transaction. Defaults to 500. */
  readonly rowsMax?: number
  /** The polling interval while the outbox is empty, in milliseconds. Defaults to 200. */
  readonly pollMs?: number
  /**
   * Called when the cluster refuses a task permanently. Defaults to logging with `console.error`.
   */
  readonly onRefused?: (task: TaskInput, error: SchedulerError) => void
  /**
   * Called when the database or the cluster is unreachable, or a queue is full. Defaults to
   * `console.error`.
   */
  readonly onError?: (error: unknown) => void
}

export interface OutboxRelay {
  /**
   * Forwards rows until the signal is aborted, and retries after failures of the database or the
   * cluster.
   */
  run(signal: AbortSignal): Promise<void>
  /**
   * Forwards one batch of rows. If a full batch contains rows that have to wait, it continues with
   * a batch that excludes their queues. Rejects if the database is unreachable.
   */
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

export function createOutboxRelay(options: OutboxRelayOptions): OutboxRelay {
  const table = checkedTable(options.table ?? outboxTableDefault)
  const relay = { ...options, table, rowsMax: options.rowsMax ?? rowsMaxDefault }
  return {
    run: (signal) => run(relay, signal),
    forward: async () => (await forward(relay)).forwarded,
  }
}

type Relay = OutboxRelayOptions & { readonly table: string; readonly rowsMax: number }

async function run(relay: Relay, signal: AbortSignal): Promise<void> {
  const { pollMs = pollMsDefault } = relay
  const onError = guardCallback('onError', relay.onError ?? logError)
  const onRefused = guardCallback('onRefused', relay.onRefused ?? reportRefused)
  let waitMs = 0
  let quietUntilMs = 0
  while (!signal.aborted) {
    try {
      const startedMs = monotonicMs()
      const { forwarded, hasMore } = await forward({ ...relay, onRefused })
      const failure = forwarded.left.find((error) => !isQuotaError(error))
      if (failure !== undefined && !hasMore) throw failure
      // Do not back off because of a full queue, since that would delay the rows of other queues.
      const waiting = failure ?? forwarded.left[0]
      if (waiting !== undefined && startedMs >= quietUntilMs) {
        quietUntilMs = startedMs + backoffMsMax
        onError(waiting)
      }
      // Skipping a long backlog of waiting rows loads the database, so pause for as long as the
      // round took.
      const restMs = waiting === undefined ? 0 : Math.min(monotonicMs() - startedMs, backoffMsMax)
      waitMs = hasMore ? 0 : Math.max(pollMs, restMs)
    } catch (error) {
      onError(error)
      waitMs = Math.min(Math.max(2 * waitMs, pollMs), backoffMsMax)
    }
    if (waitMs > 0) await delay(waitMs, undefined, { signal }).catch(() => {})
  }
}

async function forward(relay: Relay): Promise<{ forwarded: Forwarded; hasMore: boolean }> {
  const heldQueues = new Set<string>()
  const left: SchedulerError[] = []
  let doneCount = 0
  for (;;) {
    const sent = await forwardBatch(relay, [...heldQueues])
    const heldCount = heldQueues.size
    const leftCount = left.length
    for (const { task, error } of sent) {
      if (error === undefined) doneCount += 1
      if (error === undefined || isRefusal(error)) continue
      left.push(error)
      // Skip this queue and try others only if the cluster responded. An outage affects all queues.
      if (error.answered) heldQueues.add(`${task.namespace ?? ''}/${task.queue ?? ''}`)
    }
    const isFull = sent.length === relay.rowsMax
    if (isFull && heldQueues.size > heldCount) continue
    return { forwarded: { doneCount, left }, hasMore: isFull && left.length === leftCount }
  }
}

/**
 * Builds the SQL that reads a name from a row's JSON. PostgreSQL's `->>` fails if the JSON contains
 * `\u0000` anywhere, so Unicode escapes are replaced first. Valid names never contain them.
 */
const buildFieldSql = (name: string): string =>
  String.raw`coalesce(replace(task::text, E'\\u', E'\\n')::json->>'${name}', '')`

async function forwardBatch(relay: Relay, heldQueues: readonly string[]): Promise<Sent[]> {
  const { table, rowsMax, onRefused = reportRefused } = relay
  const { client, giveBack } = await borrow(relay.connect)
  let sent: Sent[]
  let isClean = false
  try {
    await client.query('begin')
    // Other relays skip the locked rows; if this one dies, its connection releases them.
    const { rows } = await client.query(
      `select id, request_id, task::text from ${table} where refused is null
         and (cardinality($2::text[]) = 0
           or ${buildFieldSql('namespace')} || '/' || ${buildFieldSql('queue')} <> all($2))
         order by id limit $1 for update skip locked`,
      [rowsMax, heldQueues],
    )
    sent = await sendRows(relay.client, rows as Row[])
    await recordOutcomes(table, client, sent)
    await client.query('commit')
    isClean = true
  } finally {
    giveBack(isClean)
  }
  // Report refusals after the commit, so that a callback that throws cannot undo marking the row as
  // refused (OUTBOX-3).
  for (const { task, error } of sent) if (error && isRefusal(error)) onRefused(task, error)
  return sent
}

async function recordOutcomes(
  table: string,
  client: PostgresClient,
  sent: readonly Sent[],
): Promise<void> {
  const done = sent.filter(({ error }) => error === undefined).map(({ row }) => row.id)
  if (done.length > 0) {
    await client.query(`delete from ${table} where id = any($1::bigint[])`, [done])
  }
  for (const { row, error } of sent) {
    if (error === undefined || !isRefusal(error)) continue
    // The message may quote the row, and PostgreSQL's text cannot hold a NUL.
    const reason = `${error.code}: ${error.message}`.replaceAll('\0', String.raw`\0`)
    await client.query(`update ${table} set refused = $2 where id = $1`, [row.id, reason])
  }
}

const isRefusal = ({ tryAgain, code }: SchedulerError): boolean =>
  tryAgain === 'no' && !relayErrorCodes.has(code)

/** These errors are not the task's fault: its row is retried until the cause is fixed. */
const relayErrorCodes: ReadonlySet<string> = new Set([
  'CLOSED',
  'INTERNAL',
  'PERMISSION_DENIED',
  'UNAUTHENTICATED',
])

function reportRefused(task: TaskInput, error: SchedulerError): void {
  logError(`outbox: task ${task.taskId} is refused:`, error)
}
