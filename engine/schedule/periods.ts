// Decides whether a change of a schedule's times gives a period two runs, or none.
// A schedule does not declare its period, so it is inferred from the distance between its times.
// If that is about an hour, day, week, month, quarter or year, the periods are those of the local
// calendar: a charge that moves from the 1st to the 25th can still come twice in one month.

import type { Evaluator } from './evaluator.ts'
import { monthIndexOf } from './months.ts'

export interface ChangedTimes {
  readonly before: Evaluator
  readonly after: Evaluator
  /** The newest occurrence. Its times are 0 if there was none. */
  readonly last: { readonly nominalMs: number; readonly localMs: number }
  /** The next occurrence by the old times, or 0 if they had none. */
  readonly plannedMs: number
  /** The next occurrence by the new times. */
  readonly nextMs: number
}

const hourMs = 3_600_000
const dayMs = 24 * hourMs
/** The number of upcoming times that are examined to find the shortest distance. */
const sampleCount = 6
/**
 * How far a distance may deviate from a calendar period, as a fraction. Months differ in length,
 * and a calendar may move a run by some days.
 */
const tolerance = 0.3

/** Numbers the period that contains a local time. */
type Numbering = (localMs: number) => number

function byMonths(count: number): Numbering {
  return (localMs) => Math.floor(monthIndexOf(Math.floor(localMs / dayMs)) / count)
}

const calendarPeriods: readonly (readonly [lengthMs: number, Numbering])[] = [
  [hourMs, (localMs) => Math.floor(localMs / hourMs)],
  [dayMs, (localMs) => Math.floor(localMs / dayMs)],
  // A week begins on Monday, and 1 January 1970 was a Thursday.
  [7 * dayMs, (localMs) => Math.floor((localMs / dayMs + 3) / 7)],
  [30 * dayMs, byMonths(1)],
  [91 * dayMs, byMonths(3)],
  [365 * dayMs, byMonths(12)],
]

export function comparePeriods(change: ChangedTimes): 'REPEATED' | 'DROPPED' | undefined {
  const { before, after, last, plannedMs, nextMs } = change
  if (before.followsRuns || after.followsRuns) return undefined
  // With fixed hours even the same instant may count for another date, if the zone has changed.
  if (nextMs === plannedMs && !after.hasFixedHours) return undefined
  if (plannedMs !== 0 && after.toLocal(nextMs) === before.toLocal(plannedMs)) return undefined
  const gapsMs = [
    measureGap(before, last.nominalMs || plannedMs),
    measureGap(after, nextMs),
  ].filter(Number.isFinite)
  if (gapsMs.length === 0) return undefined
  // A change from monthly to daily, or back, is meant to change the number of runs. So it repeats
  // a period only if a day gets two runs, and drops one only if a month gets none.
  if (isRepeated(change, Math.min(...gapsMs))) return 'REPEATED'
  return isDropped(change, Math.max(...gapsMs)) ? 'DROPPED' : undefined
}

function isRepeated(change: ChangedTimes, gapMs: number): boolean {
  const { before, after, last, plannedMs, nextMs } = change
  if (last.nominalMs === 0) return false
  // Two runs less than half a period apart always count as a repeat. Runs on the 31st and the 1st
  // are in different months, but are hardly meant as two monthly charges.
  if (nextMs - last.nominalMs < gapMs / 2) return true
  const period = findNumbering(gapMs)
  if (period === undefined) return false
  const isInLastPeriod = (localMs: number): boolean => period(localMs) <= period(last.localMs)
  const wasPlanned = plannedMs !== 0 && isInLastPeriod(before.toLocal(plannedMs))
  return isInLastPeriod(after.toLocal(nextMs)) && !wasPlanned
}

function isDropped(change: ChangedTimes, gapMs: number): boolean {
  const { before, after, last, plannedMs, nextMs } = change
  if (plannedMs === 0) return false
  const period = findNumbering(gapMs)
  if (period === undefined) {
    return nextMs - plannedMs > gapMs / 2 && nextMs - last.nominalMs > gapMs
  }
  const firstOpen = Math.max(period(before.toLocal(plannedMs)), period(last.localMs) + 1)
  return period(after.toLocal(nextMs)) > firstOpen
}

/** Returns the shortest distance between the next few times, or Infinity for a single time. */
function measureGap(evaluator: Evaluator, fromMs: number): number {
  const times = evaluator.preview(fromMs, sampleCount)
  return Math.min(...times.slice(1).map((timeMs, at) => timeMs - (times[at] as number)))
}

function findNumbering(gapMs: number): Numbering | undefined {
  return calendarPeriods.find(([lengthMs]) => Math.abs(gapMs / lengthMs - 1) <= tolerance)?.[1]
}
