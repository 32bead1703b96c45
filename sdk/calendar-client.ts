// `client.calendars`: sets of days that schedules run on or skip.

import type { MessageInputs } from '../proto/index.ts'
import type { Calls } from './calls.ts'
import type { ChangeOptions, NamespaceOptions } from './client-types.ts'
import { answered } from './errors.ts'
import { calendarOf } from './generated/from-wire.ts'
import { calendarPaths, calendarToWire } from './generated/to-wire.ts'
import type { Calendar, CalendarInput, CalendarSettings } from './generated/types.ts'
import { maskOf } from './wire-values.ts'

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
  return { paths: maskOf(settings, calendarPaths), calendar: calendarToWire(settings) }
}
