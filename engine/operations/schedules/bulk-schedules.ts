// Pauses, resumes or deletes all schedules that match a filter. This file has the API methods that
// start these long-running operations, and the steps that carry them out page by page.

import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { idOf, keepsPause, lifeOf, type ScheduleRecord } from '#machine'
import { apiCodec } from '#proto'
import {
  type BulkKind,
  bulkStep,
  changeRecords,
  type CommandFor,
  deletionMemory,
  isDeleted,
  reasonOf,
} from '../runner/bulk-step.ts'
import { unconditional } from '#engine/api/request/shard-calls'
import type { OperationStep, OperationSteps } from '#engine/api/operations/operation-page'
import {
  checkBulk,
  type NewOperation,
  startOperation,
} from '#engine/api/operations/operation-service'
import { describeSelection } from '../runner/selection.ts'
import type { CallContext } from '#engine/api/request/context'
import type { Methods, RequestOf } from '#engine/api/request/methods'
import { checkPauseEnd } from '#engine/api/schedules/schedule-actions'
import type { ScheduleContext, TimesContext } from '#engine/api/schedules/schedule-calls'
import { compileScheduleFilter } from '#engine/api/schedules/schedule-filter'
import { cancelFailedRuns, cancelUnlistedRuns } from '#engine/api/schedules/unlisted-runs'

/** One scan after another, a page of schedules could miss its deadline on a busy node. */
const scansAtOnce = 20

/** The maximum number of schedules that one page scans, whether or not they match. */
const scanPerPageMax = 500

export const bulkScheduleMethods: Methods<'OperationService', ScheduleContext> = {
  async BulkPauseSchedules(context, request, call) {
    const v = new Violations()
    const details = { untilMs: checkPauseEnd(context, v, request.until) }
    v.check()
    const kind = 'OPERATION_KIND_PAUSE_SCHEDULES'
    return await start(context, request, { kind, what: 'pauses schedules', details }, call)
  },

  BulkResumeSchedules(context, request, call) {
    const kind = 'OPERATION_KIND_RESUME_SCHEDULES'
    const details = { catchUp: request.catchUp }
    return start(context, request, { kind, what: 'resumes schedules', details }, call)
  },

  BulkDeleteSchedules(context, request, call) {
    const kind = 'OPERATION_KIND_DELETE_SCHEDULES'
    const details = { cancelTasks: request.cancelTasks }
    return start(context, request, { kind, what: 'deletes schedules', details }, call)
  },
}

async function start(
  context: ScheduleContext,
  request: Pick<RequestOf<'BulkPauseSchedules'>, 'namespace' | 'filter' | 'options'>,
  started: Omit<NewOperation, 'namespace'>,
  call: CallContext,
): Promise<Output<'GetOperationResponse'>> {
  const v = new Violations()
  const namespace = checkBulk(v, request)
  const { filter, options } = request
  if (filter === null) v.add('filter', 'is required; an empty one means every schedule')
  compileScheduleFilter(context, v, filter)
  v.check()
  const details = { ...started.details, filter: apiCodec('ScheduleFilter').encode(filter ?? {}) }
  const selection = describeSelection('ScheduleFilter', filter)
  return await startOperation(context, { ...started, selection, namespace, details }, options, call)
}

export function bulkScheduleSteps(context: TimesContext) {
  return {
    OPERATION_KIND_PAUSE_SCHEDULES: createScheduleStep(context, pauseCommand),
    OPERATION_KIND_RESUME_SCHEDULES: createScheduleStep(context, resumeCommand),
    OPERATION_KIND_DELETE_SCHEDULES: createScheduleStep(context, deleteCommand, isDeleted),
  } satisfies OperationSteps
}

function createScheduleStep(
  context: TimesContext,
  commandFor: CommandFor<ScheduleRecord>,
  isDone?: BulkKind<ScheduleRecord>['isDone'],
): OperationStep {
  const { router } = context
  return bulkStep(context, {
    commandFor,
    isDone,
    async list({ request: { namespace, details }, shard, afterId, limit, deadlineMs }) {
      const bounds = { scanMax: scanPerPageMax, limit: scanPerPageMax, filter: {}, stale: false }
      const list = { kind: 'schedule', namespace, afterId, ...bounds } as const
      const { schedules, nextAfterId } = await router.call(shard, 'list', list, deadlineMs)
      // The filter was validated when the operation was accepted.
      const filter = apiCodec('ScheduleFilter').decode(details['filter'] as Uint8Array)
      const matching = schedules.filter(compileScheduleFilter(context, new Violations(), filter))
      const records = matching.slice(0, limit)
      const last = records.length < matching.length ? records.at(-1) : undefined
      return { records, nextAfterId: last === undefined ? nextAfterId : idOf(last.key) }
    },
    async read({ shard, deadlineMs }, keys) {
      const read = { tasks: [], schedules: keys, stale: false }
      return (await router.call(shard, 'read', read, deadlineMs)).schedules
    },
    async change(page, schedules) {
      const cancelled = page.request.details['cancelTasks'] === true ? schedules : []
      const { deadlineMs } = page
      // Cancel the runs before deleting the schedule, so that a retry of this page can still find
      // the schedule and its runs.
      await scanEach(cancelled, (one) => cancelUnlistedRuns(context, one, deadlineMs))
      await scanEach(cancelled, (one) => cancelFailedRuns(context, one, deadlineMs))
      await changeRecords(context, page, schedules, commandFor)
      // A run may have failed in between, and the deletion cancels only unfinished ones.
      const active = cancelled.filter((one) => lifeOf(one).runningCount > 0)
      await scanEach(active, (one) => cancelFailedRuns(context, one, deadlineMs))
    },
  })
}

async function scanEach(
  schedules: readonly ScheduleRecord[],
  scan: (schedule: ScheduleRecord) => Promise<unknown>,
): Promise<void> {
  for (let from = 0; from < schedules.length; from += scansAtOnce)
    await Promise.all(schedules.slice(from, from + scansAtOnce).map(scan))
}

const pauseCommand: CommandFor<ScheduleRecord> = (schedule, request) => {
  const { pause, isExhausted } = lifeOf(schedule)
  const reason = reasonOf(request)
  const untilMs = Number(request.details['untilMs'] ?? 0)
  // A schedule that has ended has nothing to pause.
  if (isExhausted || (pause?.reason === reason && pause.untilMs === untilMs)) return undefined
  // A filter never shortens a pause. Even an equal reason does not prove that the pause is the
  // caller's own, because an earlier bulk pause may have overwritten a suspended customer's reason.
  if (keepsPause(pause, { reason: '', untilMs })) return undefined
  return { type: 'PauseSchedule', key: schedule.key, ...unconditional, reason, by: '', untilMs }
}

const resumeCommand: CommandFor<ScheduleRecord> = ({ key, paused }, request, atMs) => {
  if (!paused) return undefined
  const catchUp = request.details['catchUp'] === true
  return { type: 'ResumeSchedule', key, ...unconditional, atMs, catchUp, isManual: true }
}

const deleteCommand: CommandFor<ScheduleRecord> = ({ key }, request) => {
  const cancelsRuns = request.details['cancelTasks'] === true
  return { type: 'RemoveSchedule', key, ...unconditional, cancelsRuns, ...deletionMemory }
}
