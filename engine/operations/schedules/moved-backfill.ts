// Finds the runs of a backfill's times if a calendar moves the schedule's runs. The id of a run is
// its moved time, so after a change of the calendar the same payout can get another id. A backfill
// therefore compares the "listed" times that runs stand for, which no calendar changes.
//   SCHEDULE-22. A backfill starts a run only for a listed time that no known run stands for.

import type { Evaluator } from '#engine/schedule/index'
import { computeMoveDaysMax, lifeOf, limits, type ScheduleRecord } from '#machine'
import type { Entry, RunHistory } from './run-history.ts'

/** The number of other days' runs that one page of a backfill may look for. */
const possibleRunsPerPage = 6_000

export interface MovedTime {
  /** The times that a new run would stand for. None is left if all have run on other days. */
  readonly listedTimes: readonly number[]
  /** True if all of those were passed over, on this day or another. */
  readonly wasPassedOver: boolean
}

/** Returns whether a calendar moves the schedule's runs, or has done so before an update. */
export function hasMovedRuns(schedule: ScheduleRecord, evaluator: Evaluator): boolean {
  return evaluator.movesRuns || lifeOf(schedule).moveMsMax !== undefined
}

/** Computes how many occurrences of such a schedule fit into one page. */
export function computeMovedPageMax(schedule: ScheduleRecord): number {
  return Math.ceil(possibleRunsPerPage / (2 * computeMoveDaysMax(lifeOf(schedule)) + 1))
}

/** Takes times that have no run under their own ids, and looks for their entries on other days. */
export async function traceMovedTimes(
  { schedule, evaluator }: { readonly schedule: ScheduleRecord; readonly evaluator: Evaluator },
  history: RunHistory,
  times: readonly number[],
): Promise<Map<number, MovedTime>> {
  const { movedTimes: moves } = evaluator
  const daysMax = computeMoveDaysMax(lifeOf(schedule))
  const listed = times.map((nominalMs) => moves.findListedTimes(nominalMs, 0))
  const possible = new Set(listed.flat().flatMap((ms) => moves.listPossibleRuns(ms, daysMax)))
  await history.load([...possible])
  const covered = new Set<number>()
  const passedOver = new Set<number>()
  for (const nominalMs of possible) {
    const entry = history.find(nominalMs)
    // An excluded time was no occurrence, so it stands for nothing.
    if (!entry || entry.skipReason === 'CALENDAR' || entry.skipReason === 'DST_GAP') continue
    const into = entry.isPassedOver ? passedOver : covered
    for (const timeMs of findListedTimes(evaluator, nominalMs, entry)) into.add(timeMs)
  }
  return new Map(
    times.map((nominalMs, at) => {
      const listedTimes = listed[at]?.filter((timeMs) => !covered.has(timeMs)) ?? []
      const wasPassedOver = listedTimes.every((timeMs) => passedOver.has(timeMs))
      return [nominalMs, { listedTimes, wasPassedOver }]
    }),
  )
}

function findListedTimes(
  { movedTimes, movesRuns }: Evaluator,
  nominalMs: number,
  { listedTimes, source }: Entry,
): readonly number[] {
  if (listedTimes !== undefined) return listedTimes
  if (source === 'MANUAL' || !movesRuns) return [nominalMs]
  // A run from before feature level 15 does not say what it stands for, and nor does a skip.
  return movedTimes.findListedTimes(nominalMs, limits.moveDaysAssumed)
}
