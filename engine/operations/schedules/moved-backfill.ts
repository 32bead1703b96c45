// Decides which times a backfill runs if a calendar moves the schedule's runs. The id of a run is
// its moved time, so after a change of the calendar the same payout can get another id. A backfill
// therefore compares the "listed" times that runs stand for, which no calendar changes.
//   SCHEDULE-22. A backfill starts a run only for a listed time that no retained run stands for.

import type { Evaluator } from '#engine/schedule/index'
import {
  computeMoveDaysMax,
  lifeOf,
  limits,
  occurrenceKey,
  type ScheduleRecord,
  type TaskRecord,
  wasPassedOver,
} from '#machine'
import { operationLimits } from '#engine/api/operations/operation-limits'
import type { CallContext, ShardContext } from '#engine/api/request/context'
import { type Located, readShard } from '#engine/api/request/shard-calls'

/** The number of other days' runs that one page of a backfill may look for. */
const possibleRunsPerPage = 6_000

export interface MovedSchedule {
  readonly context: ShardContext
  readonly name: Located
  readonly schedule: ScheduleRecord
  readonly evaluator: Evaluator
  readonly call: CallContext
}

export interface BackfillRun {
  readonly nominalMs: number
  readonly listedTimes?: readonly number[] | undefined
}

export interface BackfillPlan {
  readonly runs: readonly BackfillRun[]
  /** The occurrences that have no run of their own, but need none. */
  readonly movedTimes: readonly number[]
}

/** Returns whether a calendar moves the schedule's runs, or has done so before an update. */
export function hasMovedRuns(schedule: ScheduleRecord, evaluator: Evaluator): boolean {
  return evaluator.movesRuns || lifeOf(schedule).moveMsMax !== undefined
}

/** Computes how many occurrences of such a schedule fit into one page. */
export function computeMovedPageMax(schedule: ScheduleRecord): number {
  return Math.ceil(possibleRunsPerPage / (2 * computeMoveDaysMax(lifeOf(schedule)) + 1))
}

/** Leaves out the times that have a run, whether under their own id or on another day. */
export async function planMovedBackfill(
  of: MovedSchedule,
  times: readonly number[],
): Promise<BackfillPlan> {
  const { movedTimes: moves } = of.evaluator
  const daysMax = computeMoveDaysMax(lifeOf(of.schedule))
  const existing = await readListedTimes(of, times)
  const wanted = times
    .filter((nominalMs) => !existing.has(nominalMs))
    .map((nominalMs) => ({ nominalMs, listedTimes: moves.findListedTimes(nominalMs, 0) }))
  const listed = wanted.flatMap(({ listedTimes }) => listedTimes)
  const possible = new Set(listed.flatMap((timeMs) => moves.listPossibleRuns(timeMs, daysMax)))
  const covered = new Set([...(await readListedTimes(of, [...possible])).values()].flat())
  const open = wanted.map(({ nominalMs, listedTimes }) => ({
    nominalMs,
    listedTimes: listedTimes.filter((timeMs) => !covered.has(timeMs)),
  }))
  return {
    runs: open.filter((run) => run.listedTimes.length > 0),
    movedTimes: open.filter((run) => run.listedTimes.length === 0).map((run) => run.nominalMs),
  }
}

/** Reads the runs at the given nominal times, and returns the times that each stands for. */
async function readListedTimes(
  { context, name, schedule, evaluator, call }: MovedSchedule,
  times: readonly number[],
): Promise<Map<number, readonly number[]>> {
  const found = new Map<number, readonly number[]>()
  for (let from = 0; from < times.length; from += operationLimits.pageMax) {
    const page = times.slice(from, from + operationLimits.pageMax)
    const keys = page.map((nominalMs) => occurrenceKey(schedule.key, nominalMs))
    // The shard answers for a buffered run too, with the record that it will have.
    const { tasks } = await readShard(context, name.shard, { tasks: keys }, call)
    for (const [at, nominalMs] of page.entries()) {
      const task = tasks[at]
      if (task === undefined || wasPassedOver(task)) continue
      found.set(nominalMs, findListedTimes(evaluator, nominalMs, task))
    }
  }
  return found
}

function findListedTimes(
  { movedTimes, movesRuns }: Evaluator,
  nominalMs: number,
  { origin }: TaskRecord,
): readonly number[] {
  const { listedTimes, source } = origin?.run ?? {}
  if (listedTimes !== undefined) return listedTimes
  if (source === 'MANUAL' || !movesRuns) return [nominalMs]
  // A run from before feature level 15 does not say what it stands for. Neither does a skipped
  // occurrence, which counts as a run once it has been copied.
  return movedTimes.findListedTimes(nominalMs, limits.moveDaysAssumed)
}
