// Implements CreateSchedule. A batch of creations uses the same steps (schedule-batch.ts).

import { isDeepStrictEqual } from 'node:util'
import { drawHex } from '#base/prng'
import { afterWrite, SchedulerError } from '#engine/kernel/errors'
import { withoutInputForm } from '#engine/kernel/input-form'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { Timeline } from '#engine/schedule/index'
import { decodeSchedule, type ScheduleMessage } from '#engine/shard/codec/schedule-spec'
import { specToWire } from '#engine/shard/codec/task-spec'
import type { ScheduleRecord } from '#machine'
import { apiCodec } from '#proto'
import type { CallContext, ServiceContext } from '../request/context.ts'
import type { RequestOf } from '../request/methods.ts'
import { buildCommandGuards, isRefused, type Located } from '../request/shard-calls.ts'
import { checkNewId, required } from '../request/validate.ts'
import type { Warning } from '../request/warnings.ts'
import { sha256Hex } from '../tasks/input/task-extras.ts'
import { tryClaimDiskRoom } from '../request/disk-admission.ts'
import { checkQuota } from '../tasks/calls/task-quotas.ts'
import { usageReader } from '../tasks/calls/usage-reader.ts'
import { warnOfCalendars, warnOfStrandedTime } from './calendar-warnings.ts'
import { resolveCatchup } from './catchup-bounds.ts'
import { checkLostRuns } from './lost-runs.ts'
import {
  requireAccepted,
  locateSchedule,
  notFound,
  type ScheduleContext,
  buildScheduleReply,
  tryReadSchedule,
  writeSchedule,
  estimateCommandBytes,
  type WrittenSchedule,
} from './schedule-calls.ts'
import { type CheckedSchedule, checkSchedule } from './schedule-input.ts'
import { templateToWire } from './schedule-output.ts'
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

export interface Created {
  readonly schedule: Output<'Schedule'>
  readonly existing: boolean
  readonly warnings: readonly Warning[]
}

export async function createSchedule(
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
  await createScheduleQuotaCheck(context, name.namespace, call)(creation)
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
  checkNewId(v, 'schedule.schedule_id', scheduleId)
  v.check()
  const { key } = name
  const nowMs = context.clock.wallMs()
  const checked = await checkSchedule(context, { ...name, nowMs }, given, call)
  const timeline = Timeline.begin(checked.times.evaluator)
  const first = staysCompleted(context, given) ? never : findFirstTime(timeline, nowMs)
  // Reject a schedule without a future time, unless it already exists. This call may be a retry
  // that arrives after the schedule's only time has passed.
  if (!first && (await tryReadSchedule(context, name, call)) === undefined) throw neverRunsError()
  // A schedule that exists, or is being undeleted, was accepted before.
  const losses = checkLostRuns(checked, nowMs)
  if (losses.any && !request.hasRunBefore && !(await tryReadSchedule(context, name, call)))
    throw losses.toError()
  const reason = given.initialPauseReason
  const command: Define = {
    ...buildDefineCommand(key, checked, first ?? never),
    expectedVersion: 0,
    settledMs: nowMs,
    pause: reason === '' ? undefined : { reason, by: '' },
    step: undefined,
    updatesRuns: false,
    hasRunBefore: request.hasRunBefore || undefined,
    requestHash,
  }
  const warnings = [
    ...collectWarnings(key, checked, nowMs),
    ...warnOfCalendars(context, name.namespace, checked.times),
    ...warnOfStrandedTime(checked.times, nowMs),
  ]
  return { name, checked, command, warnings }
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

/**
 * Returns a function that checks each schedule of one call against the `max_schedules` quota and
 * the disk space. A schedule that already exists does not count again.
 */
export function createScheduleQuotaCheck(
  context: ServiceContext,
  namespace: string,
  call: CallContext,
): (creation: Creation) => Promise<void> {
  let usage: Promise<{ readonly scheduleCount: number }> | undefined
  const admitted = new Set<string>()
  return async ({ name, command }) => {
    const max = Number(context.view.namespace(namespace)?.message.quotas?.maxSchedules ?? 0)
    const refusal = tryClaimDiskRoom(context, estimateCommandBytes(command))
    if (max === 0 && refusal === undefined) return
    if ((await tryReadSchedule(context, name, call)) !== undefined) return
    if (refusal !== undefined) throw refusal
    usage ??= usageReader(context)({ namespace, queue: '', countsSchedules: true }, call)
    const used = (await usage).scheduleCount + admitted.size
    if (!admitted.has(name.key)) checkQuota({ limit: 'max_schedules', namespace, used, max })
    admitted.add(name.key)
  }
}

function hasSameDefinition(
  schedule: ScheduleRecord,
  { stored, template, givenCatchup }: CheckedSchedule,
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
  const catchup = resolveCatchup(givenCatchup, schedule)
  return isDeepStrictEqual(old, normalize({ ...stored.message, catchup }, { template }))
}

/** Generates a random schedule id, or derives it from the request id so that a retry repeats it. */
function newId({ random }: ServiceContext, namespace: string, requestId: string): string {
  if (requestId === '') return `s-${drawHex(random, 16)}`
  return `s-${sha256Hex(`${namespace}\n${requestId}`).slice(0, 32)}`
}
