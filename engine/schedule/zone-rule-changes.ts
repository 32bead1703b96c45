// Recognizes times that an upgrade has moved, in a schedule that has no stored offsets to tell
// (timeline.ts), such as one that was planned below feature level 17. If a release brings other time
// zone rules, the same local times fall on other instants, and a new search for the next time could
// pass over the planned occurrence or find the last one again.
//   SCHEDULE-30. If new rules move all times of such a schedule by an hour, its planned occurrence
//       is not dropped and its last one is not repeated.
//
// The shift can only be inferred, so the answer is "no" in doubt. For example, with times that are
// two hours apart, an hour earlier looks like an hour later. docs/reference/schedule-rules.md lists
// such limits.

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

/** Nearly all changes of rules move clocks by this much. Allowing others would add false matches. */
const hourMs = 3_600_000
const dayMs = 24 * hourMs

/** Returns whether going on at the time that was found would drop or repeat an occurrence. */
export function mustKeepPlannedTime(evaluator: Evaluator, replanning: Replanning): boolean {
  return dropsPlannedTime(evaluator, replanning) || repeatsLastTime(evaluator, replanning)
}

/**
 * Returns whether new rules have moved the planned occurrence to a time before the search began.
 * For example, a schedule was created at 08:30 for 09:00, and by the new rules it was then 09:30.
 */
function dropsPlannedTime(evaluator: Evaluator, replanning: Replanning): boolean {
  const { lastMs, plannedMs, foundMs = Infinity } = replanning
  // If the time that was found is at least as near, the occurrence has moved there instead.
  if (plannedMs === 0 || foundMs <= plannedMs + hourMs || evaluator.followsRuns) return false
  if (!evaluator.occursAt(plannedMs - hourMs) || fitsCurrentRules(evaluator, plannedMs))
    return false
  // The earlier time could be the last occurrence, unless that is further away or has moved alike.
  return plannedMs - lastMs > 2 * hourMs || evaluator.occursAt(lastMs - hourMs)
}

/** Returns whether new rules have moved the last occurrence to the time that was found. */
function repeatsLastTime(evaluator: Evaluator, replanning: Replanning): boolean {
  const { lastMs, plannedMs, foundMs } = replanning
  if (foundMs !== lastMs + hourMs || foundMs >= plannedMs || evaluator.followsRuns) return false
  // If the times also fit an hour earlier, the one that was found may be the planned one.
  if (evaluator.occursAt(lastMs - hourMs) && evaluator.occursAt(plannedMs - hourMs)) return false
  // The last occurrence may stem from an older definition, so the planned one must have moved too.
  return (
    evaluator.occursAt(plannedMs + hourMs) &&
    !fitsCurrentRules(evaluator, plannedMs) &&
    !fitsCurrentRules(evaluator, lastMs)
  )
}

/**
 * Returns whether the current rules can have produced this time. A calendar may have moved it from
 * another day, and may have changed since, so its time of day on any such day counts too.
 */
function fitsCurrentRules(evaluator: Evaluator, timeMs: number): boolean {
  if (evaluator.isListed(timeMs)) return true
  if (!evaluator.movesRuns) return false
  const localMs = evaluator.toLocal(timeMs)
  // A time that is moved into a daylight saving gap gets another time of day.
  const followsGap = localMs - evaluator.toLocal(timeMs - 2 * hourMs) > 2 * hourMs
  if (followsGap) return true
  const stepMs = evaluator.movesEarlier ? dayMs : -dayMs
  for (let days = 1; days <= closedDaysMax; days += 1) {
    const instants = findInstants(evaluator, localMs + days * stepMs)
    if (instants.some((instantMs) => evaluator.isListed(instantMs))) return true
  }
  return false
}

/** Returns the first instant of a local time, and a possible second if the clocks soon go back. */
function findInstants(evaluator: Evaluator, localMs: number): number[] {
  const firstMs = evaluator.fromLocal(localMs)
  const setBackMs = localMs + 2 * hourMs - evaluator.toLocal(firstMs + 2 * hourMs)
  return setBackMs > 0 ? [firstMs, firstMs + setBackMs] : [firstMs]
}
