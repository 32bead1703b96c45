// Parses the durations in the options of jobs.

import { readDuration, quoteInput } from '../../proto/index.ts'
import { invalidArgument } from '../base/errors.ts'

/** A string with units, such as `90s`, `1h30m` or `3d`, or a number of milliseconds. */
export type Duration = string | number

export function parseDurationOption(given: Duration, field: string): number {
  if (typeof given === 'number' && Number.isFinite(given)) return given
  const read = typeof given === 'string' ? readDuration(given) : undefined
  if (read?.ok) return read.value
  const why = `${quoteInput(given)} is not a duration: give milliseconds, or a text such as '90s'`
  throw invalidArgument(field, read ? `${read.wrong}: ${read.howToFix}` : why)
}

export const optionalMs = (given: Duration | undefined, field: string): number | undefined =>
  given === undefined ? undefined : parseDurationOption(given, field)
