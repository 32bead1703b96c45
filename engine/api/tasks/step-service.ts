// Implements the methods of TaskService with which a running job stores its steps, and the one that
// shows them. A step is one command, so the steps of many jobs share each log entry.

import { defined } from '#base/assert'
import { type ErrorCode, SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import type { WireTask } from '#engine/kernel/wire-types'
import { listStepsToWire } from '#engine/shard/step-listing'
import {
  type BlameStep,
  cutText,
  findStep,
  findStepFault,
  idOf,
  keepNewestLines,
  limits,
  logBytes,
  mayStoreSteps,
  type NewChild,
  type SaveStep,
  siblingKey,
  type StepReport,
} from '#machine'
import { findDueTimeProblem } from '#proto'
import type { CallContext } from '../request/context.ts'
import { estimateDefinitionBytes } from '../request/entry-size.ts'
import { parseLogLine } from '../request/log-input.ts'
import type { Methods, RequestOf } from '../request/methods.ts'
import {
  buildWriteRequest,
  commandBytes,
  deadlineOf,
  type Located,
  readShard,
} from '../request/shard-calls.ts'
import { toStepError } from '../request/step-refusals.ts'
import { checkRequestId, required } from '../request/validate.ts'
import type { Warning } from '../request/warnings.ts'
import { buildChildren, childReferences, withJobPolicies } from './groups/group-input.ts'
import { recordForms } from './input/record-forms.ts'
import { deriveStepKey, enqueuingStepKey } from './step-keys.ts'
import { locateTask, readTask, requireAccepted, type TaskContext } from './calls/task-calls.ts'
import { resolveReferences } from './input/task-defaults.ts'
import { createTask } from './task-service.ts'
import { keyOfChild } from './groups/child-id.ts'

const nameBytesMax = 256
const errorTypeCharsMax = 128
const sleepMsMax = 3_660 * 86_400_000

/** Another task is in the way of an enqueue. Retries would not help, so the handler decides. */
const conflictCodes: readonly ErrorCode[] = ['TASK_EXISTS', 'DEDUPE_KEY_HELD', 'TASK_DELIVERED']

interface CreatedTask {
  readonly key: string
  readonly warnings: readonly Warning[]
  /** A child is not stored yet. The command that stores its step creates it. */
  readonly child?: NewChild
}

export const stepMethods: Methods<'TaskService', TaskContext> = {
  async SaveStep(context, request, call) {
    const v = new Violations()
    const { job, token } = parseStepReference(context, v, request)
    const { key } = job
    const step = request.uncaught ? undefined : parseStep(v, request, context.clock.wallMs())
    v.check()
    const command: SaveStep | BlameStep = step
      ? { type: 'SaveStep', key, token, step, child: undefined }
      : { type: 'BlameStep', key, token, name: request.name }
    await writeStep(context, job, command, call)
    return {}
  },

  async EnqueueStep(context, request, call) {
    const v = new Violations()
    const { job, token } = parseStepReference(context, v, request)
    const { name, awaitsResult, sequence } = request
    const given = required(v, 'task', request.task)
    if (given.namespace && given.namespace !== job.namespace) {
      v.add('task.namespace', `has to be empty, or that of the job: ${job.namespace}`)
    }
    v.check()
    const blank = buildBlankStep(name, context.clock.wallMs())
    const step: StepReport = awaitsResult
      ? { ...blank, kind: 'CALL', state: 'WAITING', endedAtMs: 0 }
      : { ...blank, kind: 'ENQUEUE', ...(sequence > 0 && { sequence }) }
    // An independent task is created before its step is stored, so check the step first.
    const { task } = await readTask(context, request, call)
    if (!mayStoreSteps(task, token))
      requireAccepted({ ok: false, code: 'STALE_LEASE', version: 0 }, job.key)
    const stored = findStep(task, name)
    if (stored?.kind === 'ENQUEUE' && !awaitsResult && stored.state === 'FAILED')
      throw toStoredRefusal(stored)
    if (stored?.kind === step.kind) return { taskId: idOf(stored.task), warnings: [] }
    const fault = findStepFault(task, step)
    if (fault !== undefined) throw toStepError(fault, job.key)
    const stepKey = deriveStepKey(task, name)
    const mayBeTaken = awaitsResult && (task.extra?.redriveCount ?? 0) > 0
    const seed = mayBeTaken ? await findUnusedSeed(context, job, stepKey, call) : stepKey
    const save = (report: StepReport, child?: NewChild): Promise<void> =>
      writeStep(context, job, { type: 'SaveStep', key: job.key, token, step: report, child }, call)
    const saveConflict = async (error: unknown): Promise<never> => {
      const isConflict = error instanceof SchedulerError && conflictCodes.includes(error.code)
      if (!isConflict) throw error
      const message = cutText(error.message, limits.stepErrorCharsMax)
      const failed: StepReport = { ...step, state: 'FAILED', error: message, errorType: error.code }
      await save(failed)
      throw toStoredRefusal(failed, error.metadata)
    }
    const { key, warnings, child } = awaitsResult
      ? await buildCalledChild(context, job, { task: given, name, seed }, call)
      : await createOnce(context, job, { task: given, stepKey }, call).catch(saveConflict)
    await save({ ...step, task: key }, child)
    return { taskId: idOf(key), warnings }
  },

  async GetTaskSteps(context, request, call) {
    const isFull = request.view === 'VIEW_FULL'
    const { task } = await readTask(context, request, call)
    return { steps: listStepsToWire(task, isFull) }
  },
}

/**
 * `stepError` tells the worker that the step has failed for good. A worker that does not know it
 * fails its attempt, and finds the stored failure in the next one.
 */
function toStoredRefusal(
  { error, errorType }: StepReport,
  metadata: Readonly<Record<string, string>> = {},
): SchedulerError {
  const code = errorType as ErrorCode
  return new SchedulerError(code, error, { metadata: { ...metadata, stepError: error } })
}

export function checkStepName(v: Violations, name: string): void {
  if (name === '' || Buffer.byteLength(name) > nameBytesMax || !name.isWellFormed()) {
    v.add('name', `must be 1 to ${nameBytesMax} bytes of UTF-8`)
  }
}

function parseStepReference(
  context: TaskContext,
  v: Violations,
  request: RequestOf<'SaveStep'> | RequestOf<'EnqueueStep'>,
): { readonly job: Located; readonly token: number } {
  checkRequestId(v, request.requestId)
  checkStepName(v, request.name)
  const token = Number(request.leaseToken)
  if (!Number.isSafeInteger(token) || token < 1) {
    v.add('lease_token', 'is required: the token of the assignment')
  }
  return { job: locateTask(context, v, request), token }
}

const noBytes = new Uint8Array(0)

function buildBlankStep(name: string, nowMs: number): StepReport {
  const empty = { result: noBytes, error: '', errorType: '', task: '', log: [] }
  return { ...empty, name, kind: 'RUN', state: 'COMPLETED', startedAtMs: nowMs, endedAtMs: nowMs }
}

function parseStep(v: Violations, request: RequestOf<'SaveStep'>, nowMs: number): StepReport {
  const { name, result, failure, sleep, sleepUntil, signalTimeout, signalUntil, sequence } = request
  const blank = buildBlankStep(name, nowMs)
  const [length, until] = [sleep ?? signalTimeout, sleepUntil ?? signalUntil]
  if (length || until) {
    const endedAtMs = Math.max(nowMs, timestampMs(until) ?? nowMs + (durationMs(length) ?? 0))
    const kind = sleep || sleepUntil ? 'SLEEP' : 'SIGNAL'
    const tooOld = findDueTimeProblem(timestampMs(until), nowMs)
    if (tooOld !== undefined) v.add(sleepUntil ? 'sleep_until' : 'signal_until', tooOld)
    if (!(endedAtMs <= nowMs + sleepMsMax)) {
      if (kind === 'SLEEP') v.add(sleep ? 'sleep' : 'sleep_until', 'must end within 10 years')
      else if (signalTimeout) v.add('signal_timeout', 'must be at most 10 years')
      else v.add('signal_until', 'must be within 10 years')
    }
    return { ...blank, kind, state: 'WAITING', endedAtMs }
  }
  const runMs = durationMs(request.runTime) ?? 0
  const lines = request.log.slice(-limits.stepLogLinesMax).map((line) => parseLogLine(line, nowMs))
  const run = {
    ...blank,
    startedAtMs: runMs > 0 && runMs < nowMs ? nowMs - runMs : nowMs,
    log: keepNewestLines(lines, limits.logLineCharsMax),
    ...(sequence > 0 && { sequence }),
  }
  if (failure) {
    return {
      ...run,
      state: failure.permanent ? 'FAILED' : 'RETRYING',
      error: cutText(failure.message, limits.stepErrorCharsMax).toWellFormed(),
      errorType: cutText(failure.errorType, errorTypeCharsMax).toWellFormed(),
    }
  }
  if (result === undefined)
    v.add('result', 'is required, or failure, sleep, sleep_until, signal_timeout or uncaught')
  return { ...run, result: Buffer.from(result ?? '') }
}

/** The answer carries no task, so a step's cost does not grow with the payload or earlier steps. */
async function writeStep(
  context: TaskContext,
  { shard, key }: Located,
  command: SaveStep | BlameStep,
  call: CallContext,
): Promise<void> {
  let bytes = commandBytes + key.length + nameBytesMax
  if (command.type === 'SaveStep') {
    const { step, child } = command
    if (step.result.length > limits.stepResultBytesMax) throw toStepError('RESULTS_TOO_LARGE', key)
    bytes += step.result.length + step.error.length + logBytes(step)
    if (child !== undefined) bytes += estimateDefinitionBytes(child.definition)
  }
  const write = buildWriteRequest([command], bytes)
  const { outcomes } = await context.router.call(shard, 'write', write, deadlineOf(context, call))
  requireAccepted(outcomes[0], key)
}

/** A redrive repeats a call whose child was cancelled, and the new child needs another id. */
async function findUnusedSeed(
  context: TaskContext,
  { shard, key }: Located,
  stepKey: string,
  call: CallContext,
): Promise<string> {
  for (let count = 0; ; count += 1) {
    const seed = count === 0 ? stepKey : `${stepKey} ${count}`
    const read = await readShard(context, shard, { tasks: [keyOfChild(key, 'called', seed)] }, call)
    if (read.tasks[0] === undefined) return seed
  }
}

/** Builds a child whose id follows from `seed`. */
async function buildCalledChild(
  context: TaskContext,
  parent: Located,
  { task, name, seed }: { readonly task: WireTask; readonly name: string; readonly seed: string },
  call: CallContext,
): Promise<CreatedTask> {
  const v = new Violations()
  const member = { name: seed, task, after: [], runIfFailed: false, group: null }
  const children = withJobPolicies(context, [member], parent.namespace)
  const references = childReferences(v, children, parent.namespace)
  await resolveReferences(context, references, call)
  await recordForms(context, references, call)
  const built = buildChildren(context, v, { parent, stage: 'called', children, references })
  await context.quotas.admit(references, call)
  const child = { ...defined(built.children[0], 'the child is valid'), name }
  return { key: child.key, warnings: built.warnings, child }
}

type GivenTask = NonNullable<RequestOf<'EnqueueStep'>['task']>

/**
 * Creates an independent task with the step's key as its request id. If an attempt is lost before
 * the step is stored, the next one therefore finds that task.
 */
async function createOnce(
  context: TaskContext,
  { namespace, key }: Located,
  { task: given, stepKey }: { readonly task: GivenTask; readonly stepKey: string },
  call: CallContext,
): Promise<CreatedTask> {
  const task = { ...given, namespace, metadata: { ...given.metadata, [enqueuingStepKey]: stepKey } }
  const request = { task, requestId: stepKey, validateOnly: false }
  try {
    const { taskId, warnings } = await createTask(context, request, call)
    return { key: siblingKey(key, taskId), warnings }
  } catch (error) {
    // The earlier attempt has computed another input, for example one with the time in it.
    const isRepeat = error instanceof SchedulerError && error.code === 'REQUEST_REUSED'
    const existing = isRepeat ? error.metadata['task'] : undefined
    if (existing === undefined) throw error
    return { key: existing, warnings: [] }
  }
}
