// Durations as people write them.
// Owns: spellings of a length of time.  Does not: know which lengths a field allows.

import { readAs, type Reading, shown, unreadable } from './reading.ts'

const secondMs = 1_000
const minuteMs = 60 * secondMs
const hourMs = 60 * minuteMs
const dayMs = 24 * hourMs

/** Months and years are left out: they have no fixed length. */
const units: readonly (readonly [names: RegExp, ms: number])[] = [
  [/^(?:ms|millis(?:econds?)?|milliseconds?)$/i, 1],
  [/^(?:s|secs?|seconds?)$/i, secondMs],
  [/^(?:m|mins?|minutes?)$/, minuteMs],
  [/^(?:h|hrs?|hours?)$/i, hourMs],
  [/^(?:d|days?)$/i, dayMs],
  [/^(?:w|weeks?)$/i, 7 * dayMs],
]

const mend = 'write a number with its unit (ms, s, m, h, d, w), for example 90s, 1m30s or 7d'

/** 10,000 years: what google.protobuf.Duration can hold. */
const msMax = 315_576_000_000_000

/** `90s`, `1m30s`, `1h 30m`, `1.5h`, `2 weeks`, `PT10M` → milliseconds, never negative. */
export function readDuration(text: string): Reading<number> {
  const trimmed = text.trim()
  if (/^\d+(?:\.\d+)?$/.test(trimmed)) {
    return unreadable(
      `${shown(text)} has no unit`,
      `write ${trimmed}s, ${trimmed}m or ${trimmed}ms`,
    )
  }
  const ms = /^P/i.test(trimmed) ? iso8601Ms(trimmed) : partsMs(trimmed)
  if (ms === undefined) return unreadable(`${shown(text)} is not a duration`, mend)
  if (ms > msMax) return unreadable(`${shown(text)} is longer than 10,000 years`, mend)
  return readAs(ms)
}

function partsMs(text: string): number | undefined {
  if (!/^(?:\d+(?:\.\d+)?\s*[A-Za-z]+[\s,]*)+$/.test(text)) return undefined
  let ms = 0
  for (const [, number, name = ''] of text.matchAll(/(\d+(?:\.\d+)?)\s*([A-Za-z]+)/g)) {
    const unit = units.find(([names]) => names.test(name))
    if (unit === undefined) return undefined
    ms += Number(number) * unit[1]
  }
  return Math.round(ms)
}

function iso8601Ms(text: string): number | undefined {
  const found = /^P([\d.WD]*)(?:T([\d.HMS]+))?$/i.exec(text)
  if (found === null) return undefined
  // Behind the T an M is minutes; before it months, which are not taken.
  const parts = [...partsOf(found[1] ?? '', 'WD'), ...partsOf(found[2] ?? '', 'HMS')]
  const isWhole = parts.map(([whole]) => whole).join('') === text.replaceAll(/[PT]/gi, '')
  if (parts.length === 0 || !isWhole) return undefined
  return Math.round(parts.reduce((ms, [, number, unit]) => ms + Number(number) * unitMs(unit), 0))
}

/** The numbers with one of these letters, in the order in which ISO 8601 wants them. */
function partsOf(text: string, letters: string): (readonly [string, string, string])[] {
  return letters.split('').flatMap((letter) => {
    const [whole, number] = new RegExp(`(\\d+(?:\\.\\d+)?)${letter}`, 'i').exec(text) ?? []
    return whole === undefined || number === undefined ? [] : [[whole, number, letter] as const]
  })
}

function unitMs(name: string): number {
  return units.find(([names]) => names.test(name.toLowerCase()))?.[1] ?? Number.NaN
}
