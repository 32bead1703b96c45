// A calendar can move a run to another day, and its id then depends on the calendar. So the run
// carries the "listed" times that it stands for, which are the schedule's times before calendars
// apply. The leader computes them. This file keeps what the schedule must remember about them.
//   SCHEDULE-21. A schedule does not run a listed time again under another id. That could happen
//       if a day is closed after its run, or after a backfill has run it during a pause.

import { limits } from '../limits.ts'
import {
  type BufferedRun,
  lifeOf,
  type ScheduleLife,
  type ScheduleRecord,
} from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import { updateScheduleLife } from './run-slots.ts'

type Run = Pick<BufferedRun, 'nominalMs' | 'listedTimes'>

const dayMs = 86_400_000

/** Returns how many days away from a listed time its run may be. */
export function computeMoveDaysMax({ moveMsMax = 0 }: ScheduleLife): number {
  return Math.max(limits.moveDaysAssumed, Math.ceil(moveMsMax / dayMs))
}

/** Records how far the run has moved, so that a backfill knows how far to look for it. */
export function noteMove(state: State, schedule: ScheduleRecord, run: Run): void {
  if (run.listedTimes === undefined) return
  const moveMsMax = Math.max(...run.listedTimes.map((ms) => Math.abs(ms - run.nominalMs)))
  if (moveMsMax > (lifeOf(schedule).moveMsMax ?? 0)) {
    updateScheduleLife(state, schedule, { moveMsMax })
  }
}

/** Returns whether other runs, started or buffered, stand for all the times of this one. */
export function isCoveredByOtherRuns(life: ScheduleLife, { listedTimes }: Run): boolean {
  if (listedTimes === undefined) return false
  const isBuffered = (timeMs: number): boolean =>
    life.buffer.some((run) => run.listedTimes?.includes(timeMs))
  return listedTimes.every((timeMs) => life.startedTimes?.includes(timeMs) || isBuffered(timeMs))
}

/**
 * Returns the change that adds the times of a starting run to the schedule's list. It also removes
 * the times that the schedule has left too far behind to run them again.
 */
export function listStartedTimes(life: ScheduleLife, run: Run): Partial<ScheduleLife> | undefined {
  if (run.listedTimes === undefined && life.startedTimes === undefined) return undefined
  const oldestMs = life.settledMs - computeMoveDaysMax(life) * dayMs
  const times = [...new Set([...(life.startedTimes ?? []), ...(run.listedTimes ?? [])])]
    .filter((timeMs) => timeMs >= oldestMs)
    .sort((a, b) => a - b)
    .slice(-limits.runsListedMax)
  return { startedTimes: times.length === 0 ? undefined : times }
}
