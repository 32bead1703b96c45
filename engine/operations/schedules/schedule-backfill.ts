// BackfillSchedule: runs the occurrences of a past time range, as a long-running operation. Under
// BUFFER_ALL, a page ends at the first run that finds no room, and the operation waits there
// (SCHEDULE-23).
//   SCHEDULE-10. A page of the operation may be processed twice. No occurrence runs twice, because
//       its task's key is derived from its time.

import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { timestampMs } from '#engine/kernel/wire-time'
import type { Evaluator } from '#engine/schedule/index'
import { findNewestTimes } from '#engine/leader/schedules/newest-times'
import {
  type Command,
  hasRoomForBackfill,
  lifeOf,
  occurrenceKey,
  type RunAnswer,
  wasPassedOver,
} from '#machine'
import { apiLimits } from '#proto'
import { buildFailure } from '../runner/bulk-step.ts'
import { addNote } from '#engine/api/operations/operation-notes'
import type { OperationStep, PageOptions, PageResult } from '#engine/api/operations/operation-page'
import { operationLimits } from '#engine/api/operations/operation-limits'
import { startOperation } from '#engine/api/operations/operation-service'
import type { ShardContext } from '#engine/api/request/context'
import { assertDiskHasRoom } from '#engine/api/request/disk-admission'
import type { RequestOf } from '#engine/api/request/methods'
import { operationTable } from '#engine/api/request/operation-table'
import { deadlineOf, locate, type Located } from '#engine/api/request/shard-calls'
import { createCallContext } from '#engine/api/request/status'
import { checkRequestId } from '#engine/api/request/validate'
import {
  admitOverrides,
  assertOverridesFit,
  encodeOverrides,
  withStoredOverrides,
} from '#engine/api/tasks/input/task-overrides'
import {
  addCoveredTimes,
  computeRangesMax,
  type CoveredRange,
  isCovered,
} from './covered-ranges.ts'
import { computeMovedPageMax, hasMovedRuns, planMovedBackfill } from './moved-backfill.ts'
import { type Overlap, parseOverlapPolicy } from '#engine/api/schedules/schedule-actions'
import {
  locateSchedule,
  readSchedule,
  type ScheduleMethods,
  type TimesContext,
  tryReadSchedule,
  writeSchedule,
} from '#engine/api/schedules/schedule-calls'

/** The number of occurrences per page while the operation is only counting them. */
const countedPerPage = 10_000

/** The operation's details, as stored. */
interface Details {
  readonly scheduleId: string
  readonly fromMs: number
  readonly untilMs: number
  readonly overlap: Overlap | ''
  readonly newestFirst: boolean
  /**
   * Set if the backfill was restored from a backup. It is a time in the period that the restore
   * lost, during which the old cluster may have continued this backfill.
   */
  readonly lostMs?: number
  /** The times that had a run when the operation counted them (SCHEDULE-25). */
  readonly covered?: readonly CoveredRange[]
}

