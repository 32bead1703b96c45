// Describes a cron expression in English. The description is built from the parsed values and not
// from the text, so "*/7" is not called "every 7 minutes", and a hashed "H" shows its actual value.
//   CRON-2. The words name exactly the wall times that the expression matches.

import { type CronFields, parseCron } from './cron.ts'

const weekdayNames = 'Monday Tuesday Wednesday Thursday Friday Saturday Sunday'.split(' ')
const monthNames = [
  ...'January February March April May June July'.split(' '),
  ...'August September October November December'.split(' '),
]
const ordinals = ['first', 'second', 'third', 'fourth', 'fifth']
/** More times of day than this are described, not listed. */
const timesListedMax = 4
const everyDay = 'every day'

type Run = readonly [first: number, last: number]

/**
 * Returns a description such as `Monday to Friday at 09:00`. `seed`, the schedule's id, determines
 * the values of `H`. Throws a CronError if the expression is invalid.
 */
export function describeCronExpression(text: string, seed: string): string {
  const fields = parseCron(text, seed)
  const { seconds, minutes, hours, years } = fields
  const days = describeDays(fields)
  const inYears = years === undefined ? '' : `, in ${formatRanges(years, String)}`
  if (seconds.length * minutes.length * hours.length > timesListedMax) {
    return `${describeRepeatingTimes(fields)}${days === everyDay ? '' : `, ${days}`}${inYears}`
  }
  const times = hours.flatMap((hour) =>
    minutes.flatMap((minute) =>
      seconds.map((second) => formatTimeOfDay(fields, [hour, minute, second])),
    ),
  )
  return `${days} at ${formatList(times)}${inYears}`
}

/** Describes repeating times of day, such as `every 15 minutes from 09:00 to 17:45`. */
function describeRepeatingTimes(fields: CronFields): string {
  const { seconds, minutes, hours } = fields
  const inHour = isOnlyZero(seconds) ? describeMinutes(minutes) : describeSeconds(fields)
  const hourStep = findEvenStep(hours, 24)
  if (hourStep === 1) return inHour
  if (hourStep !== undefined && isOnlyZero(seconds) && minutes.length === 1) {
    return inHour.replace('every hour', `every ${hourStep} hours`)
  }
  const windows = findConsecutiveRuns(hours).map(([first, last]) => {
    const from = formatTimeOfDay(fields, [first, minutes[0], seconds[0]])
    const to = formatTimeOfDay(fields, [last, minutes.at(-1), seconds.at(-1)])
    return from === to ? `at ${from}` : `from ${from} to ${to}`
  })
  if (!windows.every((words) => words.startsWith('at'))) return `${inHour} ${formatList(windows)}`
  return `at ${formatList(windows.map((words) => words.slice('at '.length)))}`
}

function describeMinutes(minutes: readonly number[]): string {
  if (isOnlyZero(minutes)) return 'every hour'
  return describeStep(minutes, 'minute') ?? `every hour at ${formatWithUnit('minute', minutes)}`
}

function describeSeconds({ seconds, minutes }: CronFields): string {
  const steps = describeStep(seconds, 'second')
  if (minutes.length === 60) return steps ?? `every minute at ${formatWithUnit('second', seconds)}`
  const inMinutes = `in ${formatWithUnit('minute', minutes)} of every hour`
  return `${steps ?? `at ${formatWithUnit('second', seconds)}`} ${inMinutes}`
}

function describeStep(values: readonly number[], unit: string): string | undefined {
  const step = findEvenStep(values, 60)
  if (step === undefined) return undefined
  return step === 1 ? `every ${unit}` : `every ${step} ${unit}s`
}

/**
 * Returns the step if the values begin at 0 and divide the period evenly, and otherwise undefined.
 */
function findEvenStep(values: readonly number[], period: number): number | undefined {
  const step = period / values.length
  return values.length > 1 && values.every((value, at) => value === at * step) ? step : undefined
}

