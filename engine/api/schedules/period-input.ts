// Converts a day or a month in a time zone to the range of time that it covers.

import type { Violations } from '#engine/kernel/violations'
import { ZoneError, zoneOf } from '#engine/schedule/index'
import { describeZoneAbbreviation } from './schedule-warnings.ts'

const daySeconds = 86_400

export interface Period {
  /** The period as a message names it, such as `on 2027-03-03` or `in 2027-03`. */
  readonly words: string
  readonly timeZone: string
  readonly fromMs: number
  readonly untilMs: number
}

/** Returns undefined if the request has no period. Throws if it has an invalid one. */
export function parsePeriod(
  v: Violations,
  { period, periodTimeZone }: { readonly period: string; readonly periodTimeZone: string },
  zoneOfSchedule: string,
): Period | undefined {
  if (period === '') return undefined
  const [, year, month, day] = /^(\d{4})-(\d\d)(?:-(\d\d))?$/.exec(period) ?? []
  const [y, m, d] = [Number(year), Number(month) - 1, Number(day ?? 1)]
  const fromWallMs = Date.UTC(y, m, d)
  // `Date.UTC` turns 30 February into a day of March, which the comparison notices.
  if (!(y > 1970 && y < 2200 && new Date(fromWallMs).toISOString().startsWith(period))) {
    v.add('period', 'must be a day such as 2027-03-03, or a month such as 2027-03, of 1971 to 2199')
  }
  const timeZone = periodTimeZone || zoneOfSchedule || 'UTC'
  const fault = periodTimeZone === '' ? undefined : findZoneFault(periodTimeZone)
  if (fault !== undefined) v.add('period_time_zone', fault)
  v.check()
  const untilWallMs = day === undefined ? Date.UTC(y, m + 1, 1) : Date.UTC(y, m, d + 1)
  return {
    words: `${day === undefined ? 'in' : 'on'} ${period}`,
    timeZone,
    fromMs: findStartOfDayMs(fromWallMs, timeZone),
    untilMs: findStartOfDayMs(untilWallMs, timeZone),
  }
}

function findZoneFault(timeZone: string): string | undefined {
  const abbreviated = describeZoneAbbreviation(timeZone)
  if (abbreviated !== undefined) return abbreviated
  try {
    zoneOf(timeZone)
    return undefined
  } catch (error) {
    if (error instanceof ZoneError) return error.message
    throw error
  }
}

/**
 * Finds the first instant at which the zone's clocks show a midnight or a later time. In Santiago,
 * for example, the clocks skip midnight once a year, and that day begins at 01:00.
 */
function findStartOfDayMs(midnightAsUtcMs: number, timeZone: string): number {
  const zone = zoneOf(timeZone)
  const midnight = midnightAsUtcMs / 1_000
  for (let segment = zone.at(midnight - daySeconds); ; segment = zone.at(segment.until)) {
    const start = Math.max(segment.from, midnight - segment.offset)
    if (start < segment.until) return start * 1_000
  }
}
