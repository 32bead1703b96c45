// Turns an iCalendar file, such as a published holiday calendar, into days.
//   ICAL-4. No event is dropped silently. Unless the user has filtered it out, an event either
//       contributes its days or is named in a warning or an error.

import { apiLimits, type MessageOutputs } from '#proto'
import type { Warning } from '../request/warnings.ts'
import {
  formatIsoDate,
  dayMs,
  findEventDay,
  parseIcalEvents,
  IcalError,
  type IcalEvent,
  isDate,
} from './ical-events.ts'
import { isPlainYearly, estimateSearchedDays, expandSeries } from './ical-rules.ts'

type CalendarDay = Pick<MessageOutputs['CalendarDay'], 'date' | 'name'>

export interface DaysOfFile {
  readonly days: readonly CalendarDay[]
  /** `MM-DD`: days that recur every year without end. */
  readonly annualDays: readonly string[]
  readonly warnings: readonly Warning[]
}

export interface IcalOptions {
  /**
   * An event is used only if its name, description or categories contain one of these strings. An
   * empty list allows every event.
   */
  readonly only?: readonly string[]
  /**
   * Whether a text of `only` that matches no event is refused, since a misspelt one would drop
   * holidays. A download only warns, so that a feed which loses a category still gets its updates.
   */
  readonly requiresEachMatch?: boolean
  /** An event is left out if its name, description or categories contain one of these strings. */
  readonly except?: readonly string[]
  /**
   * The number of dates that the calendar still has room for. The default is the limit for a whole
   * calendar.
   */
  readonly daysMax?: number
  /**
   * Whether the file is downloaded regularly. If so, annual days are expanded into dates, up to the
   * latest time that can be scheduled.
   */
  readonly isSubscribed?: boolean
}

export const icalLimits = {
  /**
   * The maximum length of an event. A longer event is not a holiday, and would fill the calendar by
   * itself.
   */
  eventDaysMax: 366,
  /**
   * The maximum number of recurrence rules in a file that have to be evaluated. Plain yearly rules
   * do not count.
   */
  rulesMax: 500,
} as const

/**
 * The maximum number of dates that are computed for one file. A date counts once for each event
 * that covers it.
 */
const datesComputedMax = 10 * apiLimits.calendarDayCountMax
/**
 * The maximum number of days that are examined for all recurrence rules of a file. That many take
 * about half a second.
 */
const searchedDaysMax = 2_500_000
/** The maximum number of events that one warning lists. */
const namedMax = 20

type AllDay = IcalEvent & { readonly startMs: number }
type Remark = Omit<Warning, 'field'>

interface Expansion {
  readonly nowMs: number
  /** Earlier days are left out. */
  readonly fromMs: number
  readonly daysMax: number
  readonly isSubscribed: boolean
  /** The remaining part of the `searchedDaysMax` budget. */
  readonly search: { daysLeft: number }
  /** The events that replace an instance, by the UID of their series. */
  readonly overrides: ReadonlyMap<string, readonly IcalEvent[]>
}

/**
 * Returns the days of the file's all-day events. Rules without an end are expanded up to the latest
 * time that can be scheduled.
 */
export function parseIcalDays(text: string, nowMs: number, options: IcalOptions = {}): DaysOfFile {
  const { daysMax = apiLimits.calendarDayCountMax, isSubscribed = false } = options
  const events = parseIcalEvents(text)
  const { taken, remarks } = selectEvents(events, options)
  const replacing = events.filter(({ uid, replaces }) => uid !== '' && replaces !== undefined)
  const overrides = Map.groupBy(replacing, ({ uid }) => uid)
  const expansion = {
    nowMs,
    daysMax,
    isSubscribed,
    overrides,
    search: { daysLeft: searchedDaysMax },
  }
  // Backfills of schedules use past days, so keep them all if there is room. Otherwise keep the
  // days since the start of last year, which is enough to catch up on missed runs. A backfill of
  // earlier years notes that their days are unknown.
  const recentMs = Date.UTC(new Date(nowMs).getUTCFullYear() - 1, 0, 1)
  const found =
    tryExpand(taken, { ...expansion, fromMs: -Infinity }) ??
    tryExpand(taken, { ...expansion, fromMs: recentMs })
  if (found === undefined) {
    throw new IcalError(`has more than ${daysMax} days: leave out events, or use weekdays and cron`)
  }
  const days = [...found.days]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([date, name]) => ({ date, name }))
  const annualDays = [...found.annual].sort()
  const field = isSubscribed ? 'calendar.ics_url' : 'calendar.ics'
  const all = [...remarks, ...warnIfNoFutureDays({ days, annualDays }, nowMs)]
  return { days, annualDays, warnings: all.map((remark) => ({ ...remark, field })) }
}

