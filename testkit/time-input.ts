// Parses the times and durations that a test passes in. Bad input throws a RangeError that names
// the field.

import {
  readDuration,
  type Reading,
  readTemporalDuration,
  readTemporalTime,
  readTime,
  quoteInput,
} from '#proto/read'

/** The last millisecond that a timestamp of the API can hold. */
export const timeMsMax: number = Date.UTC(10_000, 0, 1) - 1

/** A move of the clock. */
export type Move = { readonly byMs: number } | { readonly toMs: number }

/** Parses a duration, which is a string with a unit, a Temporal duration, or milliseconds. */
export function parseDuration(value: unknown, field: string): number {
  const read = typeof value === 'string' ? readDuration(value) : readTemporalDuration(value)
  const ms = read === undefined ? value : unwrapOrThrow(read, field)
  if (typeof ms === 'number' && ms >= 0 && ms <= timeMsMax) return Math.ceil(ms)
  const advice = `give milliseconds, 0 or more, or a text such as '30d'`
  throw new RangeError(`${field}: ${formatInput(value)} is not a duration; ${advice}`)
}

/** Parses a time, which is an RFC 3339 string, a Date, a Temporal time, or milliseconds. */
export function parseTime(value: unknown, field: string): number {
  // Avoid `instanceof`, because test frameworks replace the Date class.
  const isDate = Object.prototype.toString.call(value) === '[object Date]'
  const read = typeof value === 'string' ? readTime(value) : readTemporalTime(value)
  const given = read === undefined ? value : unwrapOrThrow(read, field)
  const ms = isDate ? Number(given) : given
  if (typeof ms === 'number' && ms >= 0 && ms <= timeMsMax) return Math.ceil(ms)
  const advice = `give a Date, or a text such as '2030-01-31T09:00:00Z'`
  throw new RangeError(`${field}: ${formatInput(value)} is not a time from 1970 to 9999; ${advice}`)
}

/** The time that a move leads to. */
export function resolveMove(move: Move, nowMs: number): number {
  if ('byMs' in move) {
    if (nowMs + move.byMs <= timeMsMax) return nowMs + move.byMs
    throw new RangeError('duration: leads beyond the year 9999; advance by less')
  }
  if (move.toMs >= nowMs) return move.toMs
  const [to, now] = [move.toMs, nowMs].map((ms) => new Date(ms).toISOString())
  throw new RangeError(`time: ${to} is before ${now}, and the clock never goes back`)
}

function unwrapOrThrow(read: Reading<number>, field: string): number {
  if (read.ok) return read.value
  throw new RangeError(`${field}: ${read.wrong}; ${read.howToFix}`)
}

/** Formats a value for an error message. Numbers bypass JSON, which would print NaN as null. */
function formatInput(value: unknown): string {
  return typeof value === 'number' ? String(value) : quoteInput(value)
}
