// Processes the pages of a backfill. It first counts the whole range, and stores which times need
// no run. Then it offers the others to the shard. Under BUFFER_ALL, a page ends at the first run
// that finds no room, and the operation waits there (SCHEDULE-23).
//   SCHEDULE-10. A page of the operation may be processed twice. No occurrence runs twice, because
//       its task's key is derived from its time.
//   SCHEDULE-42. A backfill runs the times that its schedule had when it was accepted, for that
//       schedule alone, and no more of them than its maximum.
//   SCHEDULE-43. Backfills of overlapping ranges count and run one after the other. Otherwise one
//       could run a time that the other has counted, and its record could expire in between.

import { addNote } from '#engine/api/operations/operation-notes'
import type { OperationStep, PageOptions, PageResult } from '#engine/api/operations/operation-page'
import type { ResourceContext } from '#engine/api/request/context'
import { locate } from '#engine/api/request/shard-calls'
import { createCallContext } from '#engine/api/request/status'
import {
  type TimesContext,
  tryReadSchedule,
  writeSchedule,
} from '#engine/api/schedules/schedule-calls'
import { withStoredOverrides } from '#engine/api/tasks/input/task-overrides'
import { decodeOperation, hasEnded, type OperationRequest } from '#engine/catalog/operation-record'
import { memoized } from '#engine/kernel/caches'
import { SchedulerError } from '#engine/kernel/errors'
import { type Command, hasRoomForBackfill, lifeOf, occurrenceKey, type RunAnswer } from '#machine'
import { buildFailure } from '../runner/bulk-step.ts'
import { type BackfillDetails, chooseOverlap, detailsOf } from './backfill-details.ts'
import {
  assertTimesAreKnown,
  type BackfillPage,
  type JudgedTime,
  needsRun,
  planPage,
} from './backfill-plan.ts'
import { addCoveredTimes, computeRangesMax } from './covered-ranges.ts'
import type { HistorySource } from './run-history.ts'

/** The number of occurrences per page while the operation is only counting them. */
const countedPerPage = 10_000

const decodeOnce = memoized(decodeOperation)

type StepContext = TimesContext & Pick<ResourceContext, 'store' | 'view'>

interface Step extends HistorySource {
  readonly context: StepContext
  readonly request: OperationRequest
  readonly details: BackfillDetails
  /** The time of the last handled occurrence, or '' at the start. */
  readonly cursor: string
  readonly options: PageOptions
}

export function backfillStep(context: StepContext): OperationStep {
  return async (request, cursor, options) => {
    const details = detailsOf(request)
    const name = locate(context, request.namespace, details.scheduleId)
    const call = createCallContext(context.clock, options.timeoutMs)
    const schedule = (await tryReadSchedule(context, name, call))?.schedule
    if (!schedule || schedule.number !== (details.terms?.scheduleNumber ?? schedule.number)) {
      const message = `schedule ${name.key} was deleted, which ends its backfills`
      throw new SchedulerError('SCHEDULE_NOT_FOUND', message)
    }
    const step = { context, name, schedule, call, request, details, cursor, options }
    return await (options.onlyCounts ? countPage(step) : runPage(step))
  }
}

function buildWait(cursor: string): PageResult {
  return { succeeded: 0, unchanged: 0, failures: [], cursor, waitsForRoom: true }
}

