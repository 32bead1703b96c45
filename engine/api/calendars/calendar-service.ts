// Calendars as resources: named sets of days that schedules leave out or keep to.
// Owns: their checks.  Does not: evaluate them (schedule/).

import { pause } from '#base/clock'
import { asGiven, type Calendar, calendarChange } from '#engine/catalog/calendar-record'
import type { ResourceChange } from '#engine/catalog/resource-table'
import type { Resource } from '#engine/catalog/resource-view'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import { apiLimits, type MessageOutputs, namePatterns } from '#proto'
import { mergeMasked } from '../request/field-mask.ts'
import { checkPaging } from '../request/paging.ts'
import { checkText } from '../request/policy-input.ts'
import {
  change,
  checkEtag,
  etagOf,
  notFound,
  pageOf,
  refresh,
  type ResourceContext,
} from '../request/resource-calls.ts'
import type { CallContext } from '../request/status.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'
import type { CalendarUsers } from './calendar-users.ts'
import { daysOfIcal, IcalError, isDate } from './ical-days.ts'

type Named = Pick<MessageOutputs['GetCalendarRequest'], 'namespace' | 'calendarId'>

interface Name {
  readonly namespace: string
  readonly id: string
  readonly key: string
}

export const calendarFields = ['description', 'days', 'annual_days', 'weekdays', 'ics_url'] as const
const annualDaysMax = 366
const dayNameCharsMax = 128
/** An answer waits so long for the file that the calendar follows; it is read all the same. */
const fileWaitMsMax = 5_000
const fileLookEveryMs = 50

export interface CalendarContext extends ResourceContext {
  readonly users: CalendarUsers
  /** Somebody reads the files of these calendars: an answer waits for their days. */
  readonly awaitsFiles?: boolean
}

export class CalendarService {
  private readonly context: CalendarContext

  constructor(context: CalendarContext) {
    this.context = context
  }

