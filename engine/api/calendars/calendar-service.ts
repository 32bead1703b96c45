// Implements CalendarService. A calendar is a named set of days that a schedule either skips or is
// restricted to.

import { type Clock, pause } from '#base/clock'
import {
  mergeCalendarDefinition,
  type Calendar,
  buildCalendarChange,
  noFilter,
} from '#engine/catalog/calendar-record'
import { invalid, Violations } from '#engine/kernel/violations'
import type { QualifiedName, ScheduleRecord } from '#machine'
import { apiLimits } from '#proto'
import type { CallContext, ResourceContext, ShardContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkText } from '../request/policy-input.ts'
import { findMatchingSchedules } from '../request/schedule-users.ts'
import { tooMany } from '../request/validate.ts'
import type { Warning } from '../request/warnings.ts'
import {
  createResource,
  deleteResource,
  type EditableType,
  getResource,
  listMethod,
  readResource,
  resourceName,
  updateResource,
  withRecordFields,
} from '../service/crud.ts'
import { busyError } from '../service/errors.ts'
import { calendarIdsOf } from './calendar-changes.ts'
import { parseIcalDays, warnIfNoFutureDays } from './ical-days.ts'
import { IcalError, isDate } from './ical-events.ts'

const annualDaysMax = 366
const dayNameCharsMax = 128
/**
 * How long a response waits for the download of `ics_url`. A slower download continues in the
 * background.
 */
const fileWaitMsMax = 5_000
const filePollMs = 50

export interface CalendarContext extends ResourceContext {
  /**
   * Returns the ids of the schedules that use a calendar. If `isAll` is false it returns only a
   * few, enough for an error message.
   */
  readonly users: (
    name: QualifiedName,
    isAll: boolean,
    call: CallContext,
  ) => Promise<readonly string[]>
  /** Whether a CalendarRefresher serves this store, so that waiting for a download makes sense. */
  readonly awaitsFiles?: boolean
}

const calendars: EditableType<Calendar, CalendarContext> = {
  kind: 'calendar',
  message: 'Calendar',
  find: ({ view }, { namespace, id }) => view.calendar(namespace, id),
  toWire: withRecordFields,
  parse: (v, given) => ({ ...given, icsUrl: parseIcsUrl(v, given) }),
  complete: (next, update) => mergeCalendarDefinition(next, update?.current),
  check: checkCalendar,
  encode: (name, next) => buildCalendarChange(name, 'any', next).value,

  /**
   * Refuses to delete a calendar that is in use. Its schedules would start to run on the days that
   * it excludes, and could no longer be updated.
   */
  async assertUnused(context, name, call) {
    const users = await context.users(name, false, call)
    if (users.length === 0) return
    const named = `schedule${users.length === 1 ? '' : 's'} ${users.join(', ')}`
    const message = `calendar ${name.key} is used by ${named}; change or delete them first`
    throw busyError('calendar', name.key, message)
  },
}

export const calendarMethods: Methods<'CalendarService', CalendarContext> = {
  ListCalendars: listMethod(calendars, 'calendars'),
  DeleteCalendar: (...args) => deleteResource(calendars, ...args),

  async CreateCalendar(context, request, call) {
    const { calendar: given, ics } = request
    const file = importUploadedFile(given && { ...given, ics: given.ics || ics }, context.clock)
    const creation = { ...request, calendar: file.calendar }
    const { resource } = await createResource(calendars, context, creation, call)
    const calendar = request.validateOnly ? resource : await awaitFile(context, resource, call)
    return { calendar, warnings: addCalendarWarnings(file.warnings, calendar, context.clock) }
  },

  async GetCalendar(context, request, call) {
    const calendar = await getResource(calendars, context, request, call)
    const users = await context.users(nameOf(calendar), true, call)
    const warnings = addCalendarWarnings([], calendar, context.clock)
    return { calendar: { ...calendar, scheduleCount: users.length }, warnings }
  },

  async UpdateCalendar(context, request, call) {
    const paths = toStoredPaths(request.updateMask?.paths ?? [], request.calendar)
    const file = importUploadedFile(request.calendar, context.clock)
    const update = { ...request, calendar: file.calendar, updateMask: { paths } }
    const written = await updateResource(calendars, context, update, call)
    if (request.validateOnly) return { calendar: written, warnings: file.warnings }
    const calendar = await awaitFile(context, written, call)
    return { calendar, warnings: addCalendarWarnings(file.warnings, calendar, context.clock) }
  },
}

