// Formats and parses times in the display time zone, which all pages use. The user sets it to
// either the browser's zone or UTC.

import { type Moment, readMoment } from '#proto/time'
import { inputNowMs } from './input-clock.ts'

/** An ISO time, or milliseconds since 1970. */
type Time = string | number

const localZone = Intl.DateTimeFormat().resolvedOptions().timeZone
let zone = localZone
/** Formatters are cached, because creating one takes far longer than using it. */
const formats = new Map<string, Intl.DateTimeFormat>()

export function showUtc(isUtc: boolean): void {
  zone = isUtc ? 'UTC' : localZone
  formats.clear()
}

/** Returns the display zone's IANA name, such as `Europe/Zurich`. */
export const displayZone = (): string => zone

/** Returns a readable name for a zone, such as `Zurich time` or `UTC`. */
export function zoneName(of = zone): string {
  return of.includes('/') ? `${of.replace(/^.*\//, '').replaceAll('_', ' ')} time` : of
}

export const localZoneName = (): string => zoneName(localZone)

function format(time: Time, options: Intl.DateTimeFormatOptions): string {
  const key = JSON.stringify(options)
  const known = formats.get(key) ?? new Intl.DateTimeFormat('en-GB', { ...options, timeZone: zone })
  formats.set(key, known)
  return known.format(new Date(time))
}

/** Formats a time like `14:05`. */
export function clockTime(time: Time, { hasSeconds = false } = {}): string {
  return format(time, { timeStyle: hasSeconds ? 'medium' : 'short' })
}

/** Formats a date like `Sun 31 Jan`. */
export function formatDay(time: Time): string {
  return format(time, { weekday: 'short', day: 'numeric', month: 'short' }).replace(',', '')
}

/** Formats a time like `31 Jan 2027, 14:05:00`. */
export function dateTime(time: Time): string {
  return format(time, { dateStyle: 'medium', timeStyle: 'medium' })
}

/** Formats a date like `2027-01-31`. */
export function isoDate(time: Time): string {
  const date = format(time, { year: 'numeric', month: '2-digit', day: '2-digit' })
  return date.split('/').toReversed().join('-')
}

/**
 * Formats a time for an input field, like `2027-01-31 14:05:00`. In the hour that comes twice when
 * the clocks are put back, that could not be read again, so such a time is written in UTC.
 */
export function editableTime(time: Time): string {
  const text = `${isoDate(time)} ${clockTime(time, { hasSeconds: true })}`
  return readTypedTime(text).ok ? text : new Date(time).toISOString()
}

/** Reads a time as `schedctl --at` does. Without a zone of its own, it is in the display zone. */
export const readTypedTime = (text: string, timeZone = zone): ReturnType<typeof readMoment> =>
  readMoment(text, { timeZone, nowMs: inputNowMs() })

export const toInstant = (moment: Moment): string =>
  new Date('atMs' in moment ? moment.atMs : inputNowMs() + moment.delayMs).toISOString()

/** Parses a fixed time, as a URL holds it, to an ISO time. Returns undefined for any other text. */
export function parseInstant(text: string): string | undefined {
  const read = readMoment(text, { timeZone: zone })
  return read.ok && 'atMs' in read.value ? toInstant(read.value) : undefined
}
