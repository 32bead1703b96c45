// Parses and formats times and durations.

import { formatDuration, readDate, readDuration, readMoment } from '#proto/read'
import { UsageError } from '../process/failure.ts'

export { formatDuration, spanToMs } from '#proto/read'

/** Parses a duration such as `1m30s`, `500ms`, `2h`, `7d`, `2w` or `PT10M` into milliseconds. */
export function parseDuration(text: string, option: string): number {
  const read = readDuration(text)
  if (read.ok) return read.value
  throw new UsageError(`${option}: ${read.wrong}`, 'the option takes a duration', read.howToFix)
}

export function parseOptionalDuration(
  text: string | undefined,
  option: string,
): number | undefined {
  return text === undefined ? undefined : parseDuration(text, option)
}

/** An absolute time, or a delay measured on the server's clock. */
export type Moment = { readonly at: Date } | { readonly delayMs: number }

/** A process runs one command, whose --time-zone applies to all of its times. */
let zoneOfCommand: string | undefined

export function setCommandTimeZone(timeZone: string | undefined): void {
  zoneOfCommand = timeZone
}

/**
 * Parses an RFC 3339 time, Unix seconds, `tomorrow 09:00 Berlin`, or a relative time such as `now`,
 * `in 5m`, `+90s`, `5m` or `2h ago`.
 */
export function parseMoment(text: string, option: string): Moment {
  const read = readMoment(text, { timeZone: zoneOfCommand, nowMs: Date.now() })
  if (!read.ok) {
    const isWall = read.wrong.endsWith('in which time zone it is')
    const fix = isWall ? `${read.howToFix}, or give --time-zone Europe/Berlin` : read.howToFix
    throw new UsageError(`${option}: ${read.wrong}`, 'the option takes a time', fix)
  }
  if ('atMs' in read.value) return { at: new Date(read.value.atMs) }
  const { delayMs } = read.value
  // A delay cannot be negative, so a time in the past becomes absolute.
  return delayMs < 0 ? { at: new Date(Date.now() + delayMs) } : { delayMs }
}

/** Resolves a delay against the local clock. */
export const momentToDate = (moment: Moment): Date =>
  'at' in moment ? moment.at : new Date(Date.now() + moment.delayMs)

export const parseTime = (text: string, option: string): Date =>
  momentToDate(parseMoment(text, option))

export function parseOptionalTime(text: string | undefined, option: string): Date | undefined {
  return text === undefined ? undefined : parseTime(text, option)
}

export function parseOptionalTimestamp(text: string | undefined, option: string): Span | null {
  return text === undefined ? null : msToSpan(parseTime(text, option).getTime())
}

/**
 * Returns the day or the month that the text names, as `2027-03-03` or `2027-03`. Returns undefined
 * for any other text, such as a date with a time of day or an offset.
 */
export function findPeriod(text: string): string | undefined {
  // The server refuses a day or a month that does not exist.
  return /^\d{4}-\d\d(?:-\d\d)?$/.test(text.trim()) ? text.trim() : readDate(text)
}

/** A protobuf Timestamp or Duration. */
export interface Span {
  readonly seconds: number
  readonly nanos: number
}

export function msToSpan(ms: number): Span {
  const seconds = Math.floor(ms / 1_000)
  return { seconds, nanos: Math.round((ms - seconds * 1_000) * 1_000_000) }
}

export const timeFormats = ['relative', 'iso', 'local', 'unix'] as const
export type TimeFormat = (typeof timeFormats)[number]

/** Formats an RFC 3339 time from the API. */
export function formatTime(text: string, format: TimeFormat, nowMs: number): string {
  const time = new Date(text)
  if (format === 'iso') return time.toISOString()
  if (format === 'local') return formatLocalTime(time)
  if (format === 'unix') return String(time.getTime() / 1_000)
  return formatRelativeTime(time.getTime() - nowMs)
}

function formatLocalTime(time: Date): string {
  const two = (value: number): string => String(value).padStart(2, '0')
  const date = `${time.getFullYear()}-${two(time.getMonth() + 1)}-${two(time.getDate())}`
  return `${date} ${two(time.getHours())}:${two(time.getMinutes())}:${two(time.getSeconds())}`
}

/** A time this close to the present is shown as "now", since clocks can differ by that much. */
const nowishMs = 100

function formatRelativeTime(ms: number): string {
  if (Math.abs(ms) < nowishMs) return 'now'
  const span = formatDuration(Math.abs(ms))
  return ms >= 0 ? `in ${span}` : `${span} ago`
}

export function parseOptionalSpan(text: string | undefined, option: string): Span | null {
  const ms = parseOptionalDuration(text, option)
  return ms === undefined ? null : msToSpan(ms)
}

/**
 * Validates the value of --time-zone and returns the zone's name. The default is the local zone.
 */
export function resolveTimeZone(timeZone: string | undefined): string {
  try {
    return new Intl.DateTimeFormat('en', timeZone ? { timeZone } : {}).resolvedOptions().timeZone
  } catch {
    throw new UsageError(
      `--time-zone: there is no zone ${JSON.stringify(timeZone)}`,
      'the option takes an IANA name',
      'write for example Europe/Berlin or UTC',
    )
  }
}
