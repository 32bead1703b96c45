// Rewrites a schedule's start for an export or an undelete. A start with milliseconds is rounded
// differently once it has passed (schedule-anchor.ts). A copy that is created after it would
// therefore run a second earlier, and a rule with COUNT would gain a run.

import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { ScheduleMessage, StoredSchedule } from '#engine/shard/codec/schedule-spec'
import type { ScheduleRecord } from '#machine'

type Spec = NonNullable<ScheduleMessage['spec']>

interface Original {
  readonly anchorMs: number
  readonly nowMs: number
  /** Whether a backfill of the copy may make up for a first run that has passed. */
  readonly isFirstRunOwed: boolean
}

/** Returns a spec with which a new schedule gets the same future times as the original. */
export function toPortableSpec(spec: Spec, { anchorMs, nowMs, isFirstRunOwed }: Original): Spec {
  const startMs = timestampMs(spec.startTime) ?? anchorMs
  const startTime = toTimestamp(anchorMs)
  if (anchorMs === startMs || startTime === null) return spec
  if (anchorMs > startMs) return { ...spec, startTime }
  // The first run is at the given start, which a new schedule rounds down in the same way.
  if (startMs > nowMs || !hasCount(spec)) return spec
  // With COUNT, it would not count a start that has passed. The whole second counts instead.
  const isExcluded = spec.excludeTimes.some((time) => timestampMs(time) === startMs)
  if (isFirstRunOwed && !isExcluded) return { ...spec, startTime }
  // That second is excluded, or a backfill would repeat the first run under that time.
  return { ...spec, startTime, excludeTimes: [...spec.excludeTimes, startTime] }
}

/** Returns the spec as an export writes it. Apply compares a file with a schedule in this form. */
export function toExportedSpec(
  { lastNominalMs }: ScheduleRecord,
  { message: { spec }, anchorMs }: StoredSchedule,
  nowMs: number,
): Spec | null {
  return spec && toPortableSpec(spec, { anchorMs, nowMs, isFirstRunOwed: lastNominalMs === 0 })
}

export function hasCount({ rrules }: { readonly rrules: readonly string[] }): boolean {
  return rrules.some((rule) => /\bCOUNT=/i.test(rule))
}
