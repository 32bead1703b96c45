// The relay of the transactional outbox. Any number may run at once, and crash at any moment.
//   OUTBOX-1. A row is deleted after its task was acknowledged, never before.
//   OUTBOX-2. A row that is forwarded again makes no second task: its task id and its request id
//       are the same as the first time, whichever rows it travels with.
//   OUTBOX-3. A permanently refused row stays in the table with the reason, and blocks no other.
//   OUTBOX-5. Rows that wait for room in their queue hold up no row of another queue.

import { setTimeout as delay } from 'node:timers/promises'
import { monotonicMs } from './base/clock.ts'
import { isQuotaError, type SchedulerError } from './errors.ts'
import type { TaskInput } from './generated/types.ts'
import { outboxTableDefault } from './outbox.ts'
import { type OutboxClient, type Row, sendRows, type Sent } from './outbox-send.ts'
import { borrow, checkedTable, type PostgresClient } from './receiver/postgres-client.ts'

export interface OutboxRelayOptions {
  /** A connection for one transaction: `() => pool.connect()`. */
  readonly connect: () => Promise<PostgresClient>
  readonly client: OutboxClient
  /** Default `schedd_outbox`. */
  readonly table?: string
  /** Rows of one transaction. Default 500. */
  readonly rowsMax?: number
  /** The polling interval while the outbox is empty. Default 200. */
  readonly pollMs?: number
  /** Called for a task that the cluster refused permanently. Default: `console.error`. */
  readonly onRefused?: (task: TaskInput, error: SchedulerError) => void
  /** Called for an unreachable database or cluster, or a full queue. Default: `console.error`. */
  readonly onError?: (error: unknown) => void
}

export interface OutboxRelay {
  /** Forwards until the signal aborts, riding out failures of the database and the cluster. */
  run(signal: AbortSignal): Promise<void>
  /**
   * Forwards one batch, and another without their queues if rows have to wait. Rejects if the
   * database is unreachable.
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
  const { pollMs = pollMsDefault, onError = console.error } = relay
  let waitMs = 0
  let quietUntilMs = 0
  while (!signal.aborted) {
    try {
      const startedMs = monotonicMs()
      const { forwarded, hasMore } = await forward(relay)
      const failure = forwarded.left.find((error) => !isQuotaError(error))
      if (failure !== undefined && !hasMore) throw failure
      // A full queue is no reason to back off, which would delay the rows of the others.
      const waiting = failure ?? forwarded.left[0]
      if (waiting !== undefined && startedMs >= quietUntilMs) {
        quietUntilMs = startedMs + backoffMsMax
        onError(waiting)
      }
      // Passing over a long backlog is work for the database, so it gets as long a rest.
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
      // A cluster that does not answer for one queue will not answer for the next.
      if (error.answered) heldQueues.add(`${task.namespace ?? ''}/${task.queue ?? ''}`)
    }
    const isFull = sent.length === relay.rowsMax
    if (isFull && heldQueues.size > heldCount) continue
    return { forwarded: { doneCount, left }, hasMore: isFull && left.length === leftCount }
  }
}

/** The operator `->>` fails on a row with `\u0000` anywhere, and no name has such escapes. */
const fieldOfRow = (name: string): string =>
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
           or ${fieldOfRow('namespace')} || '/' || ${fieldOfRow('queue')} <> all($2))
         order by id limit $1 for update skip locked`,
      [rowsMax, heldQueues],
    )
    sent = await sendRows(relay.client, rows as Row[])
    await settle(table, client, sent)
    await client.query('commit')
    isClean = true
  } finally {
    giveBack(isClean)
  }
  // After the commit, so that a callback that throws does not bring the row back (OUTBOX-3).
  for (const { task, error } of sent) if (error && isRefusal(error)) onRefused(task, error)
  return sent
}

async function settle(table: string, client: PostgresClient, sent: readonly Sent[]): Promise<void> {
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
  console.error(`outbox: task ${task.taskId} is refused:`, error)
}
