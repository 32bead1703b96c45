// A schedule's time specification as plain values, with its limits and validation.

import { type CalendarUse, findInstantsOfWallTime } from './calendar-days.ts'
import { CronError } from './cron-syntax.ts'
import { type CronFields, parseCron } from './cron.ts'
import { daySeconds, timeMaxSeconds, yearMax } from './months.ts'
import { parseRrule, type Rrule, RruleError } from './rrule-syntax.ts'
import { type Zone, ZoneError, zoneOf } from './zone.ts'
import type { GapPolicy, OverlapPolicy } from './zoned-rule.ts'

export interface PlainInterval {
  readonly everyMs: number
  /**
   * The interval counts from 1970-01-01T00:00:00Z, from `anchorMs`, or from the previous run's end.
   */
  readonly anchor: 'EPOCH' | 'START' | 'COMPLETION'
  readonly phaseMs: number
}

/** The union of all rules and times, less what is excluded, in [startMs, endMs]. */
export interface PlainSpec {
  readonly cron: readonly string[]
  readonly intervals: readonly PlainInterval[]
  readonly times: readonly number[]
  /** Cron patterns of wall times to exclude. The policies for DST changes do not apply to them. */
  readonly excludeCron: readonly string[]
  readonly excludeTimes: readonly number[]
  /** The earliest time, which defaults to the start of 1970. */
  readonly startMs: number | undefined
  /** The latest time, inclusive, or undefined if there is no end. */
  readonly endMs: number | undefined
  /** The last local day, such as `2027-03-10`, instead of `endMs`. */
  readonly endDate?: string | undefined
  /** Local days to leave out, as an excluding calendar does. */
  readonly excludeDates?: readonly string[]
  readonly timeZone: string
  readonly gap: GapPolicy
  readonly overlap: OverlapPolicy
  /** Recurrence rules as in RFC 5545, which count from `anchorMs`. */
  readonly rrules?: readonly string[]
  readonly calendars?: readonly CalendarUse[]
  /** The time from which START, COMPLETION and recurrence rules count. It defaults to `startMs`. */
  readonly anchorMs?: number | undefined
  /**
   * If true, the anchor is a start with milliseconds. A rule without BYSECOND whose first time lies
   * that fraction of a second earlier then runs at the start instead.
   */
  readonly includesStart?: boolean
  /** If true, intervals of whole days follow the wall clock. Otherwise a day is 24 hours. */
  readonly localDays?: boolean
  /**
   * If true, a day in `cron` or `rrules` that a month lacks means its last day. Otherwise that
   * month has no run.
   */
  readonly usesLastDay?: boolean
}

export const specLimits = {
  cronMax: 16,
  intervalsMax: 16,
  timesMax: 1_000,
  rrulesMax: 16,
  excludeCronMax: 16,
  excludeTimesMax: 1_000,
  everyMinMs: 1_000,
  everyMaxMs: 366 * 86_400_000,
} as const

export interface SpecViolation {
  /** A path in the public ScheduleSpec, such as `cron[0]`. */
  readonly field: string
  readonly description: string
}

/** A spec that was refused, with everything that is wrong with it. */
export class SpecError extends Error {
  override readonly name = 'SpecError'
  readonly violations: readonly SpecViolation[]

  constructor(violations: readonly SpecViolation[]) {
    super(violations.map(({ field, description }) => `${field}: ${description}`).join('; '))
    this.violations = violations
  }
}

/** A spec with its texts parsed. */
export interface CheckedSpec {
  readonly cron: readonly CronFields[]
  readonly excludeCron: readonly CronFields[]
  readonly rrules: readonly Rrule[]
  readonly zone: Zone
  /** The latest time, inclusive, whether it was given as a time or a date. It may be Infinity. */
  readonly endMs: number
}

/** Throws {@link SpecError}. `seed`, the schedule's id, determines the values of `H`. */
export function checkSpec(spec: PlainSpec, seed: string): CheckedSpec {
  const violations: SpecViolation[] = []
  const report = (field: string, description: string): void => {
    violations.push({ field, description })
  }
  checkCounts(spec, report)
  checkPreviousDay(spec, report)
  // Parsing is slow, so a list that is too long is not parsed.
  const tooLong = new Set(violations.map(({ field }) => field))
  const parseAll = <T>(field: string, texts: readonly string[], parse: (text: string) => T): T[] =>
    (tooLong.has(field) ? [] : texts).flatMap(
      (text, at) => tryParse(() => parse(text), `${field}[${at}]`, report) ?? [],
    )
  const cron = parseAll('cron', spec.cron, (text) => parseCron(text, seed))
  const excludeCron = parseAll('exclude_cron', spec.excludeCron, (text) => parseCron(text, seed))
  const rrules = parseAll('rrules', spec.rrules ?? [], parseRrule)
  const isUnanchored = spec.anchorMs === undefined && spec.startMs === undefined
  if ((spec.rrules ?? []).length > 0 && isUnanchored) {
    report('start_time', 'is missing, but recurrence rules are counted from it; set it')
  }
  spec.intervals.forEach((interval, at) =>
    checkInterval(interval, spec, `intervals[${at}]`, report),
  )
  spec.times.forEach((time, at) => checkTime(time, `times[${at}]`, report))
  spec.excludeTimes.forEach((time, at) => checkTime(time, `exclude_times[${at}]`, report))
  checkTime(spec.startMs ?? 0, 'start_time', report)
  checkTime(spec.endMs ?? 0, 'end_time', report)
  if (spec.endMs !== undefined && spec.endMs < (spec.startMs ?? 0)) {
    report('end_time', 'is before start_time; make it the same or later, or leave it unset')
  }
  const zone = tryParse(() => zoneOf(spec.timeZone || 'UTC'), 'time_zone', report)
  spec.excludeDates?.forEach((date, at) => checkDate(date, `exclude_dates[${at}]`, report))
  const endMs = resolveEnd(spec, zone, report)
  if (violations.length > 0 || zone === undefined) throw new SpecError(violations)
  if (spec.usesLastDay !== true) return { cron, excludeCron, rrules, zone, endMs }
  const clamped = <T>(parsed: T): T => ({ ...parsed, usesLastDay: true })
  return { cron: cron.map(clamped), excludeCron, rrules: rrules.map(clamped), zone, endMs }
}

