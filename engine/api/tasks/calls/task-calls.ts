// Helpers that read and write a task on its shard, and convert the results to API responses and
// errors.

import type { RaftGroupId } from '#base/brand'
import { type ErrorCode, SchedulerError } from '#engine/kernel/errors'
import { invalid, Violations } from '#engine/kernel/violations'
import type { Output, WireTask } from '#engine/kernel/wire-types'
import type { ReadRequest, WriteAnswer } from '#engine/leader/shard-calls'
import type { WaitReason } from '#engine/leader/reports/wait-reason'
import { formatEtag, executorName, inFlightToWire, taskToWire } from '#engine/shard/task-output'
import { type Command, idOf, type Outcome, parseOccurrenceKey, type TaskRecord } from '#machine'
import { apiLimits, statusObject, wholeMessage } from '#proto'
import type { CallContext, ServiceContext, ShardContext } from '#engine/api/request/context'
import { estimateDefinitionBytes } from '#engine/api/request/entry-size'
import { toGroupError } from '#engine/api/request/group-refusals'
import {
  type Accepted,
  type buildCommandGuards,
  commandBytes,
  deadlineOf,
  isStale,
  locate,
  type Located,
  readShard,
  buildWriteRequest,
} from '#engine/api/request/shard-calls'
import { toRichStatus } from '#engine/api/request/status'
import { checkTaskId, checkNamespace, tooMany } from '#engine/api/request/validate'
import type { TaskQuotas } from './task-quotas.ts'
import { toStepError } from '#engine/api/request/step-refusals'

/** The maximum number of attempts at an update without an etag that races with other writes. */
export const updateTriesMax = 8

export interface TaskContext extends ServiceContext {
  readonly quotas: TaskQuotas
}

export type TaskName = Pick<WireTask, 'namespace' | 'taskId'>

/** A task's record, with its shard and that shard's clock at the time of the read. */
export interface FoundTask {
  readonly task: TaskRecord
  readonly shard: number
  readonly clockMs: number
}

export type ReadTask = Located &
  FoundTask & {
    readonly hold: WaitReason | undefined
    readonly lacksMemory?: boolean | undefined
    readonly awaitsHandshake?: boolean | undefined
  }

export interface WrittenTask extends Omit<FoundTask, 'task'> {
  readonly key: string
  readonly outcome: Outcome | undefined
  readonly task: TaskRecord | undefined
}

/** Validates a task's name and finds its shard. The caller must call `v.check()`. */
export function locateTask(context: ShardContext, v: Violations, name: TaskName, at = ''): Located {
  const namespace = checkNamespace(v, `${at}namespace`, name.namespace)
  return locate(context, namespace, checkTaskId(v, `${at}task_id`, name.taskId))
}

/** Groups the ids of a batch by shard. Throws all violations. */
export function locateBatch(
  context: ShardContext,
  v: Violations,
  request: { readonly namespace: string; readonly taskIds: readonly string[] },
): { namespace: string; byShard: Map<RaftGroupId, (Located & { position: number })[]> } {
  const namespace = checkNamespace(v, 'namespace', request.namespace)
  const { taskIds } = request
  const max = apiLimits.batchCountMax
  if (taskIds.length === 0) v.add('task_ids', `is required: give 1 to ${max} ids`)
  if (taskIds.length > max) v.add('task_ids', tooMany(taskIds, max))
  else for (const [at, id] of taskIds.entries()) checkTaskId(v, `task_ids[${at}]`, id)
  v.check()
  const names = taskIds.map((id, position) => ({ position, ...locate(context, namespace, id) }))
  return { namespace, byShard: Map.groupBy(names, ({ shard }) => shard) }
}

/** Builds the result for a failed item of a batch. */
export function failedItem(taskId: string, error: unknown): Output<'BatchTaskResult'> {
  return { taskId, error: statusObject(toRichStatus(error)), task: null }
}

export async function readTask(
  context: ShardContext,
  request: TaskName & { readonly consistency?: string },
  call: CallContext,
  more?: Pick<ReadRequest, 'explains' | 'wait'>,
): Promise<ReadTask> {
  const v = new Violations()
  const name = locateTask(context, v, request)
  v.check()
  const read = { tasks: [name.key], stale: isStale(request), ...more }
  const answer = await readShard(context, name.shard, read, call)
  const { tasks, clockMs, holds, lackMemory, awaitHandshakes } = answer
  if (tasks[0] === undefined) throw notFound(name.key)
  return {
    ...name,
    task: tasks[0],
    clockMs,
    hold: holds?.[0],
    lacksMemory: lackMemory?.[0],
    awaitsHandshake: awaitHandshakes?.[0],
  }
}

export async function writeTask(
  context: ShardContext,
  name: Located,
  command: Command,
  call: CallContext,
): Promise<WrittenTask> {
  const returned = command.type === 'DeleteTask' ? [] : [name.key]
  const write = buildWriteRequest([command], estimateCommandBytes(command), returned)
  const answer = await context.router.call(name.shard, 'write', write, deadlineOf(context, call))
  return extractWrittenTask(answer, 0, name)
}

export function buildCancelCommand(
  key: string,
  guards: ReturnType<typeof buildCommandGuards>,
  reason = '',
) {
  return { type: 'CancelTask', key, ...guards, ...(reason === '' ? {} : { reason }) } as const
}

