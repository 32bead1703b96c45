// Finds the months in which a monthly or yearly schedule has no run, because they lack its day.

import { parseCron } from './cron.ts'
import { parseRrule } from './rrule-syntax.ts'
import type { SpecViolation } from './spec.ts'

interface SpecTexts {
  readonly cron: readonly string[]
  readonly rrules: readonly string[]
}

/**
 * Returns a warning for each expression of a valid spec that skips short months. `anchor` is the
 * wall time from which rules count, encoded as UTC. `seed` determines the values of `H` in cron.
 */
export function findShortMonthGaps(spec: SpecTexts, anchor: Date, seed: string): SpecViolation[] {
  const gap = (field: string, description: string | undefined): SpecViolation[] =>
    description === undefined ? [] : [{ field, description }]
  return [
    ...spec.cron.flatMap((text, at) => gap(`cron[${at}]`, checkCronDays(text, seed))),
    ...spec.rrules.flatMap((text, at) => gap(`rrules[${at}]`, checkRuleDays(text, anchor))),
  ]
}

const everyMonth = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
const shortMonths = [
  { month: 2, name: 'February', length: 28 },
  { month: 4, name: 'April', length: 30 },
  { month: 6, name: 'June', length: 30 },
  { month: 9, name: 'September', length: 30 },
  { month: 11, name: 'November', length: 30 },
]

function checkCronDays(text: string, seed: string): string | undefined {
  // Parsing is slow, and few expressions have such a number.
  if (!/\b(?:29|30|31)W?\b/i.test(text)) return undefined
  const { daysOfMonth, lastDayOfMonth, nearestWeekdays, dayRule, months } = parseCron(text, seed)
  if (lastDayOfMonth || dayRule === 'EITHER') return undefined
  if (!nearestWeekdays.every((day) => day !== 'L')) return undefined
  return describeSkippedMonths(Math.min(...daysOfMonth, ...nearestWeekdays), months)
}

function checkRuleDays(text: string, anchor: Date): string | undefined {
  const { frequency, interval, months, monthDays, days } = parseRrule(text)
  if (frequency !== 'MONTHLY' && frequency !== 'YEARLY') return undefined
  if (days.length > 0) return undefined
  const isInherited = monthDays.length === 0
  const day = isInherited ? anchor.getUTCDate() : Math.min(...monthDays)
  if (frequency === 'YEARLY') {
    const implied = isInherited ? [anchor.getUTCMonth() + 1] : everyMonth
    return describeSkippedMonths(day, months.length > 0 ? months : implied, isInherited)
  }
  const reached = everyMonth.map((step) => ((anchor.getUTCMonth() + step * interval) % 12) + 1)
  const meant = reached.filter((month) => months.length === 0 || months.includes(month))
  return describeSkippedMonths(day, meant, isInherited)
}

function describeSkippedMonths(
  day: number,
  months: readonly number[],
  isInherited = false,
): string | undefined {
  const short = shortMonths.filter(({ month, length }) => months.includes(month) && length < day)
  // A schedule that names 29 February alone is meant for leap days. One that inherits the day from
  // its start is not: a customer who happens to subscribe on that day must still renew every year.
  if (short.length === 0 || (new Set(months).size === 1 && !isInherited)) return undefined
  const names = short.map(({ name }) => name).join(', ')
  const when = day === 29 ? `${names}, except in leap years` : names
  const remedy =
    'set short_months to LAST_DAY to run on their last day, or to SKIP if that is meant'
  return `has no run in months without a day ${day} (${when}); ${remedy}`
}
