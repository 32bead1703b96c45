// The settings card for calendars, which are named sets of days that a schedule can exclude or be
// restricted to.

import type { ComponentChildren } from 'preact'
import { resources } from '#proto/fields'
import { longText, pill, relativeTime } from '#web/controls/controls'
import type { Message } from '#web/messages'
import { withDescription, type Listing } from '#web/resources/resource-list'
import { weekdays } from '#web/resources/syntaxes'
import { formSettings } from '#web/resources/table-settings'
import { plural } from '#web/text/wording'
import { isoDate } from '#web/text/zone'

type Calendar = Message<'Calendar'>

function summarizeDays(one: Calendar): string {
  const [single, annual] = [one.days?.length ?? 0, one.annualDays?.length ?? 0]
  const parts = [
    single > 0 && plural(single, 'date'),
    annual > 0 && `${annual} every year`,
    weekdays.show((one.weekdays ?? []) as never),
  ]
  return parts.filter(Boolean).join(', ') || 'none'
}

function formatNextDate({ days = [], annualDays = [] }: Calendar): string {
  const today = isoDate(Date.now())
  // The next 29 February is at most eight years away.
  const years = Array.from({ length: 9 }, (_, ahead) => Number(today.slice(0, 4)) + ahead)
  const yearly = annualDays
    .flatMap((day) => years.map((year) => ({ date: `${year}-${day}`, name: '' })))
    .filter(({ date }) => new Date(date).toJSON()?.startsWith(date))
  const coming = [...days, ...yearly].filter(({ date = '' }) => date >= today)
  const [next] = coming.toSorted((a, b) => (a.date ?? '').localeCompare(b.date ?? ''))
  return next === undefined ? '–' : `${next.date} ${next.name ?? ''}`
}

function renderSubscription(calendar: Calendar): ComponentChildren {
  const { icsUrl, lastError, lastReadTime, readWarnings = [] } = calendar
  if (icsUrl === undefined) return '–'
  if (lastError !== undefined)
    return withDescription(pill('cannot be read', 'bad'), longText(lastError))
  if (lastReadTime === undefined) return 'being read'
  const read = ['read ', relativeTime(lastReadTime)]
  const warnings = readWarnings.map(({ message }) => `It ${message}.`).join(' ')
  return warnings === '' ? read : withDescription(read, longText(warnings))
}

/** The server replaces the calendar's days by those of the file and of the same request. */
const ics = {
  paths: ['days', 'annualDays'],
  help: 'Its all-day events are added to the days above. To replace those, empty their fields.',
}

export const calendars: Listing<Calendar> = {
  kind: { ...resources.Calendar, settings: formSettings('Calendar', { changes: { ics } }) },
  title: 'Calendars',
  purpose: 'Days such as public holidays, which schedules leave out or keep to.',
  columns: [
    { title: 'Days', isLong: true, cell: summarizeDays },
    { title: 'Next date', isLong: true, cell: formatNextDate },
    { title: 'Subscription', isLong: true, cell: renderSubscription },
  ],
  consequence: (one) =>
    `${one.calendarId} and its days (${summarizeDays(one)}) are deleted, ` +
    'unless a schedule uses it.',
}
