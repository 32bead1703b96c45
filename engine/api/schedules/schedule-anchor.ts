// Chooses the anchor of a schedule that has a start: the time from which its recurrence rules and
// intervals count. The anchor is stored beside the spec, and `start_time` stays as it was given, so
// a definition that is sent again still equals the stored one.

import { isDeepStrictEqual } from 'node:util'
import { timestampMs } from '#engine/kernel/wire-time'
import { gainsFirstRunByRounding } from '#engine/schedule/index'
import {
  type ScheduleMessage,
  type StoredSchedule,
  toPlainSpec,
} from '#engine/shard/codec/schedule-spec'

/**
 * Returns the start, rounded up to a whole second if a rule would otherwise lose its first run.
 * Returns undefined if the spec has no start. `before` is the stored schedule, if this is an update.
 */
export function chooseAnchorMs(
  spec: ScheduleMessage['spec'],
  nowMs: number,
  before?: StoredSchedule,
): number | undefined {
  const startMs = timestampMs(spec?.startTime)
  if (spec === null || startMs === undefined || startMs % 1000 === 0) return startMs
  const old = before?.message.spec
  const isUnchanged =
    timestampMs(old?.startTime) === startMs && isDeepStrictEqual(old?.rrules, spec.rrules)
  if (before !== undefined && isUnchanged) return before.anchorMs
  // A start that has passed has no run to save. If we rounded `new Date()`, it would run or not
  // depending on the request's latency, and perhaps beside a run that the caller triggers. A
  // schedule that already counts from the rounded start goes on doing so.
  const roundedMs = Math.ceil(startMs / 1000) * 1000
  if (startMs <= nowMs && before?.anchorMs !== roundedMs) return startMs
  const plain = toPlainSpec(spec, {}, () => undefined)
  return gainsFirstRunByRounding(plain, startMs) ? roundedMs : startMs
}
