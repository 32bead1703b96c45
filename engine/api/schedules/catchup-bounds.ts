// Fills in the defaults of a catch-up policy. Whoever chooses ALL wants every missed run, so its
// window defaults to about a year, and the leader applies the start deadline (catchup-window.ts). The
// other modes look back one day.
//
// Defaults are stored as values, so an export shows them, and a stored schedule never changes by
// itself. But a file, a declaration or a program's `schedule()` is sent again at every deploy,
// without the bounds. That must neither change the schedule nor count as another definition.

import { durationMs, toDuration } from '#engine/kernel/wire-time'
import type { ScheduleMessage } from '#engine/shard/codec/schedule-spec'
import { lifeOf, type ScheduleRecord } from '#machine'
import { apiLimits } from '#proto'

type Catchup = ScheduleMessage['catchup']

interface Bounds {
  readonly windowMs: number
  readonly runsMax: number
}

/** These were also the defaults of ALL up to 0.12.0. */
const narrowBounds: Bounds = {
  windowMs: apiLimits.catchupWindowMsDefault,
  runsMax: apiLimits.catchupRunsDefault,
}

const defaultBoundsOfAll: Bounds = {
  windowMs: apiLimits.catchupWindowMsOfAll,
  runsMax: apiLimits.catchupRunsMax,
}

/** `before` is the stored schedule that the policy is to replace or to be compared with. */
export function resolveCatchup(given: Catchup, before?: ScheduleRecord): NonNullable<Catchup> {
  const mode = !given || given.mode.endsWith('_UNSPECIFIED') ? 'CATCHUP_MODE_ONCE' : given.mode
  const graceMs = durationMs(given?.misfireGrace) ?? apiLimits.misfireGraceMsDefault
  const { windowMs, runsMax } =
    mode === 'CATCHUP_MODE_ALL'
      ? { ...defaultBoundsOfAll, ...(before && findOldDefaults(before)) }
      : narrowBounds
  return {
    mode,
    window: given?.window ?? toDuration(windowMs),
    maxCatchupRuns: given?.maxCatchupRuns || runsMax,
    misfireGrace: given?.misfireGrace ?? toDuration(graceMs),
  }
}

/**
 * Unsets the bounds that were only the old mode's defaults, if an update changes the mode and does
 * not send them. Otherwise a change to ALL would keep the day and the 100 runs that nobody chose.
 */
export function dropDefaultsOfOldMode(
  before: ScheduleRecord,
  merged: ScheduleMessage,
  sent: Catchup,
): ScheduleMessage {
  const { catchup } = merged
  const { policy } = lifeOf(before)
  const wasAll = policy.catchup === 'ALL'
  if (catchup === null || wasAll === (catchup.mode === 'CATCHUP_MODE_ALL')) return merged
  const old = wasAll ? defaultBoundsOfAll : narrowBounds
  const hasOwnWindow = sent?.window || policy.catchupWindowMs !== old.windowMs
  const hasOwnCount = sent?.maxCatchupRuns || policy.catchupRunsMax !== old.runsMax
  const window = hasOwnWindow ? catchup.window : null
  const maxCatchupRuns = hasOwnCount ? catchup.maxCatchupRuns : 0
  return { ...merged, catchup: { ...catchup, window, maxCatchupRuns } }
}

/** Returns the bounds that a schedule with ALL may have got as defaults from an older version. */
function findOldDefaults(schedule: ScheduleRecord): Partial<Bounds> {
  const { catchup, catchupWindowMs: windowMs, catchupRunsMax: runsMax } = lifeOf(schedule).policy
  if (catchup !== 'ALL') return {}
  const isOldWindow = windowMs === narrowBounds.windowMs
  return { ...(isOldWindow && { windowMs }), ...(runsMax === narrowBounds.runsMax && { runsMax }) }
}
