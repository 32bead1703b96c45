// Creates the tasks for a batch of rows from the transactional outbox, and determines a separate
// result for each row. Reading and updating the table is left to outbox-relay.ts.

import type { SchedulerClient } from '../client.ts'
import { isQuotaError, SchedulerError } from '../base/errors.ts'
import { payloadOf } from '../base/field-codecs.ts'
import { defaultBatchLimits } from '../calls/options.ts'
import type { Task, TaskInput } from '../generated/types.ts'
import { toRefusal, parseOutboxTask, raiseDueTime } from './outbox-rows.ts'
import { isSameSequence, type Row } from './outbox-sequences.ts'
import { estimateTaskBytes, wireTaskOf } from '../tasks/task-codec.ts'
import { msOf, wireTime } from '../base/wire-values.ts'

/**
 * The client methods that the relay uses. Without `getTask`, a row with the id of an existing task
 * is refused even if the two are identical.
 */
export type OutboxClient = Pick<SchedulerClient, 'batchCreateTasks'> & Partial<SchedulerClient>

export interface Sent {
  readonly row: Row
  readonly task: TaskInput
  /** The estimated size of the task in a request. */
  readonly bytes: number
  error: SchedulerError | undefined
}

export const isRefusal = ({ tryAgain, code }: SchedulerError): boolean =>
  tryAgain === 'no' && !relayErrorCodes.has(code)

/** These errors are not the task's fault: its row is retried until the cause is fixed. */
const relayErrorCodes: ReadonlySet<string> = new Set([
  'CLOSED',
  'INTERNAL',
  'PERMISSION_DENIED',
  'UNAUTHENTICATED',
])

/** The results are in the order of the rows. */
export async function sendRows(client: OutboxClient, rows: readonly Row[]): Promise<Sent[]> {
  const all = rows.map(parseRow)
  const readable = all.filter(({ error }) => error === undefined)
  await sendInTurns(client, splitIntoRequests(readable))
  // One invalid task can fail a whole request, which gives all its tasks the same error. Resend
  // such tasks one by one to find out which is at fault.
  const blamed = groupByError(
    readable,
    ({ code, message }) => code === 'INVALID_ARGUMENT' && message,
  )
  const suspects = blamed.filter((group) => group.length > 1).flat()
  const bySequence = Map.groupBy(suspects, ({ row }) => row.sequence?.name ?? row.id)
  const singles = [...bySequence.values()].map((group) => group.map((one) => [one]))
  await Promise.all(singles.map((turns) => sendInTurns(client, turns)))
  const full = groupByError(readable, (error) => isQuotaError(error) && buildQuotaKey(error))
  await Promise.all(full.map((group) => fillRemainingQuota(client, group)))
  const taken = readable.filter(({ error }) => error?.code === 'TASK_EXISTS')
  await Promise.all(taken.map((one) => compareWithExistingTask(client, one)))
  return all
}

function parseRow(row: Row): Sent {
  let task: TaskInput = { taskId: row.request_id }
  try {
    const stored = raiseDueTime(parseOutboxTask(row.task))
    // If the task has a dedupe or ordering key, the server derives its id from the request id.
    const isNamedByServer = stored.dedupe !== undefined || Boolean(stored.orderingKey)
    task = isNamedByServer ? stored : { ...task, ...stored }
    return { row, task, bytes: estimateTaskBytes(wireTaskOf(task)), error: undefined }
  } catch (error) {
    return { row, task, bytes: 0, error: toRefusal(error) }
  }
}

/**
 * The client divides a large call into concurrent requests, which may overtake each other. So a
 * batch with several rows of one sequence is divided here, into calls that fit into one request.
 */
function splitIntoRequests(all: readonly Sent[]): (readonly Sent[])[] {
  const names = new Set(all.map(({ row }) => row.sequence?.name ?? row.id))
  if (names.size === all.length) return [all]
  const requests: Sent[][] = []
  let bytes = 0
  for (const one of all) {
    const last = requests.at(-1)
    bytes += one.bytes
    if (last && last.length < defaultBatchLimits.tasksMax && bytes <= defaultBatchLimits.bytesMax)
      last.push(one)
    else {
      requests.push([one])
      bytes = one.bytes
    }
  }
  return requests
}

/**
 * Sends one part after the other. If a row has to be tried again, the later rows of its sequence
 * are not sent, and wait with its error.
 */
async function sendInTurns(
  client: OutboxClient,
  turns: readonly (readonly Sent[])[],
): Promise<void> {
  const waiting: Sent[] = []
  for (const turn of turns) {
    for (const one of turn) {
      one.error = waiting.find(({ row }) => isSameSequence(row.sequence, one.row.sequence))?.error
    }
    const free = turn.filter(({ error }) => error === undefined)
    await send(client, free)
    waiting.push(...free.filter(({ error }) => error !== undefined && !isRefusal(error)))
  }
}

