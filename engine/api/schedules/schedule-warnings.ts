// The warnings about a schedule's definition, for its creation, its update and its explanation.

import { isDeepStrictEqual } from 'node:util'
import { shortMonthGaps, type SpecViolation, unnamedTimes, zoneOf } from '#engine/schedule/index'
import type { StoredSchedule } from '#engine/shard/codec/schedule-spec'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import type { ScheduleRecord, ScheduleStep, TaskDefinition } from '#machine'
import { abbreviatedZone } from '#proto'
import type { Warning } from '../request/warnings.ts'

/** The definition must be valid. */
export function scheduleWarnings(
  key: string,
  { message: { spec }, anchorMs }: Pick<StoredSchedule, 'message' | 'anchorMs'>,
): Warning[] {
  if (spec === null) return []
  const { offset } = zoneOf(spec.timeZone || 'UTC').at(Math.floor(anchorMs / 1000))
  const anchor = new Date(anchorMs + offset * 1000)
  const isDecided = spec.shortMonths !== 'SHORT_MONTHS_UNSPECIFIED'
  const warnings = [
    ...ofSpec('SHORT_MONTHS', isDecided ? [] : shortMonthGaps(spec, anchor, key)),
    ...ofSpec('TIME_FROM_START', unnamedTimes(spec.rrules, anchor)),
  ]
  const message = zoneFault(spec.timeZone) ?? fixedOffset(spec.timeZone)
  if (message === undefined) return warnings
  return [...warnings, { code: 'AMBIGUOUS_ZONE', field: 'schedule.spec.time_zone', message }]
}

function ofSpec(code: string, doubts: readonly SpecViolation[]): Warning[] {
  return doubts.map(({ field, description: message }) => ({
    code,
    field: `schedule.spec.${field}`,
    message,
  }))
}

/** `step`: what an update of `schedule` settles by the old definition. */
export function skippedInPause(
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
    'resume with catch-up; a backfill runs that range by the new times'
  return [{ code: 'PAUSE_SKIPPED', field: 'schedule.spec', message }]
}

/** A run that waits for a target that was wrong never ends, and holds up the repaired ones. */
export function runsKeepTarget(schedule: ScheduleRecord, template: TaskDefinition): Warning[] {
  const count = schedule.life?.runningCount ?? 0
  const whereOf = ({ queue, spec }: TaskDefinition) => [queue, decodeSpec(spec).target]
  if (count === 0 || isDeepStrictEqual(whereOf(schedule.template), whereOf(template))) return []
  const message =
    `has another target or queue, but its unfinished runs (${count}) keep the old one and may ` +
    'hold up later runs; update_pending_tasks (--pending-tasks) changes them too'
  return [{ code: 'RUNS_KEEP_TARGET', field: 'schedule.task_template', message }]
}

/** Refuses a new definition, and warns of a stored one. */
export function zoneFault(name: string): string | undefined {
  const abbreviated = abbreviatedZone(name)
  return abbreviated && `${abbreviated.wrong}; ${abbreviated.mend}`
}

/** IANA names, but of zones that keep their offset all year. */
const withoutSummerTime: Readonly<Record<string, string>> = {
  EST: 'America/New_York',
  MST: 'America/Denver',
}

function fixedOffset(name: string): string | undefined {
  const meant = withoutSummerTime[name.toUpperCase()]
  return meant && `"${name}" has no daylight saving time; to follow it, write "${meant}"`
}