async function countPage(step: Step): Promise<PageResult> {
  const { name, request, details, cursor } = step
  const earlier = details.terms === undefined ? [] : findEarlierBackfills(step)
  if (earlier.length > 0 && cursor === '' && !request.dryRun) return buildWait(cursor)
  const page = await planPage(step, details, { cursor, limit: countedPerPage, isCounted: false })
  assertTimesAreKnown(page, details)
  const times = page.times.map(({ nominalMs }) => nominalMs)
  const open = new Set<number>()
  const next = page.isLast ? undefined : String(times.at(-1))
  const result: PageResult = { succeeded: 0, unchanged: 0, failures: [], cursor: next }
  for (const time of page.times) {
    const { nominalMs, verdict } = time
    // A dry run does not wait for the earlier backfills, so it assumes that they finish.
    const isTaken =
      request.dryRun &&
      needsRun(time, details) &&
      earlier.some(({ fromMs, untilMs }) => fromMs <= nominalMs && nominalMs < untilMs)
    if (needsRun(time, details) && !isTaken) open.add(nominalMs)
    if (!request.dryRun) continue
    const code = isTaken ? 'IN_EARLIER_BACKFILL' : dryRunNotes[verdict]
    addNote(result, code, occurrenceKey(name.key, nominalMs))
  }
  if (request.dryRun) {
    noteTimesBeforeCalendars(step, result, [...open])
    return { ...result, succeeded: open.size }
  }
  const previousMs = cursor === '' ? undefined : Number(cursor)
  const rangesMax = computeRangesMax(request, details.terms?.times.length ?? 0)
  const coverage = addCoveredTimes(details, { previousMs, times, open }, rangesMax)
  return { ...result, succeeded: open.size, details: { ...request.details, ...coverage } }
}

const dryRunNotes = {
  HAS_RUN: 'HAS_RUN',
  MADE_BEFORE: 'HAS_RUN',
  RAN_ON_ANOTHER_DAY: 'RAN_ON_ANOTHER_DAY',
  MISSED: 'MISSED',
  UNKNOWN: 'MAY_HAVE_RUN',
} as const

/** Finds the unfinished backfills of some of the same times that go first (SCHEDULE-43). */
function findEarlierBackfills({ context, request, details, options }: Step): BackfillDetails[] {
  const { table } = context.store
  const id = options.operationId ?? ''
  const ownCreatedMs = table.get('operation', id)?.createdMs ?? Infinity
  return table.list('operation').flatMap(({ key, createdMs, value }) => {
    const { operation, request: other, phase, cursor } = decodeOnce(value)
    if (other.kind !== request.kind || other.dryRun || key === id || hasEnded(operation)) return []
    const theirs = detailsOf(other)
    if (other.namespace !== request.namespace || theirs.scheduleId !== details.scheduleId) return []
    if (theirs.fromMs >= details.untilMs || theirs.untilMs <= details.fromMs) return []
    // One that has begun goes first, even if the clock of the node that accepted it was fast.
    const hasBegun = phase === 'change' || cursor !== ''
    const isOlder = createdMs === ownCreatedMs ? key < id : createdMs < ownCreatedMs
    return hasBegun || isOlder ? [theirs] : []
  })
}

async function runPage(step: Step): Promise<PageResult> {
  const { context, name, schedule, call, request, details, cursor, options } = step
  const definition = withStoredOverrides(schedule.template, request)
  const overlap = chooseOverlap(details, schedule)
  // A wait can last for days, so it only reads. An update of the policy may end it too.
  const isFull = !hasRoomForBackfill(lifeOf(schedule), definition?.spec.length ?? 0)
  if (options.hasWaited === true && overlap === 'BUFFER_ALL' && isFull) return buildWait(cursor)
  const query = { cursor, limit: options.limit, isCounted: true }
  const page = cutAtMaximum(step, await planPage(step, details, query))
  const runs = page.times.filter((time) => needsRun(time, details))
  if (runs.length === 0) return buildResult(step, page, [])
  // After a restore, the old cluster may already have made these runs. Dating an at-most-once run
  // in the lost period makes the shard treat it as possibly run (RESTORED-1).
  const isOnce = (definition ?? schedule.template).guarantee === 'AT_MOST_ONCE'
  const fireAtMs = (isOnce ? details.lostMs : undefined) ?? context.clock.wallMs()
  const command: Command = {
    type: 'TriggerSchedule',
    key: name.key,
    scheduleNumber: schedule.number,
    expectedVersion: schedule.version,
    source: 'BACKFILL',
    runs: runs.map(({ nominalMs, listedTimes }) => ({ nominalMs, fireAtMs, listedTimes })),
    isExact: true,
    overlap,
    definition,
    requestHash: 0,
  }
  const { outcome } = await writeSchedule(context, name, command, call)
  if (outcome?.ok !== true) {
    // The page is retried with the schedule's new definition.
    throw new SchedulerError('PROPOSAL_DROPPED', `schedule ${name.key} was changed meanwhile`)
  }
  return buildResult(step, page, outcome.runs ?? [])
}