async function send(client: OutboxClient, some: readonly Sent[]): Promise<void> {
  if (some.length === 0) return
  const tasks = some.map(({ task }) => task)
  const requestIds = some.map(({ row }) => row.request_id)
  // The relay's transaction is open, and a database may end one that stays idle.
  const options = { requestIds, waitForQuota: false, waitForThrottle: false }
  const results = await client.batchCreateTasks(tasks, options)
  for (const [at, one] of some.entries()) one.error = results[at]?.error
}

/**
 * Groups the failed rows by the key of their error. Rows for which `keyOf` returns false are left
 * out.
 */
function groupByError(
  all: readonly Sent[],
  keyOf: (error: SchedulerError) => string | false,
): Sent[][] {
  const groups = new Map<string, Sent[]>()
  for (const one of all) {
    const key = one.error !== undefined && keyOf(one.error)
    if (key !== false) groups.set(key, [...(groups.get(key) ?? []), one])
  }
  return [...groups.values()]
}

const buildQuotaKey = ({ metadata }: SchedulerError): string =>
  `${metadata['limit']} ${metadata['namespace']}/${metadata['queue']}`

/**
 * Resends as many of the oldest rows as fit into the quota that refused them. This is needed
 * because a quota admits either all tasks of a request or none.
 */
async function fillRemainingQuota(client: OutboxClient, refused: readonly Sent[]): Promise<void> {
  let waiting = refused
  for (;;) {
    const { limit, used, max } = waiting[0]?.error?.metadata ?? {}
    const room = Number(max) - Number(used)
    if (!(room > 0)) return
    // For a quota in bytes we do not know how many tasks fit, so try half of them.
    const count = limit === 'max_payload_bytes' ? Math.floor(waiting.length / 2) : room
    const oldest = waiting.slice(0, Math.min(count, waiting.length - 1))
    await sendInTurns(client, splitIntoRequests(oldest))
    waiting = oldest.filter(({ error }) => error !== undefined && isQuotaError(error))
  }
}

/**
 * Handles a row whose task id already exists. If the existing task is identical, the row counts as
 * forwarded.
 */
async function compareWithExistingTask(client: OutboxClient, one: Sent): Promise<void> {
  if (client.getTask === undefined) return
  const { taskId = '', namespace } = one.task
  try {
    const existing = await client.getTask(taskId, namespace ? { namespace } : {})
    const field = findDifferingField(one.task, existing)
    const message = `task ${taskId} exists, and differs in its ${field}: give the row another id`
    const details = { tryAgain: 'no', answered: true } as const
    one.error = field === undefined ? field : new SchedulerError('REQUEST_REUSED', message, details)
  } catch (error) {
    if (!(error instanceof SchedulerError)) throw error
    if (error.code === 'TASK_NOT_FOUND') await send(client, [one])
    // A relay that may only create tasks cannot compare, and leaves the row refused.
    else if (error.code !== 'PERMISSION_DENIED') one.error = error
  }
}

/**
 * The tolerance for comparing delayed due times. The due time and the creation time come from
 * separate clock readings, possibly on different nodes.
 */
const delayToleranceMs = 1_000

/**
 * Returns the first field in which the tasks differ. It compares the fields that the server uses to
 * recognize a repeated request.
 */
function findDifferingField(given: TaskInput, task: Task): string | undefined {
  const { message, worker, at, delayMs = 0, jitter } = given
  const webhook = typeof given.webhook === 'string' ? { url: given.webhook } : given.webhook
  const { url, method = 'POST', headers } = webhook ?? {}
  const dueMs = msOf(wireTime(at, 'at')) ?? Number(task.createTime) + delayMs
  const laterMs = Number(task.scheduleTime) - dueMs
  const toleranceMs = at === undefined ? delayToleranceMs : 0
  const isSame = {
    payload: Buffer.compare(payloadOf(given).payload, task.payload) === 0,
    webhook: isEqual(url && { url, method, headers }, task.webhook),
    message: isEqual(message, task.message),
    handler: isEqual(worker, task.worker),
    queue: (given.queue || 'default') === task.queue,
    priority: (given.priority ?? 0) === task.priority,
    labels: isEqual(given.labels, task.labels),
    metadata: isEqual(given.metadata, task.metadata),
    time: laterMs >= -toleranceMs && laterMs <= toleranceMs + (jitter?.maxMs ?? 0),
  }
  return Object.entries(isSame).find(([, holds]) => !holds)?.[0]
}

/**
 * Compares deeply, and treats an omitted field as equal to an empty one, because the server fills
 * in defaults.
 */
function isEqual(given: unknown, stored: unknown): boolean {
  if (typeof stored !== 'object' || stored === null) return given === stored || (!given && !stored)
  const [ours, theirs] = [given ?? {}, stored] as Readonly<Record<string, unknown>>[]
  return Object.keys({ ...ours, ...theirs }).every((key) => isEqual(ours?.[key], theirs?.[key]))
}
