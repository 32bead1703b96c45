// Builds the stored form of a calendar. `days` holds both the days that the user entered and those
// imported from the iCalendar feed at `ics_url` (background/calendar-follower.ts). So the code
// that evaluates schedules need not know about feeds.

import { joinKey } from '#machine'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceChange } from './resource-table.ts'

export type Calendar = MessageOutputs['Calendar']
export type CalendarDay = MessageOutputs['CalendarDay']

const codec = apiCodec('Calendar')
const unread = { lastReadTime: null, lastError: '', readPending: false, readWarnings: [] }
export const noFilter = { icsOnly: [], icsExcept: [] }

export function buildCalendarChange(
  name: { readonly namespace: string; readonly id: string },
  expected: ResourceChange['expected'],
  calendar: Calendar,
): ResourceChange {
  const { namespace, id: calendarId } = name
  const added = { etag: '', createTime: null, updateTime: null, scheduleCount: 0 }
  // An uploaded iCalendar file (`ics`) is not stored. Only the days parsed from it are.
  const value = codec.encode({ ...calendar, ...added, ics: '', namespace, calendarId })
  return { kind: 'calendar', key: joinKey(namespace, calendarId), expected, value }
}

/** Returns the days that the user entered, without the imported ones. */
export function ownDays({ days }: Pick<Calendar, 'days'>): readonly CalendarDay[] {
  return days.filter(({ fromIcsUrl }) => !fromIcsUrl)
}

/**
 * Merges a user's new definition with the stored calendar `before`. Imported days are kept until
 * the feed is read again.
 */
export function mergeCalendarDefinition(given: Calendar, before?: Calendar): Calendar {
  const { icsUrl } = given
  if (icsUrl === '') {
    // A new calendar may be a copy of one with a feed. The imported days then become its own.
    const days = before === undefined ? given.days : ownDays(given)
    const plain = days.map((day) => ({ ...day, fromIcsUrl: false }))
    // Removing the feed also removes the filters on its events.
    return { ...given, days: plain, ...unread, ...(before?.icsUrl ? noFilter : {}) }
  }
  const read = (before?.days ?? []).filter(({ fromIcsUrl }) => fromIcsUrl)
  const lastReadTime = before?.icsUrl === icsUrl ? before.lastReadTime : null
  const days = [...ownDays(given), ...read]
  return { ...given, days, ...unread, lastReadTime, readPending: true }
}
