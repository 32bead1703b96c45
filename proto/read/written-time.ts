// Rewrites dates as spreadsheets and people write them, such as `31.01.2035 9:00` or
// `Jan 31, 2035 9:00 AM`, in the form of RFC 3339. A date that could be two different days is never
// guessed at. time.ts then checks that the time exists, and applies its zone.

import { readAs, type Reading, quoteInput, unreadable } from './reading.ts'
import { findLocalDate } from './wall-time.ts'

export const dateOrders = ['dmy', 'mdy', 'ymd'] as const
export type DateOrder = (typeof dateOrders)[number]

const months =
  'january february march april may june july august september october november december'.split(' ')
const weekdays = 'sunday monday tuesday wednesday thursday friday saturday'.split(' ')

const { source: weekdayPart } = /(?<weekday>(?:sun|mon|tue|wed|thu|fri|sat)[a-z]*)\.?,? /
const datePart = [
  /(?<a>\d{4}|\d\d?|[a-z]{3,9})(?<separator>[-/ 年]|\. ?)/.source,
  /(?<b>\d\d?|[a-z]{3,9})(?:[-/ 月]|[.,] ?)(?<c>\d{4}|\d\d?)[.日]?/.source,
].join('')
const clockPart = [
  /(?:T|,? (?:at )?)(?<hour>\d\d?)(?=:| ?[ap])/.source,
  /(?::(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d{1,9}))?)?)?/.source,
  /(?: ?(?<half>[ap])\.? ?m\.?)?/.source,
].join('')
const { source: zonePart } = / ?(?<zone>Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)/
const pattern = new RegExp(`^(?:${weekdayPart})?${datePart}(?:${clockPart})?(?:${zonePart})?$`, 'i')

type Parts = Readonly<Partial<Record<string, string>>>

/** A year of two digits from here on could be in either century, so it is not read. */
const shortYearUntil = 70

/**
 * Returns the time as `2035-01-31T09:00:00`, followed by its fraction and its offset if it has
 * them. Returns undefined if the text does not have the form of a date.
 */
export function spellOutTime(text: string, order?: DateOrder): Reading<string> | undefined {
  const parts = splitParts(text)
  const clock = parts && formatClock(parts)
  if (parts === undefined || clock === undefined) return undefined
  const orders = listPossibleOrders(parts, order)
  const dates = [...new Set(orders.flatMap((one) => formatDate(parts, one) ?? []))]
  const [date, other] = dates
  if (date === undefined) {
    const wrong = `${quoteInput(text)} is not a date in the order ${orders.join(' or ')}`
    return unreadable(wrong, 'write it as in 2035-01-31')
  }
  if (other !== undefined) {
    return unreadable(`${quoteInput(text)} may be ${dates.join(' or ')}`, 'write one of these')
  }
  const weekday = weekdays[new Date(date).getUTCDay()] ?? ''
  if (!weekday.startsWith(parts['weekday']?.toLowerCase() ?? '')) {
    return unreadable(`${quoteInput(text)} names the wrong weekday`, 'correct the day or the date')
  }
  return readAs(`${date}T${clock}${parts['zone']?.toUpperCase() ?? ''}`)
}

/** Returns whether the text has the form of a date, with neither a time of day nor an offset. */
export function isDateAlone(text: string): boolean {
  const parts = splitParts(text)
  return parts !== undefined && (parts['hour'] ?? parts['zone']) === undefined
}

/** Spreadsheets put a narrow space before AM and PM. */
const splitParts = (text: string): Parts | undefined =>
  pattern.exec(text.trim().replaceAll(/\s+/g, ' '))?.groups

