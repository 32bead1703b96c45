// `client.calendars`: sets of days that schedules run on or skip.

import type { MessageInputs, MessageOutputs } from '../proto/index.ts'
import type { Calls } from './calls.ts'
import type { ChangeOptions, NamespaceOptions } from './client-types.ts'
import { answered } from './errors.ts'
import { dateOf, maskOf, pick, type ResourceFields, resourceOf } from './wire-values.ts'

export interface CalendarDay {
  /** `2026-12-25`. */
  readonly date: string
  readonly name?: string
  /** The day was imported from `icsUrl` and is removed with it. Updates ignore such days. */
  readonly fromIcsUrl?: boolean
}

export interface CalendarSettings {
  readonly description?: string
  readonly days?: readonly (CalendarDay | string)[]
  /** Every year: `12-25`. */
  readonly annualDays?: readonly string[]
  /** 1: Monday, to 7: Sunday. */
  readonly weekdays?: readonly number[]
  /** The text of an iCalendar file: its all-day events are added; an update replaces all days. */
  readonly ics?: string
  /** Takes only the file's events with one of these texts in name, description or categories. */
  readonly icsOnly?: readonly string[]
  /** Leaves out the events of `ics` or `icsUrl` with one of these texts. */
  readonly icsExcept?: readonly string[]
  /** The URL of an iCalendar file. The cluster imports its all-day events daily. */
  readonly icsUrl?: string
}

export interface CalendarInput extends CalendarSettings {
  readonly calendarId: string
  /** Default: the client's. */
  readonly namespace?: string
}

export interface Calendar extends ResourceFields {
  readonly calendarId: string
  readonly days: readonly (CalendarDay & { readonly name: string })[]
  readonly annualDays: readonly string[]
  readonly weekdays: readonly number[]
  readonly icsUrl: string
  /** The texts that select the events of `icsUrl`. */
  readonly icsOnly: readonly string[]
  readonly icsExcept: readonly string[]
  /** When the file at `icsUrl` was read last. */
  readonly lastReadTime: Date | undefined
  /** Why the latest read failed; empty if it succeeded. The imported days stay meanwhile. */
  readonly lastError: string
  /** The number of schedules that use the calendar. */
  readonly scheduleCount: number
}

const fields = [
  'description',
  'days',
  'annualDays',
  'weekdays',
  'ics',
  'icsOnly',
  'icsExcept',
  'icsUrl',
] as const

export class CalendarClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /** `options.ics` has the same meaning as `input.ics`. */
  async create(
    input: CalendarInput,
    options: NamespaceOptions & { readonly ics?: string } = {},
  ): Promise<Calendar> {
    const { calendarId, namespace = options.namespace ?? this.calls.namespace, ...settings } = input
    const calendar = { ...wireCalendarOf(settings).calendar, calendarId, namespace }
    const request = { calendar, ics: options.ics ?? '' }
    return calendarOf(await this.calls.fetch('CreateCalendar', 'calendar', request, options))
  }

  async get(calendarId: string, options: NamespaceOptions = {}): Promise<Calendar> {
    const namespace = options.namespace ?? this.calls.namespace
    const { calendar } = await this.calls.call('GetCalendar', { namespace, calendarId }, options)
    return calendarOf(answered(calendar, 'GetCalendar'))
  }

  /** Iterates in id order, fetching pages on demand. */
  async *all(options: NamespaceOptions = {}): AsyncGenerator<Calendar, void, undefined> {
    const request = this.calls.scope(options)
    yield* this.calls.list('ListCalendars', request, options, (page) =>
      page.calendars.map(calendarOf),
    )
  }

  /** Changes only the given fields. Schedules that use the calendar follow the change. */
  async update(
    calendarId: string,
    changes: CalendarSettings,
    options: ChangeOptions = {},
  ): Promise<Calendar> {
    const { calendar: wire, paths } = wireCalendarOf(changes)
    const namespace = options.namespace ?? this.calls.namespace
    const calendar = { ...wire, calendarId, namespace, etag: options.etag ?? '' }
    const request = { calendar, updateMask: { paths } }
    return calendarOf(await this.calls.fetch('UpdateCalendar', 'calendar', request, options))
  }

  /** Refused while schedules use it. */
  async delete(
    calendarId: string,
    options: ChangeOptions & { readonly allowMissing?: boolean } = {},
  ): Promise<void> {
    const { namespace = this.calls.namespace, etag = '', allowMissing = false } = options
    const request = { namespace, calendarId, etag, allowMissing }
    await this.calls.call('DeleteCalendar', request, options)
  }
}

/** The message and its update mask. */
export function wireCalendarOf(settings: CalendarSettings): {
  readonly calendar: MessageInputs['Calendar']
  readonly paths: string[]
} {
  const paths = maskOf(settings, fields)
  const { description = '', days = [], annualDays = [], weekdays = [] } = settings
  const { ics = '', icsOnly = [], icsExcept = [], icsUrl = '' } = settings
  const calendar = {
    description,
    days: days.map((day) => (typeof day === 'string' ? { date: day } : { ...day })),
    annualDays: [...annualDays],
    weekdays: [...weekdays],
    ics,
    icsOnly: [...icsOnly],
    icsExcept: [...icsExcept],
    icsUrl,
  }
  return { calendar, paths }
}

function calendarOf(wire: MessageOutputs['Calendar']): Calendar {
  return {
    ...resourceOf(wire),
    ...pick(wire, 'calendarId', 'annualDays', 'weekdays', 'icsUrl', 'lastError', 'scheduleCount'),
    ...pick(wire, 'icsOnly', 'icsExcept'),
    days: wire.days.map(({ date, name, fromIcsUrl }) => ({
      date,
      name,
      ...(fromIcsUrl && { fromIcsUrl }),
    })),
    lastReadTime: dateOf(wire.lastReadTime),
  }
}
