// Builds the warnings that are returned when a schedule is created, updated or explained.

import { isDeepStrictEqual } from 'node:util'
import {
  findShortMonthGaps,
  type SpecViolation,
  findImplicitTimeParts,
  findMissedStarts,
  zoneOf,
} from '#engine/schedule/index'
import { type StoredSchedule, toPlainSpec } from '#engine/shard/codec/schedule-spec'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import {
  listWaitingForJitter,
  type ScheduleRecord,
  type ScheduleStep,
  type TaskDefinition,
} from '#machine'
import { checkZoneAbbreviation } from '#proto'
import type { Warning } from '../request/warnings.ts'

/** Returns the warnings about the times of a schedule that has already passed validation. */
export function scheduleWarnings(
  key: string,
  { message: { spec }, anchorMs }: Pick<StoredSchedule, 'message' | 'anchorMs'>,
): Warning[] {
  if (spec === null) return []
  const { offset } = zoneOf(spec.timeZone || 'UTC').at(Math.floor(anchorMs / 1000))
  const anchor = new Date(anchorMs + offset * 1000)
  const isDecided = spec.shortMonths !== 'SHORT_MONTHS_UNSPECIFIED'
  const plain = toPlainSpec(spec, { anchorMs }, () => undefined)
  const warnings = [
    ...toSpecWarnings('SHORT_MONTHS', isDecided ? [] : findShortMonthGaps(spec, anchor, key)),
    ...toSpecWarnings('TIME_FROM_START', findImplicitTimeParts(spec.rrules, anchor)),
    ...toSpecWarnings('TIME_FROM_START', spec.startTime ? findMissedStarts(plain) : []),
  ]
  const message = describeZoneAbbreviation(spec.timeZone) ?? describeFixedOffsetZone(spec.timeZone)
  if (message === undefined) return warnings
  return [...warnings, { code: 'AMBIGUOUS_ZONE', field: 'schedule.spec.time_zone', message }]
}

function toSpecWarnings(code: string, violations: readonly SpecViolation[]): Warning[] {
  return violations.map(({ field, description: message }) => ({
    code,
    field: `schedule.spec.${field}`,
    message,
  }))
}

/**
 * Warns if updating a paused schedule permanently skips occurrences of the pause. `step` holds the
 * update's decisions about the occurrences that were due under the old definition.
 */
export function warnOfSkippedPause(
  schedule: ScheduleRecord,
  step: ScheduleStep | undefined,
): Warning[] {
  const pausedAtMs = schedule.life?.pause?.atMs ?? Infinity
  let count = 0
  for (const item of step?.items ?? []) {
    if (item.type === 'skip' && item.reason === 'PAUSED' && item.lastMs >= pausedAtMs) {
      count += item.count
    }
  }
  if (count === 0) return []
  const message =
    `has changed, so the occurrences of the pause so far (${count}) are skipped, also by a ` +
    'resume with catch-up; a backfill with force runs that range by the new times'
  return [{ code: 'PAUSE_SKIPPED', field: 'schedule.spec', message }]
}

/**
 * Warns that unfinished runs keep their old target after an update. If that target was wrong, such
 * a run may never end, and then blocks the runs that have the corrected target.
 */
export function warnOfOldTarget(
  schedule: ScheduleRecord,
  template: TaskDefinition,
  nowMs: number,
): Warning[] {
  const { life } = schedule
  // Runs that wait for their jitter take the new template anyway.
  const count = life ? life.runningCount - listWaitingForJitter(life, nowMs).length : 0
  const whereOf = ({ queue, spec }: TaskDefinition) => [queue, decodeSpec(spec).target]
  if (count === 0 || isDeepStrictEqual(whereOf(schedule.template), whereOf(template))) return []
  const message =
    `has another target or queue, but its unfinished runs (${count}) keep the old one and may ` +
    'hold up later runs; update_pending_tasks (--pending-tasks) changes them too'
  return [{ code: 'RUNS_KEEP_TARGET', field: 'schedule.task_template', message }]
}

/**
 * Explains what is wrong with an abbreviated time zone name. The text is an error for a new
 * schedule, and a warning for a stored schedule.
 */
export function describeZoneAbbreviation(name: string): string | undefined {
  const abbreviated = checkZoneAbbreviation(name)
  return abbreviated && `${abbreviated.wrong}; ${abbreviated.howToFix}`
}

/** Maps valid IANA zones without daylight saving time to the zone that was probably meant. */
const withoutSummerTime: Readonly<Record<string, string>> = {
  EST: 'America/New_York',
  MST: 'America/Denver',
}

function describeFixedOffsetZone(name: string): string | undefined {
  const meant = withoutSummerTime[name.toUpperCase()]
  return meant && `"${name}" has no daylight saving time; to follow it, write "${meant}"`
}
