// Validates the syntax of a cron expression, resolves aliases and produces the error messages.
// cron.ts then expands the fields with the cron-parser library.
//   CRON-1. cron-parser reads every expression accepted here as its author meant it.
//       cron-parser itself takes '' for every minute, '0' for every minute on Sundays and '*/90'
//       for every hour.

import { describeForeignSyntax } from './cron-dialects.ts'
import { yearMax, yearMin } from './months.ts'

export const cronTextMax = 256

/** An invalid cron expression. The message names the field, the fault and the fix. */
export class CronError extends Error {
  override readonly name = 'CronError'
}

/** A valid expression: the fields for cron-parser, and the properties that parsing would lose. */
export interface CronSyntax {
  /** Second, minute, hour, day of month, month, day of week. */
  readonly fields: readonly string[]
  /** The matching years in ascending order, or undefined for every year. */
  readonly years: readonly number[] | undefined
  /** The days that are marked with `W`. cron-parser cannot read them, so `fields` lacks them. */
  readonly nearestWeekdays: readonly (number | 'L')[]
  /** If false, all days of the month have a `W`, and that field holds only a placeholder. */
  readonly hasPlainDays: boolean
  readonly hasSeconds: boolean
  readonly hourIsWild: boolean
  readonly dayOfMonthIsStar: boolean
  readonly dayOfWeekIsStar: boolean
  readonly hashed: boolean
}

interface Field {
  readonly name: string
  readonly min: number
  readonly max: number
  readonly names: readonly string[]
  readonly hash: string
}

const second: Field = { name: 'second', min: 0, max: 59, names: [], hash: 'H' }
const minute: Field = { name: 'minute', min: 0, max: 59, names: [], hash: 'H' }
const hour: Field = { name: 'hour', min: 0, max: 23, names: [], hash: 'H' }
// A plain H (a value hashed from the schedule's id) must exist in every month, and must choose each
// weekday equally often. cron-parser alone would draw from 1-31 and 0-7.
const dayOfMonth: Field = { name: 'day of month', min: 1, max: 31, names: [], hash: 'H(1-28)' }
const month: Field = {
  name: 'month',
  min: 1,
  max: 12,
  names: 'JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC'.split(' '),
  hash: 'H',
}
const dayOfWeek: Field = {
  name: 'day of week',
  min: 0,
  max: 7,
  names: 'SUN MON TUE WED THU FRI SAT'.split(' '),
  hash: 'H(0-6)',
}
const year: Field = { name: 'year', min: yearMin, max: yearMax, names: [], hash: '' }
const allFields: readonly Field[] = [second, minute, hour, dayOfMonth, month, dayOfWeek, year]

const shape =
  '5 fields "minute hour day-of-month month day-of-week", 6 with the second first, or 7 with the ' +
  'year last; for example "0 2 * * *" for 02:00 every day'

const aliases: ReadonlyMap<string, string> = new Map([
  ['@YEARLY', '0 0 1 1 *'],
  ['@ANNUALLY', '0 0 1 1 *'],
  ['@MONTHLY', '0 0 1 * *'],
  ['@WEEKLY', '0 0 * * 0'],
  ['@DAILY', '0 0 * * *'],
  ['@MIDNIGHT', '0 0 * * *'],
  ['@HOURLY', '0 * * * *'],
  ['@MINUTELY', '* * * * *'],
  ['@SECONDLY', '* * * * * *'],
  ['@WEEKDAYS', '0 0 * * 1-5'],
  ['@WEEKENDS', '0 0 * * 0,6'],
])

export function checkCron(text: string): CronSyntax {
  if (text.length > cronTextMax) {
    throw new CronError(
      `is ${text.length} characters long; at most ${cronTextMax}: use several expressions`,
    )
  }
  const atoms = splitFields(text)
  const hasSeconds = atoms.length > 5
  if (!hasSeconds) atoms.unshift('0')
  const { plain, nearestWeekdays } = splitNearestWeekdays(atoms[3] ?? '')
  const checked = atoms
    .slice(0, 6)
    .with(3, plain ?? '*')
    .map((atom, at) => checkField(allFields[at] as Field, atom))
  const years = atoms[6] === undefined ? undefined : checkField(year, atoms[6]).values
  const fields = checked.map((field) => field.text)
  const plainDays = plain === undefined ? [] : checked[3]?.values
  if (plainDays !== undefined && nearestWeekdays.every((day) => day !== 'L')) {
    checkDaysExist([...plainDays, ...nearestWeekdays], checked[4]?.values)
  }
  return {
    fields,
    years,
    nearestWeekdays,
    hasPlainDays: plain !== undefined,
    hasSeconds,
    hourIsWild: /[*?/]/.test(atoms[2] ?? '') || checked[2]?.values?.length === 24,
    dayOfMonthIsStar: /^[*?]/.test(atoms[3] ?? ''),
    dayOfWeekIsStar: /^[*?]/.test(atoms[5] ?? ''),
    hashed: fields.some((field) => field.includes('H')),
  }
}

