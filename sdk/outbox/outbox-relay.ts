// The relay of the transactional outbox. It reads tasks from the application's PostgreSQL table and
// creates them in the cluster. Any number of relays may run at once, and each may crash at any
// moment.
//   OUTBOX-1. A row is deleted after its task was acknowledged, never before.
//   OUTBOX-2. Forwarding a row again does not create a second task, because its task id and request
//       id do not depend on which batch it is sent in.
//   OUTBOX-3. A row that is refused permanently stays in the table with the reason, and does not
//       block other rows.
//   OUTBOX-5. Rows whose queue is full do not delay the rows of other queues, and a row that
//       has to wait for its sequence (outbox-sequences.ts) lets other sequences pass.

import { setTimeout as delay } from 'node:timers/promises'
import { guardCallback } from '../base/callbacks.ts'
import { logError } from '../base/process-log.ts'
import { monotonicMs } from '../base/clock.ts'
import { isQuotaError, type SchedulerError } from '../base/errors.ts'
import type { TaskInput } from '../generated/types.ts'
import { outboxTableDefault } from './outbox.ts'
import { isRefusal, type OutboxClient, sendRows, type Sent } from './outbox-send.ts'
import {
  type Blocked,
  namespaceSql,
  queueSql,
  type Row,
  separateBlockedRows,
  sequenceNameSql,
} from './outbox-sequences.ts'
import { Standby } from './outbox-standby.ts'
import { borrow, checkedTable, type PostgresClient } from '../receiver/postgres-client.ts'
import { checkOptions, onlyNames } from '../base/option-names.ts'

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
   * a batch that excludes their queues or ordering keys. Rejects if the database is unreachable.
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
  checkOptions(
    options,
    onlyNames('connect', 'client', 'table', 'rowsMax', 'pollMs', 'onRefused', 'onError'),
  )
  const table = checkedTable(options.table ?? outboxTableDefault)
  const relay = { ...options, table, rowsMax: options.rowsMax ?? rowsMaxDefault }
  return {
    run: (signal) => run(relay, signal),
    forward: async () => (await forward(relay, { searches: true })).forwarded,
  }
}

type Relay = OutboxRelayOptions & { readonly table: string; readonly rowsMax: number }

async function run(relay: Relay, signal: AbortSignal): Promise<void> {
  const { pollMs = pollMsDefault } = relay
  const onError = guardCallback('onError', relay.onError ?? logError)
  const onRefused = guardCallback('onRefused', relay.onRefused ?? reportRefused)
  const standby = new Standby(relay.connect, relay.table)
  let waitMs = 0
  let quietUntilMs = 0
  while (!signal.aborted) {
    try {
      if (await standby.shouldWait()) {
        await delay(pollMs, undefined, { signal }).catch(() => {})
        continue
      }
      const startedMs = monotonicMs()
      const round = await forward({ ...relay, onRefused }, { searches: standby.isStalled })
      const { forwarded, hasMore, hasSkipped } = round
      standby.noteRound(round.blockerId)
      const failure = forwarded.left.find((error) => !isQuotaError(error))
      if (failure !== undefined && !hasMore && forwarded.doneCount === 0) throw failure
      // Do not back off because of a full queue, since that would delay the rows of other queues.
      const waiting = failure ?? forwarded.left[0]
      if (waiting !== undefined && startedMs >= quietUntilMs) {
        quietUntilMs = startedMs + backoffMsMax
        onError(waiting)
      }
      // Skipping a long backlog of waiting rows loads the database, so pause for as long as the
      // round took.
      const restMs = hasSkipped ? Math.min(monotonicMs() - startedMs, backoffMsMax) : 0
      waitMs = hasMore ? 0 : Math.max(pollMs, restMs)
    } catch (error) {
      onError(error)
      waitMs = Math.min(Math.max(2 * waitMs, pollMs), backoffMsMax)
    }
    if (waitMs > 0) await delay(waitMs, undefined, { signal }).catch(() => {})
  }
}

interface Round {
  readonly forwarded: Forwarded
  /** True if the next round should begin at once. */
  readonly hasMore: boolean
  /** True if some rows have had to wait. */
  readonly hasSkipped: boolean
  /** If most rows of a full batch were blocked, this is the row that the first one waits for. */
  readonly blockerId: string | undefined
}