export const backfillMethods: ScheduleMethods = {
  async BackfillSchedule(context, request, call) {
    const v = new Violations()
    const { namespace, id: scheduleId } = locateSchedule(context, v, request)
    const requestId = checkRequestId(v, request.requestId)
    const { overrides, newestFirst, dryRun } = request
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
    const overlap = parseOverlapPolicy(request.overlapPolicy) ?? ''
    const details = { scheduleId, ...range, overlap, newestFirst, ...encodeOverrides(overrides) }
    const limits = { maxAffected: String(maxAffected), maxPerSecond }
    const options = { ...limits, dryRun, reason: '', requestId }
    const consequence = consequences[overlap || lifeOf(schedule).policy.overlap] ?? ''
    const what = `runs occurrences of ${scheduleId}${consequence}`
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
): Partial<Details> {
  const fromMs = timestampMs(request.startTime)
  const untilMs = timestampMs(request.endTime)
  if (fromMs === undefined) v.add('start_time', 'is required')
  if (untilMs === undefined) v.add('end_time', 'is required')
  if (fromMs === undefined || untilMs === undefined) return {}
  if (untilMs > nowMs) v.add('end_time', 'lies in the future; only past times can be backfilled')
  if (untilMs <= fromMs) v.add('end_time', 'must be later than start_time')
  return { fromMs, untilMs }
}

/** Creates the operation's step function. Its cursor is the time of the last handled occurrence. */
export function backfillStep(context: TimesContext): OperationStep {
  return async (request, cursor, options) => {
    const details = request.details as unknown as Details
    const name = locate(context, request.namespace, details.scheduleId)
    const { key } = name
    const call = createCallContext(context.clock, options.timeoutMs)
    const schedule = (await tryReadSchedule(context, name, call))?.schedule
    if (schedule === undefined) {
      throw new SchedulerError('SCHEDULE_NOT_FOUND', `there is no schedule ${key} any more`)
    }
    const definition = withStoredOverrides(schedule.template, request)
    const life = lifeOf(schedule)
    // A wait can last for days, so it only reads. An update of the policy may end it too.
    const isBuffering = (details.overlap || life.policy.overlap) === 'BUFFER_ALL'
    const hasRoom = (): boolean => hasRoomForBackfill(life, definition?.spec.length ?? 0)
    if (options.hasWaited === true && isBuffering && !hasRoom()) {
      return { succeeded: 0, unchanged: 0, failures: [], cursor, waitsForRoom: true }
    }
    const { evaluator } = context.cache.timesOf(schedule)
    const isMoved = hasMovedRuns(schedule, evaluator)
    const wanted = options.onlyCounts ? countedPerPage : options.limit
    const limit = isMoved ? Math.min(wanted, computeMovedPageMax(schedule)) : wanted
    const times = listPageTimes(evaluator, details, cursor, limit)
    const { runs: planned, movedTimes } = isMoved
      ? await planMovedBackfill({ context, name, schedule, evaluator, call }, times)
      : { runs: times.map((nominalMs) => ({ nominalMs })), movedTimes: [] }
    const plan = { key, times, movedTimes, cursor, isLast: times.length < limit }
    const { covered: before = [] } = details
    if (options.onlyCounts) {
      const open = isMoved
        ? new Set(planned.map(({ nominalMs }) => nominalMs))
        : await findTimesWithoutRun(context, name, times, options)
      for (const { nominalMs } of life.buffer) open.delete(nominalMs)
      const page = { ...buildPage(plan, []), succeeded: open.size }
      if (!isBuffering || request.dryRun) return page
      const previousMs = cursor === '' ? undefined : Number(cursor)
      const covered = addCoveredTimes(
        before,
        { previousMs, times, open },
        computeRangesMax(request),
      )
      return { ...page, details: { ...request.details, covered } }
    }
    const runs = planned.filter(({ nominalMs }) => !isCovered(before, nominalMs))
    if (runs.length === 0) return buildPage(plan, [])
    // After a restore, the old cluster may already have made these runs. Dating an at-most-once run
    // in the lost period makes the shard treat it as possibly run (RESTORED-1).
    const isOnce = (definition ?? schedule.template).guarantee === 'AT_MOST_ONCE'
    const fireAtMs = (isOnce ? details.lostMs : undefined) ?? context.clock.wallMs()
    const command: Command = {
      type: 'TriggerSchedule',
      key,
      expectedVersion: definition === undefined ? 0 : schedule.version,
      source: 'BACKFILL',
      runs: runs.map((run) => ({ ...run, fireAtMs })),
      isExact: true,
      overlap: details.overlap || undefined,
      definition,
      requestHash: 0,
    }
    const { outcome } = await writeSchedule(context, name, command, call)
    if (outcome?.ok !== true) {
      // The page is retried with the schedule's new definition.
      throw new SchedulerError('PROPOSAL_DROPPED', `schedule ${key} was changed meanwhile`)
    }
    return buildPage(plan, outcome.runs ?? [])
  }
}

/** Leaves out the times that have a task which a backfill does not replace. */
async function findTimesWithoutRun(
  context: ShardContext,
  { shard, namespace, id }: Located,
  times: readonly number[],
  options: PageOptions,
): Promise<Set<number>> {
  const open = new Set(times)
  const firstMs = Math.min(...times)
  const limit = operationLimits.pageMax
  const query = { kind: 'occurrence', namespace, filter: { scheduleId: id }, stale: false } as const
  // A shard lists the newest occurrences first, and its cursor is a nominal time.
  for (let beforeMs = Math.max(...times) + 1; beforeMs > firstMs;) {
    const list = { ...query, afterId: String(beforeMs), scanMax: limit, limit }
    const page = await context.router.call(shard, 'list', list, deadlineOf(context, options))
    for (const task of page.tasks) {
      if (task.origin?.run && !wasPassedOver(task)) open.delete(task.origin.nominalMs)
    }
    beforeMs = Number(page.nextAfterId ?? firstMs)
  }
  return open
}

/** Lists up to `limit` occurrence times after the cursor, in the requested order. */
function listPageTimes(
  evaluator: Evaluator,
  { fromMs, untilMs, newestFirst }: Details,
  cursor: string,
  limit: number,
): number[] {
  if (newestFirst) {
    const range = { fromMs, untilMs: cursor === '' ? untilMs : Number(cursor), count: limit }
    return findNewestTimes(evaluator, { ...range, isWanted: () => true }).times.toReversed()
  }
  const times: number[] = []
  let timeMs = evaluator.next(cursor === '' ? fromMs - 1 : Number(cursor))
  while (timeMs !== undefined && timeMs < untilMs && times.length < limit) {
    times.push(timeMs)
    timeMs = evaluator.next(timeMs)
  }
  return times
}

interface PagePlan {
  readonly key: string
  /** The cursor before the page. */
  readonly cursor: string
  readonly times: readonly number[]
  readonly movedTimes: readonly number[]
  readonly isLast: boolean
}

/** Builds the result of a page's times, up to the first that has found no room. */
function buildPage(
  { key, cursor, times, movedTimes, isLast }: PagePlan,
  answers: readonly { readonly nominalMs: number; readonly answer: RunAnswer }[],
): PageResult {
  const refused = answers.find(({ answer }) => answer === 'NO_ROOM')
  const handled = refused === undefined ? times : times.slice(0, times.indexOf(refused.nominalMs))
  const message = 'it was skipped, by the overlap policy; BUFFER_ALL runs one after the other'
  const failures = answers
    .filter(({ answer }) => answer === 'SKIPPED')
    .map(({ nominalMs }) => buildFailure(occurrenceKey(key, nominalMs), message))
  const made = answers.filter(({ answer }) => answer === 'STARTED' || answer === 'BUFFERED')
  const page: PageResult = {
    succeeded: made.length,
    unchanged: handled.length - made.length - failures.length,
    failures,
    cursor: isLast && refused === undefined ? undefined : String(handled.at(-1) ?? cursor),
    waitsForRoom: refused !== undefined,
  }
  for (const timeMs of movedTimes) {
    if (handled.includes(timeMs)) addNote(page, 'RAN_ON_ANOTHER_DAY', occurrenceKey(key, timeMs))
  }
  return page
}
