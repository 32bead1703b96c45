// Sums a forecast's steps into the hours of the display time zone. The API aligns its steps to UTC,
// so the week is fetched in quarter hours, of which every zone's offset is a multiple.

import { clockTime, formatDay } from '#web/text/zone'

export const quarterMinutes = 15

export interface WeekHour {
  readonly day: string
  /** The hour of the day, from `00` to `23`. */
  readonly hour: string
  readonly atMs: number
  /** The current hour is shorter, and one that the clocks repeat is twice as long. */
  readonly minutes: number
  readonly runCount: number
}

export function sumIntoHours(
  quarters: readonly { readonly atMs: number; readonly runCount: number }[],
): WeekHour[] {
  const hours = new Map<string, WeekHour>()
  for (const { atMs, runCount } of quarters) {
    const [day, hour] = [formatDay(atMs), clockTime(atMs).slice(0, 2)]
    const sum = hours.get(day + hour) ?? { day, hour, atMs, minutes: 0, runCount: 0 }
    const minutes = sum.minutes + quarterMinutes
    hours.set(day + hour, { ...sum, minutes, runCount: sum.runCount + runCount })
  }
  return [...hours.values()]
}
