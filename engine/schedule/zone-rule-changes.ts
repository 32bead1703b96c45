// Recognizes times that an upgrade has moved. A schedule stores the instants of its last and its
// planned occurrence, but not the time zone rules that produced them. If a release brings other
// rules, the same local times fall on other instants, and a new search for the next time could pass
// over the planned occurrence or find the last one again.
//   SCHEDULE-26. New time zone rules neither drop a schedule's planned occurrence nor repeat its
//       last one, if its times are more than twice the shift apart. With closer times, the shift can
//       look like no change, or like a shift in the other direction.

import { closedDaysMax } from './calendar-days.ts'
import type { Evaluator } from './evaluator.ts'

export interface Replanning {
  /** The stored time of the last occurrence that ran or was skipped, or 0. */
  readonly lastMs: number
  /** The stored time of the next occurrence, or 0. */
  readonly plannedMs: number
  /** The time that a new search has found, if any. */
  readonly foundMs: number | undefined
}

const minuteMs = 60_000
const dayMs = 86_400_000

/** The amounts by which governments move their clocks, smallest first. */
const shiftsMs = [30 * minuteMs, 60 * minuteMs, 120 * minuteMs]

/**
 * Returns whether new rules have moved the planned occurrence to a time before the search began.
 * For example, a schedule was created at 08:30 for 09:00, and by the new rules it was then 09:30.
 */
export function dropsPlannedTime(evaluator: Evaluator, replanning: Replanning): boolean {
  const { lastMs, plannedMs, foundMs = Infinity } = replanning
  if (plannedMs === 0 || evaluator.followsRuns) return false
  // If the time that was found is at least as near, the occurrence has moved there instead.
  const shiftMs = shiftsMs.find(
    (ms) => ms < foundMs - plannedMs && evaluator.occursAt(plannedMs - ms),
  )
  if (shiftMs === undefined || followsCurrentRules(evaluator, plannedMs)) return false
  // The earlier time could be the last occurrence, unless that is further away or has moved alike.
  return plannedMs - lastMs > 2 * shiftMs || evaluator.occursAt(lastMs - shiftMs)
}

/** Returns whether new rules have moved the last occurrence to the time that was found. */
export function repeatsLastTime(evaluator: Evaluator, replanning: Replanning): boolean {
  const { lastMs, plannedMs, foundMs = Infinity } = replanning
  const shiftMs = foundMs - lastMs
  if (!shiftsMs.includes(shiftMs) || foundMs >= plannedMs || evaluator.followsRuns) return false
  return evaluator.occursAt(plannedMs + shiftMs) && !followsCurrentRules(evaluator, lastMs)
}

/**
 * Returns whether the current rules can have produced this time. A calendar may have moved it from
 * another day, and may have changed since, so its time of day on any such day counts too.
 */
function followsCurrentRules(evaluator: Evaluator, timeMs: number): boolean {
  if (evaluator.isListed(timeMs)) return true
  if (!evaluator.movesRuns) return false
  const localMs = evaluator.toLocal(timeMs)
  const stepMs = evaluator.movesEarlier ? dayMs : -dayMs
  for (let days = 1; days <= closedDaysMax; days += 1) {
    if (evaluator.isListed(evaluator.fromLocal(localMs + days * stepMs))) return true
  }
  return false
}
