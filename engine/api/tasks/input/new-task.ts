// Validates one task of a request, chooses its id, and builds the command that creates it.

import { drawHex, type RandomInt } from '#base/prng'
import { defaultNamespace } from '#engine/kernel/default-names'
import { hashContent } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import type { WireTask } from '#engine/kernel/wire-types'
import type { Command, DedupeConflict, Reservation } from '#machine'
import { apiLimits, findTaskIdProblem } from '#proto'
import { computeRequestHash, locate, type Located } from '#engine/api/request/shard-calls'
import { checkNamespace, checkPayload, type InputContext } from '#engine/api/request/validate'
import type { Warning } from '#engine/api/request/warnings'
import { connectionsOf } from './message-input.ts'
import { readJobForm } from './record-forms.ts'
import type { TaskContext } from '../calls/task-calls.ts'
import { originalLabel } from './rerun-copy.ts'
import {
  checkReferences,
  inherit,
  inputRules,
  type TaskReferences,
  listCallbackQueues,
} from './task-defaults.ts'
import { checkSqsPayload } from './sqs-payload.ts'
import { sha256Hex, parseDedupe } from './task-extras.ts'
import { parseTaskDefinition, isJson } from './task-input.ts'
import { newTaskWarnings } from './task-warnings.ts'
import { listSecretReferences } from './webhook-references.ts'

/** Describes the request that a task came from, and the task's position in it. */
interface Origin extends Pick<InputContext, 'path' | 'nowMs' | 'latestMs'> {
  readonly position: number
  readonly requestId: string
  /** The task's index among the tasks that share this request id. */
  readonly serial: number
  readonly references: TaskReferences
}

/** A validated task, ready to be written. */
export interface NewTask {
  readonly origin: Origin
  readonly name: Located
  readonly command: Extract<Command, { type: 'CreateTask' | 'CollectEvent' }>
  /** If true, an existing task with the same id is returned instead of causing an error. */
  readonly keepsExisting: boolean
  /** True if the task belongs to a declared job. */
  readonly isJob: boolean
  readonly warnings: readonly Warning[]
}

export function buildNewTask(
  context: TaskContext,
  given: WireTask,
  origin: Origin,
  v: Violations,
): NewTask {
  const mayBeFormer = formerIdPattern.test(given.taskId ?? '')
  // A task with an ordering or dedupe key cannot choose its id, but may get its former one back.
  const formerId = mayBeFormer && (given.orderingKey || given.dedupe) ? given.taskId : undefined
  const task = formerId === undefined ? given : { ...given, taskId: '' }
  const { path, requestId, references, nowMs, latestMs } = origin
  const namespace = checkNamespace(v, `${path}namespace`, references.namespace)
  const reservation = parseDedupe(task, namespace, { violations: v, path, nowMs })
  checkOrdered(v, path, task)
  checkChosenId(v, path, task)
  const id = task.taskId || newTaskId(context.random, task, origin, reservation)
  if (formerId !== undefined) checkFormerId(v, path, { formerId, id, reservation })
  const name = locate(context, namespace, formerId ?? id)
  const jitter = { stableKey: name.key, random: context.random }
  const { connections, payloadBytesMax } = inputRules(context, namespace)
  const input = { violations: v, path, nowMs, latestMs, jitter, connections, payloadBytesMax }
  checkReferences(context, references, input)
  const isEvent = reservation?.onConflict === 'COLLECT'
  const own = isEvent ? buildDigestTask(task, input) : task
  const definition = parseTaskDefinition(inherit(context, namespace, own), input)
  const requestHash = computeRequestHash(
    context,
    'create',
    requestId,
    requestId === '' ? 0 : hashTaskContent(task),
  )
  const plain = { type: 'CreateTask', key: name.key, definition, requestHash } as const
  const ifExists = checkIfExists(v, path, task)
  let command: NewTask['command'] = plain
  if (isEvent) {
    const { memoryMs = 0 } = chooseRequestMemory('COLLECT', requestId)
    const event = { event: task.payload ?? noBytes, countMax: task.dedupe?.maxCount ?? 0 }
    command = { ...plain, type: 'CollectEvent', reservation, memoryMs, ...event }
  } else if (reservation !== undefined) {
    command = { ...plain, reservation, ...chooseRequestMemory(reservation.onConflict, requestId) }
  } else if (ifExists === 'IF_EXISTS_REPLACE') {
    command = { ...plain, replaces: true, ...chooseRequestMemory('REPLACE', requestId) }
  } else if (mayBeFormer && task.labels?.[originalLabel] !== undefined) {
    command = { ...plain, rejoins: locate(context, namespace, task.labels[originalLabel]).key }
  }
  const isJob = task.asGiven !== undefined
  // Only a dedupe key or a replacement can change an existing task, which may be another job's.
  if (isJob && command !== plain && command.type === 'CreateTask') command = { ...command, isJob }
  if (task.target?.queue?.sqs && !isEvent && !v.any) checkSqsPayload(v, path, definition.spec)
  const warnings = v.any ? [] : newTaskWarnings(path, task, definition)
  return { origin, name, command, keepsExisting: ifExists === 'IF_EXISTS_KEEP', isJob, warnings }
}

