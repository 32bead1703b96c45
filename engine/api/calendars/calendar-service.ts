// CalendarService: named sets of days that schedules skip or keep to.

import { type Clock, pause } from '#base/clock'
import { asGiven, type Calendar, calendarChange } from '#engine/catalog/calendar-record'
import { Violations } from '#engine/kernel/violations'
import type { QualifiedName, ScheduleRecord } from '#machine'
import { apiLimits } from '#proto'
import type { CallContext, ResourceContext, ShardContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkText } from '../request/policy-input.ts'
import { schedulesThat } from '../request/schedule-users.ts'
import {
  createResource,
  deleteResource,
  type EditableType,
  getResource,
  listResources,
  readResource,
  resourceName,
  updateResource,
  withRecordFields,
} from '../service/crud.ts'
import { busy } from '../service/errors.ts'
import { calendarIdsOf } from './calendar-changes.ts'
import { daysOfIcal, IcalError, isDate } from './ical-days.ts'

export const calendarFields = ['description', 'days', 'annual_days', 'weekdays', 'ics_url'] as const
const annualDaysMax = 366
const dayNameCharsMax = 128
/** A response waits this long for the download of `ics_url`, which continues afterwards. */
const fileWaitMsMax = 5_000
const filePollMs = 50

export interface CalendarContext extends ResourceContext {
  /** The ids of the schedules that use a calendar: all of them, or just a few to name. */
  readonly users: (
    name: QualifiedName,
    isAll: boolean,
    call: CallContext,
  ) => Promise<readonly string[]>
  /** Whether a CalendarFollower serves this store, so that waiting for a download makes sense. */
  readonly awaitsFiles?: boolean
}

const calendars: EditableType<Calendar, CalendarContext> = {
  kind: 'calendar',
  message: 'Calendar',
  fields: calendarFields,
  find: ({ view }, { namespace, id }) => view.calendar(namespace, id),
  toWire: withRecordFields,
  parse: (v, given, { clock }) => withFile(v, { ...given, icsUrl: icsUrlOf(v, given) }, clock),
  complete: (next, update) => asGiven(next, update?.current),
  check: checkCalendar,
  encode: (name, next) => calendarChange(name, 'any', next).value,

  /** An older node would turn the downloaded days into the user's own. */
  admit({ store }, _, { icsUrl }) {
    if (icsUrl !== '') store.assertKnown?.('ics_url')
  },

  /** Without their calendar, schedules would run on its days and could not be updated. */
  async assertUnused(context, name, call) {
    const users = await context.users(name, false, call)
    if (users.length === 0) return
    const named = `schedule${users.length === 1 ? '' : 's'} ${users.join(', ')}`
    const message = `calendar ${name.key} is used by ${named}; change or delete them first`
    throw busy('calendar', name.key, message)
  },
}

export const calendarMethods: Methods<'CalendarService', CalendarContext> = {
  ListCalendars: (...args) => listResources(calendars, ...args),
  DeleteCalendar: (...args) => deleteResource(calendars, ...args),

  async CreateCalendar(context, request, call) {
    const { calendar: given, ics } = request
    const creation = { ...request, calendar: given && { ...given, ics: given.ics || ics } }
    const { resource } = await createResource(calendars, context, creation, call)
    return { calendar: request.validateOnly ? resource : await awaitFile(context, resource, call) }
  },

  async GetCalendar(context, request, call) {
    const calendar = await getResource(calendars, context, request, call)
    const users = await context.users(nameOf(calendar), true, call)
    return { calendar: { ...calendar, scheduleCount: users.length } }
  },

  async UpdateCalendar(context, request, call) {
    const named = request.updateMask?.paths ?? []
    const paths = named.flatMap((path) => (path === 'ics' ? ['days', 'annual_days'] : [path]))
    const update = { ...request, updateMask: { paths } }
    const calendar = await updateResource(calendars, context, update, call)
    return { calendar: request.validateOnly ? calendar : await awaitFile(context, calendar, call) }
  },
}

export function calendarUsers(context: ShardContext): CalendarContext['users'] {
  return ({ namespace, id }, isAll, call) => {
    const isUser = (schedule: ScheduleRecord): boolean => calendarIdsOf(schedule).includes(id)
    return schedulesThat(context, { namespace, isUser, isAll }, call)
  }
}

const nameOf = ({ namespace, calendarId }: Calendar) => resourceName(namespace, calendarId)

/** Adds the days of an uploaded iCalendar text to the calendar's own. */
function withFile(v: Violations, calendar: Calendar, clock: Clock): Calendar {
  const { ics, days, annualDays } = calendar
  if (ics === '') return calendar
  const bytes = Buffer.byteLength(ics)
  if (bytes > apiLimits.calendarIcsBytesMax) {
    const most = `at most ${apiLimits.calendarIcsBytesMax}`
    v.add('calendar.ics', `has ${bytes} bytes, ${most}: leave out events of the past`)
    return calendar
  }
  try {
    const file = daysOfIcal(ics, clock.wallMs())
    const given = new Set(days.map(({ date }) => date))
    const read = file.days.filter(({ date }) => !given.has(date))
    const added = read.map((day) => ({ ...day, fromIcsUrl: false }))
    const yearly = new Set([...annualDays, ...file.annualDays])
    return { ...calendar, ics: '', days: [...days, ...added], annualDays: [...yearly] }
  } catch (error) {
    if (!(error instanceof IcalError)) throw error
    v.add('calendar.ics', error.message)
    return calendar
  }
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
    // A leap year, so that the 29th of February is a day.
    if (isDate(`2024-${day}`)) continue
    v.add(`calendar.annual_days[${position}]`, `"${day}" is not a day of the year: write MM-DD`)
  }
  for (const [position, day] of weekdays.entries()) {
    if (Number.isInteger(day) && day >= 1 && day <= 7) continue
    v.add(`calendar.weekdays[${position}]`, 'must be 1 (Monday) to 7 (Sunday)')
  }
}

/** Reads `webcal:` as `https:`, as calendar applications do. */
function icsUrlOf(v: Violations, { icsUrl }: Calendar): string {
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
