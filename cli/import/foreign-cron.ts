// Translates the cron expressions of other schedulers. Each field is expanded by the rules of its
// dialect, and written again so that schedd reads the same values.

import { quoteInput } from '#proto/read'
import { refuse, type Timing } from './draft.ts'

export interface Dialect {
  readonly sunday: 0 | 1
  /** Whether a range such as `22-2` wraps around the end of the field. */
  readonly wraps: boolean
  /** Whether the dialect supports `L` (last) and `#` (nth weekday). */
  readonly hasLast: boolean
  /** Whether the day of month may be a single item with `W` (nearest weekday). */
  readonly hasNearestWeekday?: true
  /**
   * Whether a date must match both day fields (day of month and day of week) or either of them,
   * when one is written as a star with a step.
   */
  readonly steppedStar: 'both' | 'either' | 'undocumented'
  /** One of the day fields must be `?`. */
  readonly needsQuestionMark: boolean
  /**
   * Set if the dialect treats an hour field with a step (every second hour, say) as a list of fixed
   * hours. This matters when the clocks go back and an hour repeats: a fixed hour runs once, while
   * schedd runs a step in both. The import therefore writes such a step out as a list.
   */
  readonly hasFixedSteps?: true
  /** A day must match both day fields, however they are written. */
  readonly needsBothDays?: true
}

const unix = { sunday: 0, wraps: false, hasLast: false, needsQuestionMark: false } as const
const quartz = {
  sunday: 1,
  wraps: true,
  hasLast: true,
  hasNearestWeekday: true,
  needsQuestionMark: true,
} as const

export const dialects = {
  vixie: { ...unix, steppedStar: 'both' },
  kubernetes: { ...unix, steppedStar: 'either' },
  posix: { ...unix, steppedStar: 'undocumented' },
  celery: { ...unix, steppedStar: 'both', needsBothDays: true },
  bullmq: { ...unix, steppedStar: 'either', hasLast: true, hasFixedSteps: true },
  quartz: { ...quartz, steppedStar: 'either' },
  eventbridge: { ...quartz, steppedStar: 'either', hasFixedSteps: true },
} as const satisfies Record<string, Dialect>

interface Field {
  readonly name: string
  readonly min: number
  readonly max: number
  readonly names?: readonly string[]
}

const dayNames = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT']
const monthNames = 'JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC'.split(' ')
const seconds: Field = { name: 'second', min: 0, max: 59 }
const minutes: Field = { name: 'minute', min: 0, max: 59 }
const hours: Field = { name: 'hour', min: 0, max: 23 }
const days: Field = { name: 'day of month', min: 1, max: 31 }
const months: Field = { name: 'month', min: 1, max: 12, names: monthNames }
const years: Field = { name: 'year', min: 1970, max: 2199 }

const aliases = new Map([
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
  ['@monthly', '0 0 1 * *'],
  ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@hourly', '0 * * * *'],
])

/**
 * Splits an expression into its fields, after expanding an alias such as `@daily`. Refuses it
 * unless the number of fields is in `counts`.
 */
export function splitCronFields(expression: string, counts: readonly number[]): string[] {
  const text = expression.trim()
  const fields = (aliases.get(text.toLowerCase()) ?? text).split(/\s+/)
  if (counts.includes(fields.length)) return fields
  return refuse(
    `${quoteInput(text)} is not a cron expression of ${counts.join(' or ')} fields`,
    'correct it, or use "schedctl schedule create" with --cron, --every or --rrule',
  )
}

interface Context {
  readonly dialect: Dialect
  readonly notes: string[]
}

/**
 * Translates an expression into schedd's dialect. It has five fields, or six with the seconds
 * first, or seven with the year at the end as well.
 */
export function translateCron(
  fields: readonly string[],
  dialect: Dialect,
  notes: string[],
): Pick<Timing, 'cron' | 'excludeCron'> {
  const context = { dialect, notes }
  const all = (fields.length === 5 ? ['0', ...fields] : fields).map((one) => one.toUpperCase())
  const [second = '', minute = '', hour = '', day = '', month = '', weekday = '', year = '*'] = all
  const translate = (field: Field, text: string): string =>
    translateSimpleField(field, text, context)
  const time = [translate(seconds, second), translate(minutes, minute), translate(hours, hour)]
  const found = translateDayFields(day, weekday, context)
  const parts = [...time, found.day, translate(months, month), found.weekday]
  const inYears = translate(years, year)
  if (inYears !== '*') parts.push(inYears)
  else if (parts[0] === '0') parts.shift()
  const cron = parts.join(' ')
  return found.except === undefined ? { cron } : { cron, excludeCron: `* * * * * ${found.except}` }
}

