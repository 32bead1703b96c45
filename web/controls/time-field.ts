// Form fields that take a time. They all read it as `schedctl --at` does, and show the resulting time
// with its zone while the user types.

import { type Moment, readDate } from '#proto/time'
import { fromNow } from '../text/format.ts'
import type { CommandOptions } from '../text/schedctl.ts'
import { dateTime, readTypedTime, toInstant, zoneName } from '../text/zone.ts'
import { FieldError } from './field-error.ts'
import type { Field } from './form-fields.ts'

type Named = Pick<Field, 'name' | 'label'>

/** `dateZone` is the zone in which a date without a time of day begins. */
const read = (text: string, dateZone?: string) =>
  readTypedTime(text, readDate(text) === undefined ? undefined : dateZone)

function parseMoment(text: string, { name, label }: Named, dateZone?: string): Moment {
  const moment = read(text, dateZone)
  if (moment.ok) return moment.value
  throw new FieldError(name, `${label}: ${moment.wrong}; ${moment.howToFix}.`)
}

/** Parses a field's text to an ISO time. A date alone is the start of that day in `dateZone`. */
export const parseTimeField = (text: string, field: Named, dateZone?: string): string =>
  toInstant(parseMoment(text, field, dateZone))

/** Says which time a text means, or else what the user can type. */
export function describeTime(text: string, dateZone?: string): string {
  const moment = read(text, dateZone)
  if (!moment.ok) return `In ${zoneName()}. Such as now, in 2h, tomorrow 09:00 or 3pm today Tokyo.`
  const time = toInstant(moment.value)
  // `fromNow` rounds down, and would turn "in 2h" into 1 h 59 min a millisecond later.
  const nowMs = 'delayMs' in moment.value ? Date.parse(time) - moment.value.delayMs : Date.now()
  return `${dateTime(time)} ${zoneName()}, ${fromNow(time, nowMs)}.`
}

/** Spread this into a field that takes a time. */
export const timeField = {
  hint: 'tomorrow 09:00',
  describe: (text: string): string => describeTime(text),
} as const satisfies Partial<Field>

/** The field for a task's due time. */
export const dueField: Field = {
  ...timeField,
  name: 'at',
  label: 'When',
  hint: 'now',
  api: ['delay', 'scheduleTime'],
}

/** Parses a due time. A delay is passed on, so that it counts from the server's clock. */
export function parseDueTime(
  text = '',
  field: Named = dueField,
): { readonly delay?: string; readonly scheduleTime?: string } {
  if (text.trim() === '') return {}
  const moment = parseMoment(text, field)
  const isDelay = 'delayMs' in moment && moment.delayMs >= 0
  return isDelay ? { delay: `${moment.delayMs / 1_000}s` } : { scheduleTime: toInstant(moment) }
}

export function dueOptions(text = ''): CommandOptions {
  const { delay, scheduleTime } = parseDueTime(text)
  return { at: delay === undefined ? scheduleTime : text.trim() }
}
