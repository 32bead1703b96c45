// Builds the task key for an occurrence of a schedule: `<schedule key>@20261123T220000.000Z`. It
// uses integer UTC arithmetic, because `Date` is banned in the state machine.

const dayMs = 86_400_000

/**
 * A cache of the last result. Many schedules fire at the same time, and each asks for its run's key
 * more than once. Returning the same string saves a Map from flattening and hashing it again.
 */
let last = { nominalMs: -1, suffix: '', scheduleKey: '', key: '' }

export function occurrenceKey(scheduleKey: string, nominalMs: number): string {
  const isSameTime = nominalMs === last.nominalMs
  if (isSameTime && scheduleKey === last.scheduleKey) return last.key
  const suffix = isSameTime ? last.suffix : `@${formatBasicUtc(nominalMs)}`
  last = { nominalMs, suffix, scheduleKey, key: scheduleKey + suffix }
  return last.key
}

/**
 * Returns the part of a task key before the `@`. For a schedule's run, or a descendant of a run,
 * that is the schedule's key. Other tasks may begin with it too.
 */
export function extractScheduleKey(taskKey: string): string | undefined {
  const at = taskKey.indexOf('@')
  return at === -1 ? undefined : taskKey.slice(0, at)
}

/**
 * Returns the schedule's key if a task's key has the form of a run or of a skipped range. A
 * caller's task can have that form too, so only `origin` proves that the task is a run (ID-1).
 */
export function parseOccurrenceKey(taskKey: string): string | undefined {
  const at = taskKey.indexOf('@')
  return at !== -1 && timeSuffix.test(taskKey.slice(at)) ? taskKey.slice(0, at) : undefined
}

const timeSuffix = /^@\d{8}T\d{6}\.\d{3}Z(?:~skipped-\d+)?$/

/** Formats a time from 1970 on in the ISO 8601 basic format, with milliseconds. */
export function formatBasicUtc(timeMs: number): string {
  const ofDay = timeMs % dayMs
  const { year, month, day } = civilFromDays((timeMs - ofDay) / dayMs)
  const date = padWithZeros(year, 4) + padWithZeros(month, 2) + padWithZeros(day, 2)
  const hour = padWithZeros(quotient(ofDay, 3_600_000), 2)
  const minute = padWithZeros(quotient(ofDay, 60_000) % 60, 2)
  const second = padWithZeros(quotient(ofDay, 1_000) % 60, 2)
  return `${date}T${hour}${minute}${second}.${padWithZeros(ofDay % 1_000, 3)}Z`
}

/**
 * Converts days since 1970-01-01 to a proleptic Gregorian date. The arithmetic uses years that
 * begin in March, so that the leap day comes last.
 */
function civilFromDays(days: number): { year: number; month: number; day: number } {
  const shifted = days + 719_468
  const era = quotient(shifted, 146_097)
  const dayOfEra = shifted - era * 146_097
  const leapDays =
    quotient(dayOfEra, 1_460) - quotient(dayOfEra, 36_524) + quotient(dayOfEra, 146_096)
  const yearOfEra = quotient(dayOfEra - leapDays, 365)
  const dayOfYear = dayOfEra - (365 * yearOfEra + quotient(yearOfEra, 4) - quotient(yearOfEra, 100))
  const fromMarch = quotient(5 * dayOfYear + 2, 153)
  const day = dayOfYear - quotient(153 * fromMarch + 2, 5) + 1
  const month = fromMarch < 10 ? fromMarch + 3 : fromMarch - 9
  return { year: yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, day }
}

function quotient(dividend: number, divisor: number): number {
  return (dividend - (dividend % divisor)) / divisor
}

function padWithZeros(value: number, digits: number): string {
  return String(value).padStart(digits, '0')
}