type Report = (field: string, description: string) => void

/**
 * A day ends just before the next one begins. That is not always at 23:59:59, since some zones
 * change their clocks at midnight.
 */
function resolveEnd(spec: PlainSpec, zone: Zone | undefined, report: Report): number {
  const { endDate, endMs, startMs = 0 } = spec
  if (endDate === undefined) return endMs ?? Infinity
  if (endMs !== undefined) report('end_date', 'is given beside end_time; leave one out')
  if (!checkDate(endDate, 'end_date', report) || zone === undefined) return Infinity
  const [nextDayMs = 0] = findInstantsOfWallTime(zone, Date.parse(endDate) / 1000 + daySeconds)
  if (nextDayMs <= startMs) {
    report('end_date', 'is before start_time; make it the same day or later, or leave it unset')
  }
  return nextDayMs - 1
}

function checkDate(date: string, field: string, report: Report): boolean {
  const ms = Date.parse(date)
  // Date.parse reads 30 February as 2 March, so the date must also print as it was written.
  const isDate =
    ms >= 0 && ms < timeMaxSeconds * 1000 && new Date(ms).toJSON().slice(0, 10) === date
  if (!isDate) report(field, `is not a day from 1970 to ${yearMax}; write it as YYYY-MM-DD`)
  return isDate
}

function checkCounts(spec: PlainSpec, report: Report): void {
  const rrules = spec.rrules ?? []
  if (spec.cron.length + spec.intervals.length + spec.times.length + rrules.length === 0) {
    report(
      'cron',
      'is empty, and so are intervals, rrules and times: the schedule would never run; give one',
    )
  }
  const counts = [
    ['cron', spec.cron.length, specLimits.cronMax],
    ['intervals', spec.intervals.length, specLimits.intervalsMax],
    ['rrules', rrules.length, specLimits.rrulesMax],
    ['times', spec.times.length, specLimits.timesMax],
    ['exclude_cron', spec.excludeCron.length, specLimits.excludeCronMax],
    ['exclude_times', spec.excludeTimes.length, specLimits.excludeTimesMax],
    ['exclude_dates', spec.excludeDates?.length ?? 0, specLimits.excludeTimesMax],
  ] as const
  for (const [field, count, max] of counts) {
    if (count > max) report(field, `has ${count} entries; at most ${max}: use several schedules`)
  }
}

function checkPreviousDay({ calendars = [], intervals }: PlainSpec, report: Report): void {
  const at = calendars.findIndex(({ mode }) => mode === 'PREVIOUS_DAY')
  if (at < 0) return
  const field = `calendars[${at}].mode`
  if (calendars.some(({ mode }) => mode === 'NEXT_DAY')) {
    report(field, 'moves runs earlier, but another calendar moves them later; choose one direction')
  }
  if (intervals.some(({ anchor }) => anchor === 'COMPLETION')) {
    report(field, 'cannot bring forward an interval that counts from the end of a run; use EXCLUDE')
  }
}

function tryParse<T>(parse: () => T, field: string, report: Report): T | undefined {
  try {
    return parse()
  } catch (error) {
    const isInvalid =
      error instanceof CronError || error instanceof RruleError || error instanceof ZoneError
    if (!isInvalid) throw error
    report(field, error.message)
    return undefined
  }
}

function checkInterval(
  interval: PlainInterval,
  spec: PlainSpec,
  field: string,
  report: Report,
): void {
  const { everyMs, phaseMs } = interval
  const { everyMinMs, everyMaxMs } = specLimits
  if (!Number.isSafeInteger(everyMs) || everyMs < everyMinMs || everyMs > everyMaxMs) {
    report(`${field}.every`, `${everyMs} ms is out of range; give 1 second to 366 days`)
  } else if (!Number.isSafeInteger(phaseMs) || phaseMs < 0 || phaseMs >= everyMs) {
    report(`${field}.phase`, `${phaseMs} ms is out of range; give 0 or more, but less than every`)
  }
  const isAnchored = (spec.anchorMs ?? spec.startMs) !== undefined
  if (interval.anchor !== 'EPOCH' && !isAnchored) {
    const { anchor } = interval
    report(`${field}.anchor`, `is ${anchor}, but there is no start_time; set it, or use EPOCH`)
  }
}

function checkTime(timeMs: number, field: string, report: Report): void {
  if (Number.isSafeInteger(timeMs) && timeMs >= 0 && timeMs < timeMaxSeconds * 1000) return
  report(field, `is out of range; give a time from 1970 to ${yearMax}`)
}
