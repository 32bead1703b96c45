// Generates random recurrence rules for comparisons with other libraries. It uses only parts that
// all of them support, with values that are likely to match some dates.

import type { Prng } from '#base/prng'

const weekdays = ['MO', 'TU', 'WE', 'TH', 'FR', 'SA', 'SU']

const oneIn = (prng: Prng, denominator: number): boolean =>
  prng.chance({ numerator: 1, denominator })

function pickSubset<T>(prng: Prng, values: readonly T[], most: number): T[] {
  const count = prng.range(1, most + 1)
  const drawn = new Set(Array.from({ length: count }, () => prng.pick(values)))
  // Keep the values in order, because libical returns times in the order of the list.
  return values.filter((value) => drawn.has(value))
}

export function randomRule(prng: Prng): string {
  const frequency = prng.pick(['DAILY', 'WEEKLY', 'MONTHLY', 'MONTHLY', 'YEARLY', 'YEARLY'])
  const parts = [`FREQ=${frequency}`]
  const add = (name: string, values: readonly (string | number)[]): void => {
    if (values.length > 0) parts.push(`${name}=${values.join(',')}`)
  }
  if (oneIn(prng, 2)) add('INTERVAL', [prng.range(1, 5)])
  if (oneIn(prng, 3)) add('BYMONTH', pickSubset(prng, [1, 2, 3, 6, 9, 10, 11, 12], 3))
  const isCounted = frequency === 'MONTHLY' || frequency === 'YEARLY'
  const hasDays = oneIn(prng, 2)
  if (hasDays) add('BYDAY', randomDays(prng, isCounted, frequency))
  const hasMonthDays = frequency !== 'WEEKLY' && oneIn(prng, 3)
  if (hasMonthDays)
    add('BYMONTHDAY', pickSubset(prng, [1, 2, 3, 7, 13, 15, 28, 30, 31, -1, -3, -7], 5))
  const hasHours = oneIn(prng, 2)
  if (hasHours) add('BYHOUR', pickSubset(prng, [0, 1, 2, 3, 9, 23], 3))
  if (oneIn(prng, 4)) add('BYMINUTE', pickSubset(prng, [0, 15, 30, 59], 2))
  if ((hasDays || hasMonthDays || hasHours) && oneIn(prng, 5)) {
    add('BYSETPOS', pickSubset(prng, [1, 2, 3, -1, -2], 2))
  }
  if (oneIn(prng, 4)) add('WKST', [prng.pick(['MO', 'SU', 'WE'])])
  if (oneIn(prng, 6)) add('COUNT', [prng.range(1, 30)])
  return parts.join(';')
}

function randomDays(prng: Prng, isCounted: boolean, frequency: string): string[] {
  const days = pickSubset(prng, weekdays, 3)
  if (!isCounted || oneIn(prng, 2)) return days
  const places = frequency === 'MONTHLY' ? [1, 2, 4, 5, -1, -2] : [1, 2, 5, 20, 52, -1, -3]
  return days.map((day) => `${prng.pick(places)}${day}`)
}