export function createCalendarUsageFinder(context: ShardContext): CalendarContext['users'] {
  return ({ namespace, id }, isAll, call) => {
    const isUser = (schedule: ScheduleRecord): boolean => calendarIdsOf(schedule).includes(id)
    return findMatchingSchedules(context, { namespace, isUser, isAll }, call)
  }
}

const nameOf = ({ namespace, calendarId }: Calendar) => resourceName(namespace, calendarId)

/**
 * Returns whether the filters `ics_only` and `ics_except` apply only to an uploaded file and are
 * not stored. With a subscription (`ics_url`) they are stored.
 */
const filtersOnlyUpload = ({ ics, icsUrl }: Calendar): boolean => ics !== '' && icsUrl === ''

/** Translates the paths of an update mask into the fields of the stored calendar. */
function toStoredPaths(paths: readonly string[], calendar: Calendar | null): string[] {
  const unstored =
    calendar !== null && filtersOnlyUpload(calendar) ? ['ics_only', 'ics_except'] : []
  return paths
    .filter((path) => !unstored.includes(path))
    .flatMap((path) => (path === 'ics' ? ['days', 'annual_days'] : path))
}

/**
 * Adds the days of an uploaded iCalendar file to the calendar's other days. Throws a validation
 * error if the file cannot be used.
 */
function importUploadedFile(calendar: Calendar | null, clock: Clock) {
  if (calendar !== null) checkFile(calendar)
  if (calendar === null || calendar.ics === '') return { calendar, warnings: [] }
  const { ics, icsOnly: only, icsExcept: except, days, annualDays } = calendar
  try {
    const requiresEachMatch = filtersOnlyUpload(calendar)
    const file = parseIcalDays(ics, clock.wallMs(), { only, except, requiresEachMatch })
    const given = new Set(days.map(({ date }) => date))
    const read = file.days.filter(({ date }) => !given.has(date))
    const added = read.map((day) => ({ ...day, fromIcsUrl: false }))
    const yearly = new Set([...annualDays, ...file.annualDays])
    const stored = { ...calendar, ics: '', ...(filtersOnlyUpload(calendar) && noFilter) }
    const joined = { ...stored, days: [...days, ...added], annualDays: [...yearly] }
    return { calendar: joined, warnings: file.warnings }
  } catch (error) {
    throw error instanceof IcalError ? invalid('calendar.ics', error.message) : error
  }
}

function checkFile({ ics, icsOnly, icsExcept }: Calendar): void {
  const v = new Violations()
  const { calendarIcsBytesMax: bytesMax, calendarIcsFilterCountMax: countMax } = apiLimits
  const bytes = Buffer.byteLength(ics)
  if (bytes > bytesMax) {
    v.add('calendar.ics', `has ${bytes} bytes, at most ${bytesMax}: leave out events of the past`)
  }
  for (const [name, texts] of Object.entries({ ics_only: icsOnly, ics_except: icsExcept })) {
    const field = `calendar.${name}`
    if (texts.length > countMax) v.add(field, tooMany(texts, countMax))
    if (texts.some((text) => text.trim() === '' || text.length > dayNameCharsMax)) {
      v.add(field, `must have texts of 1 to ${dayNameCharsMax} characters`)
    }
  }
  v.check()
}

