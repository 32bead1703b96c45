// Implements the methods of ScheduleService that create, update and delete schedules.
//
// An occurrence (one scheduled time) is "settled" once the shard has decided to run or skip it, and
// a "step" is a batch of such decisions. An update first settles the occurrences that are due under
// the old definition, so that it loses none of them (SCHEDULE-5).

import { isDeepStrictEqual } from 'node:util'
import { pause } from '#base/clock'
import { drawHex } from '#base/prng'
import { afterWrite, SchedulerError } from '#engine/kernel/errors'
import { readInputForm, withInputForm, withoutInputForm } from '#engine/kernel/input-form'
import { invalid, Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { tzdataVersion } from '#engine/schedule/index'
import {
  planExcludedTimes,
  type PlannedStep,
  planStep,
} from '#engine/scheduler/schedules/schedule-steps'
import {
  decodeSchedule,
  encodeSchedule,
  type ScheduleMessage,
} from '#engine/shard/codec/schedule-spec'
import { splitSpec } from '#engine/shard/codec/spec-parts'
import { specToWire } from '#engine/shard/codec/task-spec'
import { type Command, lifeOf, type ScheduleRecord, type ScheduleStep } from '#machine'
import { apiCodec, apiLimits } from '#proto'
import type { CallContext, ServiceContext, ShardContext } from '../request/context.ts'
import { mergeMasked } from '../request/field-mask.ts'
import type { RequestOf } from '../request/methods.ts'
import {
  deadlineOf,
  buildCommandGuards,
  isRefused,
  type Located,
  parseEtag,
  readShard,
} from '../request/shard-calls.ts'
import { required } from '../request/validate.ts'
import type { Warning } from '../request/warnings.ts'
import { listRunWarnings } from '../tasks/content-warnings.ts'
import { describeInFlightAttempt } from '../tasks/task-calls.ts'
import { sha256Hex } from '../tasks/task-extras.ts'
import { assertDiskHasRoom } from '../request/disk-admission.ts'
import { checkQuota } from '../tasks/task-quotas.ts'
import { usageReader } from '../tasks/usage-reader.ts'
import { policyWarnings } from './policy-warnings.ts'
import {
  requireAccepted,
  requireWrittenSchedule,
  locateSchedule,
  notFound,
  type ReadSchedule,
  type ScheduleContext,
  type ScheduleMethods,
  buildScheduleReply,
  tryReadSchedule,
  tryCompileTimes,
  writeSchedule,
  type WrittenSchedule,
} from './schedule-calls.ts'
import { type CheckedSchedule, checkSchedule } from './schedule-input.ts'
import { toSubmittedSchedule, runsLeft, templateToWire } from './schedule-output.ts'
import {
  warnOfOldTarget,
  warnOfReplacedJob,
  scheduleWarnings,
  warnOfSkippedPause,
} from './schedule-warnings.ts'
import { planContinuation } from './time-change.ts'
import { cancelUnlistedRuns } from './unlisted-runs.ts'

/** The maximum number of attempts at an update that races with occurrences or other writes. */
const updateTriesMax = 30
const updateRetryMs = 20
/** The maximum number of times that an update examines in one step under the old definition. */
const settleLooksMax = 100_000
const settleRunsMax = 256
/** How long a shard recognises a repeated deletion. */
const deletionMemoryMs = 3_600_000

/**
 * The first scheduled time of a definition. `nextNominalMs` is 0 if there is none, or if it depends
 * on when the current run ends (`awaitsEnd`).
 */
interface FirstTime {
  readonly nextNominalMs: number
  readonly awaitsEnd: boolean
}

type Define = Extract<Command, { type: 'DefineSchedule' }>

export const scheduleWriteMethods: ScheduleMethods = {
  CreateSchedule: create,

  async UpdateSchedule(context, request, call) {
    const v = new Violations()
    const { requestHash } = buildCommandGuards(context, v, 'updateSchedule', request)
    const changes = required(v, 'schedule', request.schedule)
    const name = locateSchedule(context, v, changes, 'schedule.')
    const etag = parseEtag(v, 'schedule.etag', changes.etag)
    v.check()
    for (let tries = 1; tries <= updateTriesMax; tries += 1) {
      if (tries > 1) await pause(context.clock, updateRetryMs)
      const read = await tryReadSchedule(context, name, call)
      if (read === undefined) {
        if (!request.allowMissing) throw notFound(name.key)
        // Create the schedule with the update's idempotency hash. An earlier attempt may have
        // updated a schedule that was deleted since, and a retry must not bring it back (TASK-4).
        const made = await tryCreate(context, request, call, requestHash)
        if (made === 'AGAIN') continue
        return { schedule: made.schedule, inFlightAttempt: null, warnings: made.warnings }
      }
      const reply = await tryUpdate(context, read, { ...request, changes, etag, requestHash }, call)
      if (reply !== 'AGAIN') return reply
    }
    const message = `schedule ${name.key} is changing all the time; try again in a moment`
    throw new SchedulerError('OVERLOADED', message, { retryAfterMs: 500 })
  },

  async DeleteSchedule(context, request, call) {
    const v = new Violations()
    const name = locateSchedule(context, v, request)
    const command: Command = {
      type: 'RemoveSchedule',
      key: name.key,
      ...buildCommandGuards(context, v, 'deleteSchedule', request),
      cancelsRuns: request.cancelTasks,
      memoryMs: request.requestId === '' ? 0 : deletionMemoryMs,
      creationMemoryMs: apiLimits.creationMemoryMs,
    }
    v.check()
    const before = request.cancelTasks ? await tryReadSchedule(context, name, call) : undefined
    const written = await writeSchedule(context, name, command, call)
    const isMissing = isRefused(written.outcome, 'SCHEDULE_NOT_FOUND')
    if (isMissing && request.allowMissing) return { cancelledCount: 0, inFlightAttempt: null }
    let cancelledCount = requireAccepted(written).changedCount ?? 0
    if (before !== undefined) {
      const deadlineMs = deadlineOf(context, call)
      cancelledCount += await afterWrite(cancelUnlistedRuns(context, before.schedule, deadlineMs))
    }
    return { cancelledCount, inFlightAttempt: await readInFlightAttempt(context, written, call) }
  },
}

interface Created {
  readonly schedule: Output<'Schedule'>
  readonly existing: boolean
  readonly warnings: readonly Warning[]
}

/**
 * Creates the schedule for an update with `allow_missing`. Returns 'AGAIN' if another call has
 * created it meanwhile, so that the caller retries the update.
 */
async function tryCreate(
  context: ScheduleContext,
  request: RequestOf<'UpdateSchedule'>,
  call: CallContext,
  updateHash: number,
): Promise<Created | 'AGAIN'> {
  try {
    return await create(context, { ...request, allowExisting: false }, call, updateHash)
  } catch (error) {
    if (error instanceof SchedulerError && error.code === 'SCHEDULE_EXISTS') return 'AGAIN'
    throw error
  }
}

async function create(
  context: ScheduleContext,
  request: RequestOf<'CreateSchedule'>,
  call: CallContext,
  updateHash?: number,
): Promise<Created> {
  const creation = await planCreation(context, request, call, updateHash)
  const { name, checked, command, warnings } = creation
  if (request.validateOnly) {
    return { schedule: buildUnsavedSchedule(context, name, checked), existing: false, warnings }
  }
  await createScheduleQuotaCheck(context, name.namespace, call)(name)
  const written = await writeSchedule(context, name, command, call)
  const existing = checkAlreadyExisted(creation, written, request.allowExisting)
  return {
    schedule: await buildCreationReply(context, creation, written, call),
    existing,
    warnings,
  }
}

/** A validated schedule, ready to be written. */
export interface Creation {
  readonly name: Located
  readonly checked: CheckedSchedule
  readonly command: Define
  readonly warnings: readonly Warning[]
}

export async function planCreation(
  context: ScheduleContext,
  request: RequestOf<'CreateSchedule'>,
  call: CallContext,
  updateHash?: number,
): Promise<Creation> {
  const v = new Violations()
  const requestHash =
    updateHash ?? buildCommandGuards(context, v, 'createSchedule', request).requestHash
  const given = required(v, 'schedule', request.schedule)
  const scheduleId = given.scheduleId || newId(context, given.namespace, request.requestId)
  const name = locateSchedule(context, v, { namespace: given.namespace, scheduleId }, 'schedule.')
  v.check()
  const { key } = name
  const nowMs = context.clock.wallMs()
  const checked = await checkSchedule(context, { ...name, nowMs }, given, call)
  const first = staysCompleted(context, given) ? never : findFirstTime(checked, nowMs)
  // Reject a schedule without a future time, unless it already exists. This call may be a retry
  // that arrives after the schedule's only time has passed.
  if (!first && (await tryReadSchedule(context, name, call)) === undefined) throw neverRunsError()
  const reason = given.initialPauseReason
  const command: Define = {
    ...buildDefineCommand(key, checked, first ?? never),
    expectedVersion: 0,
    settledMs: nowMs,
    pause: reason === '' ? undefined : { reason, by: '' },
    step: undefined,
    updatesRuns: false,
    requestHash,
  }
  return { name, checked, command, warnings: collectWarnings(key, checked, nowMs) }
}

/** Returns whether the schedule existed before the write. Throws if the write was refused. */
export function checkAlreadyExisted(
  { checked }: Creation,
  written: WrittenSchedule,
  allowExisting: boolean,
): boolean {
  const { key, outcome, schedule } = written
  if (!allowExisting || !isRefused(outcome, 'SCHEDULE_EXISTS'))
    return requireAccepted(written).repeated
  if (schedule === undefined) throw notFound(key)
  if (hasSameDefinition(schedule, checked)) return true
  const remedy = 'update it, or choose another schedule_id'
  const message = `schedule ${key} exists already with another definition; ${remedy}`
  throw new SchedulerError('SCHEDULE_EXISTS', message, { metadata: { schedule: key } })
}

export async function buildCreationReply(
  context: ScheduleContext,
  { name, checked }: Creation,
  { schedule, clockMs }: WrittenSchedule,
  call: CallContext,
): Promise<Output<'Schedule'>> {
  // An earlier attempt created the schedule, which has since been deleted. Respond as that attempt
  // would have.
  if (schedule === undefined) return buildUnsavedSchedule(context, name, checked)
  return await afterWrite(buildScheduleReply(context, { ...name, schedule, clockMs }, true, call))
}

function collectWarnings(key: string, checked: CheckedSchedule, nowMs: number): Warning[] {
  const { stored, jobWarnings } = checked
  return [...jobWarnings, ...scheduleWarnings(key, stored), ...policyWarnings(checked, nowMs)]
}

function staysCompleted({ keepsCompleted }: ScheduleContext, { state }: ScheduleMessage): boolean {
  return keepsCompleted && state === 'SCHEDULE_STATE_COMPLETED'
}

/**
 * Returns a function that checks each schedule of one call against the `max_schedules` quota and
 * the disk space. A schedule that already exists does not count again.
 */
export function createScheduleQuotaCheck(
  context: ServiceContext,
  namespace: string,
  call: CallContext,
): (name: Located) => Promise<void> {
  let usage: Promise<{ readonly scheduleCount: number }> | undefined
  const admitted = new Set<string>()
  return async (name) => {
    const max = Number(context.view.namespace(namespace)?.message.quotas?.maxSchedules ?? 0)
    if (max === 0 && context.findFullNode?.() === undefined) return
    if ((await tryReadSchedule(context, name, call)) !== undefined) return
    assertDiskHasRoom(context)
    usage ??= usageReader(context)({ namespace, queue: '', countsSchedules: true }, call)
    const used = (await usage).scheduleCount + admitted.size
    if (!admitted.has(name.key)) checkQuota({ limit: 'max_schedules', namespace, used, max })
    admitted.add(name.key)
  }
}

interface Update extends RequestOf<'UpdateSchedule'> {
  readonly changes: ScheduleMessage
  readonly etag: number | undefined
  readonly requestHash: number
}

async function tryUpdate(
  context: ScheduleContext,
  read: ReadSchedule,
  update: Update,
  call: CallContext,
): Promise<Output<'UpdateScheduleResponse'> | 'AGAIN'> {
  const { schedule, key } = read
  const { changes, etag, requestHash } = update
  const v = new Violations()
  const change = {
    current: toSubmittedSchedule(schedule),
    changes,
    mask: update.updateMask?.paths ?? [],
  }
  const merged = keepInputForm(schedule, mergeMasked(v, { message: 'Schedule', ...change }))
  v.check()
  const subject = { ...read, before: schedule, nowMs: context.clock.wallMs() }
  const checked = await checkSchedule(context, subject, merged, call)
  const ofRuns = update.updatePendingTasks
    ? []
    : warnOfOldTarget(schedule, checked.template, subject.nowMs)
  const ofJob = warnOfReplacedJob(context.view, schedule, checked.template)
  const nowMs = context.clock.wallMs()
  const isSameSpec = hasSameTimes(schedule, checked)
  // Ignore COMPLETED when only validating. ApplyResources validates every schedule with that state,
  // so that times in the past are not an error.
  const completes = staysCompleted(context, changes) && !update.validateOnly
  const usesUpRuns = runsLeft({ ...lifeOf(schedule), policy: checked.policy }) === 0
  const keepsTimes = isSameSpec && !completes && !usesUpRuns
  // If the times are unchanged, leave the occurrences of the current pause unsettled, since a
  // resume may still catch up on them.
  const pausedAtMs = keepsTimes ? lifeOf(schedule).pause?.atMs : undefined
  const untilMs = pausedAtMs === undefined ? nowMs : Math.min(nowMs, pausedAtMs - 1)
  const step = planSettlingStep(context, schedule, untilMs)
  if (step !== undefined && isDue(step, untilMs) && !update.validateOnly) {
    // More occurrences are due than one step can settle, so commit this step and start over. The
    // shard's leader may propose a step too, in which case the first to commit wins.
    await writeSchedule(context, read, { type: 'StepSchedule', key, step }, call)
    return 'AGAIN'
  }
  const continuation = planContinuation({
    schedule,
    step,
    before: tryCompileTimes(context, schedule),
    after: checked,
    hasSameTimes: isSameSpec,
    allowsLocalTimes: context.router.allows('localTimesAcrossZones'),
    nowMs,
  })
  const { settledMs, lastOccurrence, keptNextMs } = continuation
  const warnings = [
    ...collectWarnings(key, checked, subject.nowMs),
    ...ofRuns,
    ...ofJob,
    ...continuation.warnings,
    ...(usesUpRuns ? [] : warnOfSkippedPause(schedule, step)),
  ]
  if (update.validateOnly) {
    return {
      schedule: buildUnsavedSchedule(context, read, checked, settledMs),
      inFlightAttempt: null,
      warnings,
    }
  }
  const open = pausedAtMs === undefined ? undefined : findUnsettledPosition(schedule, step, nowMs)
  const { runningCount, buffer, lastEndMs } = lifeOf(schedule)
  const runs = {
    isRunning: runningCount + buffer.length + (step?.items.length ?? 0) > 0,
    lastEndMs,
  }
  const kept =
    keptNextMs === undefined ? undefined : { nextNominalMs: keptNextMs, awaitsEnd: false }
  const first = open ?? (completes ? never : (kept ?? findFirstTime(checked, settledMs, runs)))
  // An ended schedule can still be updated, but a changed spec must have a time in the future.
  if (first === undefined && !isSameSpec) throw neverRunsError()
  const excluded = settleExcludedTimes(
    context,
    schedule,
    step,
    Math.min(nowMs, open?.settledMs ?? settledMs),
  )
  // A paused schedule takes no separate steps, so it records only what fits into the update.
  if (excluded !== undefined && excluded.looks >= settleLooksMax && !schedule.paused) {
    await writeSchedule(context, read, { type: 'StepSchedule', key, step: excluded.step }, call)
    return 'AGAIN'
  }
  const command: Define = {
    ...buildDefineCommand(key, checked, first ?? never),
    expectedVersion: etag ?? schedule.version,
    settledMs: open?.settledMs ?? settledMs,
    pause: undefined,
    step: excluded?.step ?? step,
    updatesRuns: update.updatePendingTasks,
    requestHash,
    lastOccurrence,
  }
  const written = await writeSchedule(context, read, command, call)
  const lostRace = isRefused(written.outcome, 'VERSION_MISMATCH') && etag === undefined
  if (lostRace || isRefused(written.outcome, 'STALE_OCCURRENCE')) return 'AGAIN'
  return {
    schedule: await afterWrite(
      buildScheduleReply(context, requireWrittenSchedule(written), true, call),
    ),
    inFlightAttempt: await readInFlightAttempt(context, written, call),
    warnings: [...warnings, ...listRunWarnings(requireAccepted(written))],
  }
}

/** Returns the schedule's position after the step, if due occurrences are still unsettled then. */
function findUnsettledPosition(
  schedule: ScheduleRecord,
  step: ScheduleStep | undefined,
  nowMs: number,
) {
  if (!isDue(step ?? schedule, nowMs)) return undefined
  const { settledMs, awaitsEnd } = step ?? lifeOf(schedule)
  return { nextNominalMs: (step ?? schedule).nextNominalMs, awaitsEnd, settledMs }
}

function isDue({ nextNominalMs }: ScheduleRecord | ScheduleStep, nowMs: number): boolean {
  return nextNominalMs !== 0 && nextNominalMs <= nowMs
}

/**
 * Plans the step that settles the due occurrences under the old definition, as the shard's leader
 * would (SCHEDULE-5). Returns undefined if nothing is due.
 */
function planSettlingStep(
  context: ScheduleContext,
  schedule: ScheduleRecord,
  nowMs: number,
): ScheduleStep | undefined {
  if (!isDue(schedule, nowMs)) return undefined
  const times = tryCompileTimes(context, schedule)
  // Let the update proceed, since only a new definition can fix a schedule that cannot be
  // evaluated.
  if (times === undefined) return undefined
  const bounds = { nowMs, runsMax: settleRunsMax, looksMax: settleLooksMax }
  const allowsOwedRuns = context.router.allows('owedRuns')
  const { step } = planStep(schedule, times, { ...bounds, allowsOwedRuns })
  if (!isDue(step, nowMs) || !schedule.paused) return step
  throw new SchedulerError(
    'OVERLOADED',
    `schedule ${schedule.key} has passed over more than ${settleLooksMax} times since it was ` +
      'paused; resume it before it is changed',
  )
}

/** Adds to the settling step the times that the old definition has excluded, if there are any. */
function settleExcludedTimes(
  context: ScheduleContext,
  schedule: ScheduleRecord,
  step: ScheduleStep | undefined,
  nowMs: number,
): PlannedStep | undefined {
  if (!context.router.allows('updatesRecordExcludedTimes')) return undefined
  const times = tryCompileTimes(context, schedule)
  return times && planExcludedTimes(schedule, times, step, { nowMs, looksMax: settleLooksMax })
}

/** Reads the attempt that was in flight when the command was applied, if there was one. */
async function readInFlightAttempt(
  context: ShardContext,
  written: WrittenSchedule,
  call: CallContext,
): Promise<Output<'InFlightAttempt'> | null> {
  const outcome = requireAccepted(written)
  if (outcome.inFlightTask === undefined) return null
  const read = readShard(context, written.shard, { tasks: [outcome.inFlightTask] }, call)
  return describeInFlightAttempt((await afterWrite(read)).tasks[0], outcome)
}

/** Builds the Schedule message for a definition that is not stored, as for `validate_only`. */
function buildUnsavedSchedule(
  { clock }: ShardContext,
  name: Located,
  checked: CheckedSchedule,
  settledMs: number = clock.wallMs(),
): Output<'Schedule'> {
  const { message } = checked.stored
  const count = Math.min(apiLimits.nextTimesCount, checked.policy.runsMax || Infinity)
  const next = checked.times.evaluator.preview(settledMs + 1, count)
  return {
    ...message,
    namespace: name.namespace,
    scheduleId: name.id,
    taskTemplate: templateToWire(checked, message),
    nextTimes: next.flatMap((ms) => toTimestamp(ms) ?? []),
    tzdataVersion,
  }
}

/** Builds the fields of the DefineSchedule command that creation and update share. */
function buildDefineCommand(key: string, checked: CheckedSchedule, first: FirstTime) {
  const { template, skippedSpec, policy } = checked
  const spec = encodeSchedule(checked.stored)
  return { type: 'DefineSchedule', key, spec, template, skippedSpec, policy, ...first } as const
}

/** The `FirstTime` of a schedule that will not run again. */
const never: FirstTime = { nextNominalMs: 0, awaitsEnd: false }

/** Finds the first scheduled time after `settledMs`, if there is one. */
function findFirstTime(
  checked: CheckedSchedule,
  settledMs: number,
  { isRunning, lastEndMs } = { isRunning: false, lastEndMs: 0 },
): FirstTime | undefined {
  const { evaluator } = checked.times
  const { timeMs, isComplete, searchedMs } = evaluator.search(settledMs)
  const awaitsEnd = evaluator.followsRuns && isRunning
  const followsEnd = evaluator.followsRuns && !isRunning
  const countedMs = followsEnd ? evaluator.nextAfterEnd(lastEndMs, settledMs) : undefined
  const nextMs = Math.min(timeMs ?? Infinity, countedMs ?? Infinity)
  if (nextMs !== Infinity) return { nextNominalMs: nextMs, awaitsEnd }
  if (awaitsEnd) return { nextNominalMs: 0, awaitsEnd }
  if (isComplete) return undefined
  const until = new Date(searchedMs).toISOString()
  throw invalid(
    'schedule.spec',
    `has no time until ${until}, where the bounded search stopped: its exclusions hide ` +
      'all times so far; list the wanted times instead of excluding the others',
  )
}

function neverRunsError(): SchedulerError {
  return invalid('schedule.spec', 'has no time in the future: it would never run')
}

function hasSameTimes(schedule: ScheduleRecord, { stored }: CheckedSchedule): boolean {
  const codec = apiCodec('ScheduleSpec')
  const bytesOf = ({ spec }: ScheduleMessage): Buffer => Buffer.from(codec.encode(spec ?? {}))
  return bytesOf(decodeSchedule(schedule.spec).message).equals(bytesOf(stored.message))
}

function hasSameDefinition(
  schedule: ScheduleRecord,
  { stored, template }: CheckedSchedule,
): boolean {
  // A round trip through the codec fills in the defaults. The bytes themselves cannot be compared,
  // because they depend on the order of each map's entries.
  const [schedules, tasks] = [apiCodec('Schedule'), apiCodec('Task')]
  const normalize = (message: ScheduleMessage, of: Pick<ScheduleRecord, 'template'>): object[] => {
    const task = specToWire(of.template.spec)
    return [
      schedules.decode(schedules.encode({ ...message, taskTemplate: templateToWire(of, message) })),
      // The form of a job's input does not count, since a schedule is read back without it.
      tasks.decode(tasks.encode({ ...task, contentType: withoutInputForm(task.contentType) })),
    ]
  }
  const old = normalize(decodeSchedule(schedule.spec).message, schedule)
  return isDeepStrictEqual(old, normalize(stored.message, { template }))
}

/** Restores the form of a job's input, which clients do not see, unless the input has changed. */
function keepInputForm(before: ScheduleRecord, merged: ScheduleMessage): ScheduleMessage {
  const { payload, contentType } = splitSpec(before.template.spec)
  const { taskTemplate } = merged
  if (taskTemplate === null || Buffer.compare(taskTemplate.payload, payload) !== 0) return merged
  const withForm = withInputForm(taskTemplate.contentType, readInputForm(contentType))
  return { ...merged, taskTemplate: { ...taskTemplate, contentType: withForm } }
}

/** Generates a random schedule id, or derives it from the request id so that a retry repeats it. */
function newId({ random }: ServiceContext, namespace: string, requestId: string): string {
  if (requestId === '') return `s-${drawHex(random, 16)}`
  return `s-${sha256Hex(`${namespace}\n${requestId}`).slice(0, 32)}`
}
