// Computes the instances of a recurring iCalendar event. The rules are evaluated by
// engine/schedule, which bounds the search.

import { compileSpec, SpecError } from '#engine/schedule/index'
import { apiLimits } from '#proto'
import { dayMs, IcalError, floorToMidnight } from './ical-events.ts'

export interface Series {
  readonly name: string
  readonly startMs: number
  /** The RRULE, in upper case. */
  readonly rule: string
}

/** Whether the rule means the same date of every year, without end. */
export function isPlainYearly({ rule, startMs }: Series): boolean {
  const date = new Date(startMs)
  const same = ['FREQ=YEARLY', 'INTERVAL=1', `BYMONTH=${date.getUTCMonth() + 1}`]
  same.push(`BYMONTHDAY=${date.getUTCDate()}`, 'RSCALE=GREGORIAN')
  const parts = rule.split(';')
  const isPlain = parts.every((part) => same.includes(part) || part.startsWith('WKST='))
  return isPlain && parts.includes('FREQ=YEARLY')
}

/**
 * Returns the days in [fromMs, untilMs] on which an instance starts. It stops at one more day than
 * a calendar can hold, so that the caller can detect the overflow.
 */
export function expandSeries(series: Series, range: { fromMs: number; untilMs: number }): number[] {
  const { name } = series
  const rule = series.rule.replace(/RSCALE=GREGORIAN;|;RSCALE=GREGORIAN$/, '')
  const refusal = (why: string): IcalError =>
    new IcalError(`"${name}" has a rule that is not understood: ${why}`)
  const [scale] = /RSCALE=[^;]{0,40}/.exec(rule) ?? []
  if (scale !== undefined) throw refusal(`${scale} is not the Gregorian calendar; list its dates`)
  const anchorMs = findEvaluationStart(series)
  if (anchorMs === undefined) throw refusal('it counts from before 1970; let it start later')
  if (anchorMs > range.untilMs) return []
  try {
    const evaluator = compileSpec(
      {
        cron: [],
        intervals: [],
        times: [],
        excludeCron: [],
        excludeTimes: [],
        rrules: [rule],
        startMs: anchorMs,
        endMs: range.untilMs,
        timeZone: 'UTC',
        gap: 'SHIFT_FORWARD',
        overlap: 'FIRST',
      },
      name,
    )
    const fromMs = Math.max(anchorMs, range.fromMs)
    return evaluator.preview(fromMs, apiLimits.calendarDayCountMax + 1).map(floorToMidnight)
  } catch (error) {
    if (!(error instanceof SpecError)) throw error
    throw refusal(error.violations.map(({ description }) => description).join('; '))
  }
}

/**
 * Estimates how many days the evaluator examined to find `starts`. A rule that seldom matches takes
 * 15 ms, so the rules of a file share a budget.
 */
export function estimateSearchedDays(
  series: Series,
  starts: readonly number[],
  untilMs: number,
): number {
  const { rule, startMs } = series
  const count = Number(/COUNT=(\d+)/.exec(rule)?.[1] ?? 0)
  const until = /UNTIL=(\d{4})/.exec(rule)?.[1]
  const endMs = until === undefined ? untilMs : Math.min(untilMs, Date.UTC(Number(until) + 1, 0))
  // A rule with COUNT is evaluated up to its last instance, or else up to the last year that the
  // evaluator supports.
  const countedMs = starts.length >= count ? (starts.at(-1) ?? 0) : Date.UTC(2200, 0)
  const days = Math.max(0, (count > 0 ? countedMs : endMs) - Math.max(0, startMs)) / dayMs
  const isOneMonth = rule.includes('FREQ=YEARLY') && /BYMONTH=\d+(?:;|$)/.test(rule)
  return isOneMonth ? days / 12 : days
}

/**
 * The longest period by which a start before 1970 is moved forward. A longer one could skip days
 * that still matter.
 */
const stepYearsMax = 48

/**
 * Returns the time from which to evaluate the rule. The evaluator does not support times before
 * 1970, so an earlier start is moved forward by whole periods of the rule. Returns undefined if
 * that would change the rule's meaning.
 */
function findEvaluationStart({ rule, startMs }: Series): number | undefined {
  if (startMs >= 0) return startMs
  if (rule.includes('COUNT=')) return undefined
  const interval = Number(/INTERVAL=(\d{1,4})/.exec(rule)?.[1]) || 1
  if (/FREQ=(?:DAILY|WEEKLY)/.test(rule)) {
    const stepMs = interval * 7 * dayMs
    return startMs + Math.ceil(-startMs / stepMs) * stepMs
  }
  const date = new Date(startMs)
  const isLeapDay = date.getUTCMonth() === 1 && date.getUTCDate() === 29
  const step = isLeapDay ? 4 * interval : interval
  if (step > stepYearsMax) return undefined
  const year = date.getUTCFullYear()
  return date.setUTCFullYear(year + Math.ceil((1970 - year) / step) * step)
}
