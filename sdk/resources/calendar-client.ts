// `client.calendars`: sets of days that schedules run on or skip.

import type { MessageInputs } from '../../proto/index.ts'
import type { Calls } from '../calls/calls.ts'
import type { ChangeOptions, NamespaceOptions } from '../calls/client-types.ts'
import { calendarOf } from '../generated/from-wire.ts'
import { calendarPaths, calendarToWire } from '../generated/to-wire.ts'
import type { Calendar, CalendarInput, CalendarSettings } from '../generated/types.ts'
import { ResourceCalls } from './resource-calls.ts'
import { maskOf } from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions, toggle } from '../base/option-names.ts'
import { elsewhere } from '../base/shape.ts'
import { changeFields, namespaceFields } from '../calls/call-fields.ts'
import { calendarFields } from '../generated/names.ts'

export class CalendarClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly resource: ResourceCalls<'Calendar', Calendar>

  constructor(calls: Calls) {
    this.resource = new ResourceCalls(calls, 'Calendar', calendarOf)
  }

  /** Creates a calendar. `options.ics` has the same meaning as `input.ics`. */
  async create(
    input: CalendarInput,
    options: NamespaceOptions & { readonly ics?: string } = {},
  ): Promise<Calendar> {
    checkOptions(options, { ics: elsewhere, ...namespaceFields })
    const calendar = toWireCalendar(input, this.resource.calls.scope(options).namespace)
    return await this.resource.create(calendar, options, { ics: options.ics ?? '' })
  }

  async get(calendarId: string, options: NamespaceOptions = {}): Promise<Calendar> {
    checkOptions(options, namespaceFields)
    return await this.resource.get(calendarId, options)
  }

  /** Iterates in id order, fetching pages on demand. */
  async *all(options: NamespaceOptions = {}): AsyncGenerator<Calendar, void, undefined> {
    checkOptions(options, namespaceFields)
    yield* this.resource.all(options)
  }

  /** Changes only the given fields. Schedules that use the calendar follow the change. */
  async update(
    calendarId: string,
    changes: CalendarSettings,
    options: ChangeOptions = {},
  ): Promise<Calendar> {
    checkOptions(options, changeFields)
    const paths = maskOf(changes, calendarPaths)
    checkOptions(changes, calendarFields)
    return await this.resource.update(calendarId, paths, calendarToWire(changes), options)
  }

  /** Deletes a calendar. The call fails while any schedule uses it. */
  async delete(
    calendarId: string,
    options: ChangeOptions & { readonly allowMissing?: boolean } = {},
  ): Promise<void> {
    checkOptions(options, { allowMissing: toggle, ...changeFields })
    await this.resource.delete(calendarId, options)
  }
}

/**
 * Converts a calendar to its API message, and throws on unknown fields. `home` is the default
 * namespace.
 */
export function toWireCalendar(input: CalendarInput, home: string): MessageInputs['Calendar'] {
  const { calendarId, namespace = home, ...settings } = input
  maskOf(settings, calendarPaths)
  checkOptions(settings, calendarFields)
  return { ...calendarToWire(settings), calendarId, namespace }
}
