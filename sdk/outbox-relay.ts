// Forwards the outbox to the cluster. Any number may run at the same time, and die at any moment.
// Owns: the order of its steps, what becomes of each row.  Does not: write rows (outbox.ts).
//   OUTBOX-1. A row is deleted after its task was acknowledged, never before.
//   OUTBOX-2. A row that is forwarded again makes no second task: its task id and its request id
//       are the same as the first time, whichever rows it travels with.
//   OUTBOX-3. What the cluster refuses for good stays in the table with the reason, and stops
//       nobody.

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
  /** How often an empty outbox is looked at. Default 200. */
  readonly pollMs?: number
  /** Told of a task that the cluster refused for good. Default: `console.error`. */
  readonly onRefused?: (task: TaskInput, error: SchedulerError) => void
  /** Told when the database or the cluster can not be reached. Default: `console.error`. */
  readonly onError?: (error: unknown) => void
}

export interface OutboxRelay {
  /** Forwards until the signal aborts, over failures of the database and of the cluster. */
  run(signal: AbortSignal): Promise<void>
  /** Forwards what is there, at most one batch. Rejects if the database can not be reached. */
  forward(): Promise<Forwarded>
}

export interface Forwarded {
  readonly doneCount: number
  /** Stay in the outbox for the next time; the first error says why. */
  readonly left: readonly SchedulerError[]
}

const rowsMaxDefault = 500
const pollMsDefault = 200
const backoffMsMax = 5_000

/**
 * One for all batches: tasks are told apart by their ids, in whichever batch they travel
 * (OUTBOX-2).
 */
const requestId = 'outbox'

interface Row {
  readonly id: string
  readonly request_id: string
  readonly task: Parameters<typeof taskOfStored>[0]
}

const isNamedByServer = ({ dedupe, orderingKey }: Row['task']): boolean =>
  dedupe !== undefined || Boolean(orderingKey)

interface Fate {
  readonly row: Row
  readonly error: SchedulerError | undefined
}

export function createOutboxRelay(options: OutboxRelayOptions): OutboxRelay {
  const relay = new Relay(options)
  return { run: (signal) => relay.run(signal), forward: () => relay.forward() }
}

class Relay {
  private readonly o: OutboxRelayOptions
  private readonly table: string
  private readonly rowsMax: number

  constructor(options: OutboxRelayOptions) {
    this.o = options
    this.table = checkedTable(options.table ?? outboxTableDefault)
    this.rowsMax = options.rowsMax ?? rowsMaxDefault
  }

  async run(signal: AbortSignal): Promise<void> {
    const { pollMs = pollMsDefault, onError = console.error } = this.o
    let waitMs = 0
    while (!signal.aborted) {
      try {
        const { doneCount, left } = await this.forward()
        if (left[0] !== undefined) throw left[0]
        waitMs = doneCount === this.rowsMax ? 0 : pollMs
      } catch (error) {
        onError(error)
        waitMs = Math.min(Math.max(2 * waitMs, pollMs), backoffMsMax)
      }
      if (waitMs > 0) await delay(waitMs, undefined, { signal }).catch(() => {})
    }
  }

  async forward(): Promise<Forwarded> {
    const { client, giveBack } = await borrow(this.o.connect)
    let isClean = false
    try {
      await client.query('begin')
      // Other relays take the rows after these; if this one dies, its connection lets them go.
      const { rows } = await client.query(
        `select id, request_id, task from ${this.table} where refused is null
         order by id limit $1 for update skip locked`,
        [this.rowsMax],
      )
      const fates = rows.length === 0 ? [] : await this.send(rows as Row[])
      const forwarded = await this.settle(client, fates)
      await client.query('commit')
      isClean = true
      return forwarded
    } finally {
      giveBack(isClean)
    }
  }

  private async send(rows: readonly Row[]): Promise<Fate[]> {
    const { client } = this.o
    // With a dedupe or an ordering key the id is the server's: only a request of its own finds the
    // task again.
    const alone = rows.filter(({ task }) => isNamedByServer(task))
    const together = rows.filter(({ task }) => !isNamedByServer(task))
    // Rows that something else has written may lack an id; theirs has to be the same each time.
    const inputs = together.map((row) => ({ taskId: row.request_id, ...taskOfStored(row.task) }))
    const [results, ...others] = await Promise.all([
      client.batchCreateTasks(inputs, { requestId }),
      ...alone.map((row) => this.sendAlone(row)),
    ])
    return [...together.map((row, i) => ({ row, error: results[i]?.error })), ...others]
  }

  private async sendAlone(row: Row): Promise<Fate> {
    try {
      await this.o.client.submitTask(taskOfStored(row.task), { requestId: row.request_id })
      return { row, error: undefined }
    } catch (error) {
      if (error instanceof SchedulerError) return { row, error }
      throw error
    }
  }

  private async settle(client: PostgresClient, fates: readonly Fate[]): Promise<Forwarded> {
    const { onRefused = reportRefused } = this.o
    const done = fates.filter(({ error }) => error === undefined).map(({ row }) => row.id)
    if (done.length > 0) {
      await client.query(`delete from ${this.table} where id = any($1::bigint[])`, [done])
    }
    const left: SchedulerError[] = []
    for (const { row, error } of fates) {
      if (error === undefined) continue
      if (error.tryAgain !== 'no' || ofTheRelay.has(error.code)) {
        left.push(error)
        continue
      }
      const reason = `${error.code}: ${error.message}`
      await client.query(`update ${this.table} set refused = $2 where id = $1`, [row.id, reason])
      onRefused(taskOfStored(row.task), error)
    }
    return { doneCount: done.length, left }
  }
}

/** These say nothing of a task: when they are mended, its turn has come. */
const ofTheRelay: ReadonlySet<string> = new Set([
  'CLOSED',
  'INTERNAL',
  'PERMISSION_DENIED',
  'UNAUTHENTICATED',
])

function reportRefused(task: TaskInput, error: SchedulerError): void {
  console.error(`outbox: task ${task.taskId} is refused:`, error)
}
