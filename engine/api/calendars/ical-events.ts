// Parses the events of an iCalendar file (RFC 5545) and computes the days that each event's first
// instance covers. ical-days.ts filters the events and expands their recurrences.

import ICAL from 'ical.js'

/** A file that can not be used; the message says why and what to do. */
export class IcalError extends Error {
  override readonly name = 'IcalError'
}

/** A date or a wall time, as if it were in UTC. */
export interface IcalTime {
  readonly ms: number
  readonly isDate: boolean
  readonly isUtc: boolean
}

export interface IcalEvent {
  readonly uid: string
  readonly name: string
  /**
   * The event's name, description and categories in lower case, which filters are matched against.
   */
  readonly text: string
  /** The start of the instance of a series that this event replaces (RECURRENCE-ID). */
  readonly replaces: IcalTime | undefined
  /** The midnight of the event's first day, or undefined if the event has no start. */
  readonly startMs: number | undefined
  /** The number of whole days that the event covers, or 0 if it is not an all-day event. */
  readonly dayCount: number
  /** True if the event is marked as all-day, but its local midnights are written as UTC times. */
  readonly isShifted: boolean
  readonly endsBeforeStart: boolean
  readonly isCancelled: boolean
  /**
   * True if Apple's calendar marks the day as a working day that makes up for a holiday, as in
   * China.
   */
  readonly isWorkday: boolean
  /** True if Google's calendar marks the day as an observance, such as Valentine's Day. */
  readonly isObservance: boolean
  readonly rules: readonly string[]
  readonly hasExclusionRule: boolean
  readonly added: readonly IcalTime[]
  readonly excluded: readonly IcalTime[]
}

export const dayMs = 86_400_000
const minuteMs = 60_000
const nameCharsMax = 128
/**
 * The largest UTC offset that is assumed. Offsets are taken to run from -10:00 to +13:45, so a
 * local midnight written as 10:15 UTC or later belongs to the next day.
 */
const offsetMsMax = (13 * 60 + 45) * minuteMs

export function parseIcalEvents(text: string): IcalEvent[] {
  let parsed: unknown[]
  try {
    parsed = ICAL.parse(withRawTimes(cleanLines(text))) as unknown[]
  } catch (error) {
    const why = (error as Error).message.slice(0, 200)
    throw new IcalError(`is not valid iCalendar text: ${why}`, { cause: error })
  }
  if (parsed.length === 0) return []
  // The parser returns a list if the text has several calendars, or an event after END:VCALENDAR.
  const tops = (Array.isArray(parsed[0]) ? parsed : [parsed]) as unknown[][]
  return tops
    .map((top) => new ICAL.Component(top))
    .flatMap((top) => (top.name === 'vevent' ? [top] : top.getAllSubcomponents('vevent')))
    .map(parseEvent)
}

/** Returns the midnight that starts the day to which one of the event's times belongs. */
export function findEventDay({ isShifted }: Pick<IcalEvent, 'isShifted'>, time: IcalTime): number {
  return floorToMidnight(isShifted && time.isUtc ? time.ms + offsetMsMax : time.ms)
}

export const floorToMidnight = (ms: number): number => Math.floor(ms / dayMs) * dayMs

export const formatIsoDate = (ms: number): string => new Date(ms).toISOString().slice(0, 10)

/** Whether the text is an existing date, as `YYYY-MM-DD`. */
export function isDate(text: string): boolean {
  if (!/^\d{4}-\d{2}-\d{2}$/.test(text)) return false
  const time = new Date(`${text}T00:00:00Z`)
  return !Number.isNaN(time.getTime()) && time.toISOString().startsWith(text)
}

/**
 * Splits the text into lines, without the byte order mark and trailing spaces that text editors
 * add. Folded lines are joined before trimming, because a space before a fold is content.
 */
function cleanLines(text: string): string[] {
  return text
    .replace(/^\uFEFF/, '')
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(/\n[ \t]/g, '')
    .split('\n')
    .map((line) => line.trimEnd())
}

const timeProperty = /^(?:DTSTART|DTEND|DURATION|RECURRENCE-ID|RDATE|EXDATE|RRULE|EXRULE)[;:]/i

/**
 * Renames the time properties to `X-RAW-…`, so that this file can parse them itself. ical.js slices
 * dates by position without checking them, and reads 2033-01-03 as 1 December 2032. It leaves a
 * property's text alone if it knows neither its name nor its type.
 */