function splitFields(text: string): string[] {
  const trimmed = text.trim().toUpperCase()
  if (trimmed === '') throw new CronError(`is empty; write ${shape}`)
  if (/^(CRON_)?TZ=/.test(trimmed)) {
    throw new CronError('has a time zone in front; put it in the field time_zone of the schedule')
  }
  if (trimmed.startsWith('@')) return expandAlias(trimmed).split(' ')
  const foreign = describeForeignSyntax(trimmed)
  if (foreign !== undefined) throw new CronError(foreign)
  const atoms = trimmed.split(/\s+/)
  if (atoms.length < 5 || atoms.length > 7) {
    const count = atoms.length === 1 ? '1 field' : `${atoms.length} fields`
    throw new CronError(`has ${count}; write ${shape}`)
  }
  return atoms
}

/** Separates items such as `15W` and `LW` from the other days of the month, if there are any. */
function splitNearestWeekdays(atom: string): {
  readonly plain: string | undefined
  readonly nearestWeekdays: readonly (number | 'L')[]
} {
  const plain: string[] = []
  const days = new Set<number | 'L'>()
  for (const item of atom.split(',')) {
    if (item === 'LW') days.add('L')
    else if (/^\d+W$/.test(item)) days.add(parseValue(dayOfMonth, item, item.slice(0, -1)))
    else if (!item.includes('W')) plain.push(item)
    else refuse(dayOfMonth, item, '"W" must follow a single day', 'write "15W" or "LW"')
  }
  return { plain: plain.length === 0 ? undefined : plain.join(), nearestWeekdays: [...days] }
}

function expandAlias(alias: string): string {
  if (alias.startsWith('@EVERY')) {
    throw new CronError('@every is not a cron expression; put the duration in the field intervals')
  }
  const expanded = aliases.get(alias)
  if (expanded !== undefined) return expanded
  const known = [...aliases.keys()].join(' ').toLowerCase()
  const quoted = JSON.stringify(alias.toLowerCase())
  throw new CronError(`has the unknown alias ${quoted}; write one of ${known}`)
}

/** A valid field: its text for cron-parser, and its values if the text alone determines them. */
interface CheckedField {
  readonly text: string
  readonly values: readonly number[] | undefined
}

function checkField(field: Field, atom: string): CheckedField {
  const isDay = field === dayOfMonth || field === dayOfWeek
  if (atom === '*' || (atom === '?' && isDay)) return { text: '*', values: undefined }
  const items = atom.split(',')
  if (items.some((item) => item.startsWith('H'))) return checkHash(field, atom)
  if (atom.includes('#')) return checkNth(field, atom)
  const values = new Set<number>()
  const last = new Set<string>()
  for (const item of items) {
    if (item.endsWith('L') && !field.names.includes(item)) last.add(checkLast(field, item))
    else for (const value of expandItem(field, item)) values.add(value)
  }
  const sorted = [...values].sort((a, b) => a - b)
  return {
    text: [...sorted, ...last].join(','),
    values: last.size === 0 ? sorted : undefined,
  }
}

/** The values of `*`, `5`, `MON`, `1-5`, `0/10`, `1-30/10` or `5/10`. */
function expandItem(field: Field, item: string): number[] {
  const match = /^([^/]*)(?:\/(.*))?$/.exec(item)
  const base = match?.[1] ?? ''
  const step = match?.[2]
  if (base === '') refuse(field, item, 'has an empty item', `remove the extra "," or "/"`)
  const [from, until] = parseRange(field, item, base, step !== undefined)
  const by = step === undefined ? 1 : parseStep(field, item, step, [from, until])
  const values = []
  for (let value = from; value <= until; value += by)
    values.push(field === dayOfWeek ? value % 7 : value)
  return values
}

function parseRange(field: Field, item: string, base: string, stepped: boolean): [number, number] {
  const max = field === dayOfWeek ? 6 : field.max
  if (base === '*') return [field.min, max]
  if (base === '?')
    refuse(field, item, '"?" must be the whole field, and is only for days', 'write "*"')
  const ends = base.split('-')
  if (ends.length > 2) refuse(field, item, 'is not a range', 'write for example "1-5"')
  const from = parseValue(field, item, ends[0] ?? '')
  if (ends.length === 1) return [from, stepped ? Math.max(max, from) : from]
  let until = parseValue(field, item, ends[1] ?? '')
  // At the end of a range such as "FRI-SUN", Sunday is day 7.
  if (field === dayOfWeek && until === 0 && from > 0) until = 7
  if (from <= until) return [from, until]
  const corrected = `${ends[0]}-${max},${field.min}-${ends[1]}`
  return refuse(field, item, 'runs backwards', `write "${corrected}"`)
}

