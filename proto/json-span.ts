// Converts google.protobuf.Timestamp and Duration from and to JSON, to the nanosecond.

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

/** ProtoJSON allows the years 1 to 9999, and durations of up to 10,000 years. */
const secondsRange = { timeMin: -62_135_596_800, timeMax: 253_402_300_799, span: 315_576_000_000 }
const nanosMax = 999_999_999

export function formatTimestamp({ seconds, nanos }: Span): string {
  const isInRange = seconds >= secondsRange.timeMin && seconds <= secondsRange.timeMax
  if (!isInRange || nanos < 0 || nanos > nanosMax)
    throw new RangeError(`a time of ${seconds} s and ${nanos} ns is out of range`)
  const whole = new Date(seconds * 1_000).toISOString().slice(0, -'.000Z'.length)
  return `${whole}${formatFraction(nanos)}Z`
}

export function formatDuration({ seconds, nanos }: Span): string {
  if (Math.abs(seconds) > secondsRange.span || Math.abs(nanos) > nanosMax || seconds * nanos < 0)
    throw new RangeError(`a duration of ${seconds} s and ${nanos} ns is out of range`)
  const sign = seconds < 0 || nanos < 0 ? '-' : ''
  return `${sign}${Math.abs(seconds)}${formatFraction(Math.abs(nanos))}s`
}

/** A canonical fraction has 0, 3, 6 or 9 digits. */
function formatFraction(nanos: number): string {
  if (nanos === 0) return ''
  const digitCount = nanos % 1_000_000 === 0 ? 3 : nanos % 1_000 === 0 ? 6 : 9
  return `.${String(nanos).padStart(9, '0').slice(0, digitCount)}`
}