/** Returns one warning if all of the calendar's dates have passed, and otherwise an empty list. */
export function warnIfNoFutureDays(
  calendar: Omit<DaysOfFile, 'warnings'>,
  nowMs: number,
): Remark[] {
  const last = calendar.days.reduce((latest, { date }) => (date > latest ? date : latest), '')
  // Allow one extra day, because in some time zones it is still yesterday.
  if (calendar.annualDays.length > 0 || last >= formatIsoDate(nowMs - dayMs)) return []
  const message = `has no date in the future${last === '' ? '' : `: the last is ${last}`}`
  return [{ code: 'NO_FUTURE_DAYS', message }]
}

/** The reasons for leaving an event out. The first one that applies is reported. */
const skipReasons: readonly (readonly [why: string, applies: (event: IcalEvent) => boolean])[] = [
  ['are cancelled', ({ isCancelled }) => isCancelled],
  ['have no start', ({ startMs }) => startMs === undefined],
  ['have a time of day', ({ dayCount }) => dayCount === 0],
  ['are marked as working days', ({ isWorkday }) => isWorkday],
]

/** The cases in which an event is used, but perhaps not as its author intended. */
const reinterpretations: typeof skipReasons = [
  ['are marked all-day but have UTC times, on the nearest date', ({ isShifted }) => isShifted],
  ['end before they start, as one day', ({ endsBeforeStart }) => endsBeforeStart],
  ['have an EXRULE, without its exclusions', ({ hasExclusionRule }) => hasExclusionRule],
]

function selectEvents(events: readonly IcalEvent[], options: IcalOptions) {
  const { only = [], except = [], requiresEachMatch = false } = options
  const matching = (texts: readonly string[]): IcalEvent[][] =>
    texts.map((one) => events.filter(({ text }) => text.includes(one.toLowerCase())))
  const [wanted, unwanted] = [matching(only), matching(except)]
  const [isIn, isOut] = [
    new Set(only.length === 0 ? events : wanted.flat()),
    new Set(unwanted.flat()),
  ]
  const chosen = events.filter((event) => isIn.has(event) && !isOut.has(event))
  const byReason = Map.groupBy(chosen, (event) => skipReasons.find(([, is]) => is(event))?.[0])
  const taken = (byReason.get(undefined) ?? []) as AllDay[]
  if (taken.length === 0) throw new IcalError(explainEmptySelection(events, chosen))
  const unmatched = only.find((_, at) => wanted[at]?.length === 0)
  if (requiresEachMatch && unmatched !== undefined) {
    const remedy = `correct it in ics_only, or leave it out; the events are ${formatEventNames(events)}`
    throw new IcalError(`has no event with "${unmatched}": ${remedy}`)
  }
  const remarks: Remark[] = []
  const remark = (code: string, what: string, named: readonly IcalEvent[] = []): void => {
    if (named.length > 0) remarks.push({ code, message: `${what}: ${formatEventNames(named)}` })
  }
  for (const [why] of skipReasons) {
    remark('EVENTS_LEFT_OUT', `leaves out events that ${why}`, byReason.get(why))
  }
  for (const [how, applies] of reinterpretations) {
    remark('EVENTS_REINTERPRETED', `takes events that ${how}`, taken.filter(applies))
  }
  const observances = only.length > 0 ? [] : taken.filter(({ isObservance }) => isObservance)
  remark('OBSERVANCES', 'takes observances too, which are usually working days', observances)
  for (const [at, found] of [...wanted, ...unwanted].entries()) {
    const message = `has no event with "${[...only, ...except][at]}"`
    if (found.length === 0) remarks.push({ code: 'FILTER_UNUSED', message })
  }
  return { taken, remarks }
}

function explainEmptySelection(events: readonly IcalEvent[], chosen: readonly IcalEvent[]): string {
  if (events.length > 0 && chosen.length === 0) {
    const names = formatEventNames(events)
    return `has ${events.length} events, and ics_only and ics_except leave none: ${names}`
  }
  const what = events.length === 0 ? 'no events' : `${chosen.length} events, none of whole days off`
  return `has ${what}: a calendar is made of all-day events (DTSTART;VALUE=DATE)`
}

