// Builds the warnings about a schedule's calendars, for its creation, updates, previews and
// explanations.

import { describeCalendarEnd, findNearEnd, outlastsCalendar } from '#engine/catalog/calendar-end'
import type { ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import type { Warning } from '../request/warnings.ts'
import type { ScheduleContext } from './schedule-calls.ts'

/** Warns of calendars that do not exist, or whose dates run out. */
export function warnOfCalendars(
  { view, clock }: ScheduleContext,
  namespace: string,
  { stored }: ScheduleTimes,
  path: string = 'schedule.spec',
): Warning[] {
  const { spec } = stored.message
  const nowMs = clock.wallMs()
  return (spec?.calendars ?? []).flatMap(({ calendarId, mode }, at) => {
    const field = `${path}.calendars[${at}]`
    const calendar = view.calendar(namespace, calendarId)?.message
    if (calendar === undefined) {
      const message =
        `there is no calendar "${calendarId}" in namespace ${namespace}, so it counts as empty; ` +
        'correct the id, or create the calendar'
      return [{ code: 'CALENDAR_MISSING', field, message }]
    }
    const end = findNearEnd(calendar, nowMs)
    if (end === undefined || !outlastsCalendar(spec, end)) return []
    const effect = mode === 'CALENDAR_MODE_ONLY' ? 'run on them' : 'avoid them'
    const message = `${describeCalendarEnd(end, nowMs)}; add the next dates, to ${effect} too`
    return [{ code: 'CALENDAR_ENDING', field, message }]
  })
}

/** Warns if a new schedule's first time would move to a working day before the schedule begins. */
export function warnOfStrandedTime({ evaluator }: ScheduleTimes, nowMs: number): Warning[] {
  const timeMs = evaluator.findStrandedTime(nowMs)
  if (timeMs === undefined) return []
  const message =
    `${new Date(timeMs).toISOString()} has no run, because a calendar moves it to before the ` +
    'schedule begins; trigger the schedule if that period needs one'
  return [{ code: 'PERIOD_DROPPED', field: 'schedule.spec', message }]
}
