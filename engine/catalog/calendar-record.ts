// A calendar as it is stored: its owner's days, and those of the file at its `ics_url`.
// Owns: which day is whose.  Does not: read files (api/calendars/calendar-follower.ts), check days
// (calendar-service.ts). Both are in `days`: whoever evaluates them needs not know of files.

import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceChange } from './resource-table.ts'

export type Calendar = MessageOutputs['Calendar']
export type CalendarDay = MessageOutputs['CalendarDay']

const codec = apiCodec('Calendar')
const unread = { lastReadTime: null, lastError: '', readPending: false } as const

export function calendarChange(
  name: { readonly namespace: string; readonly id: string },
  expected: ResourceChange['expected'],
  calendar: Calendar,
): ResourceChange {
  const { namespace, id: calendarId } = name
  const added = { etag: '', createTime: null, updateTime: null, scheduleCount: 0, ics: '' }
  const value = codec.encode({ ...calendar, ...added, namespace, calendarId })
  return { kind: 'calendar', key: `${namespace}/${calendarId}`, expected, value }
}

/** What its owner says of its days. */
export function ownDays({ days }: Pick<Calendar, 'days'>): readonly CalendarDay[] {
  return days.filter(({ fromIcsUrl }) => !fromIcsUrl)
}

/** As its owner says it; what was read of its file before stays until the file is read anew. */
export function asGiven(given: Calendar, before?: Calendar): Calendar {
  const { icsUrl } = given
  if (icsUrl === '') {
    // A copy of a calendar that follows a file has its days, and follows none.
    const days = before === undefined ? given.days : ownDays(given)
    const plain = days.map((day) => ({ ...day, fromIcsUrl: false }))
    return { ...given, days: plain, ...unread }
  }
  const read = (before?.days ?? []).filter(({ fromIcsUrl }) => fromIcsUrl)
  const lastReadTime = before?.icsUrl === icsUrl ? before.lastReadTime : null
  const days = [...ownDays(given), ...read]
  return { ...given, days, ...unread, lastReadTime, readPending: true }
}
