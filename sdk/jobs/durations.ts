// Parses the durations in the options of jobs.

import {
  readDuration,
  readTemporalDuration,
  quoteInput,
  type TemporalDuration,
} from '../../proto/index.ts'
import { invalidArgument } from '../base/errors.ts'

/** A string with units, such as `90s` or `1h30m`, a `Temporal.Duration`, or milliseconds. */
export type Duration = string | number | TemporalDuration

export function parseDurationOption(given: Duration, field: string): number {
  if (typeof given === 'number' && Number.isFinite(given)) return given
  const read = typeof given === 'string' ? readDuration(given) : readTemporalDuration(given)
  if (read?.ok) return read.value
  const why = `${quoteInput(given)} is not a duration: give milliseconds, or a text such as '90s'`
  throw invalidArgument(field, read ? `${read.wrong}: ${read.howToFix}` : why)
}

export const optionalMs = (given: Duration | undefined, field: string): number | undefined =>
  given === undefined ? undefined : parseDurationOption(given, field)
