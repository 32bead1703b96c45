// Validates a submitted schedule and its policies, fills in the defaults, and converts it to the
// stored form. tasks/task-input.ts parses the task template, and schedule/spec.ts the times.

import { clampToMinimumRetention, resolveRetentions } from '#engine/catalog/retention'
import { defaultQueue } from '#engine/kernel/default-names'
import type { FieldViolation } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { durationMs, toDuration, type WireTimestamp } from '#engine/kernel/wire-time'
import type { WireTask } from '#engine/kernel/wire-types'
import { validateNewDefinition, SpecError } from '#engine/schedule/index'
import { compileScheduleTimes, type ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import {
  decodeSchedule,
  retainedLocalDays,
  type ScheduleMessage,
  type StoredSchedule,
} from '#engine/shard/codec/schedule-spec'
import { decodeSpec, encodeSpec } from '#engine/shard/codec/task-spec'
import type { ScheduleCallback, SchedulePolicy, ScheduleRecord, TaskDefinition } from '#machine'
import { apiLimits, type MessageOutputs, wholeMessage } from '#proto'
import type { CallContext } from '../request/context.ts'
import { changeableFields } from '../request/field-mask.ts'
import { checkLabels, checkMetadata } from '../request/label-input.ts'
import {
  checkDuration,
  checkRange,
  checkRetention,
  checkText,
  type FieldPath,
} from '../request/policy-input.ts'
import { refresh } from '../request/resource-calls.ts'
import { capRetryAgeAtNextRun } from '../request/retry-input.ts'
import { type Located } from '../request/shard-calls.ts'
import { type InputContext, tooMany } from '../request/validate.ts'
import type { Warning } from '../request/warnings.ts'
import { withJobPolicy } from '../tasks/input/job-policy.ts'
import { disputeWarnings } from '../tasks/input/ambiguous-jobs.ts'
import { connectionsOf } from '../tasks/input/message-input.ts'
import { readJobForm, recordForms } from '../tasks/input/record-forms.ts'
import {
  checkReferences,
  inherit,
  inputRules,
  resolveReferences,
  resolveSecrets,
  listCallbackQueues,
  resolveCallbackQueues,
} from '../tasks/input/task-defaults.ts'
import { jitterRange } from '../tasks/input/task-extras.ts'
import { parseCallbacks, parseTaskDefinition, scheduleEvents } from '../tasks/input/task-input.ts'
import { addedSecrets } from '../tasks/input/webhook-references.ts'
import { resolveCatchup } from './catchup-bounds.ts'
import { chooseAnchorMs } from './schedule-anchor.ts'
import type { ScheduleContext } from './schedule-calls.ts'
import type { QueueDefault } from './lost-runs.ts'
import { toSubmittedSchedule } from './schedule-output.ts'
import { describeZoneAbbreviation } from './schedule-warnings.ts'

export interface CheckedSchedule {
  readonly stored: StoredSchedule
  readonly template: TaskDefinition
  readonly skippedSpec: Uint8Array
  readonly policy: SchedulePolicy
  readonly times: ScheduleTimes
  readonly jobWarnings: readonly Warning[]
  /** The catch-up policy without its defaults, which depend on the schedule that exists. */
  readonly givenCatchup: ScheduleMessage['catchup']
  /** The settings that the schedule leaves to its queue. */
  readonly inherited: readonly QueueDefault[]
}

interface Subject extends Located {
  readonly nowMs: number
  /** The stored schedule, if this is an update. */
  readonly before?: ScheduleRecord
  /** The defaults that stay as `before` has copied them, whatever its queue says now. */
  readonly kept?: readonly QueueDefault[]
}

const noBytes = new Uint8Array(0)
const path = 'schedule.'
const templatePath = `${path}task_template.`

/** Validates a schedule, and throws one error with all violations. */
export async function checkSchedule(
  context: ScheduleContext,
  subject: Subject,
  given: ScheduleMessage,
  call: CallContext,
): Promise<CheckedSchedule> {
  const { namespace, key, nowMs, before } = subject
  // Whatever an update leaves unchanged was accepted before, and stays valid.
  const known = before && toSubmittedSchedule(before)
  const { message, own } = resolveJob(context, namespace, withDefaults(given, before))
  const references = {
    namespace,
    queue: message.taskTemplate?.queue || defaultQueue,
    callbackQueues: listCallbackQueues(own, known?.taskTemplate),
    connections: [own, { callbacks: message.callbacks }].flatMap(connectionsOf),
    secrets: call.isApplied === true ? [] : addedSecrets(own, known?.taskTemplate),
  }
  await resolveReferences(context, [references], call)
  // An update may carry the stored form, and its caller is then not the form's producer.
  if (before === undefined && call.isApplied !== true)
    await recordForms(context, [{ namespace, input: readJobForm(own) }], call)
  if (missingCalendars(context, namespace, message).length > 0) await refresh(context, call)

  const v = new Violations()
  const rules = inputRules(context, namespace, known?.taskTemplate?.payload.length)
  const input = { violations: v, path, nowMs, ...rules }
  const secrets =
    call.isApplied === true ? [] : addedSecrets({ callbacks: message.callbacks }, known)
  await resolveSecrets(context, { namespace, secrets }, input, call)
  const callbackQueues = listCallbackQueues(message, known)
  await resolveCallbackQueues(context, { namespace, callbackQueues }, input, call)
  checkFields(message, input)
  checkPolicies(message, v)
  checkCalendars(context, v, namespace, message)
  checkReferences(context, references, { violations: v, path: templatePath })
  const { jitter: inherited, ...task } = keepDefaults(inherit(context, namespace, own), subject)
  const template = parseTaskDefinition(task, { ...input, path: templatePath })
  const callbacks = parseScheduleCallbacks(message, task, input)
  const jitter = message.jitter ?? inherited
  checkDuration({ v, field: `${path}jitter.max` }, jitter?.max, jitterRange)
  const old = before && decodeSchedule(before.spec)
  const unchangedDays = old && retainedLocalDays(old, given.spec)
  const stored: StoredSchedule = {
    message: withoutPayload(message),
    anchorMs: chooseAnchorMs(context, message.spec, nowMs, old) ?? before?.createdAtMs ?? nowMs,
    jitter: {
      maxMs: Math.max(0, durationMs(jitter?.max) ?? 0),
      isRandom: jitter?.mode === 'JITTER_MODE_RANDOM',
    },
    // A schedule that counts days of 24 hours keeps doing so until its intervals change.
    localDays: unchangedDays ?? true,
  }
  const compiled = compile(context, { v, field: `${path}spec` }, { key, stored }, known?.spec)
  const times = { ...compiled, evaluator: compiled.evaluator.withPins(before?.life?.pinnedDays) }
  const content = decodeSpec(template.spec)
  const holdsUp = message.overlapPolicy !== 'OVERLAP_POLICY_ALLOW_ALL'
  const nextMs = (): number[] => times.evaluator.preview(nowMs, apiLimits.nextTimesCount)
  const isOpen = holdsUp && !task.retryPolicy?.maxAge && template.retry.maxAttempts === 0
  const retry = isOpen ? capRetryAgeAtNextRun(template.retry, nextMs()) : template.retry
  return {
    stored,
    template: { ...template, fireAtMs: 0, retry },
    skippedSpec: encodeSpec({ ...content, payload: noBytes, metadata: {} }),
    policy: {
      ...buildSchedulePolicy(stored.message, callbacks, times.evaluator.followsRuns),
      ...(isOpen && { retriesUntilNextRun: true }),
    },
    times,
    jobWarnings: disputeWarnings(templatePath, own),
    givenCatchup: given.catchup,
    inherited: listInherited(message.jitter, own.startDeadline),
  }
}

export function listInherited(jitter: unknown, startDeadline: unknown): QueueDefault[] {
  const inherited: QueueDefault[] = []
  if (!jitter) inherited.push('jitter')
  if (!startDeadline) inherited.push('startDeadline')
  return inherited
}

function keepDefaults(task: WireTask, { before, kept = [] }: Subject): WireTask {
  if (before === undefined || kept.length === 0) return task
  const { maxMs, isRandom } = decodeSchedule(before.spec).jitter
  const { startDeadlineMs } = before.template
  const mode = isRandom ? 'JITTER_MODE_RANDOM' : 'JITTER_MODE_STABLE'
  const startDeadline = startDeadlineMs === 0 ? null : toDuration(startDeadlineMs)
  return {
    ...task,
    ...(kept.includes('jitter') && { jitter: maxMs ? { max: toDuration(maxMs), mode } : null }),
    ...(kept.includes('startDeadline') && { startDeadline }),
  }
}

/**
 * Builds the task that the schedule's runs start from, with the policy of their job. The stored
 * message keeps what the client has set, and gains the job's queue, by which it is listed. It
 * gains the priority with it. At the next update, a queue with priority 0 would look like a choice.
 */
function resolveJob(
  { view }: ScheduleContext,
  namespace: string,
  message: ScheduleMessage,
): { readonly message: ScheduleMessage; readonly own: WireTask } {
  const own = withJobPolicy(view, namespace, templateToTask(message))
  const { taskTemplate } = message
  const { queue = '', priority = 0 } = own
  if (taskTemplate?.queue !== '' || queue === '' || queue === defaultQueue) return { message, own }
  return { message: { ...message, taskTemplate: { ...taskTemplate, queue, priority } }, own }
}

/**
 * Strips the payload from the message, because the template's task definition already stores it.
 */
function withoutPayload(message: ScheduleMessage): ScheduleMessage {
  const { taskTemplate } = message
  const template = taskTemplate === null ? null : { ...taskTemplate, payload: Buffer.alloc(0) }
  return { ...message, taskTemplate: template, initialPauseReason: '' }
}

let definedFields: readonly (keyof ScheduleMessage)[] | undefined

/** Drops the output-only fields and fills in the defaults. */
function withDefaults(given: ScheduleMessage, before?: ScheduleRecord): ScheduleMessage {
  const { overlapPolicy, catchup, spec, initialPauseReason } = given
  const defined: Record<keyof ScheduleMessage, unknown> = wholeMessage('Schedule')
  definedFields ??= changeableFields('Schedule') as (keyof ScheduleMessage)[]
  for (const field of definedFields) defined[field] = given[field]
  return {
    ...(defined as ScheduleMessage),
    initialPauseReason,
    // The defaults are SKIP for overlap and ONCE for catch-up, so that neither slow runs nor an
    // outage cause a burst of runs.
    overlapPolicy: overlapPolicy.endsWith('_UNSPECIFIED') ? 'OVERLAP_POLICY_SKIP' : overlapPolicy,
    maxConcurrentRuns: given.maxConcurrentRuns || 1,
    bufferLimit: given.bufferLimit || apiLimits.bufferLimitDefault,
    catchup: resolveCatchup(catchup, before),
    spec: spec === null ? null : { ...spec, timeZone: spec.timeZone || 'UTC' },
  }
}

function checkFields(message: ScheduleMessage, context: InputContext): void {
  const { violations: v } = context
  const text = (field: string): FieldPath => ({ v, field: path + field })
  checkText(text('description'), message.description, apiLimits.descriptionCharsMax)
  checkText(text('initial_pause_reason'), message.initialPauseReason, apiLimits.reasonCharsMax)
  checkLabels(message.labels, context)
  checkMetadata(message.metadata, context)
  if (message.spec === null) v.add(`${path}spec`, 'is required: say when it is to run')
  if (message.taskTemplate === null) {
    v.add(`${path}task_template`, 'is required: say what it is to run')
  }
}

/** The highest threshold of consecutive failures for a pause policy or a callback. */
const failuresInRowMax = 1_000
/** The maximum of `resume_after` and `delete_after`. */
const daysMsMax = 366 * 86_400_000

function checkPolicies(message: ScheduleMessage, v: Violations): void {
  const count = (name: string, value: number | string | undefined, min: number, max: number) =>
    checkRange({ v, field: path + name }, value, { min, max })
  const span = (name: string, value: WireTimestamp | null | undefined, min: number, max: number) =>
    checkDuration({ v, field: path + name }, value, { min, max })
  const { catchup, pausePolicy, completion, retention } = message
  const { catchupWindowMsMin, catchupWindowMsMax, misfireGraceMsMin, misfireGraceMsMax } = apiLimits
  const failures = pausePolicy?.afterConsecutiveFailures
  count('max_concurrent_runs', message.maxConcurrentRuns, 1, apiLimits.concurrentRunsMax)
  count('buffer_limit', message.bufferLimit, 1, apiLimits.bufferLimitMax)
  count('max_runs', message.maxRuns, 0, Number.MAX_SAFE_INTEGER)
  span('catchup.window', catchup?.window, catchupWindowMsMin, catchupWindowMsMax)
  count('catchup.max_catchup_runs', catchup?.maxCatchupRuns, 1, apiLimits.catchupRunsMax)
  span('catchup.misfire_grace', catchup?.misfireGrace, misfireGraceMsMin, misfireGraceMsMax)
  count('pause_policy.after_consecutive_failures', failures, 0, failuresInRowMax)
  span('pause_policy.resume_after', pausePolicy?.resumeAfter, 1_000, daysMsMax)
  span('completion.delete_after', completion?.deleteAfter, 0, daysMsMax)
  checkRetention({ v, field: `${path}retention` }, retention)
}

function missingCalendars(
  { sources }: ScheduleContext,
  namespace: string,
  { spec }: ScheduleMessage,
): { readonly id: string; readonly position: number }[] {
  const uses = (spec?.calendars ?? []).map(({ calendarId: id }, position) => ({ id, position }))
  return uses.filter(({ id }) => sources.calendars.calendar(namespace, id) === undefined)
}

function checkCalendars(
  context: ScheduleContext,
  v: Violations,
  namespace: string,
  message: ScheduleMessage,
): void {
  for (const { id, position } of missingCalendars(context, namespace, message)) {
    const field = `${path}spec.calendars[${position}].calendar_id`
    v.add(field, `there is no calendar "${id}" in namespace ${namespace}; create it first`)
  }
}

/** Converts the task template to a task, adding the schedule's labels and retention. */
function templateToTask({ taskTemplate, labels, retention }: ScheduleMessage): WireTask {
  return {
    ...taskTemplate,
    labels: { ...labels, ...taskTemplate?.labels },
    retention: clampToMinimumRetention(retention?.maxAge),
    inheritedRetentions: resolveRetentions([], { deadLetters: null, policies: [retention] }),
  }
}

function parseScheduleCallbacks(
  message: ScheduleMessage,
  { retention = null, inheritedRetentions = [] }: WireTask,
  context: InputContext,
): ScheduleCallback[] {
  const { callbacks, taskTemplate, labels } = message
  const queue = taskTemplate?.queue ?? ''
  const owner = { callbacks, labels, queue, retention, inheritedRetentions }
  return parseCallbacks(owner, context, scheduleEvents).map((callback, position) => {
    const failures = callbacks[position]?.consecutiveFailures ?? 0
    const field = `${path}callbacks[${position}].consecutive_failures`
    if (callback.events.length > 0) {
      checkRange({ v: context.violations, field }, failures, { min: 2, max: failuresInRowMax })
    }
    return { ...callback, failures }
  })
}

/** Compiles the times of an unsaved spec for a preview. Throws if the spec is invalid. */
export function compileUnsavedSpec(
  context: ScheduleContext,
  key: string,
  spec: MessageOutputs['ScheduleSpec'],
  field: string,
): ScheduleTimes {
  const message = wholeMessage('Schedule', { spec })
  const nowMs = context.clock.wallMs()
  const anchorMs = chooseAnchorMs(context, spec, nowMs) ?? nowMs
  const stored = { message, anchorMs, jitter: { maxMs: 0, isRandom: false }, localDays: true }
  return compile(context, { v: new Violations(), field }, { key, stored })
}

/**
 * Compiles the schedule's times. This is the last validation step, so it throws the spec's
 * violations together with all earlier ones.
 */
function compile(
  { sources }: ScheduleContext,
  { v, field: at }: FieldPath,
  { key, stored }: { readonly key: string; readonly stored: StoredSchedule },
  known?: ScheduleMessage['spec'],
): ScheduleTimes {
  const { spec } = stored.message
  if (spec === null) throw v.toError()
  const { calendarUseCountMax: max } = apiLimits
  if (spec.calendars.length > max) {
    v.add(`${at}.calendars`, tooMany(spec.calendars, max))
    throw v.toError()
  }
  const report = (faults: readonly FieldViolation[]): void => {
    for (const { field, description } of faults) v.add(`${at}.${field}`, description)
  }
  report(validateNewDefinition(spec, known ?? undefined))
  const ofZone =
    spec.timeZone === known?.timeZone ? undefined : describeZoneAbbreviation(spec.timeZone)
  if (ofZone !== undefined) v.add(`${at}.time_zone`, ofZone)
  try {
    const times = compileScheduleTimes(key, stored, sources)
    if (!v.any) return times
  } catch (error) {
    if (!(error instanceof SpecError)) throw error
    report(error.violations)
  }
  throw v.toError()
}

/** Strips an enum value's prefix. The cast is safe because the codec rejects unknown values. */
function stripEnumPrefix<T extends string, P extends string>(
  text: `${P}${NoInfer<T> | 'UNSPECIFIED'}`,
  prefix: P,
): T {
  return text.slice(prefix.length) as T
}

function buildSchedulePolicy(
  message: ScheduleMessage,
  callbacks: readonly ScheduleCallback[],
  followsRuns: boolean,
): SchedulePolicy {
  const { catchup, pausePolicy, completion } = message
  return {
    overlap: stripEnumPrefix(message.overlapPolicy, 'OVERLAP_POLICY_'),
    concurrentRunsMax: message.maxConcurrentRuns,
    bufferMax: message.bufferLimit,
    catchup: stripEnumPrefix(catchup?.mode ?? 'CATCHUP_MODE_ONCE', 'CATCHUP_MODE_'),
    catchupWindowMs: durationMs(catchup?.window) ?? apiLimits.catchupWindowMsDefault,
    catchupRunsMax: catchup?.maxCatchupRuns ?? apiLimits.catchupRunsDefault,
    graceMs: durationMs(catchup?.misfireGrace) ?? apiLimits.misfireGraceMsDefault,
    runsMax: Number(message.maxRuns),
    pauseAfterFailures: pausePolicy?.afterConsecutiveFailures ?? 0,
    resumeAfterMs: durationMs(pausePolicy?.resumeAfter) ?? 0,
    deleteAfterMs: durationMs(completion?.deleteAfter),
    followsRuns,
    callbacks,
  }
}