  async create(
    request: MessageOutputs['CreateCalendarRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    if (request.calendar === null) v.add('calendar', 'is required')
    v.check()
    const told = request.calendar as Calendar
    const name = nameOf(v, 'calendar.', told)
    const icsUrl = icsUrlOf(v, told)
    const given = asGiven(this.withFile(v, { ...told, icsUrl, ics: told.ics || request.ics }))
    checkCalendar(v, given)
    v.check()
    await refresh(this.context, call)
    if (this.context.view.namespace(name.namespace) === undefined) {
      throw notFound('namespace', name.namespace)
    }
    if (request.validateOnly) return { calendar: toWire({ record: undefined, message: given }) }
    this.assertFollows(given)
    const creation = calendarChange(name, 'absent', given)
    await change(this.context, { call, requestId, method: 'CreateCalendar' }, () => [creation])
    await this.awaitFile(name, call)
    return { calendar: this.read(name) }
  }

  async get(request: MessageOutputs['GetCalendarRequest'], call: CallContext): Promise<object> {
    const name = checkedName(request)
    await refresh(this.context, call)
    const calendar = this.read(name)
    const users = await this.context.users({ ...name, isAll: true }, call)
    return { calendar: { ...calendar, scheduleCount: users.length } }
  }

  async list(request: MessageOutputs['ListCalendarsRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const paging = checkPaging(v, request)
    v.check()
    await refresh(this.context, call)
    const all = this.context.view.calendars(namespace).map(toWire)
    const page = pageOf(all, paging, ({ calendarId }) => calendarId)
    return { calendars: page.items, nextPageToken: page.nextPageToken }
  }

  async update(
    request: MessageOutputs['UpdateCalendarRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    if (request.calendar === null) v.add('calendar', 'is required')
    v.check()
    const told = request.calendar as Calendar
    const name = nameOf(v, 'calendar.', told)
    const changes = this.withFile(v, { ...told, icsUrl: icsUrlOf(v, told) })
    v.check()
    const named = request.updateMask?.paths ?? []
    const mask = named.flatMap((path) => (path === 'ics' ? ['days', 'annual_days'] : [path]))
    const plan = (): ResourceChange[] => {
      const found = this.context.view.calendar(name.namespace, name.id)
      if (found === undefined) throw notFound('calendar', name.key)
      const version = found.record?.version ?? 0
      checkEtag(changes.etag, version, `calendar ${name.key}`)
      const current = found.message
      const masked = { message: 'Calendar', current, changes, mask } as const
      const merged = mergeMasked(v, { ...masked, changeable: calendarFields })
      const next = asGiven(merged, current)
      checkCalendar(v, next)
      v.check()
      this.assertFollows(next)
      return [calendarChange(name, version, next)]
    }
    if (request.validateOnly) {
      await refresh(this.context, call)
      plan()
    } else {
      await change(this.context, { call, requestId, method: 'UpdateCalendar' }, plan)
      await this.awaitFile(name, call)
    }
    return { calendar: this.read(name) }
  }

  /** Refused while schedules use it: they would run on its days, and could not be changed. */
  async delete(
    request: MessageOutputs['DeleteCalendarRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    v.check()
    const name = checkedName(request)
    await refresh(this.context, call)
    const isMissing = this.context.view.calendar(name.namespace, name.id) === undefined
    if (isMissing && request.allowMissing) return {}
    const users = isMissing ? [] : await this.context.users({ ...name, isAll: false }, call)
    if (users.length > 0) {
      const named = `schedule${users.length === 1 ? '' : 's'} ${users.join(', ')}`
      throw new SchedulerError(
        'RESOURCE_BUSY',
        `calendar ${name.key} is used by ${named}; change or delete them first`,
        { metadata: { kind: 'calendar', id: name.key } },
      )
    }
    await change(this.context, { call, requestId, method: 'DeleteCalendar' }, () => {
      const found = this.context.view.calendar(name.namespace, name.id)
      checkEtag(request.etag, found?.record?.version ?? 0, `calendar ${name.key}`)
      return [{ kind: 'calendar', key: name.key, expected: 'any', value: undefined }]
    })
    return {}
  }

  /** The calendar with the days of its file among its own. */
  private withFile(v: Violations, calendar: Calendar): Calendar {
    const { ics, days, annualDays } = calendar
    if (ics === '') return calendar
    const bytes = Buffer.byteLength(ics)
    if (bytes > apiLimits.calendarIcsBytesMax) {
      const most = `at most ${apiLimits.calendarIcsBytesMax}`
      v.add('calendar.ics', `has ${bytes} bytes, ${most}: leave out events of the past`)
      return calendar
    }
    try {
      const file = daysOfIcal(ics, this.context.clock.wallMs())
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

  /** A node that does not know the field would make the file's days the owner's own. */
  private assertFollows({ icsUrl }: Calendar): void {
    if (icsUrl !== '') this.context.door.assertKnown?.('ics_url')
  }

  /** Whoever uses the calendar next finds the days of its file, or why there are none. */
  private async awaitFile({ namespace, id }: Name, { timeoutMs }: CallContext): Promise<void> {
    const { view, clock, awaitsFiles = false } = this.context
    const untilMs = clock.monotonicMs() + Math.min(timeoutMs / 2, fileWaitMsMax)
    while (awaitsFiles && clock.monotonicMs() < untilMs) {
      if (view.calendar(namespace, id)?.message.readPending !== true) return
      await pause(clock, fileLookEveryMs)
    }
  }

  private read(name: Name): Calendar {
    const found = this.context.view.calendar(name.namespace, name.id)
    if (found === undefined) throw notFound('calendar', name.key)
    return toWire(found)
  }
}

function checkCalendar(v: Violations, calendar: Calendar): void {
  const { days, annualDays, weekdays } = calendar
  checkText(
    { v, field: 'calendar.description' },
    calendar.description,
    apiLimits.descriptionCharsMax,
  )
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

/** As calendars are subscribed to elsewhere: `webcal:` is `https:` there. */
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

function nameOf(v: Violations, path: string, named: Named): Name {
  const namespace = checkNamespace(v, `${path}namespace`, named.namespace)
  const id = named.calendarId
  if (!namePatterns.resourceId.test(id)) {
    v.add(`${path}calendar_id`, 'must be 1 to 100 of [A-Za-z0-9_.-]')
  }
  return { namespace, id, key: `${namespace}/${id}` }
}

function checkedName(request: Named): Name {
  const v = new Violations()
  const name = nameOf(v, '', request)
  v.check()
  return name
}

function toWire({ record, message }: Resource<Calendar>): Calendar {
  return {
    ...message,
    etag: etagOf(record?.version ?? 0),
    createTime: toTimestamp(record?.createdMs ?? 0) as Calendar['createTime'],
    updateTime: toTimestamp(record?.updatedMs ?? 0) as Calendar['updateTime'],
  }
}
