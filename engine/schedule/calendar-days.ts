// Applies calendars, which are sets of days, to a schedule. A day is "left out" if it is in an
// EXCLUDE calendar or missing from an ONLY calendar, and its times are dropped. A day is "closed"
// if it is in a NEXT_DAY calendar, and its times move to a later day. PREVIOUS_DAY calendars close
// days too, and earlier-days.ts moves their times.
//   CALENDAR-1. With NEXT_DAY, a closed day's times move to the next day that is not closed.
//       Exclusions apply after that move.

import { daySeconds, firstDayOf, monthIndexOf, monthOf, weekdayOf } from './months.ts'
import type { Zone } from './zone.ts'

export type CalendarMode = 'EXCLUDE' | 'ONLY' | 'NEXT_DAY' | 'PREVIOUS_DAY'

/** A calendar that has changed must be a new object, since evaluators cache by identity. */
export interface PlainCalendar {
  /** Single dates, such as `2027-12-25`. */
  readonly days: readonly string[]
  /** Dates that recur every year, such as `12-25`. */
  readonly annualDays: readonly string[]
  /** 1 is Monday, 7 is Sunday. */
  readonly weekdays: readonly number[]
}

export interface CalendarUse {
  readonly mode: CalendarMode
  readonly calendar: PlainCalendar
}

/** Tests a day, which is given as the number of days since 1970-01-01. */
type DayTest = (day: number) => boolean

/** A time is dropped if more consecutive days than this are closed. */
export const closedDaysMax = 400

export class DayRules {
  readonly zone: Zone
  private readonly excluded: readonly DayTest[]
  private readonly required: readonly DayTest[]
  private readonly closed: readonly DayTest[]

  constructor(zone: Zone, uses: readonly CalendarUse[]) {
    const testsOf = (mode: CalendarMode): DayTest[] =>
      uses.filter((use) => use.mode === mode).map(({ calendar }) => dayTestOf(calendar))
    this.zone = zone
    this.excluded = testsOf('EXCLUDE')
    this.required = testsOf('ONLY')
    this.closed = [...testsOf('NEXT_DAY'), ...testsOf('PREVIOUS_DAY')]
  }

  get leavesOut(): boolean {
    return this.excluded.length + this.required.length > 0
  }

  get moves(): boolean {
    return this.closed.length > 0
  }

  isLeftOut(day: number): boolean {
    return this.excluded.some((has) => has(day)) || this.required.some((has) => !has(day))
  }

  isClosed(day: number): boolean {
    return this.closed.some((has) => has(day))
  }

  /** Finds the first day from `from` on that is not closed. Gives up after `closedDaysMax` days. */
  findOpenDay(from: number): number | undefined {
    for (let day = from; day <= from + closedDaysMax; day += 1) {
      if (!this.isClosed(day)) return day
    }
    return undefined
  }

  /** Lists the closed days whose times move to the given open day. */
  closedBefore(open: number): number[] {
    const days: number[] = []
    for (let day = open - 1; this.isClosed(day) && days.length < closedDaysMax; day -= 1) {
      days.push(day)
    }
    return days
  }

  toLocalDay(timeMs: number): number {
    return Math.floor(this.toWallTime(timeMs) / daySeconds)
  }

  /** Converts an instant to local wall-clock seconds since 1970, including the fraction. */
  toWallTime(timeMs: number): number {
    return timeMs / 1000 + this.zone.at(Math.floor(timeMs / 1000)).offset
  }

  /** The instant of a wall time: the first in a DST overlap, shifted forward in a DST gap. */
  toInstant(wall: number): number {
    return findInstantsOfWallTime(this.zone, wall)[0] as number
  }
}

/**
 * Returns the instants at which a wall time occurs, in ascending order. For a time in a DST gap, it
 * returns the instant that the time is shifted to.
 */
export function findInstantsOfWallTime(zone: Zone, wall: number): number[] {
  const second = Math.floor(wall)
  const offsetBefore = zone.at(second - daySeconds).offset
  const offsetAfter = zone.at(second + daySeconds).offset
  const candidates = new Set([second - offsetBefore, second - offsetAfter])
  const shown = [...candidates].filter((time) => time + zone.at(time).offset === second)
  const times = shown.length === 0 ? [second - offsetBefore] : shown.sort((a, b) => a - b)
  return times.map((time) => Math.round((time + wall - second) * 1000))
}

/** Thousands of evaluators may use one calendar of thousands of days, so they share its test. */
const dayTests = new WeakMap<PlainCalendar, DayTest>()

function dayTestOf(calendar: PlainCalendar): DayTest {
  const test = dayTests.get(calendar) ?? createDayTest(calendar)
  dayTests.set(calendar, test)
  return test
}

function createDayTest({ days, annualDays, weekdays }: PlainCalendar): DayTest {
  const single = new Set(days.map((day) => Date.parse(`${day}T00:00:00Z`) / (daySeconds * 1000)))
  const annual = new Set(annualDays.map((day) => Number(day.slice(0, 2)) * 100 + +day.slice(3)))
  const weekly = new Set(weekdays.map((day) => day % 7))
  return (day) => {
    if (single.has(day) || weekly.has(weekdayOf(day))) return true
    if (annual.size === 0) return false
    const month = monthIndexOf(day)
    return annual.has(monthOf(month) * 100 + day - firstDayOf(month) + 1)
  }
}