/** What the rest of a round leaves out. Each entry begins with a namespace and a slash. */
interface Held {
  readonly queues: Set<string>
  readonly sequences: Set<string>
}

/** With `searches`, the round goes on past blocked rows, however many there are (OUTBOX-7). */
async function forward(relay: Relay, { searches }: { readonly searches: boolean }): Promise<Round> {
  const held: Held = { queues: new Set(), sequences: new Set() }
  const countHeld = (): number => held.queues.size + held.sequences.size
  const left: SchedulerError[] = []
  let doneCount = 0
  let blockerId: string | undefined
  for (;;) {
    const { sent, blocked } = await forwardBatch(relay, held)
    const heldCount = countHeld()
    const leftCount = left.length
    for (const { namespace, name } of searches ? blocked : [])
      held.sequences.add(`${namespace}/${name}`)
    for (const one of sent) {
      const { error } = one
      if (error === undefined) doneCount += 1
      if (error === undefined || isRefusal(error)) continue
      left.push(error)
      // Skip some rows and try others only if the cluster responded. An outage affects all rows.
      if (error.answered) holdRowsLike(one, held, relay.rowsMax)
    }
    const isFull = sent.length + blocked.length === relay.rowsMax
    const isMostlyBlocked = isFull && blocked.length >= sent.length
    if (isMostlyBlocked) blockerId ??= blocked[0]?.blockerId
    if (isFull && countHeld() > heldCount) continue
    const hasMore = isFull && !isMostlyBlocked && left.length === leftCount
    const hasSkipped = left.length + countHeld() > 0
    return { forwarded: { doneCount, left }, hasMore, hasSkipped, blockerId }
  }
}

/**
 * A quota concerns the whole queue. Any other failure may concern one sequence alone, whose later
 * rows must not keep other keys out of the batch. If it hits many sequences, the queue is skipped
 * too, or the round would send all of its rows in vain.
 */
function holdRowsLike({ row, task, error }: Sent, held: Held, sequencesMax: number): void {
  const { sequence } = row
  if (sequence && error && !isQuotaError(error) && held.sequences.size < sequencesMax) {
    held.sequences.add(`${sequence.namespace}/${sequence.name}`)
  } else held.queues.add(`${task.namespace ?? ''}/${task.queue || 'default'}`)
}

interface Batch {
  readonly sent: readonly Sent[]
  /** The sequence of each row that was not sent, because an earlier row waits (OUTBOX-6). */
  readonly blocked: readonly Blocked[]
}

async function forwardBatch(relay: Relay, held: Held): Promise<Batch> {
  const { table, rowsMax, onRefused = reportRefused } = relay
  const { client, giveBack } = await borrow(relay.connect)
  let batch: Batch
  let isClean = false
  try {
    // At a stricter default level, the relays and the application's inserts could fail each other.
    await client.query('begin isolation level read committed')
    // Other relays skip the locked rows; if this one dies, its connection releases them.
    const { rows } = await client.query(
      `select id, request_id, task::text from ${table} where refused is null
         and (cardinality($2::text[]) = 0 or ${namespaceSql} || '/' || ${queueSql} <> all($2))
         and (cardinality($3::text[]) = 0 or ${namespaceSql} || '/' || ${sequenceNameSql} <> all($3))
         order by id limit $1 for update skip locked`,
      [rowsMax, [...held.queues], [...held.sequences]],
    )
    const { free, blocked } = await separateBlockedRows(client, table, rows as Row[])
    batch = { sent: await sendRows(relay.client, free), blocked }
    await recordOutcomes(table, client, batch.sent)
    await client.query('commit')
    isClean = true
  } finally {
    giveBack(isClean)
  }
  // Report refusals after the commit, so that a callback that throws cannot undo marking the row as
  // refused (OUTBOX-3).
  for (const { task, error } of batch.sent) if (error && isRefusal(error)) onRefused(task, error)
  return batch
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

function reportRefused(task: TaskInput, error: SchedulerError): void {
  logError(`outbox: task ${task.taskId} is refused:`, error)
}