function listPossibleOrders({ a = '', b = '', c = '', separator = '' }: Parts, given?: DateOrder) {
  const isName = (part: string): boolean => /^[a-z]/i.test(part)
  const only = (order: DateOrder): DateOrder[] => [order]
  if (isName(a)) return only('mdy')
  if (a.length === 4 || separator === '年') return only('ymd')
  if (isName(b)) return only(given === 'ymd' && c.length === 2 ? 'ymd' : 'dmy')
  if (given !== undefined) return only(given)
  // Where dates have dots, the month never comes first.
  if (separator.startsWith('.')) return only('dmy')
  return dateOrders.filter((order) => order !== 'ymd' || (a.length === 2 && c.length < 4))
}

/** Reads the three parts in the given order. Returns undefined if they are no date that way. */
function formatDate({ a = '', b = '', c = '' }: Parts, order: DateOrder): string | undefined {
  const [year = '', month = '', day = ''] = ['y', 'm', 'd'].map(
    (letter) => [a, b, c][order.indexOf(letter)],
  )
  const monthNumber =
    Number(month) || months.findIndex((name) => name.startsWith(month.toLowerCase())) + 1
  const isShortYear = /^\d\d$/.test(year) && Number(year) < shortYearUntil
  const isDate =
    (isShortYear || /^\d{4}$/.test(year)) &&
    monthNumber >= 1 &&
    monthNumber <= 12 &&
    Number(day) >= 1 &&
    Number(day) <= 31
  return isDate ? `${isShortYear ? '20' : ''}${year}-${pad(monthNumber)}-${pad(day)}` : undefined
}

function formatClock({ hour = '0', minute = '0', second = '0', fraction = '', half }: Parts) {
  if (half !== undefined && (Number(hour) < 1 || Number(hour) > 12)) return undefined
  const hours = half === undefined ? hour : (Number(hour) % 12) + (/p/i.test(half) ? 12 : 0)
  return `${pad(hours)}:${pad(minute)}:${pad(second)}${`.${fraction}`.replace(/\.?0*$/, '')}`
}

const pad = (value: string | number): string => String(value).padStart(2, '0')

const dayShifts: Readonly<Record<string, number>> = { yesterday: -1, today: 0, tomorrow: 1 }
const clockPattern = /^(?:\d\d?(?::\d\d){1,2}|\d\d?(?::\d\d){0,2} ?[ap]\.?m\.?)$/

/**
 * Replaces `today`, `tomorrow` or `yesterday` by that date in the given zone, and puts the time of
 * day after it. Returns undefined if the text has neither such a word nor only a time of day.
 * `monday` is not read: it is the coming one for a due time, but the last one for a filter.
 */
export function spellOutDay(
  text: string,
  nowMs: number,
  timeZone: string | undefined,
): Reading<string> | undefined {
  const words = text.toLowerCase().split(/[\s,]+/)
  const day = words.find((word) => Object.hasOwn(dayShifts, word))
  const others = words.filter((word, at) => at !== words.indexOf(day ?? '') && word !== 'at')
  const clock = others
    .join(' ')
    .trim()
    .replace(/^noon$/, '12:00')
  const quoted = quoteInput(text)
  if (day === undefined) {
    if (!clockPattern.test(clock)) return undefined
    return unreadable(`${quoted} names no day`, `write "today ${clock}" or "tomorrow ${clock}"`)
  }
  if (!clockPattern.test(clock)) {
    const wrong = clock === '' ? 'names no time of day' : 'is not a time'
    const examples = `"${day} 09:00", "3pm ${day}" or "${day} 09:00 America/New_York"`
    return unreadable(`${quoted} ${wrong}`, `write for example ${examples}`)
  }
  if (timeZone === undefined) {
    const advice = `add the zone, as in "${day} ${clock} UTC"`
    return unreadable(`${quoted} does not say in which time zone it is`, advice)
  }
  // Count in dates, because a day on which the clocks change does not have 24 hours.
  const date = new Date(findLocalDate(nowMs, timeZone))
  date.setUTCDate(date.getUTCDate() + (dayShifts[day] ?? 0))
  return readAs(`${date.toISOString().slice(0, 10)} ${clock}`)
}