const noBytes = new Uint8Array(0)

/** Matches the ids that we give to tasks with an ordering or dedupe key, and to copies. */
const formerIdPattern = /^(?:[od]-[0-9a-f]{26}@[0-9a-f]{32}|[\w.:~-]{1,200}@rerun-[0-9a-f]{16})$/

function checkChosenId(v: Violations, path: string, { taskId }: WireTask): void {
  const problem = taskId ? findTaskIdProblem(taskId) : undefined
  if (problem !== undefined) v.add(`${path}task_id`, problem)
}

/**
 * Checks the id of a deleted task that is being created again. The task keeps that id, because
 * applications have stored it and receivers use it as the idempotency key. It must still select the
 * shard of the task's key, as the newly generated `id` does.
 */
function checkFormerId(
  v: Violations,
  path: string,
  of: { formerId: string; id: string; reservation: Reservation | undefined },
): void {
  const [keyHash, unique] = of.id.split('@')
  const fits = unique === undefined || of.formerId.startsWith(`${keyHash}@`)
  if (fits && of.reservation?.onConflict !== 'COLLECT') return
  v.add(`${path}task_id`, 'was not made for this queue and key; leave it empty')
}

/**
 * Builds the digest task that this event creates if it is the first with its dedupe key. A digest
 * collects many events, so its payload stays empty until it is delivered.
 */
function buildDigestTask(event: WireTask, input: InputContext): WireTask {
  const { violations: v, path } = input
  const { payload = noBytes, delay, scheduleTime, contentType } = event
  checkPayload(payload, input)
  if (!isJson(payload)) v.add(`${path}payload`, 'must be JSON with COLLECT, which makes an array')
  if (!delay && !scheduleTime) {
    v.add(`${path}delay`, 'is required with COLLECT, or schedule_time: how long to collect')
  }
  return { ...event, payload: noBytes, contentType: contentType || 'application/json' }
}

function checkIfExists(v: Violations, path: string, task: WireTask): WireTask['ifExists'] {
  const { ifExists, taskId } = task
  if (!taskId && (ifExists === 'IF_EXISTS_KEEP' || ifExists === 'IF_EXISTS_REPLACE')) {
    v.add(`${path}if_exists`, 'needs a task_id; for a dedupe key there is dedupe.on_conflict')
  }
  return ifExists
}

export function collectReferences(task: WireTask, namespace: string): Required<TaskReferences> {
  return {
    namespace: task.namespace || namespace || defaultNamespace,
    queue: task.queue ?? '',
    payloadBytes: task.payload?.length ?? 0,
    secrets: listSecretReferences(task),
    connections: connectionsOf(task),
    callbackQueues: task.callbacks?.length ? listCallbackQueues(task) : undefined,
    input: readJobForm(task),
  }
}

/**
 * Hashes the fields that must match for a request to count as a retry. Policies are left out,
 * because they may be inherited from the job or the queue and change between attempts.
 */
export function hashTaskContent(task: WireTask): number {
  const given = task.asGiven ?? task
  const { payload, target, queue, priority, labels, metadata, scheduleTime, delay } = given
  return hashContent(payload, target, queue, priority, labels, metadata, scheduleTime, delay)
}

/**
 * Rejects a custom id or jitter together with an ordering key. The id must route the task to the
 * key's shard, and the due time determines the task's place in the order.
 */
function checkOrdered(v: Violations, path: string, task: WireTask): void {
  const { orderingKey, taskId, jitter } = task
  if (!orderingKey) return
  if (taskId) {
    v.add(`${path}task_id`, 'has to be empty with an ordering key: the server makes the id')
  }
  if (jitter)
    v.add(`${path}jitter`, 'has to be empty with an ordering key: it would break the order')
}

/**
 * Generates a random task id, or derives it from the request id so that a retry gets the same id.
 * With an ordering or dedupe key, the part before the `@` is the key's hash, which puts all tasks
 * with that key on one shard.
 */
function newTaskId(
  random: RandomInt,
  task: WireTask,
  origin: Origin,
  reservation?: Reservation,
): string {
  const { requestId, serial } = origin
  const { namespace } = origin.references
  const unique =
    requestId === ''
      ? drawHex(random, 16)
      : sha256Hex(`${namespace}\n${requestId}\n${serial}`).slice(0, 32)
  if (task.orderingKey) {
    return `o-${sha256Hex(`${namespace}\n${task.orderingKey}`).slice(0, 26)}@${unique}`
  }
  return reservation === undefined
    ? `t-${unique}`
    : `d-${sha256Hex(reservation.key).slice(0, 26)}@${unique}`
}

/**
 * Chooses how long the shard remembers a request that an existing task absorbed. If the shard
 * forgot it, a retry that arrives after that task has ended would create a new task.
 */
function chooseRequestMemory(
  onConflict: DedupeConflict,
  requestId: string,
): { readonly memoryMs?: number } {
  if (onConflict === 'REJECT') return {}
  // Without a request id, only the engine's own retries can repeat the request, and they come soon.
  const isShort = onConflict === 'RETURN_EXISTING' || requestId === ''
  return { memoryMs: isShort ? apiLimits.creationMemoryMs : apiLimits.requestIdMemoryMs }
}
