// Lists a page of a backfill's times, and judges whether each has run, was missed, or is unknown.
// The call that starts a backfill, its dry run, its count and its runs all judge times here, so
// they agree.

import { SchedulerError } from '#engine/kernel/errors'
import { findNewestTimes } from '#engine/leader/schedules/newest-times'
import type { Evaluator } from '#engine/schedule/index'
import { computeMoveDaysMax, lifeOf } from '#machine'
import type { BackfillDetails } from './backfill-details.ts'
import { isCovered, wasCountedAsOpen } from './covered-ranges.ts'
import { computeMovedPageMax, hasMovedRuns, traceMovedTimes } from './moved-backfill.ts'
import { type HistorySource, RunHistory } from './run-history.ts'

const dayMs = 86_400_000

export type Verdict =
  | 'HAS_RUN'
  /** This backfill has made its run, in a page that was not counted because of a failover. */
  | 'MADE_BEFORE'
  | 'RAN_ON_ANOTHER_DAY'
  /** It is certain not to have run, or the backfill's count has accepted it. */
  | 'MISSED'
  | 'UNKNOWN'

export interface JudgedTime {
  readonly nominalMs: number
  readonly verdict: Verdict
  /** See `RunOrigin.listedTimes`. */
  readonly listedTimes?: readonly number[] | undefined
}

export interface PageQuery {
  /** The last time of the previous page, or '' for the first page. */
  readonly cursor: string
  readonly limit: number
  /** True once the count has ended, so that the details hold its findings. */
  readonly isCounted: boolean
}

export interface BackfillPage {
  /** The times, in the backfill's order. */
  readonly times: readonly JudgedTime[]
  readonly isLast: boolean
}

export async function planPage(
  source: HistorySource,
  details: BackfillDetails,
  { cursor, limit: wanted, isCounted }: PageQuery,
): Promise<BackfillPage> {
  const { context, schedule } = source
  const { terms } = details
  const { evaluator } = context.cache.timesOf({ ...schedule, spec: terms?.times ?? schedule.spec })
  const isMoved = hasMovedRuns(schedule, evaluator)
  const limit = isMoved ? Math.min(wanted, computeMovedPageMax(schedule)) : wanted
  const times = listTimes(evaluator, details, cursor, limit)
  const isAccepted = (timeMs: number): boolean =>
    isCounted && terms !== undefined && wasCountedAsOpen(details, timeMs)
  const history = new RunHistory(source)
  await history.load(times)
  const withoutRun = times.filter((timeMs) => {
    const entry = history.find(timeMs)
    return entry === undefined || entry.isPassedOver
  })
  const moved = isMoved
    ? await traceMovedTimes({ schedule, evaluator }, history, withoutRun)
    : undefined
  const verdicts = new Map<number, Verdict>()
  for (const timeMs of withoutRun) {
    const trace = moved?.get(timeMs)
    // Version 0.12.0 took every time without a run for missed.
    const isMissed = isAccepted(timeMs) || terms === undefined
    const entry = history.find(timeMs)
    // A pause records its skips when it ends, and a backfill may have run this one long before.
    const isRecorded = entry ? entry.skipReason !== 'PAUSED' : trace?.wasPassedOver === true
    if (trace?.listedTimes.length === 0) verdicts.set(timeMs, 'RAN_ON_ANOTHER_DAY')
    else if (isCounted && isCovered(details, timeMs)) verdicts.set(timeMs, 'HAS_RUN')
    else if (isMissed || isRecorded) verdicts.set(timeMs, 'MISSED')
    else verdicts.set(timeMs, 'UNKNOWN')
  }
  const unexplained = withoutRun.filter((timeMs) => verdicts.get(timeMs) === 'UNKNOWN')
  const moveMs = isMoved ? computeMoveDaysMax(lifeOf(schedule)) * dayMs : 0
  for (const timeMs of await history.findMissed(unexplained, evaluator, moveMs))
    verdicts.set(timeMs, 'MISSED')
  const judge = (nominalMs: number): JudgedTime => {
    // No other backfill has worked on this range since the count (SCHEDULE-43).
    const isOurs = isAccepted(nominalMs) && history.find(nominalMs)?.source === 'BACKFILL'
    const verdict = verdicts.get(nominalMs) ?? (isOurs ? 'MADE_BEFORE' : 'HAS_RUN')
    return { nominalMs, verdict, listedTimes: moved?.get(nominalMs)?.listedTimes }
  }
  return { times: times.map(judge), isLast: times.length < limit }
}

export function needsRun({ verdict }: JudgedTime, { terms }: BackfillDetails): boolean {
  return verdict === 'MISSED' || (verdict === 'UNKNOWN' && terms?.force === true)
}

/** Refuses a backfill that would run unknown times without `force`. */
export function assertTimesAreKnown(
  { times, isLast }: BackfillPage,
  details: BackfillDetails,
): void {
  const unknown = times.filter((time) => time.verdict === 'UNKNOWN' && !needsRun(time, details))
  if (unknown.length === 0) return
  const [first, last] = [Math.min, Math.max].map((pick) =>
    new Date(pick(...unknown.map(({ nominalMs }) => nominalMs))).toISOString(),
  )
  const which =
    unknown.length === 1 ? `its time ${first}` : `${unknown.length} times from ${first} to ${last}`
  const more = isLast ? '' : ', and perhaps others'
  throw new SchedulerError(
    'BACKFILL_REFUSED',
    `schedule ${details.scheduleId} cannot tell whether it has run ${which}${more}: nothing was ` +
      'changed; narrow the range, or set force (--force) to run such times too, which may repeat work',
  )
}

/** Lists up to `limit` occurrence times after the cursor, in the requested order. */
function listTimes(
  evaluator: Evaluator,
  { fromMs, untilMs, newestFirst }: BackfillDetails,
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
