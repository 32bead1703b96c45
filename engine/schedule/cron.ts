// Parses a cron expression into sets of values. This is our only use of cron-parser: its next()
// repeats and misses times around DST changes, so wall-times.ts computes the times.

import { CronExpressionParser } from 'cron-parser'
import { checkCron, CronError, type CronSyntax } from './cron-syntax.ts'

/** Which days match: `EITHER` is Vixie's OR of day of month and day of week; `BOTH` is AND. */
export type DayRule = 'EITHER' | 'BOTH'

export interface CronFields {
  readonly seconds: readonly number[]
  /** False if the expression has no field for seconds, which makes `seconds` only 0. */
  readonly hasSeconds: boolean
  readonly minutes: readonly number[]
  readonly hours: readonly number[]
  readonly daysOfMonth: readonly number[]
  /** The last day of the month matches, too. */
  readonly lastDayOfMonth: boolean
  /** The days whose nearest weekday in the same month matches, as in `15W` and `LW`. */
  readonly nearestWeekdays: readonly (number | 'L')[]
  /** If true, a day that a month lacks stands for the last day of that month. */
  readonly usesLastDay?: boolean
  readonly months: readonly number[]
  /** 0 is Sunday. */
  readonly daysOfWeek: readonly number[]
  /** The weekdays whose last occurrence in the month matches, as in `FRIL`. */
  readonly lastDaysOfWeek: readonly number[]
  /** With 1 to 5, only the nth occurrence of `daysOfWeek` in the month matches. With 0, all do. */
  readonly nthDayOfWeek: number
  readonly dayRule: DayRule
  /** The matching years, or undefined for every year. */
  readonly years: readonly number[] | undefined
  /** True if the hour is a wildcard or a step. The policies for DST changes then do not apply. */
  readonly hourIsWild: boolean
  /** True if the expression contains `H`, so that its values are valid for only one seed. */
  readonly isHashed: boolean
}

/**
 * A cache of parsed expressions by their text. Many schedules share few expressions, and parsing
 * one costs as much as a whole run.
 */
const known = new Map<string, { readonly fields: CronFields; readonly seed: string }>()
const knownMax = 2_000

/** `seed`, the schedule's id, determines the values of `H`. Throws {@link CronError}. */
export function parseCron(text: string, seed = ''): CronFields {
  const found = known.get(text)
  if (found !== undefined && (!found.fields.isHashed || found.seed === seed)) return found.fields
  const fields = parseUncached(text, seed)
  if (known.size >= knownMax) known.clear()
  known.set(text, { fields, seed })
  return fields
}

function parseUncached(text: string, seed: string): CronFields {
  const syntax = checkCron(text)
  if (syntax.hashed && seed === '') {
    throw new CronError('has "H", whose value comes from the schedule\'s id, but no id was given')
  }
  const parsed = parseFields(syntax, seed)
  refuseDoubleSunday(syntax, seed)
  const days = syntax.hasPlainDays ? parsed.dayOfMonth.values : []
  const weekdays = parsed.dayOfWeek.values.map(String)
  const oneIsStar = syntax.dayOfMonthIsStar || syntax.dayOfWeekIsStar
  return {
    seconds: parsed.second.values.map(Number),
    hasSeconds: syntax.hasSeconds,
    minutes: parsed.minute.values.map(Number),
    hours: parsed.hour.values.map(Number),
    daysOfMonth: days.filter((day) => typeof day === 'number'),
    lastDayOfMonth: days.some((day) => day === 'L'),
    nearestWeekdays: syntax.nearestWeekdays,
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

/**
 * Earlier releases cannot read a hashed step that lands on both 0 and 7, so such a schedule would
 * stop after a rollback. Whether `/7` does depends on the seed.
 */
function refuseDoubleSunday(syntax: CronSyntax, seed: string): void {
  const item = syntax.fields
    .at(-1)
    ?.split(',')
    .find((one) => /^H\(0+-0*7\)\/0*[17]$/.test(one))
  if (item === undefined) return
  const { dayOfWeek } = parseFields({ fields: syntax.fields.with(-1, item) }, seed)
  if (dayOfWeek.values.includes(0)) {
    throw new CronError(`names Sunday twice in "${item}", as 0 and as 7; write H(0-6) instead`)
  }
}

type ParsedFields = ReturnType<typeof CronExpressionParser.parse>['fields']

function parseFields(syntax: Pick<CronSyntax, 'fields'>, seed: string): ParsedFields {
  // Pass a fixed current date, so that the library does not read the clock. Only the fields are
  // used.
  const options = { hashSeed: seed, tz: 'UTC', currentDate: new Date(0) }
  try {
    return CronExpressionParser.parse(syntax.fields.join(' '), options).fields
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause)
    throw new CronError(`cannot be parsed: ${reason}`, { cause })
  }
}