/** Builds a cancel that also ends a dead letter, for a caller who has named or selected it. */
export function buildNamedCancelCommand(
  ...cancel: Parameters<typeof buildCancelCommand>
): Extract<Command, { type: 'CancelTask' }> {
  return { ...buildCancelCommand(...cancel), endsDeadLetter: true }
}

export function estimateCommandBytes(command: Command): number {
  let bytes = commandBytes
  if ('definition' in command && command.definition) {
    bytes += estimateDefinitionBytes(command.definition)
  }
  if (command.type === 'CollectEvent') bytes += command.event.length
  if (!('children' in command)) return bytes
  for (const { key, name, definition, after } of command.children) {
    bytes += commandBytes + key.length * (1 + after.length) + name.length
    bytes += estimateDefinitionBytes(definition)
  }
  return bytes
}

export function extractWrittenTask(
  answer: WriteAnswer,
  at: number,
  { key, shard }: Located,
): WrittenTask {
  const { outcomes, tasks, clockMs } = answer
  return { key, shard, clockMs, outcome: outcomes[at], task: tasks[at] }
}

/** Builds the response of most methods that change a task. Throws if the write was refused. */
export function buildChangeReply(written: WrittenTask): Output<'CancelTaskResponse'> {
  const { outcome, task, key, shard, clockMs } = written
  const inFlightAttempt = describeInFlightAttempt(task, requireAccepted(outcome, key))
  return { task: task ? taskToWire(task, { shard, clockMs, full: false }) : null, inFlightAttempt }
}

export function foundToWire({ task, shard, clockMs }: FoundTask, full: boolean): Output<'Task'> {
  return taskToWire(task, { shard, clockMs, full })
}

/** Returns the outcome of a successful write, or throws the API error for a refused write. */
export function requireAccepted(outcome: Outcome | undefined, key: string): Accepted {
  if (outcome === undefined) throw new SchedulerError('INTERNAL', 'the shard gave no outcome')
  if (outcome.ok) return outcome
  if (outcome.stepFault !== undefined) throw toStepError(outcome.stepFault, key)
  throw toGroupError(outcome, key) ?? refusalToError(outcome, key)
}

const refusals: Readonly<Partial<Record<ErrorCode, string>>> = {
  TASK_EXISTS: 'exists already; choose another task_id',
  TASK_DELIVERED:
    'may have been delivered, and its id is the idempotency key: a receiver would take a ' +
    'replacement for a repeat; choose another task_id',
  TASK_ENDED: 'has ended and can not be changed any more',
  TASK_NOT_ENDED: 'has not ended; use force to cancel it first',
  TASK_NOT_FAILED: 'is not FAILED: only a dead letter can be retried',
  TASK_IN_FLIGHT: 'has an attempt under way; wait for its end',
  RESOURCE_BUSY: 'can not be redriven yet: too many redriven runs wait for its schedule',
  STALE_LEASE: 'has no attempt under this lease_token any more; stop working on it',
  REQUEST_REUSED: 'was asked for something else under this request_id; use a new one',
}

function refusalToError(refusal: Extract<Outcome, { ok: false }>, key: string): SchedulerError {
  const { code, version, heldBy, state } = refusal
  if (code === 'TASK_NOT_FOUND') return notFound(key)
  if (code === 'ID_RESERVED') {
    const why = "is reserved for a schedule's run, or for another task that the server has named"
    return invalid('task.task_id', `${idOf(key)} ${why}; choose another, for example with a suffix`)
  }
  if (heldBy !== undefined) {
    const message =
      `another task holds the dedupe key: ${heldBy}; the key is free when its window has ` +
      'passed or, without a window, when that task has ended'
    return new SchedulerError(code, message, { metadata: { task: heldBy, task_id: idOf(heldBy) } })
  }
  const metadata = { task: key, ...(version === 0 ? {} : { etag: formatEtag(version) }) }
  if (state !== undefined) {
    const remedy = 'choose another task_id, or set if_exists'
    const message = `task ${key} exists already, and is ${state}; ${remedy}`
    return new SchedulerError(code, message, { metadata: { ...metadata, state } })
  }
  const message =
    code === 'VERSION_MISMATCH'
      ? `was changed meanwhile: its etag is ${formatEtag(version)} now; read it and try again`
      : (refusals[code] ?? code)
  return new SchedulerError(code, `task ${key} ${message}`, { metadata })
}

export function notFound(key: string): SchedulerError {
  const why =
    parseOccurrenceKey(key) === undefined
      ? 'it never existed, or its retention has passed'
      : `if it was skipped or its retention has passed, "schedctl task explain" says what its schedule knows`
  const message = `there is no task ${key}; ${why}`
  return new SchedulerError('TASK_NOT_FOUND', message, { metadata: { task: key } })
}

/**
 * Describes the attempt that was in flight during a write, if any. The details come from the task's
 * lease or, if the write ended the attempt, from its list of attempts.
 */
export function describeInFlightAttempt(
  record: TaskRecord | undefined,
  outcome: Accepted,
): Output<'InFlightAttempt'> | null {
  const attempt = outcome.inFlightAttempt ?? 0
  if (attempt === 0) return null
  if (record?.lease?.attempt === attempt) return inFlightToWire(record)
  const ended = record?.attempts.find((a) => a.attempt === attempt)
  return wholeMessage('InFlightAttempt', {
    attemptNumber: attempt,
    executor: ended === undefined ? '' : executorName(ended.nodeId, ended.worker),
    leaseToken: String(ended?.token ?? 0),
    cancelRequested: true,
  })
}
