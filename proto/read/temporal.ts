// Reads the times and durations of `Temporal`. They are described by their shape and recognized by
// their tag, so a program needs no `esnext.temporal` in its `lib`, and may use a polyfill.

import { readAs, type Reading, unreadable } from './reading.ts'

/** A `Temporal.Instant` or a `Temporal.ZonedDateTime`. */
export interface TemporalTime {
  readonly epochMilliseconds: number
  readonly epochNanoseconds: bigint
}

type LargeUnit = 'years' | 'months' | 'weeks' | 'days' | 'hours' | 'minutes'
type SmallUnit = 'seconds' | 'milliseconds' | 'microseconds' | 'nanoseconds'

/** A `Temporal.Duration` without months or years. A day is 24 hours. */
export type TemporalDuration = Readonly<Record<LargeUnit | SmallUnit, number>>

/** Returns the name of a value's class if it is one of Temporal's, such as `Temporal.Instant`. */
export function findTemporalClass(value: unknown): string | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  const tag: unknown = Reflect.get(value, Symbol.toStringTag)
  return typeof tag === 'string' && tag.startsWith('Temporal.') ? tag : undefined
}

export const isTemporalDuration = (value: unknown): value is TemporalDuration =>
  findTemporalClass(value) === 'Temporal.Duration'

/** Returns milliseconds since 1970, rounded up, or undefined if the value is not from Temporal. */
export function readTemporalTime(value: unknown): Reading<number> | undefined {
  const name = findTemporalClass(value)
  if (name === undefined) return undefined
  if (isTemporalDuration(value)) {
    return unreadable(`is a ${name}, not a time`, 'give it as a delay, or add it to an instant')
  }
  const { epochMilliseconds: ms, epochNanoseconds } = value as Partial<TemporalTime>
  if (ms === undefined || epochNanoseconds === undefined) {
    const fix = "give an Instant or a ZonedDateTime, as from toZonedDateTime('Europe/Berlin')"
    return unreadable(`is a ${name}, which has no time zone`, fix)
  }
  return readAs(epochNanoseconds % 1_000_000n === 0n ? ms : ms + 1)
}

/** Returns milliseconds, or undefined if the value is not from Temporal. */
export function readTemporalDuration(value: unknown): Reading<number> | undefined {
  const name = findTemporalClass(value)
  if (name === undefined) return undefined
  if (!isTemporalDuration(value)) {
    return unreadable(`is a ${name}, not a duration`, 'give a Temporal.Duration')
  }
  if (value.years !== 0 || value.months !== 0) {
    const fix = 'give days, or add it to a ZonedDateTime and give that time'
    return unreadable('has months or years, whose length varies', fix)
  }
  const hours = (value.weeks * 7 + value.days) * 24 + value.hours
  const seconds = (hours * 60 + value.minutes) * 60 + value.seconds
  const fractionMs = (value.microseconds * 1_000 + value.nanoseconds) / 1_000_000
  return readAs(seconds * 1_000 + value.milliseconds + Math.ceil(fractionMs))
}