export const expandMinutes = (text: string, dialect: Dialect): number[] =>
  expandField(minutes, text, { dialect, notes: [] })

function translateSimpleField(field: Field, text: string, context: Context): string {
  const values = expandField(field, text, context)
  if (values.length === field.max - field.min + 1) return '*'
  const isPlainStep = /^(\*|\d+|\d+-\d+)\/\d+$/.test(text) && values.length > 1
  const [from = 0, to = Infinity] = (text.split('/')[0] ?? '').split('-').map(Number)
  // At a daylight saving change, schedd treats any step in the hour field like a star. If the
  // source treats the step as fixed hours, they must be written as a list.
  const isFixed = context.dialect.hasFixedSteps === true || !text.startsWith('*')
  const changesMeaning = from > to || (field === hours && isFixed)
  return isPlainStep && !changesMeaning ? text : formatRanges(values, String)
}

interface Days {
  readonly day: string
  readonly weekday: string
  /** Weekdays to leave out. */
  readonly except?: string
}

function translateDayFields(dayText: string, weekdayText: string, context: Context): Days {
  const { dialect, notes } = context
  if (dialect.needsQuestionMark && dayText !== '?' && weekdayText !== '?') {
    if (dayText !== '*' && weekdayText !== '*') {
      refuse('it has both a day of month and a day of week', 'write "?" for one of them')
    }
  }
  const day = translateDayOfMonth(dayText, context)
  const weekday = translateDayOfWeek(weekdayText, context)
  const texts = [dayText, weekdayText]
  if (texts.some((text) => /(^|,)[*?](\/1)?(,|$)/.test(text) && isStar(text, dialect))) {
    return { day, weekday }
  }
  // Up to BullMQ 5, a field that lists all values counts as a star. The day of week counts only if
  // its values include 7, the second number for Sunday.
  const isFull = day === '*' ? weekday !== '*' : weekday === '*' && /[*7/]/.test(weekdayText)
  if (dialect === dialects.bullmq && isFull) {
    refuse(
      'one day field covers all days, so BullMQ 5 follows the other and BullMQ 6 runs every day',
      'write "*" for that field, or for both to run every day',
    )
  }
  const hasStar = texts.some((text) => text.startsWith('*'))
  if (hasStar && dialect.steppedStar === 'undocumented') {
    refuse(
      'the source does not say whether "*/n" in one day field means AND or OR with the other',
      'list the days instead, which means OR',
    )
  }
  if (dialect.needsBothDays || (hasStar && dialect.steppedStar === 'both')) {
    if (day === '*' || weekday === '*') return { day, weekday }
    const why = hasStar ? 'because one of them begins with "*"' : 'as it did before'
    notes.push(`A day must match both day fields, ${why}.`)
    const listed = expandWeekdays(weekdayText, context)
    const others = [0, 1, 2, 3, 4, 5, 6].filter((one) => !listed.includes(one))
    return { day, weekday: '*', except: formatRanges(others, dayName) }
  }
  notes.push('It runs when the day of month OR the day of week matches, as it did before.')
  return day === '*' || weekday === '*' ? { day: '*', weekday: '*' } : { day, weekday }
}

/**
 * Whether the dialect treats a day field that contains a star as unrestricted. Vixie cron looks
 * only at the first character, and BullMQ's cron-parser needs the star to be the whole field.
 */
function isStar(text: string, dialect: Dialect): boolean {
  if (dialect === dialects.bullmq) return text.length === 1
  return dialect.steppedStar !== 'both' || /^[*?]/.test(text)
}

/**
 * Translates the day of month. The result is `*` or names each day. A star with a step
 * would change how the two day fields combine, from OR to AND.
 */
function translateDayOfMonth(text: string, context: Context): string {
  if (context.dialect.hasNearestWeekday && /^(L|0?[1-9]|[12]\d|3[01])W$/.test(text)) return text
  if (context.dialect.hasLast && /W|L-/.test(text)) {
    const nearest = /^L-\d+$/.test(text)
      ? `--rrule "FREQ=MONTHLY;BYMONTHDAY=-${Number(text.slice(2)) + 1}" with BYHOUR and BYMINUTE`
      : '--cron, in which "W" follows a single day, as in "15W" or "LW"'
    refuse(
      `the day of month ${quoteInput(text)} cannot be translated`,
      `create a schedule with ${nearest}`,
    )
  }
  const items = text.split(',')
  const withoutLast = items.filter((item) => item !== 'L' || !context.dialect.hasLast)
  const values = withoutLast.length === 0 ? [] : expandField(days, withoutLast.join(), context)
  if (values.length === days.max) return '*'
  return [formatRanges(values, String), withoutLast.length < items.length ? 'L' : '']
    .filter(Boolean)
    .join()
}

