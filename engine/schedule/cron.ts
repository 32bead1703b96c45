// Parses a cron expression into sets of values. This is our only use of cron-parser: its next()
// repeats and misses times around DST changes, so wall-times.ts computes the times.

import { CronExpressionParser } from 'cron-parser'
import { checkCron, CronError, type CronSyntax } from './cron-syntax.ts'

/** Which days match: `EITHER` is Vixie's OR of day of month and day of week; `BOTH` is AND. */
export type DayRule = 'EITHER' | 'BOTH'

export interface CronFields {
  readonly seconds: readonly number[]
  readonly minutes: readonly number[]
  readonly hours: readonly number[]
  readonly daysOfMonth: readonly number[]
  /** The last day of the month matches, too. */
  readonly lastDayOfMonth: boolean
  /** It also matches for those of `daysOfMonth` that lie beyond it. */
  readonly usesLastDay?: boolean
  readonly months: readonly number[]
  /** 0 is Sunday. */
  readonly daysOfWeek: readonly number[]
  /** Weekdays of which the month's last one matches, too. */
  readonly lastDaysOfWeek: readonly number[]
  /** 1 to 5: only the nth of `daysOfWeek` in the month; 0: all of them. */
  readonly nthDayOfWeek: number
  readonly dayRule: DayRule
  /** Undefined: every year. */
  readonly years: readonly number[] | undefined
  /** The hour is written as a wildcard or a step: exempt from the policies for clock changes. */
  readonly hourIsWild: boolean
  /** It has `H`, so the values hold for one seed only. */
  readonly isHashed: boolean
}

/** By text. Many schedules have few expressions, and parsing one costs as much as a whole run. */
const known = new Map<string, { readonly fields: CronFields; readonly seed: string }>()
const knownMax = 2_000

/** `seed`, the schedule's id, determines the values of `H`. Throws {@link CronError}. */
export function parseCron(text: string, seed = ''): CronFields {
  const found = known.get(text)
  if (found !== undefined && (!found.fields.isHashed || found.seed === seed)) return found.fields
  const fields = parseAnew(text, seed)
  if (known.size >= knownMax) known.clear()
  known.set(text, { fields, seed })
  return fields
}

function parseAnew(text: string, seed: string): CronFields {
  const syntax = checkCron(text)
  if (syntax.hashed && seed === '') {
    throw new CronError('has "H", whose place comes from the schedule\'s id; there is none here')
  }
  const parsed = parseFields(syntax, seed)
  const days = parsed.dayOfMonth.values
  const weekdays = parsed.dayOfWeek.values.map(String)
  const oneIsStar = syntax.dayOfMonthIsStar || syntax.dayOfWeekIsStar
  return {
    seconds: parsed.second.values.map(Number),
    minutes: parsed.minute.values.map(Number),
    hours: parsed.hour.values.map(Number),
    daysOfMonth: days.filter((day) => typeof day === 'number'),
    lastDayOfMonth: days.some((day) => day === 'L'),
    months: parsed.month.values.map(Number),
    daysOfWeek: weekdays.filter((day) => !day.endsWith('L')).map((day) => Number(day) % 7),
    lastDaysOfWeek: weekdays.filter((day) => day.endsWith('L')).map((day) => parseInt(day, 10) % 7),
    nthDayOfWeek: parsed.dayOfWeek.nthDay,
    dayRule: oneIsStar ? 'BOTH' : 'EITHER',
    years: syntax.years,
    hourIsWild: syntax.hourIsWild,
    isHashed: syntax.hashed,
  }
}

type ParsedFields = ReturnType<typeof CronExpressionParser.parse>['fields']

function parseFields(syntax: CronSyntax, seed: string): ParsedFields {
  // A fixed current date: only the fields are used, and nothing here reads a clock.
  const options = { hashSeed: seed, tz: 'UTC', currentDate: new Date(0) }
  try {
    return CronExpressionParser.parse(syntax.fields.join(' '), options).fields
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause)
    throw new CronError(`cannot be parsed: ${reason}`, { cause })
  }
}
