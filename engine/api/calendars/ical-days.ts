// Extracts the days of an iCalendar file (RFC 5545), such as a published holiday calendar.
// Recurrence rules are evaluated by engine/schedule, which bounds their search.

import ICAL from 'ical.js'
import { compileSpec, SpecError } from '#engine/schedule/index'
import { apiLimits, type MessageOutputs } from '#proto'

type CalendarDay = Pick<MessageOutputs['CalendarDay'], 'date' | 'name'>

export interface DaysOfFile {
  readonly days: readonly CalendarDay[]
  /** `MM-DD`: days that recur every year without end. */
  readonly annualDays: readonly string[]
}

/** A file that can not be used; the message says why and what to do. */
export class IcalError extends Error {
  override readonly name = 'IcalError'
}

const dayMs = 86_400_000
/** An event that lasts longer is no holiday, and would fill the calendar by itself. */
const eventDaysMax = 366
const nameCharsMax = 128
/** Dates computed for one file; a date counts once for each event that covers it. */
const datesComputedMax = 10 * apiLimits.calendarDayCountMax

interface AllDay {
  readonly name: string
  readonly startMs: number
  readonly count: number
  readonly event: ICAL.Component
}

/** Reads all-day events only. Endless rules are expanded up to the scheduling horizon. */
export function daysOfIcal(text: string, nowMs: number): DaysOfFile {
  const { days, annual } = namesOfDays(text, nowMs)
  return { days: inOrder(days), annualDays: [...annual.keys()].sort() }
}

/** Also expands annual days up to the horizon, for a file that is downloaded regularly. */
export function datedDaysOfIcal(text: string, nowMs: number): readonly CalendarDay[] {
  const { days, annual } = namesOfDays(text, nowMs)
  const last = new Date(nowMs + apiLimits.horizonMs).getUTCFullYear()
  for (let year = new Date(nowMs).getUTCFullYear() - 1; year <= last; year += 1) {
    for (const [day, name] of annual) {
      const date = `${year}-${day}`
      if (isDate(date) && !days.has(date)) days.set(date, name)
    }
  }
  return inOrder(days)
}

/** Whether the text is an existing date, as `YYYY-MM-DD`. */
export function isDate(text: string): boolean {
  if (!/^\d{4}-\d{2}-\d{2}$/.test(text)) return false
  const time = new Date(`${text}T00:00:00Z`)
  return !Number.isNaN(time.getTime()) && time.toISOString().startsWith(text)
}

function inOrder(days: ReadonlyMap<string, string>): CalendarDay[] {
  const sorted = [...days].sort(([a], [b]) => (a < b ? -1 : 1))
  return sorted.map(([date, name]) => ({ date, name }))
}

/** Event names by date, and by annual day. */
function namesOfDays(text: string, nowMs: number) {
  const events = eventsOf(text)
  const wholeDays = events.flatMap((event) => allDayOf(event) ?? [])
  if (wholeDays.length === 0) {
    const what = events.length === 0 ? 'no events' : `${events.length} events, none of whole days`
    throw new IcalError(`has ${what}: a calendar is made of all-day events (DTSTART;VALUE=DATE)`)
  }
  const days = new Map<string, string>()
  const annual = new Map<string, string>()
  const moved = movedInstances(wholeDays)
  let left = datesComputedMax
  const put = (into: Map<string, string>, { startMs, count, name }: AllDay, from = 0): void => {
    left -= count
    if (left < 0 || days.size > apiLimits.calendarDayCountMax) {
      const most = `${apiLimits.calendarDayCountMax} days`
      throw new IcalError(`has more than ${most}: leave out events, or use weekdays and cron`)
    }
    for (const date of datesFrom(startMs, count)) into.set(date.slice(from), name)
  }
  for (const one of wholeDays) {
    if (comesEveryYear(one, nowMs)) {
      put(annual, one, 'YYYY-'.length)
      continue
    }
    for (const startMs of startsOf(one, moved, nowMs)) put(days, { ...one, startMs })
  }
  return { days, annual }
}

/** The original dates of rescheduled instances, by the UID of their event. */
function movedInstances(all: readonly AllDay[]): ReadonlyMap<string, readonly number[]> {
  const moved = new Map<string, number[]>()
  for (const { event } of all) {
    const instance = timeOf(event, 'recurrence-id')
    if (instance === undefined) continue
    const others = moved.get(uidOf(event))
    if (others === undefined) moved.set(uidOf(event), [dateMs(instance)])
    else others.push(dateMs(instance))
  }
  return moved
}

const uidOf = (event: ICAL.Component): string => String(event.getFirstPropertyValue('uid') ?? '')

/** Removes what editors add. It unfolds first, because a space before a fold is content. */
function cleanLines(text: string): string {
  const unfolded = text
    .replace(/^\uFEFF/, '')
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(/\n[ \t]/g, '')
  return unfolded
    .split('\n')
    .map((line) => line.trimEnd())
    .join('\n')
}

function eventsOf(text: string): ICAL.Component[] {
  let parsed: unknown[]
  try {
    parsed = ICAL.parse(cleanLines(text)) as unknown[]
  } catch (error) {
    throw new IcalError(`is no iCalendar text: ${(error as Error).message}`, { cause: error })
  }
  // Several calendars in one text come as a list of them.
  const calendars = (Array.isArray(parsed[0]) ? parsed : [parsed]) as unknown[][]
  return calendars.flatMap((one) => new ICAL.Component(one).getAllSubcomponents('vevent'))
}

