// Turns one task of a request into its id and the command that creates it.

import { drawHex, type RandomInt } from '#base/prng'
import { defaultNamespace } from '#engine/kernel/default-names'
import { contentBits } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import type { WireTask } from '#engine/kernel/wire-types'
import type { Command, DedupeConflict, Reservation } from '#machine'
import { apiLimits, namePatterns } from '#proto'
import { hashOf, locate, type Located } from '../request/shard-calls.ts'
import { checkNamespace, checkPayload, type InputContext } from '../request/validate.ts'
import type { Warning } from '../request/warnings.ts'
import { connectionsOf } from './message-input.ts'
import type { TaskContext } from './task-calls.ts'
import { checkReferences, inherit, inputRules, type TaskReferences } from './task-defaults.ts'
import { digestOf, reservationOf } from './task-extras.ts'
import { definitionOf, isJson } from './task-input.ts'
import { taskWarnings } from './task-warnings.ts'
import { secretsOf } from './webhook-references.ts'

/** Where in a request a task is. */
interface Origin extends Pick<InputContext, 'path' | 'nowMs' | 'latestMs'> {
  readonly position: number
  readonly requestId: string
  /** Its number among the tasks that share the request id. */
  readonly serial: number
  readonly references: TaskReferences
}

/** A validated task, ready to be written. */
export interface NewTask {
  readonly origin: Origin
  readonly name: Located
  readonly command: Extract<Command, { type: 'CreateTask' | 'CollectEvent' }>
  /** A task that has the id already is the answer. */
  readonly keepsExisting: boolean
  readonly warnings: readonly Warning[]
}

export function newTask(
  context: TaskContext,
  task: WireTask,
  origin: Origin,
  v: Violations,
): NewTask {
  const { path, requestId, references, nowMs, latestMs } = origin
  const namespace = checkNamespace(v, `${path}namespace`, references.namespace)
  const reservation = reservationOf(task, namespace, { violations: v, path, nowMs })
  checkOrdered(v, path, task)
  if (task.taskId && !namePatterns.taskId.test(task.taskId)) {
    v.add(`${path}task_id`, 'must be 1 to 200 of [A-Za-z0-9_.:~-]')
  }
  const id = task.taskId || newTaskId(context.random, task, origin, reservation)
  const name = locate(context, namespace, id)
  const jitter = { stableKey: name.key, random: context.random }
  const { connections, payloadBytesMax } = inputRules(context, namespace)
  const input = { violations: v, path, nowMs, latestMs, jitter, connections, payloadBytesMax }
  checkReferences(context, references, input)
  const isEvent = reservation?.onConflict === 'COLLECT'
  const own = isEvent ? digestFor(task, input) : task
  const definition = definitionOf(inherit(context, namespace, own), input)
  const requestHash = hashOf(context, 'create', requestId, requestId === '' ? 0 : contentOf(task))
  const plain = { type: 'CreateTask', key: name.key, definition, requestHash } as const
  const ifExists = ifExistsOf(v, path, task)
  let command: NewTask['command'] = plain
  if (isEvent) {
    const { memoryMs = 0 } = memoryOf('COLLECT', requestId)
    const event = { event: task.payload ?? noBytes, countMax: task.dedupe?.maxCount ?? 0 }
    command = { ...plain, type: 'CollectEvent', reservation, memoryMs, ...event }
  } else if (reservation !== undefined) {
    command = { ...plain, reservation, ...memoryOf(reservation.onConflict, requestId) }
  } else if (ifExists === 'IF_EXISTS_REPLACE') {
    command = { ...plain, replaces: true, ...memoryOf('REPLACE', requestId) }
  }
  const warnings = v.any ? [] : taskWarnings(path, task, definition)
  return { origin, name, command, keepsExisting: ifExists === 'IF_EXISTS_KEEP', warnings }
}

const noBytes = new Uint8Array(0)

/** The task that an event begins if it is the first. Its payload is made when it is sent. */
function digestFor(event: WireTask, input: InputContext): WireTask {
  const { violations: v, path } = input
  const { payload = noBytes, delay, scheduleTime, contentType } = event
  checkPayload(payload, input)
  if (!isJson(payload)) v.add(`${path}payload`, 'must be JSON with COLLECT, which makes an array')
  if (!delay && !scheduleTime) {
    v.add(`${path}delay`, 'is required with COLLECT, or schedule_time: how long to collect')
  }
  return { ...event, payload: noBytes, contentType: contentType || 'application/json' }
}

function ifExistsOf(v: Violations, path: string, task: WireTask): WireTask['ifExists'] {
  const { ifExists, taskId } = task
  if (!taskId && (ifExists === 'IF_EXISTS_KEEP' || ifExists === 'IF_EXISTS_REPLACE')) {
    v.add(`${path}if_exists`, 'needs a task_id; for a dedupe key there is dedupe.on_conflict')
  }
  return ifExists
}

export function referencesOf(task: WireTask, namespace: string): Required<TaskReferences> {
  return {
    namespace: task.namespace || namespace || defaultNamespace,
    queue: task.queue ?? '',
    payloadBytes: task.payload?.length ?? 0,
    secrets: secretsOf(task),
    connections: connectionsOf(task),
  }
}

/** The content that identifies a retry. It omits policies, which may be inherited and change. */
export function contentOf(task: WireTask): number {
  const { payload, target, queue, priority, labels, metadata, scheduleTime, delay } = task
  return contentBits(payload, target, queue, priority, labels, metadata, scheduleTime, delay)
}

/** An ordered task's id selects the key's shard, and its time is its position in the order. */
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
 * Random, or derived from the request id so that a retry gets the same one. With an ordering or
 * dedupe key, the part before the `@` is the key's hash, which puts all its tasks on one shard.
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
      : digestOf(`${namespace}\n${requestId}\n${serial}`).slice(0, 32)
  if (task.orderingKey) {
    return `o-${digestOf(`${namespace}\n${task.orderingKey}`).slice(0, 26)}@${unique}`
  }
  return reservation === undefined
    ? `t-${unique}`
    : `d-${digestOf(reservation.key).slice(0, 26)}@${unique}`
}

/** Asks for an idempotency record, so that a retry after the holder has ended creates no task. */
function memoryOf(onConflict: DedupeConflict, requestId: string): { readonly memoryMs?: number } {
  if (onConflict === 'REJECT') return {}
  // Without a request id only the engine itself repeats it.
  const isShort = onConflict === 'RETURN_EXISTING' || requestId === ''
  return { memoryMs: isShort ? apiLimits.creationMemoryMs : apiLimits.requestIdMemoryMs }
}