function withRawTimes(lines: readonly string[]): string {
  const raw = (line: string): string => `X-RAW-${line.replace(/;VALUE=[\w"-]+/i, '')}`
  return lines.map((line) => (timeProperty.test(line) ? raw(line) : line)).join('\n')
}

function parseEvent(event: ICAL.Component): IcalEvent {
  // Read the raw jCal values, because decoding a value by its declared type may throw.
  const all = (property: string): string[] =>
    event.getAllProperties(property).flatMap(({ jCal }) => jCal.slice(3).map(String))
  const first = (property: string): string => all(property)[0] ?? ''
  const is = (property: string, value: string): boolean => first(property).toUpperCase() === value
  const name = first('summary').slice(0, nameCharsMax).toWellFormed()
  const times = (property: string): IcalTime[] =>
    all(`x-raw-${property}`)
      .flatMap((list) => list.split(','))
      .filter((text) => text !== '')
      .map((text) => parseTime(text) ?? throwUnreadableValue(name, property, text))
  if (event.getFirstProperty('x-raw-recurrence-id')?.getParameter('range') !== undefined) {
    const remedy = 'end the series there, and begin another'
    throw new IcalError(`"${name}" changes all later instances (RANGE=THISANDFUTURE): ${remedy}`)
  }
  const [start] = times('dtstart')
  const end = times('dtend')[0] ?? addDuration(start, first('x-raw-duration'), name)
  return {
    uid: first('uid'),
    name,
    text: ['summary', 'description', 'categories'].flatMap(all).join('\n').toLowerCase(),
    replaces: times('recurrence-id')[0],
    ...computeDaySpan(start, end, is('x-microsoft-cdo-alldayevent', 'TRUE')),
    isCancelled: is('status', 'CANCELLED'),
    isWorkday: is('x-apple-special-day', 'ALTERNATE-WORKDAY'),
    isObservance: /^observance\b/i.test(first('description')),
    rules: all('x-raw-rrule').flatMap((rule) => rule.toUpperCase().replace(/;$/, '') || []),
    hasExclusionRule: event.hasProperty('x-raw-exrule'),
    added: times('rdate'),
    excluded: times('exdate'),
  }
}

/**
 * Parses a date, a time or the start of a period. Dashes and colons are not standard, but they are
 * unambiguous and are accepted.
 */
function parseTime(text: string): IcalTime | undefined {
  const form = /^(\d{4})-?(\d\d)-?(\d\d)(?:T(\d\d):?(\d\d):?(\d\d)?)?(Z?)(?:\/.+)?$/i
  const [, year, month, day, hour, minute = '00', second = '00', zone] =
    form.exec(text.trim()) ?? []
  const date = `${year}-${month}-${day}`
  const ms = Date.parse(`${date}T${hour ?? '00'}:${minute}:${second}Z`)
  if (!isDate(date) || Number.isNaN(ms)) return undefined
  return { ms, isDate: hour === undefined, isUtc: hour !== undefined && zone !== '' }
}

function addDuration(start: IcalTime | undefined, duration: string, name: string) {
  if (start === undefined || duration === '') return undefined
  try {
    return { ...start, ms: start.ms + ICAL.Duration.fromString(duration).toSeconds() * 1_000 }
  } catch {
    return throwUnreadableValue(name, 'duration', duration)
  }
}

function throwUnreadableValue(name: string, property: string, value: string): never {
  const example = property === 'duration' ? 'P2D' : '20270131 or 20270131T090000'
  const what = `${property.toUpperCase()} "${value.slice(0, 40)}"`
  throw new IcalError(`"${name}" has ${what}, which cannot be read: write for example ${example}`)
}

function computeDaySpan(start: IcalTime | undefined, end: IcalTime | undefined, isMarked: boolean) {
  const plain = { isShifted: false, endsBeforeStart: false }
  if (start === undefined) return { ...plain, startMs: undefined, dayCount: 0 }
  const isAtMidnight = start.ms === floorToMidnight(start.ms)
  const isShifted = isMarked && start.isUtc && !isAtMidnight
  const startMs = findEventDay({ isShifted }, start)
  // Some programs end a whole day at 23:59, others at midnight.
  const endMs = end && findEventDay({ isShifted }, { ...end, ms: end.ms + minuteMs })
  const count = ((endMs ?? startMs) - startMs) / dayMs
  if (start.isDate || isMarked) {
    return { isShifted, endsBeforeStart: count < 0, startMs, dayCount: Math.max(1, count) }
  }
  const isWhole = isAtMidnight && end !== undefined && end.ms <= (endMs ?? 0)
  return { ...plain, startMs, dayCount: isWhole ? Math.max(0, count) : 0 }
}
