// Implements BackfillSchedule, which runs the missed occurrences of a past time range. It checks
// the request and starts a long-running operation, whose pages backfill-step.ts processes.

import { findOperationByRequestId, startOperation } from '#engine/api/operations/operation-service'
import { assertDiskHasRoom } from '#engine/api/request/disk-admission'
import type { RequestOf } from '#engine/api/request/methods'
import { operationTable } from '#engine/api/request/operation-table'
import { checkRequestId } from '#engine/api/request/validate'
import { type Overlap, parseOverlapPolicy } from '#engine/api/schedules/schedule-actions'
import {
  locateSchedule,
  readSchedule,
  type ScheduleMethods,
} from '#engine/api/schedules/schedule-calls'
import {
  admitOverrides,
  assertOverridesFit,
  encodeOverrides,
} from '#engine/api/tasks/input/task-overrides'
import { Violations } from '#engine/kernel/violations'
import { timestampMs } from '#engine/kernel/wire-time'
import { apiLimits } from '#proto'
import { type BackfillDetails, chooseDefaultOverlap, encodeTimes } from './backfill-details.ts'
import { assertTimesAreKnown, planPage } from './backfill-plan.ts'

/**
 * The call itself refuses unknown times among this many, so that a program which does not wait for
 * the operation still gets an error. They are the oldest times, which are the first to be
 * forgotten. The operation's count checks the whole range.
 */
const checkedInCallMax = 1_000

export const backfillMethods: ScheduleMethods = {
  async BackfillSchedule(context, request, call) {
    const v = new Violations()
    const name = locateSchedule(context, v, request)
    const { namespace, id: scheduleId } = name
    const requestId = checkRequestId(v, request.requestId)
    const { overrides, newestFirst, dryRun, force } = request
    const range = checkTimeRange(v, request, context.clock.wallMs())
    const maxAffected = Number(request.maxAffected) || apiLimits.backfillCountDefault
    if (maxAffected < 0 || maxAffected > apiLimits.backfillCountMax) {
      v.add('max_affected', `must be 1 to ${apiLimits.backfillCountMax}`)
    }
    const maxPerSecond =
      request.maxPerSecond || operationTable.OPERATION_KIND_BACKFILL.perSecondDefault
    if (!(maxPerSecond > 0 && maxPerSecond <= apiLimits.backfillPerSecondMax)) {
      v.add('max_per_second', `must be above 0, up to ${apiLimits.backfillPerSecondMax}`)
    }
    await admitOverrides(context, v, { namespace, overrides }, call)
    const { schedule } = await readSchedule(context, request, call)
    assertOverridesFit(schedule.template, overrides)
    // This throws if the schedule cannot be evaluated, which is better than failing the operation
    // later.
    context.cache.timesOf(schedule)
    if (!dryRun) assertDiskHasRoom(context)
    const named = parseOverlapPolicy(request.overlapPolicy)
    const overlap = named ?? chooseDefaultOverlap(schedule)
    const times = encodeTimes(schedule)
    const terms = { scheduleNumber: schedule.number, times, force, hasDefaultOverlap: !named }
    const backfill: BackfillDetails = { scheduleId, ...range, overlap, newestFirst, terms }
    if (!force && findOperationByRequestId(context, requestId, call) === undefined) {
      const source = { context, name, schedule, call }
      const query = { cursor: '', limit: checkedInCallMax, isCounted: false }
      const oldest = await planPage(source, { ...backfill, newestFirst: false }, query)
      assertTimesAreKnown(oldest, backfill)
    }
    const details = { ...backfill, ...encodeOverrides(overrides) }
    const limits = { maxAffected: String(maxAffected), maxPerSecond }
    const options = { ...limits, dryRun, reason: '', requestId }
    const what = `runs occurrences of ${scheduleId}${consequences[overlap] ?? ''}`
    const kind = 'OPERATION_KIND_BACKFILL'
    return await startOperation(context, { kind, namespace, details, what }, options, call)
  },
}

/**
 * Notes for the operation's description. Backfilled runs start close together, so they are
 * more likely than regular runs to trigger the overlap policy.
 */
const consequences: Readonly<Partial<Record<Overlap, string>>> = {
  SKIP: '; one that comes while another runs is skipped (overlap policy SKIP)',
  BUFFER_ONE: '; while another runs only the newest waits (overlap policy BUFFER_ONE)',
  CANCEL_OTHER: '; each asks the one before it to stop (overlap policy CANCEL_OTHER)',
  TERMINATE_OTHER: '; each ends the one before it (overlap policy TERMINATE_OTHER)',
}

function checkTimeRange(
  v: Violations,
  request: RequestOf<'BackfillSchedule'>,
  nowMs: number,
): Pick<BackfillDetails, 'fromMs' | 'untilMs'> {
  const fromMs = timestampMs(request.startTime)
  const untilMs = timestampMs(request.endTime)
  if (fromMs === undefined) v.add('start_time', 'is required')
  if (untilMs === undefined) v.add('end_time', 'is required')
  if (fromMs === undefined || untilMs === undefined) return { fromMs: 0, untilMs: 0 }
  if (untilMs > nowMs) v.add('end_time', 'lies in the future; only past times can be backfilled')
  if (untilMs <= fromMs) v.add('end_time', 'must be later than start_time')
  return { fromMs, untilMs }
}
