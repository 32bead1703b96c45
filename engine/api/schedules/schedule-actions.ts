// ScheduleService methods that control a schedule: pause, resume, and trigger a manual run.

import { afterWrite, SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { timestampMs, type WireTimestamp } from '#engine/kernel/wire-time'
import { planStep, type StepBounds } from '#engine/leader/schedules/occurrence-plan'
import type { ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import { taskToWire } from '#engine/shard/task-output'
import {
  type Command,
  idOf,
  chooseSkipReasonAtResume,
  isOwn,
  lifeOf,
  occurrenceKey,
  previewBufferedRun,
  type SchedulePolicy,
  type ScheduleRecord,
  type StepItem,
} from '#machine'
import { apiLimits, type MessageOutputs } from '#proto'
import type { ShardContext } from '../request/context.ts'
import { claimDiskRoom } from '../request/disk-admission.ts'
import { checkText } from '../request/policy-input.ts'
import { buildCommandGuards } from '../request/shard-calls.ts'
import { warnIfPauseKept } from '../service/repeated-pause.ts'
import { admitOverrides, assertOverridesFit, withOverrides } from '../tasks/input/task-overrides.ts'
import {
  requireWrittenSchedule,
  locateSchedule,
  notFound,
  readRun,
  readBufferMax,
  readLacksOutcomes,
  readSchedule,
  type ReadSchedule,
  type ScheduleMethods,
  buildScheduleReply,
  tryCompileTimes,
  wouldWaitForRepairs,
  writeSchedule,
} from './schedule-calls.ts'
import { runsLeft } from './schedule-output.ts'

type OverlapName = MessageOutputs['TriggerScheduleRequest']['overlapPolicy']
export type Overlap = SchedulePolicy['overlap']
type Moment = Pick<StepBounds, 'nowMs' | 'allowsOwedRuns' | 'lacksOutcomes'>
type Run = Extract<StepItem, { type: 'run' }>

/** The maximum number of times to examine when counting the runs that a resume will start. */
const previewLooksMax = 20_000

export const scheduleActionMethods: ScheduleMethods = {
  async PauseSchedule(context, request, call) {
    const v = new Violations()
    const name = locateSchedule(context, v, request)
    const guards = buildCommandGuards(context, v, 'pauseSchedule', request)
    checkText({ v, field: 'reason' }, request.reason, apiLimits.reasonCharsMax)
    const pause = {
      reason: request.reason,
      by: '',
      untilMs: checkPauseEnd(context, v, request.until),
    }
    v.check()
    const command = { type: 'PauseSchedule', key: name.key, ...guards, ...pause } as const
    const paused = requireWrittenSchedule(await writeSchedule(context, name, command, call))
    const schedule = await afterWrite(buildScheduleReply(context, paused, false, call))
    return { schedule, warnings: warnIfPauseKept(lifeOf(paused.schedule).pause, pause) }
  },

  async ResumeSchedule(context, request, call) {
    const v = new Violations()
    const guards = buildCommandGuards(context, v, 'resumeSchedule', request)
    v.check()
    const read = await readSchedule(context, request, call)
    const resume = { atMs: context.clock.wallMs(), catchUp: request.catchUp, isManual: true }
    const times = request.catchUp ? tryCompileTimes(context, read.schedule) : undefined
    const lacksOutcomes = request.catchUp && (await readLacksOutcomes(context, read, call))
    const moment = { nowMs: resume.atMs, allowsOwedRuns: true, lacksOutcomes }
    const meetsRepairs = request.catchUp && (await wouldWaitForRepairs(context, read, call))
    const bufferMax = await readBufferMax(context, read, call)
    const releasedCount = countReleasedRuns(read.schedule, times, moment, {
      meetsRepairs,
      bufferMax,
    })
    if (request.validateOnly) {
      return { schedule: await buildScheduleReply(context, read, false, call), releasedCount }
    }
    const command = { type: 'ResumeSchedule', key: read.key, ...guards, ...resume } as const
    const resumed = requireWrittenSchedule(await writeSchedule(context, read, command, call))
    const schedule = await afterWrite(buildScheduleReply(context, resumed, false, call))
    return { schedule, releasedCount: resumed.outcome.repeated ? 0 : releasedCount }
  },

  async TriggerSchedule(context, request, call) {
    const v = new Violations()
    const { namespace, key, shard } = locateSchedule(context, v, request)
    const { requestHash } = buildCommandGuards(context, v, 'triggerSchedule', request)
    const { overrides } = request
    const nowMs = context.clock.wallMs()
    const nominalMs = timestampMs(request.nominalTime)
    if (nominalMs !== undefined && !(nominalMs > 0 && nominalMs < nowMs + apiLimits.horizonMs)) {
      v.add('nominal_time', 'must be a time after 1970, at most ten years ahead')
    }
    await admitOverrides(context, v, { namespace, overrides }, call)
    claimDiskRoom(context, overrides?.payload?.length ?? 0)
    const read = await readSchedule(context, request, call)
    assertOverridesFit(read.schedule.template, overrides)
    const command: Command = {
      type: 'TriggerSchedule',
      key,
      // Overrides are merged into the template that was just read, so the command must fail if the
      // schedule has changed since.
      expectedVersion: overrides === null ? 0 : read.schedule.version,
      source: 'MANUAL',
      runs: [{ nominalMs: nominalMs ?? nowMs, fireAtMs: nowMs }],
      isExact: nominalMs !== undefined,
      overlap: parseOverlapPolicy(request.overlapPolicy),
      definition: overrides === null ? undefined : withOverrides(read.schedule.template, overrides),
      requestHash,
    }
    const { outcome, schedule } = requireWrittenSchedule(
      await writeSchedule(context, read, command, call),
    )
    const run = outcome.runs?.[0]
    if (run === undefined) throw notFound(key)
    if (run.answer === 'EXISTS' && !outcome.repeated) throw runExistsError(read, run.nominalMs)
    const waiting = lifeOf(schedule).buffer.find((one) => one.nominalMs === run.nominalMs)
    const found = await afterWrite(readRun(context, read, run.nominalMs, call))
    const task = found ?? (waiting && previewBufferedRun(schedule, waiting))
    if (task === undefined) throw runExistsError(read, run.nominalMs)
    return { task: taskToWire(task, { shard, clockMs: read.clockMs, full: true }) }
  },
}

/** Validates and returns the end of a pause, or 0 if it lasts until the schedule is resumed. */
export function checkPauseEnd(
  context: ShardContext,
  v: Violations,
  at: WireTimestamp | null,
): number {
  const untilMs = timestampMs(at) ?? 0
  if (untilMs !== 0 && untilMs <= context.clock.wallMs()) {
    v.add('until', 'lies in the past; give a time to come, or leave it unset')
  }
  return untilMs
}

/**
 * Counts the runs that resuming the schedule will release. These are its buffered runs and, if the
 * resume catches up (`times` is given), the runs that were missed during the pause.
 */
function countReleasedRuns(
  schedule: ScheduleRecord,
  times: ScheduleTimes | undefined,
  moment: Moment,
  { meetsRepairs, bufferMax }: { readonly meetsRepairs: boolean; readonly bufferMax: number },
): number {
  if (!schedule.paused) return 0
  const life = lifeOf(schedule)
  const resume = { atMs: moment.nowMs, catchUp: times !== undefined }
  const waiting = life.buffer.filter(
    (run) => isOwn(run.source) && chooseSkipReasonAtResume(schedule, run, resume) === 'NONE',
  )
  const runs = times === undefined ? [] : planCatchUpRuns(schedule, times, moment)
  const areOwed = [...waiting, ...runs].some(({ isOwed }) => isOwed === true)
  if (areOwed) return Math.min(waiting.length + runs.length, runsLeft(life))
  const { concurrentRunsMax, overlap } = life.policy
  const room = Math.max(0, concurrentRunsMax - life.runningCount)
  const isBuffering = overlap === 'BUFFER_ALL' || overlap === 'BUFFER_ONE'
  const buffered = isBuffering ? Math.min(waiting.length, bufferMax) : waiting.length
  // One occurrence may wait for repairs, in place of any that does so already (SCHEDULE-20).
  const afterRepairs = meetsRepairs && !waiting.some((run) => run.awaitsRepairs) ? 1 : 0
  const bounds: Readonly<Record<Overlap, number>> = {
    SKIP: Math.max(afterRepairs, room - buffered),
    BUFFER_ONE: Math.max(0, room + 1 - buffered),
    BUFFER_ALL: Math.max(0, room + bufferMax - buffered),
    CANCEL_OTHER: room + concurrentRunsMax,
    TERMINATE_OTHER: Infinity,
    ALLOW_ALL: Infinity,
  }
  return Math.min(buffered + Math.min(runs.length, bounds[overlap]), runsLeft(life))
}

function runExistsError({ key }: ReadSchedule, nominalMs: number): SchedulerError {
  const task = idOf(occurrenceKey(key, nominalMs))
  return new SchedulerError(
    'TASK_EXISTS',
    `${task} exists already, or has succeeded; to repeat its work on purpose, leave nominal_time unset or choose another`,
    { metadata: { task, schedule: key } },
  )
}

export function parseOverlapPolicy(name: OverlapName): Overlap | undefined {
  return name === 'OVERLAP_POLICY_UNSPECIFIED'
    ? undefined
    : (name.slice('OVERLAP_POLICY_'.length) as Overlap)
}

/** Simulates the catch-up policy, and returns the occurrences of the pause that it would run. */
function planCatchUpRuns(schedule: ScheduleRecord, times: ScheduleTimes, moment: Moment): Run[] {
  const { nowMs } = moment
  let life = { ...lifeOf(schedule), pause: undefined }
  let nextNominalMs = schedule.nextNominalMs
  const runs: Run[] = []
  let looks = 0
  while (nextNominalMs !== 0 && nextNominalMs <= nowMs && looks < previewLooksMax) {
    const resumed = { ...schedule, paused: false, nextNominalMs, life }
    const bounds = { ...moment, runsMax: 1_000, looksMax: previewLooksMax - looks }
    const planned = planStep(resumed, times, bounds)
    looks += planned.looks
    runs.push(...planned.step.items.filter((item) => item.type === 'run'))
    nextNominalMs = planned.step.nextNominalMs
    const { settledMs, backlog, zoneOffsets } = planned.step
    life = { ...life, settledMs, backlog, zoneOffsets }
  }
  return runs
}
