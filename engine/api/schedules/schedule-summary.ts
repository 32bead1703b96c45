// Describes a schedule's times in one English sentence.

import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import type { MessageOutputs } from '#proto'
import { hasHash, describeDuration, tryDescribeCron } from '../service/time-words.ts'
import { iso } from '../tasks/reads/task-explain.ts'

type Spec = NonNullable<MessageOutputs['Schedule']['spec']>

/**
 * Describes a spec, for example as `every day at 02:00, Europe/Berlin`. The schedule's `key` is
 * hashed to resolve `H` in cron expressions. `localDays` is true if the schedule counts intervals
 * in local calendar days instead of days of 24 hours.
 */
export function summarizeSpec(key: string, spec: Spec, localDays: boolean): string {
  const { cron, intervals, rrules, times } = spec
  const parts = [
    ...cron.map((text) => describeCronExpression(text, key)),
    ...intervals.map((interval) =>
      describeInterval(interval, classifyDayCounting(interval, spec, localDays)),
    ),
    ...rrules.map((rule) => `by the rule ${rule}`),
    ...(times.length === 0 ? [] : [describeSingleTimes(times.length)]),
  ]
  const what = parts.join('; and ')
  const hasLocalDays = intervals.some(
    (one) => classifyDayCounting(one, spec, localDays) === 'LOCAL',
  )
  const namesZone = isUtc(spec) || hasLocalDays || dependsOnZone(spec)
  const zone = namesZone ? [spec.timeZone || 'UTC'] : []
  return [what, ...describeRestrictions(key, spec), ...zone].join(', ')
}

function isUtc({ timeZone }: Spec): boolean {
  return timeZone === '' || timeZone === 'UTC'
}

/**
 * Returns whether the time zone affects the spec. It does not affect fixed intervals or single
 * times, so mentioning it for those would mislead.
 */
function dependsOnZone(spec: Spec): boolean {
  const { cron, rrules, excludeCron, excludeDates, calendars, endDate } = spec
  return [cron, rrules, excludeCron, excludeDates, calendars, endDate].some(
    ({ length }) => length > 0,
  )
}

type Interval = Spec['intervals'][number]

/**
 * Returns whether an interval counts LOCAL calendar days or ELAPSED days of 24 hours, or PLAIN if
 * the distinction does not apply.
 */
function classifyDayCounting(
  { every, anchor }: Interval,
  spec: Spec,
  localDays: boolean,
): keyof typeof dayWord {
  const isWhole = (durationMs(every) ?? 0) % 86_400_000 === 0
  if (!isWhole || isUtc(spec) || anchor === 'INTERVAL_ANCHOR_COMPLETION') return 'PLAIN'
  return localDays ? 'LOCAL' : 'ELAPSED'
}

const dayWord = { PLAIN: '', LOCAL: ' at the same local time', ELAPSED: ' of 24 hours' } as const

const datesNamedMax = 3

function describeRestrictions(key: string, spec: Spec): string[] {
  const { excludeCron, excludeTimes, excludeDates, calendars, startTime, endTime } = spec
  const clauses = excludeCron.map((text) => `but not ${describeCronExpression(text, key)}`)
  if (spec.shortMonths === 'SHORT_MONTHS_LAST_DAY') {
    clauses.unshift('in shorter months on the last day')
  }
  if (excludeTimes.length > 0)
    clauses.push(`but not at ${describeSingleTimes(excludeTimes.length)}`)
  if (excludeDates.length > 0) {
    const { length } = excludeDates
    clauses.push(
      `but not on ${length > datesNamedMax ? `${length} days` : excludeDates.join(', ')}`,
    )
  }
  for (const { calendarId, mode } of calendars) {
    if (mode === 'CALENDAR_MODE_ONLY') clauses.push(`only on days of calendar ${calendarId}`)
    else if (mode === 'CALENDAR_MODE_NEXT_DAY') {
      clauses.push(`on days of calendar ${calendarId} moved to the next other day`)
    } else if (mode === 'CALENDAR_MODE_PREVIOUS_DAY') {
      clauses.push(`on days of calendar ${calendarId} moved to the working day before`)
    } else clauses.push(`not on days of calendar ${calendarId}`)
  }
  const startMs = timestampMs(startTime)
  const endMs = timestampMs(endTime)
  if (startMs !== undefined) clauses.push(`from ${iso(startMs)}`)
  if (endMs !== undefined) clauses.push(`until ${iso(endMs)}`)
  if (spec.endDate !== '') clauses.push(`until the end of ${spec.endDate}`)
  return clauses
}

function describeSingleTimes(count: number): string {
  return count === 1 ? 'one single time' : `${count} single times`
}

function describeInterval({ every, anchor, phase }: Interval, days: keyof typeof dayWord): string {
  const offset = durationMs(phase) ?? 0
  const shift = offset === 0 ? '' : `, shifted by ${describeDuration(offset)}`
  const counted = {
    INTERVAL_ANCHOR_UNSPECIFIED: '',
    INTERVAL_ANCHOR_EPOCH: '',
    INTERVAL_ANCHOR_START: ', counted from the start',
    INTERVAL_ANCHOR_COMPLETION: ' after the end of the run before',
  }[anchor]
  const everyMs = durationMs(every) ?? 0
  const isAfter = anchor === 'INTERVAL_ANCHOR_COMPLETION'
  return `${isAfter ? '' : 'every '}${describeDuration(everyMs)}${dayWord[days]}${counted}${shift}`
}

function describeCronExpression(text: string, key: string): string {
  const words = tryDescribeCron(text, key) ?? `cron "${text.trim()}"`
  return hasHash(text) ? `${words} (H, chosen by the id)` : words
}
