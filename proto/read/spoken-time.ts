// Rewrites times as people say them, such as `3pm tomorrow` or `9:00 New York time`, for time.ts.
// Words with two meanings are refused: `monday` is the coming one for a due time but the last one
// for a filter, and `EST` is often said for New York's summer time, which is an hour earlier.

import { readAs, type Reading, quoteInput, unreadable } from './reading.ts'
import { findLocalDate, findOffsets } from './wall-time.ts'

const regions = 'Europe America Asia Africa Australia Pacific Atlantic Indian'.split(' ')
/** Ho Chi Minh and Port of Spain have three. */
const cityWordsMax = 3

/** Splits off the zone at the end of a time: `Europe/Berlin`, `Berlin`, `in New York` or `UTC`. */
export function splitZone(text: string): { rest: string; timeZone: string } | undefined {
  const words = text
    .trim()
    .replace(/\stime$/i, '')
    .split(/\s+/)
  for (let count = Math.min(cityWordsMax, words.length - 1); count > 0; count -= 1) {
    const timeZone = findZone(words.slice(-count).join('_'))
    const rest = words.slice(0, -count).join(' ')
    if (timeZone !== undefined) return { rest: rest.replace(/,$| in$/i, ''), timeZone }
  }
  return undefined
}

function findZone(name: string): string | undefined {
  if (/^(?:UTC|GMT|Z)$/i.test(name)) return 'UTC'
  if (!/^(?:[a-z]|[+-]\d\d:\d\d$)/i.test(name)) return undefined
  const candidates = /[/:]/.test(name) ? [name] : regions.map((region) => `${region}/${name}`)
  return candidates.find((candidate) => findOffsets(0, candidate) !== undefined)
}

const dayShifts: Readonly<Record<string, number>> = { yesterday: -1, today: 0, tomorrow: 1 }
const clockPattern = /^(?:\d\d?(?::\d\d){1,2}|\d\d?(?::\d\d){0,2} ?[ap]\.?m\.?)$/

/**
 * Replaces `today`, `tomorrow` or `yesterday` by that date in the given zone, and puts the time of
 * day after it. Returns undefined if the text has neither such a word nor only a time of day.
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
