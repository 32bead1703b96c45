// Computes how far back a schedule makes up missed runs.
//
// The mode ALL stores a window of about a year by default, and the leader narrows it whenever it plans a
// catch-up, so the window follows every change of the start deadline or the jitter. Without that,
// each older occurrence would become a run that can only expire, yet counts towards `max_runs` and
// keeps the slot from the runs that can still start.

import type { SchedulePolicy } from '#machine'
import { apiLimits } from '#proto/limits'

export function followsStartDeadline({ catchup, catchupWindowMs }: SchedulePolicy): boolean {
  return catchup === 'ALL' && catchupWindowMs >= apiLimits.catchupWindowMsOfAll
}

/** The window counts from an occurrence's time, but its start deadline from the end of its jitter. */
export function computeCatchUpWindowMs(
  policy: SchedulePolicy,
  startDeadlineMs: number,
  jitterMsMax: number,
): number {
  if (startDeadlineMs === 0 || !followsStartDeadline(policy)) return policy.catchupWindowMs
  const usefulMs = Math.max(startDeadlineMs + jitterMsMax, apiLimits.catchupWindowMsMin)
  return Math.min(usefulMs, policy.catchupWindowMs)
}
