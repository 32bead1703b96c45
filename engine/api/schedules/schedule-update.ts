// Implements UpdateSchedule. It reads the schedule, settles its due occurrences
// (schedule-settling.ts) and writes the new definition. It starts over if an occurrence or another
// write has come in between.

import { pause } from '#base/clock'
import { afterWrite, SchedulerError } from '#engine/kernel/errors'
import { readInputForm, withInputForm } from '#engine/kernel/input-form'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { decodeSchedule, type ScheduleMessage } from '#engine/shard/codec/schedule-spec'
import { splitSpec } from '#engine/shard/codec/spec-parts'
import { lifeOf, type ScheduleRecord } from '#machine'
import { apiCodec } from '#proto'
import type { CallContext, ShardContext } from '../request/context.ts'
import { mergeMasked } from '../request/field-mask.ts'
import type { RequestOf } from '../request/methods.ts'
import { buildCommandGuards, isRefused, parseEtag, readShard } from '../request/shard-calls.ts'
import { required } from '../request/validate.ts'
import { listRunWarnings } from '../tasks/input/content-warnings.ts'
import { describeInFlightAttempt } from '../tasks/calls/task-calls.ts'
import { warnOfCalendars } from './calendar-warnings.ts'
import { dropDefaultsOfOldMode } from './catchup-bounds.ts'
import { checkLostRuns, listHarmfulDefaults } from './lost-runs.ts'
import { toExportedSpec } from './portable-spec.ts'
import {
  requireAccepted,
  requireWrittenSchedule,
  locateSchedule,
  notFound,
  readLacksOutcomes,
  type ReadSchedule,
  type ScheduleContext,
  buildScheduleReply,
  tryReadSchedule,
  tryCompileTimes,
  writeSchedule,
  type WrittenSchedule,
} from './schedule-calls.ts'
import { type CheckedSchedule, checkSchedule, listInherited } from './schedule-input.ts'
import { toSubmittedSchedule, runsLeft } from './schedule-output.ts'
import { assertMayReplace } from './schedule-owner.ts'
import { warnOfOldTarget, warnOfSkippedPause } from './schedule-warnings.ts'
import { assertAddedTimesRun, keepsPastTimes } from './single-times.ts'
import { planContinuation } from './time-change.ts'
import { type Created, createSchedule } from './schedule-creation.ts'
import {
  buildDefineCommand,
  buildUnsavedSchedule,
  collectWarnings,
  type Define,
  findFirstTime,
  never,
  neverRunsError,
  staysCompleted,
} from './schedule-definition.ts'
import {
  findUnsettledPosition,
  isDue,
  planSettlingStep,
  settleExcludedTimes,
  settleLooksMax,
} from './schedule-settling.ts'

/** The maximum number of attempts at an update that races with occurrences or other writes. */
const updateTriesMax = 30
const updateRetryMs = 20

export async function updateSchedule(
  context: ScheduleContext,
  request: RequestOf<'UpdateSchedule'>,
  call: CallContext,
): Promise<Output<'UpdateScheduleResponse'>> {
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
  const creation = { ...request, allowExisting: false, hasRunBefore: false }
  try {
    return await createSchedule(context, creation, call, updateHash)
  } catch (error) {
    if (error instanceof SchedulerError && error.code === 'SCHEDULE_EXISTS') return 'AGAIN'
    throw error
  }
}

interface Update extends RequestOf<'UpdateSchedule'> {
  readonly changes: ScheduleMessage
  readonly etag: number | undefined
  readonly requestHash: number
}

const readSpec = ({ spec }: ScheduleRecord): ScheduleMessage['spec'] =>
  decodeSchedule(spec).message.spec

/** Merges the update into the stored schedule, and throws unless the result may replace it. */
async function checkUpdate(
  context: ScheduleContext,
  read: ReadSchedule,
  { changes, updateMask, allowMissing }: Update,
  call: CallContext,
): Promise<CheckedSchedule> {
  const { schedule } = read
  const nowMs = context.clock.wallMs()
  const v = new Violations()
  const mask = updateMask?.paths ?? []
  const current = toSubmittedSchedule(schedule)
  const change = { current, changes, mask, nowMs }
  const merged = keepInputForm(schedule, mergeMasked(v, { message: 'Schedule', ...change }))
  v.check()
  const given = dropDefaultsOfOldMode(schedule, merged, changes.catchup)
  const subject = { ...read, before: schedule, nowMs }
  let checked = await checkSchedule(context, subject, given, call)
  if (allowMissing) await assertMayReplace(context, schedule, checked.template, call)
  const times = tryCompileTimes(context, schedule)
  const inherited = listInherited(current.jitter, current.taskTemplate?.startDeadline)
  const { policy } = lifeOf(schedule)
  const stored = times && { template: schedule.template, policy, times, inherited }
  const kept = stored ? listHarmfulDefaults(checked, nowMs, stored) : []
  if (kept.length > 0) checked = await checkSchedule(context, { ...subject, kept }, given, call)
  checkLostRuns(checked, nowMs, stored).check()
  // A declaration lists all its times, also those that have passed by the time of its deploy.
  if (!allowMissing && call.isApplied !== true) {
    const { spec } = checked.stored.message
    assertAddedTimesRun(readSpec(schedule), spec, checked.times.evaluator, nowMs)
  }
  return checked
}

