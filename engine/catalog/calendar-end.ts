// Detects that a calendar's dates run out. Holidays are usually entered a year at a time, and when
// nobody adds the next year, its schedules quietly treat every holiday as a working day.

import { timestampMs } from '#engine/kernel/wire-time'
import type { MessageOutputs } from '#proto'
import type { Calendar } from './calendar-record.ts'

const dayMs = 86_400_000
/** Six weeks leave time to act before a monthly schedule plans its first run beyond the end. */
const noticeMs = 42 * dayMs

export interface CalendarEnd {
  readonly calendar: Calendar
  readonly lastDate: string
  readonly endMs: number
}

/** Returns the end of the calendar's dates, if that is near or has passed. */
export function findNearEnd(calendar: Calendar, nowMs: number): CalendarEnd | undefined {
  const lastDate = calendar.days.reduce((last, { date }) => (date > last ? date : last), '')
  if (lastDate === '') return undefined
  // Beside yearly dates, single ones are movable holidays such as Easter, which cover their year.
  const covered = calendar.annualDays.length > 0 ? `${lastDate.slice(0, 4)}-12-31` : lastDate
  const endMs = Date.parse(covered) + dayMs
  return endMs - nowMs <= noticeMs ? { calendar, lastDate, endMs } : undefined
}

/** Returns whether a schedule uses the calendar, and does not end before its dates do. */
export function outlastsCalendar(
  spec: MessageOutputs['ScheduleSpec'] | null,
  { calendar, endMs }: CalendarEnd,
): boolean {
  if (!spec?.calendars.some(({ calendarId }) => calendarId === calendar.calendarId)) return false
  if (spec.endDate !== '') return Date.parse(spec.endDate) >= endMs
  return (timestampMs(spec.endTime) ?? Infinity) > endMs
}

export function describeCalendarEnd(
  { calendar, lastDate, endMs }: CalendarEnd,
  nowMs: number,
): string {
  const verb = endMs <= nowMs ? 'has run' : 'will soon run'
  return `calendar ${calendar.calendarId} ${verb} out of dates: its last is ${lastDate}`
}
