// Parses JSON times and durations to google.protobuf.Timestamp and Duration, to the nanosecond.

import { readDuration, type Reading, readTime } from './read/index.ts'

export interface Span {
  readonly seconds: number
  readonly nanos: number
}

/** Parses a time. `readTime` rounds to milliseconds, so the fraction is parsed separately. */
export function parseTimestamp(text: string): Reading<Span> {
  const reading = readTime(text)
  if (!reading.ok) return reading
  const fraction = /:\d\d\.(\d{1,9})/.exec(text)?.[1]
  if (fraction === undefined) return { ok: true, value: msToSpan(reading.value) }
  const whole = readTime(text.replace(`.${fraction}`, ''))
  const nanos = Number(fraction.padEnd(9, '0'))
  return whole.ok ? { ok: true, value: { ...msToSpan(whole.value), nanos } } : whole
}

export function parseDuration(text: string): Reading<Span> {
  const [, sign, seconds, fraction = ''] = /^(-?)(\d{1,12})(?:\.(\d{1,9}))?s$/.exec(text) ?? []
  if (seconds === undefined) {
    const reading = readDuration(text)
    return reading.ok ? { ok: true, value: msToSpan(reading.value) } : reading
  }
  const factor = sign === '-' ? -1 : 1
  const nanos = Number(fraction.padEnd(9, '0'))
  // Without `|| 0` there would be a negative zero.
  const value = { seconds: factor * Number(seconds) || 0, nanos: factor * nanos || 0 }
  return { ok: true, value }
}

function msToSpan(ms: number): Span {
  const seconds = Math.floor(ms / 1_000)
  return { seconds, nanos: Math.round(ms - seconds * 1_000) * 1_000_000 }
}
