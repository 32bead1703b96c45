// Chooses the anchor of a schedule that has a start: the time from which its recurrence rules and
// intervals count. The anchor is stored beside the spec, and `start_time` stays as it was given, so
// a definition that is sent again still equals the stored one.

import { isDeepStrictEqual } from 'node:util'
import { timestampMs } from '#engine/kernel/wire-time'
import { gainsFirstRunAtStart, gainsFirstRunByRounding } from '#engine/schedule/index'
import {
  type ScheduleMessage,
  type StoredSchedule,
  toPlainSpec,
} from '#engine/shard/codec/schedule-spec'
import { hasCount } from './portable-spec.ts'
import type { ScheduleContext } from './schedule-calls.ts'

/**
 * Returns the start, rounded to a whole second if a rule would otherwise lose its first run. Rounded
 * up, it moves all runs. Rounded down, it puts the first run at the start, and moves no other.
 * Returns undefined if the spec has no start. `before` is the stored schedule, if this is an update.
 */
export function chooseAnchorMs(
  { router }: Pick<ScheduleContext, 'router'>,
  spec: ScheduleMessage['spec'],
  nowMs: number,
  before?: StoredSchedule,
): number | undefined {
  const startMs = timestampMs(spec?.startTime)
  if (spec === null || startMs === undefined || startMs % 1000 === 0) return startMs
  const old = before?.message.spec
  const keptMs = timestampMs(old?.startTime) === startMs ? before?.anchorMs : undefined
  if (keptMs !== undefined && isDeepStrictEqual(old?.rrules, spec.rrules)) return keptMs
  const plain = toPlainSpec(spec, {}, () => undefined)
  const downMs = startMs - (startMs % 1000)
  const upMs = downMs + 1000
  const hasPassed = startMs <= nowMs
  // If we rounded `new Date()` up, it would run or not depending on the request's latency, and
  // perhaps beside a run that the caller triggers. A schedule that already counts from the rounded
  // start goes on doing so.
  const mayRoundUp = !hasPassed || before?.anchorMs === upMs
  if (mayRoundUp && gainsFirstRunByRounding(plain, startMs)) return upMs
  // A start that has passed does not run, but a backfill has to find it. It must not use up one of
  // the runs that COUNT promises, nor appear in the past of a schedule that never had it.
  const isCounted = before?.anchorMs === downMs
  if (hasPassed && !isCounted && (hasCount(spec) || keptMs !== undefined)) return startMs
  return gainsFirstRunAtStart(plain, startMs) && router.allows('rulesRunAtStart') ? downMs : startMs
}
