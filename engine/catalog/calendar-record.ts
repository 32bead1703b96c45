// The stored form of a calendar. `days` holds both the user's days and those imported from
// `ics_url` (api/calendars/calendar-follower.ts), so evaluation need not know about files.

import { joinKey } from '#machine'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceChange } from './resource-table.ts'

export type Calendar = MessageOutputs['Calendar']
export type CalendarDay = MessageOutputs['CalendarDay']

const codec = apiCodec('Calendar')
const unread = { lastReadTime: null, lastError: '', readPending: false, readWarnings: [] }
export const noFilter = { icsOnly: [], icsExcept: [] }

export function calendarChange(
  name: { readonly namespace: string; readonly id: string },
  expected: ResourceChange['expected'],
  calendar: Calendar,
): ResourceChange {
  const { namespace, id: calendarId } = name
  const added = { etag: '', createTime: null, updateTime: null, scheduleCount: 0 }
  // An uploaded file is not stored; its days are.
  const value = codec.encode({ ...calendar, ...added, ics: '', namespace, calendarId })
  return { kind: 'calendar', key: joinKey(namespace, calendarId), expected, value }
}

/** The days that the user entered. */
export function ownDays({ days }: Pick<Calendar, 'days'>): readonly CalendarDay[] {
  return days.filter(({ fromIcsUrl }) => !fromIcsUrl)
}

/** The user's new definition. Imported days stay until the file is read again. */
export function asGiven(given: Calendar, before?: Calendar): Calendar {
  const { icsUrl } = given
  if (icsUrl === '') {
    // A copy of a calendar that follows a file gets the imported days as its own.
    const days = before === undefined ? given.days : ownDays(given)
    const plain = days.map((day) => ({ ...day, fromIcsUrl: false }))
    // The selection of events ends with the subscription.
    return { ...given, days: plain, ...unread, ...(before?.icsUrl ? noFilter : {}) }
  }
  const read = (before?.days ?? []).filter(({ fromIcsUrl }) => fromIcsUrl)
  const lastReadTime = before?.icsUrl === icsUrl ? before.lastReadTime : null
  const days = [...ownDays(given), ...read]
  return { ...given, days, ...unread, lastReadTime, readPending: true }
}
