// TaskService methods that define tasks: CreateTask, BatchCreateTasks and UpdateTask.
// Each validates, writes at the shard's leader and encodes the reply.

import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { afterWrite, SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { toDuration } from '#engine/kernel/wire-time'
import type { Output, WireTask } from '#engine/kernel/wire-types'
import type { WriteRequest } from '#engine/leader/shard-calls'
import { readPayloadLength } from '#engine/shard/codec/spec-parts'
import { taskToWire } from '#engine/shard/task-output'
import { idOf, buildInitialTask, type TaskDefinition, type TaskRecord } from '#machine'
import { apiLimits } from '#proto'
import type { CallContext } from '../request/context.ts'
import { splitBySize } from '../request/entry-size.ts'
import type { Methods, RequestOf } from '../request/methods.ts'
import {
  deadlineOf,
  buildCommandGuards,
  isRefused,
  parseEtag,
  readShard,
  buildWriteRequest,
} from '../request/shard-calls.ts'
import { checkRequestId, required, tooMany } from '../request/validate.ts'
import { dedupeWarnings, type Warning } from '../request/warnings.ts'
import { assertSameJob, withJobFallbacks, withJobPolicy } from './input/job-policy.ts'
import { buildNewTask, type NewTask, collectReferences } from './input/new-task.ts'
import { findAdditions } from './input/task-additions.ts'
import {
  requireAccepted,
  estimateCommandBytes,
  buildChangeReply,
  failedItem,
  foundToWire,
  locateTask,
  readTask,
  type TaskContext,
  updateTriesMax,
  writeTask,
} from './calls/task-calls.ts'
import { warnOfDroppedSignals, warnOfReplacedSignals } from './calls/signal-warnings.ts'
import { isPostponement, refuseHeldSignals } from './calls/held-signals.ts'
import {
  assertNotDraining,
  checkReferences,
  inherit,
  inputRules,
  resolveReferences,
  resolveSecrets,
  type TaskReferences,
  listCallbackQueues,
  resolveCallbackQueues,
} from './input/task-defaults.ts'
import { recordForms } from './input/record-forms.ts'
import { readRequestTime } from './input/task-input.ts'
import { mergeTask } from './input/task-merge.ts'
import { buildUsedKeyWarning, listContentWarnings } from './input/content-warnings.ts'
import { checkSqsPayload } from './input/sqs-payload.ts'
import { taskWarnings } from './input/task-warnings.ts'
import { addedSecrets } from './input/webhook-references.ts'

/** A batch that exceeds a quota is checked for retried tasks only if it is at most this large. */
const retryCheckBatchMax = 100

interface Creations {
  readonly shard: RaftGroupId
  readonly tasks: readonly NewTask[]
  readonly returnTasks: boolean
  /** Called with the time that the shard's leader asks the producer to wait for these tasks. */
  readonly onThrottle?: (ms: number) => void
  /** Called with the warnings that follow from what the shard has done. */
  readonly onWarnings: (warnings: readonly Warning[]) => void
}

/** The created task, the existing task with the same dedupe key, or the reason for a refusal. */
type Result =
  (Output<'BatchCreateTasksResult'> & { readonly deleted: boolean }) | { readonly error: unknown }

/** Serves CreateTask. It also returns the task's id, which is known even if the task is gone. */
export async function createTask(
  context: TaskContext,
  request: RequestOf<'CreateTask'>,
  call: CallContext,
): Promise<Output<'CreateTaskResponse'> & { readonly taskId: string }> {
  const v = new Violations()
  const requestId = checkRequestId(v, request.requestId)
  const task = withJobPolicy(context.view, '', required(v, 'task', request.task))
  const references = collectReferences(task, '')
  const moment = readRequestTime(context)
  await resolveReferences(context, [references], call)
  if (references.input && !request.validateOnly) await recordForms(context, [references], call)
  const origin = { position: 0, serial: 0, path: 'task.', requestId, references, ...moment }
  const created = buildNewTask(context, task, origin, v)
  v.check()
  const warnings = [...created.warnings]
  const onWarnings = (more: readonly Warning[]): void => void warnings.push(...more)
  if (request.validateOnly)
    return { taskId: '', task: null, existing: false, deleted: false, warnings }
  await admit(context, [created], call)
  const write = { shard: created.name.shard, tasks: [created], returnTasks: true, onWarnings }
  const result = defined((await create(context, write, call))[0], 'the task has a result')
  if (!('task' in result)) throw result.error
  const { taskId, task: shown, existing, deleted } = result
  if (!shown?.contentInDoubt) return { taskId, task: shown, existing, deleted, warnings }
  const doubt = buildUsedKeyWarning('task.payload', shown.taskId)
  return { taskId, task: shown, existing, deleted, warnings: [...warnings, doubt] }
}

export const taskWriteMethods: Methods<'TaskService', TaskContext> = {
  async CreateTask(context, request, call) {
    const { task, existing, deleted, warnings } = await createTask(context, request, call)
    return { task, existing, deleted, warnings }
  },

  async BatchCreateTasks(context, request, call) {
    const v = new Violations()
    const batchId = checkRequestId(v, request.requestId)
    const { requestIds: ids, returnTasks } = request
    const tasks = request.tasks.map((task) => withJobPolicy(context.view, request.namespace, task))
    const { batchCountMax } = apiLimits
    if (tasks.length === 0) v.add('tasks', 'is required: give 1 to 1,000 tasks')
    if (tasks.length > batchCountMax) v.add('tasks', tooMany(tasks, batchCountMax))
    if (ids.length > 0 && ids.length !== tasks.length) {
      v.add(
        'request_ids',
        `has ${ids.length} for ${tasks.length} tasks: give one for each, or none`,
      )
    }
    v.check()
    const allReferences = tasks.map((task) => collectReferences(task, request.namespace))
    await resolveReferences(context, allReferences, call)
    if (allReferences.some(({ input }) => input)) await recordForms(context, allReferences, call)
    const results = Array.from<Output<'BatchCreateTasksResult'>>({ length: tasks.length })
    const valid: NewTask[] = []
    const { nowMs, latestMs } = readRequestTime(context)
    for (const [position, references] of allReferences.entries()) {
      const task = defined(tasks[position], 'references are those of a task')
      const own = new Violations()
      const ownId = checkRequestId(own, ids[position], `request_ids[${position}]`)
      const requestId = ownId || batchId
      const serial = ownId === '' ? position : 0
      const path = `tasks[${position}].`
      const origin = { position, serial, path, requestId, references, nowMs, latestMs }
      const created = buildNewTask(context, task, origin, own)
      if (own.any) results[position] = buildFailedResult(task.taskId ?? '', own.toError())
      else valid.push(created)
    }
    await admit(context, valid, call)
    const byShard = Map.groupBy(valid, ({ name }) => name.shard)
    let throttleMs = context.quotas.adviseWaitMs(valid.map(({ origin }) => origin.references))
    const onThrottle = (ms: number): void => {
      throttleMs += ms
    }
    const warnings = valid.flatMap((one) => one.warnings)
    const onWarnings = (more: readonly Warning[]): void => void warnings.push(...more)
    const writes = [...byShard].map(async ([shard, group]) => {
      const creations = { shard, tasks: group, returnTasks, onThrottle, onWarnings }
      const written = await createInParts(context, creations, call)
      for (const [at, { origin, name }] of group.entries()) {
        const result = defined(written[at], 'each task has a result')
        results[origin.position] =
          'task' in result ? result : buildFailedResult(name.id, result.error)
      }
    })
    await Promise.all(writes)
    const succeededCount = results.filter(({ error }) => error === null).length
    return {
      results,
      succeededCount,
      warnings: dedupeWarnings(warnings),
      throttleTime: throttleMs < 1 ? null : toDuration(Math.round(throttleMs)),
    }
  },

  async UpdateTask(context, request, call) {
    const v = new Violations()
    const { requestHash } = buildCommandGuards(context, v, 'update', request)
    const changes: WireTask = request.task ?? {}
    const name = locateTask(context, v, changes, 'task.')
    const etag = parseEtag(v, 'task.etag', changes.etag)
    v.check()
    const { namespace, key } = name
    const to = collectReferences(changes, namespace)
    // A task that moves to another queue is checked like one that is created there.
    if (to.queue !== '' || to.connections.length > 0) {
      await resolveReferences(context, [to], call)
      checkReferences(context, { namespace, queue: to.queue }, { violations: v, path: 'task.' })
      v.check()
    }
    const renewsKey = request.newIdempotencyKey || undefined
    if (!request.validateOnly) context.quotas.admitChanges(namespace)
    for (let attempt = 1; ; attempt += 1) {
      const read = await readTask(context, changes, call)
      const current = read.task.definition
      const payloadBytes = readPayloadLength(current.spec)
      const before = foundToWire(read, true)
      const definition = mergeTask(before, {
        current,
        changes,
        mask: request.updateMask?.paths ?? [],
        mayBeEmpty: request.newIdempotencyKey,
        jitter: { stableKey: key, random: context.random },
        inherit: (task) =>
          inherit(context, namespace, withJobFallbacks(context.view, namespace, task)),
        ...readRequestTime(context),
        ...inputRules(context, namespace, payloadBytes),
      })
      if (to.secrets.length > 0 || to.callbackQueues?.some(Boolean)) {
        // Look at the merged task, because the mask may leave out a secret that the request names.
        const after = foundToWire({ ...read, task: { ...read.task, definition } }, true)
        const added = { namespace, secrets: addedSecrets(after, before) }
        const at = { violations: v, path: 'task.' }
        await resolveSecrets(context, added, at, call)
        const callbackQueues = listCallbackQueues(after, before)
        await resolveCallbackQueues(context, { namespace, callbackQueues }, at, call)
        v.check()
      }
      const { queue, spec } = definition
      if (queue !== current.queue) assertNotDraining(context, [{ namespace, queue }])
      const warnings = taskWarnings('task.', changes, definition)
      const { cause, collected } = read.task.extra ?? {}
      if ((cause ?? collected) === undefined) checkSqsPayload(v, 'task.', spec, current.spec)
      v.check()
      if (renewsKey) warnings.push(...warnOfDroppedSignals('new_idempotency_key', read.task))
      const [{ fireAtMs }, nowMs] = [definition, context.clock.wallMs()]
      // A new key drops the job's steps, and with them its waits.
      if (fireAtMs !== current.fireAtMs && isPostponement(fireAtMs, nowMs) && !renewsKey)
        refuseHeldSignals(changes.delay ? 'task.delay' : 'task.schedule_time', read.task, nowMs)
      if (request.validateOnly) return { task: null, inFlightAttempt: null, warnings }
      await context.quotas.admitPayload(namespace, readPayloadLength(spec) - payloadBytes, call)
      const expectedVersion = etag ?? read.task.version
      const command = { type: 'UpdateTask', key, expectedVersion, definition, requestHash } as const
      const written = await writeTask(context, name, { ...command, renewsKey }, call)
      warnings.push(...listContentWarnings('task.payload', written.task))
      const lostRace = isRefused(written.outcome, 'VERSION_MISMATCH') && etag === undefined
      if (!lostRace || attempt >= updateTriesMax) return { ...buildChangeReply(written), warnings }
    }
  },
}

/**
 * Throws if a draining queue or a quota refuses the tasks. A task that already exists is exempt,
 * because its request is a retry after a lost response and creates nothing. A duplicate of a dedupe
 * key does not count as a new task either.
 */
async function admit(context: TaskContext, tasks: NewTask[], call: CallContext): Promise<void> {
  const admitAll = (references: readonly TaskReferences[], bytes?: number): Promise<void> => {
    assertNotDraining(context, references)
    return context.quotas.admit(references, call, bytes)
  }
  try {
    const references = tasks.map(({ origin }) => origin.references)
    const bytes = tasks.reduce((sum, { command }) => sum + estimateCommandBytes(command), 0)
    await admitAll(references, bytes)
  } catch (error) {
    const code = error instanceof SchedulerError ? error.code : undefined
    const isClosed = code === 'OVERLOADED' || code === 'QUEUE_DRAINING'
    if (!isClosed || tasks.length > retryCheckBatchMax) throw error
    const fresh = await findAdditions(context, tasks, call)
    if (fresh.filter(({ isDuplicate }) => !isDuplicate).length === tasks.length) throw error
    await admitAll(fresh)
  }
}

/** Writes the tasks of one shard, in several log entries if they are very large. */
async function createInParts(
  context: TaskContext,
  creations: Creations,
  call: CallContext,
): Promise<Result[]> {
  const results: Result[] = []
  const estimateBytes = ({ command }: NewTask): number => estimateCommandBytes(command)
  for (const tasks of splitBySize(creations.tasks, apiLimits.requestBytesMax, estimateBytes)) {
    const failAll = (error: unknown): Result[] => tasks.map(() => ({ error }))
    results.push(...(await create(context, { ...creations, tasks }, call).catch(failAll)))
  }
  return results
}

/** Writes the tasks of one shard in one call. Rejects if that call fails as a whole. */
async function create(
  context: TaskContext,
  { shard, tasks, returnTasks, onThrottle, onWarnings }: Creations,
  call: CallContext,
): Promise<Result[]> {
  const write = buildCreateRequest(tasks, returnTasks)
  const answer = await context.router.call(shard, 'write', write, deadlineOf(context, call))
  onThrottle?.(tasks.length * (answer.throttleMsPerTask ?? 0))
  const results: Result[] = []
  for (const [at, task] of tasks.entries()) {
    const { name } = task
    try {
      const outcome = answer.outcomes[at]
      if (outcome?.ok === false) assertSameJob(context.view, task, outcome)
      const isKept = task.keepsExisting && isRefused(outcome, 'TASK_EXISTS')
      const { existingTask: holder, repeated } = isKept ? kept : requireAccepted(outcome, name.key)
      if (outcome?.ok && outcome.signalledTask !== undefined)
        onWarnings(warnOfReplacedSignals(`${task.origin.path}task_id`, outcome.signalledTask))
      const existing = repeated || holder !== undefined
      const taskId = holder === undefined ? name.id : idOf(holder)
      if (!returnTasks) {
        results.push({ taskId, task: null, existing, deleted: false, error: null })
        continue
      }
      // The write returns only the record under the new task's key. If an existing task holds the
      // dedupe key, that task has to be read separately.
      const read =
        holder === undefined
          ? undefined
          : await afterWrite(readShard(context, shard, { tasks: [holder] }, call))
      const record = read === undefined ? answer.tasks[at] : read.tasks[0]
      const shown =
        record ??
        rebuildCreatedTask(holder ?? name.key, task.command.definition, context.clock.wallMs())
      const wire = taskToWire(shown, { shard, clockMs: (read ?? answer).clockMs, full: false })
      results.push({ taskId, task: wire, existing, deleted: record === undefined, error: null })
    } catch (error) {
      results.push({ error })
    }
  }
  return results
}

const kept = { existingTask: undefined, repeated: true } as const

function buildCreateRequest(tasks: readonly NewTask[], returnTasks: boolean): WriteRequest {
  const commands = tasks.map(({ command }) => command)
  let bytes = 0
  for (const command of commands) bytes += command.key.length + estimateCommandBytes(command)
  return buildWriteRequest(commands, bytes, returnTasks ? commands.map(({ key }) => key) : [])
}

/** Rebuilds a task as it was at creation, to answer a retry that arrives after its deletion. */
function rebuildCreatedTask(key: string, definition: TaskDefinition, atMs: number): TaskRecord {
  return buildInitialTask({ key, definition, requests: [], origin: undefined }, { number: 0, atMs })
}

function buildFailedResult(taskId: string, error: unknown): Output<'BatchCreateTasksResult'> {
  return { ...failedItem(taskId, error), existing: false }
}
