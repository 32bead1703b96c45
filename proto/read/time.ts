// Parses times as people write them. A date that does not exist is refused, never rolled over.
// No clock is read: a relative time is returned as a delay.

import { readDuration } from './duration.ts'
import { readAs, type Reading, quoteInput, unreadable } from './reading.ts'
import { findOffsets, findStartOfDay, interpretAsUtc, type WallTime } from './wall-time.ts'
import { isDateAlone, spellOutDay, spellOutTime } from './written-time.ts'
import { checkZoneAbbreviation, splitZone } from './zone-name.ts'

export interface TimeOptions {
  /** The zone of a time without an offset, such as `Europe/Berlin`. Default: refuse such times. */
  readonly timeZone?: string | undefined
}

interface MomentOptions extends TimeOptions {
  /** The present, from which `tomorrow` counts. Default: refuse such words. */
  readonly nowMs?: number
}

/** An absolute or a relative time; `delayMs` is negative for the past. */
export type Moment = { readonly atMs: number } | { readonly delayMs: number }

const pattern = new RegExp(
  [
    /^(\d{4})-(\d\d)-(\d\d)/,
    /(?:[Tt ]\s*(\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?)?/,
    /\s*([Zz]|UTC|GMT|[+-]\d\d(?::?\d\d)?)?$/,
  ]
    .map(({ source }) => source)
    .join(''),
)

const example = 'for example 2027-01-31T09:00:00Z or 2027-01-31T09:00:00+02:00'

/** Parses an RFC 3339 time, or a close variant of one, to milliseconds since 1970. */
export function readTime(text: string, { timeZone }: TimeOptions = {}): Reading<number> {
  const found = pattern.exec(text.trim())
  if (found === null)
    return unreadable(`${quoteInput(text)} is not a time`, `write it as RFC 3339, ${example}`)
  const [, year, month, day, hour = '0', minute = '0', second = '0', fraction = '', zone] = found
  const isLeapSecond = second === '60'
  const wall: WallTime = {
    year: Number(year),
    month: Number(month),
    day: Number(day),
    hour: Number(hour),
    minute: Number(minute),
    second: isLeapSecond ? 59 : Number(second),
    // Rounded up, so that a task never fires early.
    ms: Math.min(999, Math.ceil(Number(`0.${fraction || 0}`) * 1_000)),
  }
  const utcMs = interpretAsUtc(wall)
  if (utcMs === undefined)
    return unreadable(`${quoteInput(text)} does not exist`, explainInvalidDate(wall))
  const wallMs = isLeapSecond ? utcMs + 1_000 : utcMs
  if (zone !== undefined) return withOffset(wallMs, zone, text)
  const isDay = found[4] === undefined
  if (timeZone !== undefined) return resolveInZone(wallMs, timeZone, text, isDay)
  const full = isDay ? `${text.trim()}T00:00:00` : text.trim().replace(' ', 'T')
  return unreadable(
    `${quoteInput(text)} does not say in which time zone it is`,
    `write ${full}Z for UTC, or an offset as in ${full}+02:00`,
  )
}

/**
 * Parses a date without a time of day, such as `2035-01-31` or `31.01.2035`, to `YYYY-MM-DD`.
 * Returns undefined for any other text, and for a day that does not exist or is ambiguous.
 */
export function readDate(text: string): string | undefined {
  const spelled = isDateAlone(text) ? spellOutTime(text) : undefined
  return spelled?.ok && readTime(`${spelled.value}Z`).ok ? spelled.value.slice(0, 10) : undefined
}

function explainInvalidDate({ year, month, day }: WallTime): string {
  const days = new Date(Date.UTC(year, month, 0)).getUTCDate()
  if (month < 1 || month > 12) return `a month is 01 to 12, ${example}`
  if (day < 1 || day > days) {
    const name = `${String(year).padStart(4, '0')}-${String(month).padStart(2, '0')}`
    return `${name} has ${days} days: write ${name}-${days} or another day that there is`
  }
  return `hours are 00 to 23, minutes and seconds 00 to 59, ${example}`
}

function withOffset(wallMs: number, zone: string, text: string): Reading<number> {
  if (/^[A-Za-z]/.test(zone)) return readAs(wallMs)
  const [hours, minutes] = [Number(zone.slice(1, 3)), Number(zone.slice(3).replace(':', '') || 0)]
  if (hours > 23 || minutes > 59) {
    return unreadable(
      `${quoteInput(text)} has no valid offset`,
      `an offset is +00:00 to +23:59, ${example}`,
    )
  }
  const offsetMs = (hours * 60 + minutes) * 60_000
  return readAs(zone.startsWith('-') ? wallMs + offsetMs : wallMs - offsetMs)
}

function resolveInZone(
  wallMs: number,
  timeZone: string,
  text: string,
  isDay: boolean,
): Reading<number> {
  const abbreviated = checkZoneAbbreviation(timeZone)
  if (abbreviated !== undefined) return unreadable(abbreviated.wrong, abbreviated.howToFix)
  const offsets = findOffsets(wallMs, timeZone)
  if (offsets === undefined) {
    return unreadable(
      `${quoteInput(timeZone)} is not a time zone`,
      'write an IANA name such as Europe/Berlin, or UTC',
    )
  }
  if (isDay) return readAs(findStartOfDay(wallMs, timeZone))
  const [first, second] = offsets
  if (first === undefined) {
    return unreadable(
      `${quoteInput(text)} is skipped in ${timeZone}`,
      'the clocks are put forward over it: write a time before or after',
    )
  }
  if (second === undefined) return readAs(wallMs - first)
  const [one, other] = [first, second].map(
    (offset) => new Date(wallMs).toISOString().slice(0, 19) + formatOffset(offset),
  )
  return unreadable(
    `${quoteInput(text)} comes twice in ${timeZone}`,
    `the clocks are put back over it: write ${one} for the first, ${other} for the second`,
  )
}

function formatOffset(offsetMs: number): string {
  const minutes = Math.abs(offsetMs) / 60_000
  const two = (value: number): string => String(Math.floor(value)).padStart(2, '0')
  return `${offsetMs < 0 ? '-' : '+'}${two(minutes / 60)}:${two(minutes % 60)}`
}

/**
 * Seconds since 1970 have ten digits until the year 2286, and milliseconds have had thirteen since
 * 2001; a number of another length is not guessed at.
 */
function readEpoch(text: string): Reading<Moment> {
  if (/^\d{10}(?:\.\d+)?$/.test(text)) return readAs({ atMs: Math.ceil(Number(text) * 1_000) })
  if (/^\d{13}$/.test(text)) return readAs({ atMs: Number(text) })
  return unreadable(
    `${quoteInput(text)} is not a time`,
    'seconds since 1970 have ten digits, milliseconds thirteen; a delay needs its unit, as in 5m',
  )
}

/**
 * Parses like {@link readTime}, plus `now`, `in 5m`, `+90s`, `5m`, `2h ago`, `1767225600`, and
 * dates with one meaning such as `31.01.2035 9:00` or `3pm tomorrow`. A zone's name at the end of
 * the text overrides `options.timeZone`.
 */
export function readMoment(text: string, options: MomentOptions = {}): Reading<Moment> {
  const whole = readMomentInZone(text, options)
  const named = whole.ok ? undefined : splitZone(text)
  if (named === undefined) return whole
  if (!readMomentInZone(named.rest, {}).ok) {
    return readMomentInZone(named.rest, { ...options, timeZone: named.timeZone })
  }
  return unreadable(`${quoteInput(named.rest)} is the same in every zone`, 'leave the zone out')
}

function readMomentInZone(text: string, options: MomentOptions): Reading<Moment> {
  const trimmed = text.trim()
  if (/^now$/i.test(trimmed)) return readAs({ delayMs: 0 })
  if (/^\d+(?:\.\d+)?$/.test(trimmed)) return readEpoch(trimmed)
  const [, before = '', span = '', after = ''] =
    /^(in\s+|[+-])?(.*?)(\s+ago)?$/is.exec(trimmed) ?? []
  const delay = readDuration(span)
  if (delay.ok && !(before !== '' && after !== '')) {
    const isPast = before === '-' || after !== ''
    return readAs({ delayMs: isPast ? -delay.value : delay.value })
  }
  const { nowMs, timeZone } = options
  const dated = nowMs === undefined ? undefined : spellOutDay(trimmed, nowMs, timeZone)
  if (dated !== undefined) return dated.ok ? readMomentInZone(dated.value, { timeZone }) : dated
  const spelled = pattern.test(trimmed) ? readAs(text) : spellOutTime(text)
  if (spelled?.ok === false) return spelled
  const time = readTime(readDate(text) ?? spelled?.value ?? text, options)
  if (time.ok) return readAs({ atMs: time.value })
  if (spelled !== undefined) return time
  return unreadable(time.wrong, `write a time, ${example}, or one from now on: "in 5m", +90s`)
}