/** Undefined if the event is cancelled or is not an all-day event. */
function allDayOf(event: ICAL.Component): AllDay | undefined {
  const status = String(event.getFirstPropertyValue('status') ?? '')
  const start = timeOf(event, 'dtstart')
  if (start === undefined || status.toUpperCase() === 'CANCELLED') return undefined
  const name = String(event.getFirstPropertyValue('summary') ?? '').slice(0, nameCharsMax)
  const count = daysOf(event, start)
  // Some programs write a whole day as one from midnight to midnight.
  const isWhole = start.isDate || (isMidnight(start) && count !== undefined)
  if (!isWhole) return undefined
  const days = count ?? 1
  if (days > eventDaysMax) {
    throw new IcalError(`"${name}" lasts ${days} days; at most ${eventDaysMax} are taken`)
  }
  return { name, startMs: dateMs(start), count: days, event }
}

/** The event's length in days; undefined if it has no end, or does not end at midnight. */
function daysOf(event: ICAL.Component, start: ICAL.Time): number | undefined {
  const end = timeOf(event, 'dtend')
  if (end !== undefined) {
    const count = (dateMs(end) - dateMs(start)) / dayMs
    return count >= 1 && (end.isDate || isMidnight(end)) ? count : undefined
  }
  const duration = event.getFirstPropertyValue('duration')
  if (!(duration instanceof ICAL.Duration)) return undefined
  const count = duration.toSeconds() / 86_400
  return Number.isInteger(count) && count >= 1 ? count : undefined
}

function timeOf(event: ICAL.Component, name: string): ICAL.Time | undefined {
  const value = event.getFirstPropertyValue(name)
  return value instanceof ICAL.Time ? value : undefined
}

const isMidnight = ({ hour, minute, second }: ICAL.Time): boolean => hour + minute + second === 0

const dateMs = ({ year, month, day }: ICAL.Time): number => Date.UTC(year, month - 1, day)

function datesFrom(startMs: number, count: number): string[] {
  return Array.from({ length: count }, (_, at) =>
    new Date(startMs + at * dayMs).toISOString().slice(0, 10),
  )
}

const ruleOf = (event: ICAL.Component): string =>
  String(event.getFirstPropertyValue('rrule') ?? '').toUpperCase()

/** A plain yearly rule has no end, and needs none: it becomes days of every year. */
function comesEveryYear({ event, startMs }: AllDay, nowMs: number): boolean {
  const date = new Date(startMs)
  const same = ['FREQ=YEARLY', 'INTERVAL=1', `BYMONTH=${date.getUTCMonth() + 1}`]
  same.push(`BYMONTHDAY=${date.getUTCDate()}`)
  const parts = ruleOf(event).split(';')
  const isPlain = parts.every((part) => same.includes(part) || part.startsWith('WKST='))
  const hasExceptions = ['exdate', 'rdate', 'recurrence-id'].some((name) => event.hasProperty(name))
  return (
    isPlain && parts.includes('FREQ=YEARLY') && !hasExceptions && startMs <= nowMs + 366 * dayMs
  )
}

/** The start of each instance of the event. */
function startsOf(
  { event, startMs, name }: AllDay,
  moved: ReadonlyMap<string, readonly number[]>,
  nowMs: number,
): readonly number[] {
  const [uid, isMaster] = [uidOf(event), !event.hasProperty('recurrence-id')]
  // A changed instance is an event of its own, and takes the place of the one it names.
  const replaced = isMaster && uid !== '' ? (moved.get(uid) ?? []) : []
  const excluded = new Set([...datesIn(event, 'exdate'), ...replaced])
  const rule = ruleOf(event)
  const repeated = rule === '' ? [] : repetitions({ rule, startMs, name }, nowMs)
  const starts = new Set([startMs, ...repeated, ...datesIn(event, 'rdate')])
  return [...starts].filter((start) => !excluded.has(start))
}

function datesIn(event: ICAL.Component, name: string): number[] {
  const values = event.getAllProperties(name).flatMap((each) => each.getValues() as unknown[])
  return values.flatMap((value) => (value instanceof ICAL.Time ? [dateMs(value)] : []))
}

function repetitions(
  { rule, startMs, name }: Pick<AllDay, 'startMs' | 'name'> & { readonly rule: string },
  nowMs: number,
): number[] {
  try {
    const spec = { cron: [], intervals: [], times: [], excludeCron: [], excludeTimes: [] }
    const evaluator = compileSpec(
      {
        ...spec,
        ...{ startMs, anchorMs: startMs, endMs: nowMs + apiLimits.horizonMs },
        ...{ timeZone: 'UTC', gap: 'SHIFT_FORWARD', overlap: 'FIRST' },
        rrules: [rule],
      },
      name,
    )
    return evaluator.preview(startMs - 1, apiLimits.calendarDayCountMax + 1)
  } catch (error) {
    if (!(error instanceof SpecError)) throw error
    throw new IcalError(`"${name}" has a rule that is not understood: ${error.message}`)
  }
}