/**
 * Adds the warnings of the last download to those of the upload, and one more if all of the
 * calendar's dates are in the past.
 */
function addCalendarWarnings(
  ofFile: readonly Warning[],
  calendar: Calendar,
  clock: Clock,
): Warning[] {
  const known = [...ofFile, ...calendar.readWarnings]
  const ended = calendar.days.length === 0 ? [] : warnIfNoFutureDays(calendar, clock.wallMs())
  const added = ended.filter(({ code }) => !known.some((one) => one.code === code))
  return [...known, ...added.map((remark) => ({ ...remark, field: 'calendar.days' }))]
}

/** Waits for the download, so that the caller sees the file's days or the error. */
async function awaitFile(context: CalendarContext, written: Calendar, call: CallContext) {
  const { clock, awaitsFiles } = context
  if (!awaitsFiles) return written
  const untilMs = clock.monotonicMs() + Math.min(call.timeoutMs / 2, fileWaitMsMax)
  const read = (): Calendar => readResource(calendars, context, nameOf(written))
  while (read().readPending && clock.monotonicMs() < untilMs) {
    await pause(clock, filePollMs)
  }
  return read()
}

function checkCalendar(v: Violations, calendar: Calendar): void {
  const { description, days, annualDays, weekdays } = calendar
  checkText({ v, field: 'calendar.description' }, description, apiLimits.descriptionCharsMax)
  const { icsUrl, icsOnly, icsExcept } = calendar
  if (icsUrl === '' && icsOnly.length + icsExcept.length > 0) {
    const field = icsOnly.length > 0 ? 'calendar.ics_only' : 'calendar.ics_except'
    v.add(field, 'selects events of a file, and there is none: give ics or ics_url too')
  }
  if (days.length > apiLimits.calendarDayCountMax) {
    v.add('calendar.days', `has more than ${apiLimits.calendarDayCountMax} days`)
  }
  for (const [position, { date, name }] of days.entries()) {
    const field = `calendar.days[${position}]`
    if (!isDate(date)) v.add(`${field}.date`, `"${date}" is not a day: write YYYY-MM-DD`)
    checkText({ v, field: `${field}.name` }, name, dayNameCharsMax)
  }
  if (annualDays.length > annualDaysMax) {
    v.add('calendar.annual_days', `has more than ${annualDaysMax} days`)
  }
  for (const [position, day] of annualDays.entries()) {
    // 2024 is a leap year, so 02-29 is accepted.
    if (isDate(`2024-${day}`)) continue
    v.add(`calendar.annual_days[${position}]`, `"${day}" is not a day of the year: write MM-DD`)
  }
  for (const [position, day] of weekdays.entries()) {
    if (Number.isInteger(day) && day >= 1 && day <= 7) continue
    v.add(`calendar.weekdays[${position}]`, 'must be 1 (Monday) to 7 (Sunday)')
  }
}

/**
 * Validates and normalizes `ics_url`. It treats `webcal:` as `https:`, as calendar applications do.
 */
function parseIcsUrl(v: Violations, { icsUrl }: Calendar): string {
  const text = icsUrl.trim().replace(/^webcals?:/i, 'https:')
  const refuse = (why: string): string => {
    v.add('calendar.ics_url', why)
    return ''
  }
  if (text === '') return ''
  const url = URL.parse(text)
  if (url === null || !/^https?:$/.test(url.protocol)) {
    const example = 'write for example "https://example.com/holidays.ics"'
    return refuse(`"${icsUrl.slice(0, 100)}" is not a URL of http: or https:; ${example}`)
  }
  if (url.username !== '' || url.password !== '') {
    return refuse('must not contain a user name or password: whoever reads the calendar sees them')
  }
  const { urlCharsMax } = apiLimits
  if (text.length <= urlCharsMax) return text
  return refuse(`has ${text.length} characters, at most ${urlCharsMax} are allowed`)
}