async function tryUpdate(
  context: ScheduleContext,
  read: ReadSchedule,
  update: Update,
  call: CallContext,
): Promise<Output<'UpdateScheduleResponse'> | 'AGAIN'> {
  const { schedule, key } = read
  const { changes, etag, requestHash } = update
  const checked = await checkUpdate(context, read, update, call)
  const nowMs = context.clock.wallMs()
  const ofRuns = update.updatePendingTasks ? [] : warnOfOldTarget(schedule, checked.template, nowMs)
  // An export writes the same times with another start, which is no change.
  const oldSpec = toExportedSpec(schedule, decodeSchedule(schedule.spec), read.clockMs)
  const newSpec = toExportedSpec(schedule, checked.stored, read.clockMs)
  const isSameSpec = hasSameTimes(oldSpec, newSpec)
  // Ignore COMPLETED when only validating. ApplyResources validates every schedule with that state,
  // so that times in the past are not an error.
  const completes = staysCompleted(context, changes) && !update.validateOnly
  const usesUpRuns = runsLeft({ ...lifeOf(schedule), policy: checked.policy }) === 0
  const keepsTimes =
    (isSameSpec || keepsPastTimes(oldSpec, newSpec, nowMs)) && !completes && !usesUpRuns
  // If the past times are unchanged, leave the occurrences of the current pause unsettled, since
  // a resume may still catch up on them.
  const pausedAtMs = keepsTimes ? lifeOf(schedule).pause?.atMs : undefined
  const untilMs = pausedAtMs === undefined ? nowMs : Math.min(nowMs, pausedAtMs - 1)
  const lacksOutcomes = isDue(schedule, untilMs) && (await readLacksOutcomes(context, read, call))
  const step = planSettlingStep(context, schedule, untilMs, lacksOutcomes)
  if (step !== undefined && isDue(step, untilMs) && !update.validateOnly) {
    // More occurrences are due than one step can settle, so commit this step and start over. The
    // shard's leader may propose a step too, in which case the first to commit wins.
    await writeSchedule(context, read, { type: 'StepSchedule', key, step }, call)
    return 'AGAIN'
  }
  const open = pausedAtMs === undefined ? undefined : findUnsettledPosition(schedule, step, nowMs)
  const continuation = planContinuation({
    schedule,
    step,
    before: tryCompileTimes(context, schedule),
    after: checked,
    hasSameTimes: isSameSpec || open !== undefined,
    nowMs,
  })
  const { settledMs, lastOccurrence, kept, timeline } = continuation
  const warnings = [
    ...collectWarnings(key, checked, nowMs),
    ...warnOfCalendars(context, read.namespace, checked.times),
    ...ofRuns,
    ...continuation.warnings,
    ...(usesUpRuns ? [] : warnOfSkippedPause(schedule, step)),
  ]
  if (update.validateOnly) {
    const draft = buildUnsavedSchedule(context, read, checked, settledMs)
    const spec = call.isApplied ? newSpec : checked.stored.message.spec
    return { schedule: { ...draft, spec }, inFlightAttempt: null, warnings }
  }
  const { runningCount, buffer, lastEndMs } = lifeOf(schedule)
  const runs = {
    isRunning: runningCount + buffer.length + (step?.items.length ?? 0) > 0,
    lastEndMs,
  }
  const first = open ?? (completes ? never : (kept ?? findFirstTime(timeline, settledMs, runs)))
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
    expectedNumber: schedule.number,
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

/** Reads the attempt that was in flight when the command was applied, if there was one. */
export async function readInFlightAttempt(
  context: ShardContext,
  written: WrittenSchedule,
  call: CallContext,
): Promise<Output<'InFlightAttempt'> | null> {
  const outcome = requireAccepted(written)
  if (outcome.inFlightTask === undefined) return null
  const read = readShard(context, written.shard, { tasks: [outcome.inFlightTask] }, call)
  return describeInFlightAttempt((await afterWrite(read)).tasks[0], outcome)
}

function hasSameTimes(before: ScheduleMessage['spec'], after: ScheduleMessage['spec']): boolean {
  const codec = apiCodec('ScheduleSpec')
  return Buffer.from(codec.encode(before ?? {})).equals(codec.encode(after ?? {}))
}

/** Restores the form of a job's input, which clients do not see, unless the input has changed. */
function keepInputForm(before: ScheduleRecord, merged: ScheduleMessage): ScheduleMessage {
  const { payload, contentType } = splitSpec(before.template.spec)
  const { taskTemplate } = merged
  if (taskTemplate === null || Buffer.compare(taskTemplate.payload, payload) !== 0) return merged
  const withForm = withInputForm(taskTemplate.contentType, readInputForm(contentType))
  return { ...merged, taskTemplate: { ...taskTemplate, contentType: withForm } }
}
