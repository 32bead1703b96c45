// Users write a whole day where a schedule takes a time, as in `endTime: "2027-03-10"`. The API has
// fields of its own for days, because no instant can stand for one. This file moves them there.

import { findStartOfDay } from './read/wall-time.ts'

/** A spec as users write it, whose times may be texts. */
export interface WrittenSpec {
  readonly endTime?: unknown
  readonly endDate?: unknown
  readonly excludeTimes?: unknown
  readonly excludeDates?: unknown
}

/** The server checks that the day exists. */
const isDate = (value: unknown): value is string =>
  typeof value === 'string' && /^\d{4}-\d\d-\d\d$/.test(value)

/**
 * Moves the dates in `endTime` and `excludeTimes` to `endDate` and `excludeDates`. A date in
 * `endTime` stays if there is an `endDate` too, so that the caller refuses it as a time.
 */
export function separateDates<Spec extends WrittenSpec>(spec: Spec): Spec {
  const { endTime, ...endless } = spec
  const { endDate, excludeTimes, excludeDates } = spec
  const ended = isDate(endTime) && !endDate ? ({ ...endless, endDate: endTime } as Spec) : spec
  if (!Array.isArray(excludeTimes) || !excludeTimes.some(isDate)) return ended
  return {
    ...ended,
    excludeTimes: excludeTimes.filter((one) => !isDate(one)),
    excludeDates: [excludeDates ?? [], excludeTimes.filter(isDate)].flat(),
  }
}

/** Returns the last millisecond of a local day, or NaN if the day or the zone does not exist. */
export function findEndOfDay(date: string, timeZone: string): number {
  const midnightMs = Date.parse(date)
  // Date.parse reads 30 February as 2 March, so the date must also print as it was written.
  if (!isDate(date) || !new Date(midnightMs).toJSON()?.startsWith(date)) return Number.NaN
  return findStartOfDay(midnightMs + 86_400_000, timeZone) - 1
}