function formatEventNames(events: readonly IcalEvent[]): string {
  const named = events
    .slice(0, namedMax)
    .map(
      ({ name, startMs }) =>
        `"${name}"${startMs === undefined ? '' : ` (${formatIsoDate(startMs)})`}`,
    )
  const more = events.length - named.length
  return `${named.join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}

/**
 * Expands the events into a map from date to event name, and a list of annual days. Returns
 * undefined if there are too many dates.
 */
function tryExpand(events: readonly AllDay[], expansion: Expansion) {
  const { fromMs, daysMax, isSubscribed } = expansion
  const days = new Map<string, string>()
  const annual = new Map<string, string>()
  const kindOf = (event: AllDay) => (comesEveryYear(event, expansion) ? 'yearly' : 'searched')
  const { yearly = [], searched = [] } = Object.groupBy(events, kindOf)
  checkSizes(events, searched)
  let left = datesComputedMax
  for (const event of searched) {
    const { name, dayCount } = event
    const starts = listInstanceStarts(event, expansion).filter(
      (ms) => ms + dayCount * dayMs > fromMs,
    )
    left -= starts.length * dayCount
    if (left < 0) return undefined
    for (const date of starts.flatMap((ms) => listConsecutiveDates(ms, dayCount)))
      days.set(date, name)
    if (days.size > daysMax) return undefined
  }
  for (const { name, startMs, dayCount } of yearly) {
    left -= dayCount
    if (left < 0) return undefined
    for (const date of listConsecutiveDates(startMs, dayCount))
      annual.set(date.slice('YYYY-'.length), name)
  }
  if (!isSubscribed) return { days, annual: [...annual.keys()] }
  const dated = new Map([...expandAnnualDays(annual, expansion.nowMs), ...days])
  return dated.size > daysMax ? undefined : { days: dated, annual: [] }
}

function checkSizes(events: readonly AllDay[], searched: readonly AllDay[]): void {
  const { eventDaysMax, rulesMax } = icalLimits
  const long = events.find(({ dayCount }) => dayCount > eventDaysMax)
  if (long !== undefined) {
    const { name, dayCount } = long
    throw new IcalError(`"${name}" lasts ${dayCount} days; at most ${eventDaysMax} are taken`)
  }
  const count = searched.reduce((sum, { rules }) => sum + rules.length, 0)
  if (count <= rulesMax) return
  throw new IcalError(`has ${count} recurrence rules, at most ${rulesMax}: leave out events`)
}

/**
 * Returns whether the event falls on the same date every year, without exceptions or an end. Such
 * an event becomes annual days, so its rule need not be evaluated.
 */
function comesEveryYear(event: AllDay, { nowMs, overrides }: Expansion): boolean {
  const { rules, added, excluded, uid, startMs } = event
  const [rule = ''] = rules
  const hasExceptions = added.length + excluded.length > 0 || overrides.has(uid)
  const isPlain = rules.length === 1 && !hasExceptions && isPlainYearly({ ...event, rule })
  return isPlain && startMs <= nowMs + 366 * dayMs
}

/** Returns the first day of each instance of the event. */
function listInstanceStarts(
  event: AllDay,
  { nowMs, fromMs, overrides, search }: Expansion,
): number[] {
  const { startMs, dayCount, rules, uid } = event
  const range = { fromMs: fromMs - dayCount * dayMs, untilMs: nowMs + apiLimits.horizonMs }
  const starts = new Set([startMs, ...event.added.map((time) => findEventDay(event, time))])
  for (const rule of rules) {
    const found = expandSeries({ ...event, rule }, range)
    search.daysLeft -= estimateSearchedDays({ ...event, rule }, found, range.untilMs)
    if (search.daysLeft < 0) {
      const remedy = 'let them start later, end them with UNTIL, or leave out events'
      throw new IcalError(
        `has rules that take too long to search, up to "${event.name}": ${remedy}`,
      )
    }
    for (const ms of found) starts.add(ms)
    if (starts.size > datesComputedMax) break
  }
  // A moved or cancelled instance is a separate event in the file. It replaces the instance that
  // its RECURRENCE-ID names.
  const others = event.replaces === undefined ? (overrides.get(uid) ?? []) : []
  const gone = [...event.excluded, ...others.flatMap(({ replaces }) => replaces ?? [])]
  for (const time of gone) starts.delete(findEventDay(event, time))
  return [...starts]
}

function listConsecutiveDates(startMs: number, count: number): string[] {
  return Array.from({ length: count }, (_, at) => formatIsoDate(startMs + at * dayMs))
}

/**
 * Yields the dates of the annual days, from last year up to the last year that can be scheduled.
 */
function* expandAnnualDays(annual: ReadonlyMap<string, string>, nowMs: number) {
  const last = new Date(nowMs + apiLimits.horizonMs).getUTCFullYear()
  for (let year = new Date(nowMs).getUTCFullYear() - 1; year <= last; year += 1) {
    for (const [day, name] of annual) {
      if (isDate(`${year}-${day}`)) yield [`${year}-${day}`, name] as const
    }
  }
}