function describeDays(fields: CronFields): string {
  const { daysOfMonth, lastDayOfMonth, daysOfWeek, nthDayOfWeek, months, dayRule } = fields
  const named = formatRanges(months, (month) => monthNames[month - 1] ?? '')
  const [ofMonths, inMonths] =
    months.length === 12 ? [' of every month', ''] : [` of ${named}`, ` in ${named}`]
  const isAnyDate = daysOfMonth.length === 31
  const isAnyWeekday = new Set(daysOfWeek).size === 7 && nthDayOfWeek === 0
  const isAny = dayRule === 'BOTH' ? isAnyDate && isAnyWeekday : isAnyDate || isAnyWeekday
  if (isAny) return `${everyDay}${inMonths}`
  const dates = [
    ...(daysOfMonth.length > 0 ? [formatWithUnit('day', daysOfMonth)] : []),
    ...fields.nearestWeekdays.map((day) =>
      day === 'L' ? 'the last weekday' : `the weekday nearest day ${day}`,
    ),
    ...(lastDayOfMonth ? ['the last day'] : []),
  ]
  const onDates = `on ${dates.join(' and ')}${ofMonths}`
  if (isAnyWeekday) return onDates
  const { weekly, monthly } = describeWeekdays(fields)
  if (dayRule === 'BOTH' && !isAnyDate) {
    const kinds = [weekly, monthly].filter((words) => words !== '').join(' and ')
    return `${onDates} if that is ${kinds.replaceAll(' and ', ' or ')}`
  }
  return [
    ...(dayRule === 'EITHER' ? [onDates] : []),
    ...(weekly === '' ? [] : [`${weekly.includes(' to ') ? '' : 'every '}${weekly}${inMonths}`]),
    ...(monthly === '' ? [] : [`on ${monthly}${ofMonths}`]),
  ].join(' and also ')
}

/**
 * Describes the weekly days (`Monday to Friday`) and the monthly ones (`the last Saturday`). Each
 * description is '' if there are no such days.
 */
function describeWeekdays({ daysOfWeek, lastDaysOfWeek, nthDayOfWeek }: CronFields) {
  const fromMonday = (days: readonly number[]): number[] =>
    [...new Set(days.map((day) => (day + 6) % 7))].sort((a, b) => a - b)
  const nameOf = (day: number): string => weekdayNames[day] ?? ''
  const named = formatRanges(fromMonday(daysOfWeek), nameOf)
  if (nthDayOfWeek > 0) return { weekly: '', monthly: `the ${ordinals[nthDayOfWeek - 1]} ${named}` }
  const last = fromMonday(lastDaysOfWeek).map((day) => `the last ${nameOf(day)}`)
  return { weekly: named, monthly: formatList(last) }
}

function formatTimeOfDay({ seconds }: CronFields, time: readonly (number | undefined)[]): string {
  const shown = isOnlyZero(seconds) ? time.slice(0, 2) : time
  return shown.map((value) => String(value).padStart(2, '0')).join(':')
}

/** Formats values with their unit, such as `minute 5` or `days 1 to 7 and 15`. */
function formatWithUnit(unit: string, values: readonly number[]): string {
  return `${unit}${values.length === 1 ? '' : 's'} ${formatRanges(values, String)}`
}

function formatRanges(values: readonly number[], nameOf: (value: number) => string): string {
  const items = findConsecutiveRuns(values).flatMap(([first, last]) => {
    if (last - first >= 2) return `${nameOf(first)} to ${nameOf(last)}`
    return first === last ? nameOf(first) : [nameOf(first), nameOf(last)]
  })
  return formatList(items)
}

/** The runs of consecutive numbers in an ascending list. */
function findConsecutiveRuns(values: readonly number[]): Run[] {
  const firsts = values.filter((value, at) => values[at - 1] !== value - 1)
  const lasts = values.filter((value, at) => values[at + 1] !== value + 1)
  return firsts.map((first, at) => [first, lasts[at] ?? first])
}

function formatList(items: readonly string[]): string {
  return items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`
}

function isOnlyZero(values: readonly number[]): boolean {
  return values.length === 1 && values[0] === 0
}
