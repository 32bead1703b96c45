// Implements ListOccurrences, which lists the times at which a schedule was due, newest first, with
// each run or the reason why it was skipped. A shard stores consecutive skipped times as one range,
// which this file expands into single times. It also adds occurrences that have no record yet:
// times in the current pause, and runs that are buffered behind an earlier run.
//   SCHEDULE-9. Each occurrence is listed once; its own record takes precedence over a range.

import { Violations } from '#engine/kernel/violations'
import { timestampMs } from '#engine/kernel/wire-time'
import { findNewestTimes } from '#engine/leader/schedules/newest-times'
import { compileScheduleTimes, type ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import { taskToWire, visibleState } from '#engine/shard/task-output'
import {
  lifeOf,
  occurrenceKey,
  previewBufferedRun,
  type RunOrigin,
  type ScheduleRecord,
  type SkipReason,
  type TaskRecord,
} from '#machine'
import type { CallContext } from '../request/context.ts'
import { checkPaging, messagesThatFit } from '../request/paging.ts'
import { deadlineOf, isStale, type Located } from '../request/shard-calls.ts'
import {
  locateSchedule,
  notFound,
  buildOccurrenceTask,
  type ScheduleContext,
  type ScheduleMethods,
  tryCompileTimes,
} from './schedule-calls.ts'

/** The maximum number of records that one scan of the shard reads. */
const recordsPerScanMax = 1_000
/**
 * The maximum number of scans for one page. Several may be needed if a filter drops most records.
 */
const roundsMax = 5
/** How far ahead to search for the next excluded time. It covers a leap year with a wide margin. */
const excludedSearchMs = 800 * 86_400_000
/** An upper bound on all times that a schedule can have. */
const lastMs = Date.UTC(2200, 0, 1)

interface Query {
  readonly name: Located
  readonly call: CallContext
  readonly fromMs: number
  readonly pageSize: number
  readonly stale: boolean
}

interface Page {
  readonly tasks: TaskRecord[]
  /** The next page holds the occurrences before this time. It is undefined on the last page. */
  readonly nextMs: number | undefined
  readonly clockMs: number
}

/** Consecutive times that were skipped for the same reason. */
interface Range {
  readonly firstMs: number
  readonly lastMs: number
  readonly reason: SkipReason
  readonly times: ScheduleTimes | undefined
  readonly endedAtMs: number
}

export const occurrenceMethods: ScheduleMethods = {
  async ListOccurrences(context, request, call) {
    const v = new Violations()
    const name = locateSchedule(context, v, request)
    const { pageSize, pageToken } = checkPaging(v, request)
    if (!/^\d{0,15}$/.test(pageToken)) v.add('page_token', 'is not a token of this service')
    v.check()
    const untilMs = timestampMs(request.nominalTime?.until) ?? lastMs
    const fromMs = timestampMs(request.nominalTime?.from) ?? 0
    const states = request.states.map((state) => state.replace('TASK_STATE_', ''))
    const query = { name, call, fromMs, pageSize, stale: isStale(request) }
    const before = pageToken === '' ? untilMs : Math.min(Number(pageToken), untilMs)
    const full = request.view === 'VIEW_FULL'
    const { tasks, nextMs, clockMs } = await readPage(context, query, states, before)
    const view = { shard: name.shard, clockMs, full }
    const sent = messagesThatFit('Task', tasks, (task) => taskToWire(task, view))
    const endMs = sent.length < tasks.length ? tasks[sent.length - 1]?.origin?.nominalMs : nextMs
    return { tasks: sent, nextPageToken: String(endMs ?? '') }
  },
}

/** Finds the occurrence at exactly this scheduled time, if there is one. */
export async function findOccurrenceAt(
  context: ScheduleContext,
  name: Located,
  nominalMs: number,
  call: CallContext,
): Promise<TaskRecord | undefined> {
  const query = { name, call, fromMs: nominalMs, pageSize: 10, stale: false }
  const { tasks } = await scan(context, query, nominalMs + 1)
  return tasks.find((task) => task.origin?.nominalMs === nominalMs)
}

async function readPage(
  context: ScheduleContext,
  query: Query,
  states: readonly string[],
  beforeMs: number,
): Promise<Page> {
  const tasks: TaskRecord[] = []
  let clockMs = 0
  for (let round = 0; round < roundsMax; round += 1) {
    const scanned = await scan(context, query, beforeMs)
    clockMs = scanned.clockMs
    for (const task of scanned.tasks) {
      const nominalMs = task.origin?.nominalMs ?? 0
      if (nominalMs < query.fromMs) return { tasks, nextMs: undefined, clockMs }
      if (states.length > 0 && !states.includes(visibleState(task, clockMs))) continue
      if (tasks.length === query.pageSize) {
        return { tasks, nextMs: tasks.at(-1)?.origin?.nominalMs ?? 0, clockMs }
      }
      tasks.push(task)
    }
    if (scanned.nextMs === undefined || scanned.nextMs <= query.fromMs) {
      return { tasks, nextMs: undefined, clockMs }
    }
    beforeMs = scanned.nextMs
  }
  return { tasks, nextMs: beforeMs, clockMs }
}

/** Reads the shard once, and returns the occurrences found before `beforeMs`, newest first. */
async function scan(context: ScheduleContext, query: Query, beforeMs: number): Promise<Page> {
  const { name, call, stale } = query
  const limit = Math.min(recordsPerScanMax, query.pageSize + 1)
  const scope = { namespace: name.namespace, filter: { scheduleId: name.id }, stale }
  const bounds = { afterId: String(beforeMs), scanMax: limit, limit }
  const list = { kind: 'occurrence', ...scope, ...bounds } as const
  const answer = await context.router.call(name.shard, 'list', list, deadlineOf(context, call))
  const schedule = answer.schedules[0]
  // The tasks of a deleted schedule can still be listed, so report "not found" only if there are no
  // tasks either.
  if (schedule === undefined && answer.tasks.length === 0 && beforeMs === lastMs) {
    throw notFound(name.key)
  }
  const floorMs = answer.nextAfterId === undefined ? 0 : Number(answer.nextAfterId)
  const isRange = (task: TaskRecord): boolean => task.origin?.run?.times !== undefined
  const singles = new Map<number, TaskRecord>()
  for (const task of answer.tasks) {
    const nominalMs = task.origin?.nominalMs ?? 0
    if (!isRange(task) && nominalMs < beforeMs) singles.set(nominalMs, task)
  }
  const ranges = answer.tasks
    .filter(isRange)
    .map((task) => decodeSkippedRange(context, name.key, task))
  if (schedule !== undefined) {
    for (const run of lifeOf(schedule).buffer) {
      if (run.nominalMs >= beforeMs || run.isRedriven === true) continue
      singles.set(run.nominalMs, previewBufferedRun(schedule, run))
    }
    ranges.push(...findUnrecordedRanges(context, schedule))
  }
  const owner = schedule ?? answer.tasks[0]
  let lowestMs = floorMs
  for (const range of ranges) {
    const window = { fromMs: Math.max(floorMs, query.fromMs), beforeMs, limit }
    lowestMs = Math.max(lowestMs, expandRange(range, owner, window, singles))
  }
  const tasks = [...singles.entries()]
    .filter(([nominalMs]) => nominalMs >= lowestMs)
    .sort(([a], [b]) => b - a)
    .map(([, task]) => task)
  const nextMs = lowestMs === 0 ? undefined : lowestMs
  return { tasks, nextMs, clockMs: answer.clockMs }
}

/**
 * Adds up to `limit` of the range's newest times within the bounds to `into`. Returns the oldest of
 * these times if the limit was reached, and otherwise 0.
 */
function expandRange(
  range: Range,
  owner: ScheduleRecord | TaskRecord | undefined,
  bounds: { readonly fromMs: number; readonly beforeMs: number; readonly limit: number },
  into: Map<number, TaskRecord>,
): number {
  const { firstMs, times, reason } = range
  const fromMs = Math.max(firstMs, bounds.fromMs)
  const untilMs = Math.min(range.lastMs + 1, bounds.beforeMs)
  if (owner === undefined || times === undefined || fromMs >= untilMs) return 0
  const { limit: count } = bounds
  const listed = timesForSkipReason(times, reason)
  const found = findNewestTimes(listed, { fromMs, untilMs, count, isWanted: () => true })
  for (const nominalMs of found.times) {
    if (!into.has(nominalMs)) into.set(nominalMs, buildSkippedTask(owner, nominalMs, range))
  }
  return found.times.length < count ? 0 : (found.times[0] ?? 0)
}

function decodeSkippedRange({ sources }: ScheduleContext, key: string, task: TaskRecord): Range {
  const { nominalMs, run } = task.origin as { nominalMs: number; run: RunOrigin }
  let times: ScheduleTimes | undefined
  try {
    times = run.times && compileScheduleTimes(key, decodeSchedule(run.times), sources)
  } catch {
    // A range whose times this node can not compute is left out.
  }
  const { endedAtMs } = task
  return { firstMs: run.firstMissedMs, lastMs: nominalMs, reason: run.skipReason, times, endedAtMs }
}

/**
 * Lists the ranges of skipped times that the shard has not recorded yet: times in a pause, on days
 * that a calendar excludes, and in a daylight saving gap.
 */
function findUnrecordedRanges(context: ScheduleContext, schedule: ScheduleRecord): Range[] {
  const { pause, pauses, settledMs, isExhausted } = lifeOf(schedule)
  const times = tryCompileTimes(context, schedule)
  const nowMs = context.clock.wallMs()
  const open = pause === undefined ? [] : [{ fromMs: pause.atMs, untilMs: nowMs + 1 }]
  const range = (fromMs: number, untilMs: number, reason: SkipReason): Range => ({
    firstMs: Math.max(fromMs, settledMs + 1),
    lastMs: Math.min(untilMs - 1, nowMs),
    reason,
    times,
    endedAtMs: nowMs,
  })
  // A schedule that has ended has no further occurrences for a pause to skip.
  const spans = isExhausted ? [] : [...pauses, ...open]
  const ranges = spans.map(({ fromMs, untilMs }) => range(fromMs, untilMs, 'PAUSED'))
  if (times?.evaluator.skips !== true) return ranges
  return [...ranges, range(0, nowMs + 1, 'CALENDAR'), range(0, nowMs + 1, 'DST_GAP')]
}

/**
 * Returns the sequence of times that can be skipped for this reason. These are the excluded times
 * for CALENDAR and DST_GAP, and the schedule's regular times otherwise.
 */
function timesForSkipReason(
  { evaluator }: ScheduleTimes,
  reason: SkipReason,
): { next(afterMs: number): number | undefined } {
  if (reason !== 'CALENDAR' && reason !== 'DST_GAP') return evaluator
  return {
    next: (afterMs) => {
      const found = evaluator.skippedBetween(afterMs + 1, afterMs + excludedSearchMs, 1)
      return found.find((one) => one.reason === reason)?.timeMs
    },
  }
}

/** Builds a SKIPPED task record for one time of a range. */
function buildSkippedTask(
  owner: ScheduleRecord | TaskRecord,
  nominalMs: number,
  of: Range,
): TaskRecord {
  const { reason: skipReason, endedAtMs } = of
  const source = { source: 'SCHEDULE', missedCount: 0, firstMissedMs: 0, skipReason } as const
  const ended = { state: 'SKIPPED', endReason: 'SKIPPED', nextAttemptAtMs: 0, endedAtMs } as const
  if ('template' in owner) {
    const definition = { ...owner.template, fireAtMs: nominalMs, spec: lifeOf(owner).skippedSpec }
    return { ...buildOccurrenceTask(owner, nominalMs, definition, source), ...ended }
  }
  // The schedule was deleted: another of its tasks serves as the template.
  const scheduleKey = owner.origin?.scheduleKey ?? ''
  const run = { ...source, scheduleNumber: owner.origin?.run?.scheduleNumber ?? 0 }
  return {
    ...owner,
    ...ended,
    key: occurrenceKey(scheduleKey, nominalMs),
    attempts: [],
    attemptCount: 0,
    lease: undefined,
    definition: { ...owner.definition, fireAtMs: nominalMs },
    origin: { scheduleKey, nominalMs, run },
  }
}