/**
 * Ends a page before the run that would exceed the maximum, and fails the backfill once it stands
 * there. The count was within the maximum, but a calendar may have opened more days since.
 */
function cutAtMaximum({ request, details, options }: Step, page: BackfillPage): BackfillPage {
  const { maxAffected } = request
  const runs = page.times.filter(
    (time) => time.verdict === 'MADE_BEFORE' || needsRun(time, details),
  )
  const excess = runs[Math.max(0, maxAffected - (options.succeededCount ?? 0))]
  if (maxAffected === 0 || excess === undefined) return page
  const times = page.times.slice(0, page.times.indexOf(excess))
  if (times.length > 0) return { times, isLast: false }
  throw new SchedulerError(
    'RESOURCE_BUSY',
    `the range has gained times since they were counted, so max_affected (${maxAffected}) was ` +
      `reached before ${new Date(excess.nominalMs).toISOString()}; backfill the rest if you need it`,
  )
}

/** Builds the result of a page's times, up to the first that has found no room. */
function buildResult(
  step: Step,
  { times, isLast }: BackfillPage,
  runs: readonly { readonly nominalMs: number; readonly answer: RunAnswer }[],
): PageResult {
  const { name, details, cursor } = step
  const answers = new Map(runs.map(({ nominalMs, answer }) => [nominalMs, answer]))
  const refusedAt = times.findIndex(({ nominalMs }) => answers.get(nominalMs) === 'NO_ROOM')
  const handled = refusedAt < 0 ? times : times.slice(0, refusedAt)
  const failures = handled.flatMap((time) => {
    const message = explainFailure(time, answers.get(time.nominalMs), details)
    return message ? [buildFailure(occurrenceKey(name.key, time.nominalMs), message)] : []
  })
  const made = handled.filter(({ nominalMs, verdict }) => {
    const answer = answers.get(nominalMs)
    return answer === 'STARTED' || answer === 'BUFFERED' || verdict === 'MADE_BEFORE'
  })
  const result: PageResult = {
    succeeded: made.length,
    unchanged: handled.length - made.length - failures.length,
    failures,
    cursor: isLast && refusedAt < 0 ? undefined : String(handled.at(-1)?.nominalMs ?? cursor),
    waitsForRoom: refusedAt >= 0,
  }
  for (const { nominalMs, verdict } of handled) {
    if (verdict === 'RAN_ON_ANOTHER_DAY')
      addNote(result, verdict, occurrenceKey(name.key, nominalMs))
  }
  noteTimesBeforeCalendars(
    step,
    result,
    made.map(({ nominalMs }) => nominalMs),
  )
  return result
}

/**
 * Notes the runs in the years before a calendar's first date, whose holidays are unknown. The import
 * of a large file, for example, keeps only the days since the start of last year.
 */
function noteTimesBeforeCalendars(step: Step, result: PageResult, times: readonly number[]): void {
  const { context, name, schedule } = step
  const { spec } = context.cache.timesOf(schedule).stored.message
  const firstYears = (spec?.calendars ?? []).flatMap(({ calendarId }) => {
    const days = context.view.calendar(name.namespace, calendarId)?.message.days ?? []
    return days.length === 0 ? [] : Math.min(...days.map(({ date }) => Number(date.slice(0, 4))))
  })
  const knownFromMs = Date.UTC(Math.max(1970, ...firstYears), 0, 1)
  const early = times.filter((timeMs) => timeMs < knownFromMs)
  addNote(result, 'BEFORE_CALENDAR', occurrenceKey(name.key, early[0] ?? 0), early.length)
}

function explainFailure(
  time: JudgedTime,
  answer: RunAnswer | undefined,
  details: BackfillDetails,
): string | undefined {
  if (answer === 'SKIPPED') {
    return 'it was skipped, by the overlap policy; BUFFER_ALL runs one after the other'
  }
  if (time.verdict !== 'UNKNOWN' || needsRun(time, details)) return undefined
  return 'its record was removed while the backfill waited, so it may have run; force runs it'
}