function translateDayOfWeek(text: string, context: Context): string {
  const { hasLast, sunday } = context.dialect
  if (text === 'L' && sunday === 1) return 'SAT'
  const [, day, suffix] = (hasLast && /^(\d|[A-Z]{3})(L|#[1-5])$/.exec(text)) || []
  const values = expandWeekdays(day ?? text, context)
  return values.length === 7 ? '*' : `${formatRanges(values, dayName)}${suffix ?? ''}`
}

const dayName = (day: number): string => dayNames[day] ?? ''

/** Expands the day of week into numbers, with Sunday as 0. */
function expandWeekdays(text: string, context: Context): number[] {
  const { sunday } = context.dialect
  // In dialects where 7 also means Sunday, "1/2" includes Sunday. Kubernetes stops at 6.
  const max = context.dialect === dialects.kubernetes ? 6 : 7
  const field = { name: 'day of week', min: sunday, max, names: dayNames }
  const ended =
    sunday === 0 && max === 7 ? text.replaceAll(/(?<=[1-6A-Z])(?<!SUN)-(SUN|0)\b/g, '-7') : text
  return sortUnique(expandField(field, ended, context).map((day) => (day - sunday) % 7))
}

const sortUnique = (values: readonly number[]): number[] =>
  [...new Set(values)].sort((a, b) => a - b)

function expandField(field: Field, text: string, context: Context): number[] {
  return sortUnique(text.split(',').flatMap((item) => expandItem(field, item, context)))
}

function expandItem(field: Field, item: string, { dialect, notes }: Context): number[] {
  const { name, min, max, names = [] } = field
  const refuseItem = (why: string, nearest = `write values from ${min} to ${max}`): never =>
    refuse(`the ${name} ${quoteInput(item)} ${why}`, nearest)
  if (/~|^H\b/.test(item)) refuseItem('is chosen at random', 'write one value, and add --jitter')
  const starred = dialect.wraps ? item.replace(/^\//, '*/') : item
  const match = /^(?:[*?]|(\w+)(?:-(\w+))?)(?:\/(\d{1,4}))?$/.exec(starred)
  const [, first, last, stepText] = match ?? refuseItem('cannot be read')
  const valueOf = (text: string): number => {
    const value = /^\d+$/.test(text) ? Number(text) : names.indexOf(text) + min
    const isKnown = /^\d+$/.test(text) || names.includes(text)
    return isKnown && value >= min && value <= max ? value : refuseItem('is not a valid value')
  }
  const from = first === undefined ? min : valueOf(first)
  const isOpen = first === undefined || stepText !== undefined
  const to = last === undefined ? (isOpen ? max : from) : valueOf(last)
  const step = Number(stepText ?? 1)
  if (step === 0) refuseItem('has a step of 0', 'write a step of 1 or more')
  if (from > to && !dialect.wraps) {
    refuseItem('runs backwards', `write "${from}-${max},${min}-${to}"`)
  }
  const size = max - min + 1
  const span = (to - from + size) % size
  if (step > span && step > 1) {
    notes.push(`The ${name} ${quoteInput(item)} matches only ${from}, as it did before.`)
  }
  if (dialect === dialects.vixie && first !== undefined && last === undefined && isOpen) {
    notes.push(
      `The ${name} ${quoteInput(item)} is read as "${from}-${max}/${step}"; crons differ here.`,
    )
  }
  const length = Math.floor(span / step) + 1
  return Array.from({ length }, (_, at) => min + ((from - min + at * step) % size))
}

/** Formats sorted values as ranges, so that `1,2,3,7` becomes `1-3,7`. */
function formatRanges(values: readonly number[], nameOf: (value: number) => string): string {
  const has = new Set(values)
  const runs = values
    .filter((value) => !has.has(value - 1))
    .map((from) => {
      let to = from
      while (has.has(to + 1)) to += 1
      return to === from ? nameOf(from) : `${nameOf(from)}-${nameOf(to)}`
    })
  return runs.join()
}