function parseStep(field: Field, item: string, text: string, range: [number, number]): number {
  const step = /^\d{1,4}$/.test(text) ? Number(text) : 0
  if (step === 0) refuse(field, item, `has the step "${text}"`, 'write a step of 1 or more')
  const [from, until] = range
  if (step <= until - from || step === 1) return step
  // The classic mistake: "*/90" in the minutes, meant as every 90 minutes, is once an hour.
  const advice = `write "${from}", or use the field intervals for a fixed interval`
  return refuse(field, item, `a step of ${step} leaves only ${from}`, advice)
}

function parseValue(field: Field, item: string, text: string): number {
  const named = field.names.indexOf(text)
  if (named !== -1) return named + field.min
  const range = `${field.min} to ${field.max}`
  const allowed = field.names.length === 0 ? range : `${range}, or ${field.names.join(' ')}`
  if (!/^\d{1,4}$/.test(text)) refuse(field, item, `"${text}" is not a value`, `write ${allowed}`)
  const value = Number(text)
  if (value >= field.min && value <= field.max) return value
  return refuse(field, item, `${value} is out of range`, `write ${allowed}`)
}

/**
 * Validates a "last" item: `L` as the day of the month, or `5L` or `FRIL` as the day of the week.
 */
function checkLast(field: Field, item: string): string {
  if (field === dayOfMonth) {
    if (item === 'L') return 'L'
    return refuse(field, item, 'is not a last day', 'write "L" for the last day of the month')
  }
  if (field !== dayOfWeek)
    refuse(field, item, '"L" is for days', `write ${field.min} to ${field.max}`)
  if (item === 'L') {
    refuse(field, item, '"L" needs a weekday', 'write "FRIL" for the last Friday, or "SAT"')
  }
  const value = parseValue(field, item, item.slice(0, -1))
  return `${value % 7}L`
}

/** Validates an item such as `MON#2`, the second Monday of the month. */
function checkNth(field: Field, atom: string): CheckedField {
  if (field !== dayOfWeek) refuse(field, atom, '"#" is for days of the week', 'move it there')
  if (atom.includes(',')) {
    refuse(
      field,
      atom,
      '"#" must be the only item in its field',
      'use one expression for each of them',
    )
  }
  const [day, nth, more] = atom.split('#')
  const value = parseValue(field, atom, day ?? '')
  if (more !== undefined || !/^[1-5]$/.test(nth ?? '')) {
    refuse(field, atom, `has no such week of the month`, 'write "MON#1" to "MON#5"')
  }
  return { text: `${value % 7}#${nth}`, values: undefined }
}

/**
 * Validates `H`, `H(0-29)`, `H/15` or `H(0-29)/10`, whose value is hashed from the schedule's id.
 */
function checkHash(field: Field, atom: string): CheckedField {
  const match = /^H(?:\(([^()]*)\))?(?:\/(.*))?$/.exec(atom)
  if (match === null || field === year) {
    const advice =
      field === year ? 'write the year' : 'write "H", "H(0-29)", "H/15" or "H(0-29)/10"'
    return refuse(field, atom, '"H" must be the only item in its field', advice)
  }
  const [, inner, step] = match
  const base = inner ?? `${field.min}-${field === dayOfWeek ? 6 : field.max}`
  if (!base.includes('-')) refuse(field, atom, 'has no range in "()"', 'write for example "H(1-5)"')
  const range = parseRange(field, atom, base, false)
  const suffix = step === undefined ? '' : `/${parseStep(field, atom, step, range)}`
  const plain = inner === undefined && step === undefined
  const text = plain ? field.hash : `H(${range[0]}-${range[1]})${suffix}`
  return { text, values: undefined }
}

/** Rejects days that none of the months has. "30 2" would wait for 30 February forever. */
function checkDaysExist(days: readonly number[], months: readonly number[] | undefined): void {
  if (months === undefined) return
  const first = Math.min(...days)
  const longest = Math.max(
    ...months.map((value) => new Date(Date.UTC(2024, value, 0)).getUTCDate()),
  )
  if (first <= longest) return
  refuse(dayOfMonth, String(first), 'never comes in these months', 'write "L" for the last day')
}

function refuse(field: Field, item: string, fault: string, advice: string): never {
  throw new CronError(`${field.name} ${JSON.stringify(item)}: ${fault}; ${advice}`)
}
