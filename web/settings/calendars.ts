// Calendars: named sets of days that schedules leave out or keep to.

import type { ComponentChildren } from 'preact'
import { longText, pill, when } from '../controls.ts'
import type { Message } from '../messages.ts'
import type { Kind } from '../resources/kind.ts'
import { described, type Listing } from '../resources/resource-list.ts'
import { type Codec, codecs, fromFile } from '../resources/setting.ts'
import { plural } from '../wording.ts'

type Calendar = Message<'Calendar'>
type Day = Message<'CalendarDay'>

function daysIn(text: string): Day[] {
  const lines = text.split('\n').map((line) => line.trim())
  return lines.filter(Boolean).map((line) => {
    const [, date = '', name = ''] = /^(\S+)\s*(.*)$/s.exec(line) ?? []
    return { date, name }
  })
}

/** A date and its name, one a line. Days of a subscribed file are not the user's to edit. */
const days: Codec = {
  show: (all: readonly Day[]) =>
    all
      .filter(({ fromIcsUrl }) => fromIcsUrl !== true)
      .map(({ date, name = '' }) => `${date} ${name.replaceAll('\n', ' ')}`.trim())
      .join('\n'),
  read: daysIn,
  words: (text) => daysIn(text).map(({ date = '', name }) => (name ? `${date}=${name}` : date)),
}

const weekdayNames = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun']
const weekdayIndexes = (text: string): number[] =>
  codecs.list.read(text.toLowerCase()).map((name) => {
    const index = weekdayNames.indexOf(name.slice(0, 3))
    if (index === -1)
      throw new Error(`Every week: "${name}" is not a day; write them like sat, sun`)
    return index
  })
const weekdays: Codec = {
  show: (all: readonly number[]) => all.map((day) => weekdayNames[day - 1]).join(', '),
  read: (text) => [...new Set(weekdayIndexes(text))].map((index) => index + 1),
  words: (text) => weekdayIndexes(text).map((index) => weekdayNames[index] ?? ''),
}

const kind: Kind<Calendar> = {
  noun: 'calendar',
  command: 'calendar',
  field: 'calendar',
  idField: 'calendarId',
  collection: 'calendars',
  changedBy: 'CalendarService/UpdateCalendar',
  settings: [
    {
      name: 'ics',
      label: 'Import an .ics file',
      option: 'ics',
      type: 'file',
      codec: fromFile('calendar.ics'),
      help: 'Its all-day events replace the days that the calendar has.',
    },
    {
      name: 'icsOnly',
      label: 'Only its events with',
      option: 'ics-only',
      hint: 'public holiday',
      isHalf: true,
    },
    {
      name: 'icsExcept',
      label: 'Not its events with',
      option: 'ics-except',
      hint: 'observance',
      isHalf: true,
    },
    {
      name: 'days',
      label: 'Days',
      option: 'day',
      codec: days,
      isLong: true,
      hint: '2027-03-26 Good Friday',
    },
    {
      name: 'annualDays',
      label: 'Every year',
      option: 'every-year',
      codec: codecs.list,
      hint: '01-01, 12-25',
      isHalf: true,
    },
    {
      name: 'weekdays',
      label: 'Every week',
      option: 'weekday',
      codec: weekdays,
      hint: 'sat, sun',
      isHalf: true,
    },
    {
      name: 'icsUrl',
      label: 'Subscribe to',
      option: 'ics-url',
      hint: 'https://example.com/holidays.ics',
      help: 'The cluster reads it every day.',
    },
    { name: 'description', label: 'Description', option: 'description' },
  ],
}

function contentOf(one: Calendar): string {
  const [single, annual] = [one.days?.length ?? 0, one.annualDays?.length ?? 0]
  const parts = [
    single > 0 && plural(single, 'date'),
    annual > 0 && `${annual} every year`,
    weekdays.show((one.weekdays ?? []) as never),
  ]
  return parts.filter(Boolean).join(', ') || 'none'
}

function nextDateOf({ days: all = [] }: Calendar): string {
  const today = new Date().toISOString().slice(0, 10)
  const coming = all.filter(({ date = '' }) => date >= today)
  const [next] = coming.toSorted((a, b) => (a.date ?? '').localeCompare(b.date ?? ''))
  return next === undefined ? '–' : `${next.date} ${next.name ?? ''}`
}

function subscriptionOf(calendar: Calendar): ComponentChildren {
  const { icsUrl, lastError, lastReadTime, readWarnings = [] } = calendar
  if (icsUrl === undefined) return '–'
  if (lastError !== undefined) return described(pill('cannot be read', 'bad'), longText(lastError))
  if (lastReadTime === undefined) return 'being read'
  const read = ['read ', when(lastReadTime)]
  const warnings = readWarnings.map(({ message }) => `It ${message}.`).join(' ')
  return warnings === '' ? read : described(read, longText(warnings))
}

export const calendars: Listing<Calendar> = {
  kind,
  title: 'Calendars',
  purpose: 'Days such as public holidays, which schedules leave out or keep to.',
  columns: [
    { title: 'Days', isLong: true, cell: contentOf },
    { title: 'Next date', isLong: true, cell: nextDateOf },
    { title: 'Subscription', isLong: true, cell: subscriptionOf },
  ],
  consequence: (one) =>
    `${one.calendarId} and its days (${contentOf(one)}) are deleted, unless a schedule uses it.`,
}
