// Parses durations as people write them.

import { readAs, type Reading, quoteInput, unreadable } from './reading.ts'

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

const advice = 'write a number with its unit (ms, s, m, h, d, w), for example 90s, 1m30s or 7d'

/** 10,000 years: what google.protobuf.Duration can hold. */
const msMax = 315_576_000_000_000

/** Parses `90s`, `1m30s`, `1h 30m`, `1.5h`, `2 weeks` or `PT10M` to non-negative milliseconds. */
export function readDuration(text: string): Reading<number> {
  const trimmed = text.trim()
  if (/^\d+(?:\.\d+)?$/.test(trimmed)) {
    return unreadable(
      `${quoteInput(text)} has no unit`,
      `write ${trimmed}s, ${trimmed}m or ${trimmed}ms`,
    )
  }
  const ms = /^P/i.test(trimmed) ? parseIso8601(trimmed) : parseUnits(trimmed)
  if (ms === undefined) return unreadable(`${quoteInput(text)} is not a duration`, advice)
  if (ms > msMax) return unreadable(`${quoteInput(text)} is longer than 10,000 years`, advice)
  return readAs(ms)
}

function parseUnits(text: string): number | undefined {
  if (!/^(?:\d+(?:\.\d+)?\s*[A-Za-z]+[\s,]*)+$/.test(text)) return undefined
  let ms = 0
  for (const [, number, name = ''] of text.matchAll(/(\d+(?:\.\d+)?)\s*([A-Za-z]+)/g)) {
    const unit = units.find(([names]) => names.test(name))
    if (unit === undefined) return undefined
    ms += Number(number) * unit[1]
  }
  return Math.round(ms)
}

/** Rewrites `P1DT10M` as `1d10m`. Before the T an M means months, which are not accepted. */
function parseIso8601(text: string): number | undefined {
  const isValid = /^P([\d.]+W)?([\d.]+D)?(T(?=.)([\d.]+H)?([\d.]+M)?([\d.]+S)?)?$/i.test(text)
  return isValid ? parseUnits(text.toLowerCase().replaceAll(/[pt]/g, '')) : undefined
}

/** Formats a duration with at most two units and drops the rest: `3m12s`, `2d4h`, `850ms`. */
export function formatDuration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)}ms`
  const parts = [
    ['d', Math.floor(ms / 86_400_000)],
    ['h', Math.floor(ms / 3_600_000) % 24],
    ['m', Math.floor(ms / 60_000) % 60],
    ['s', Math.floor(ms / 1_000) % 60],
  ] as const
  const first = parts.findIndex(([, count]) => count > 0)
  const shown = parts.slice(first, first + 2).filter(([, count]) => count > 0)
  return shown.map(([unit, count]) => `${count}${unit}`).join('')
}

export function spanToMs(
  span: { readonly seconds: unknown; readonly nanos: number } | null,
): number {
  return span === null ? 0 : Number(span.seconds) * 1_000 + span.nanos / 1e6
}
