// Builds command-line options from the field table in proto/fields.ts, which describes each field
// of the API's resources. The type of a field decides how its option's value is parsed.

import {
  destinationKinds,
  fieldAt,
  type ListedField,
  type OfferedField,
  parseDestinationText,
  type Syntax,
  weekdayNames,
} from '#proto/fields'
import { readDate } from '#proto/read'
import { parseUpdatedPairs } from '../input/name-value-pairs.ts'
import { parseDuration, parseTime, type Span, msToSpan } from '../input/times.ts'
import {
  parseOptionalInteger,
  parseCommaList,
  parseOptionalNumber,
  parseName,
  snakeCase,
} from '../input/values.ts'
import { UsageError } from '../process/failure.ts'
import { repeatable } from '../session/command.ts'
import { asGiven, type FieldOption, type FieldOptions, type Read } from './field-options.ts'
import { refuseZero } from './limits.ts'
import { parseHttpStatuses } from './task-filter.ts'

/**
 * Builds an option for each field. If `below` is a path prefix such as `spec.`, only the fields
 * under it are included, and their paths are made relative to it.
 */
export function tableOptions(fields: readonly OfferedField[], below = ''): FieldOptions {
  const pathOf = ({ path }: ListedField): string => snakeCase(path.slice(below.length))
  const optionOf = (field: OfferedField): FieldOption => {
    const { help, empty, parent } = field
    const first = fields.find((one) => one.parent === parent) ?? field
    return {
      ...(field.isList || field.type === 'map' ? repeatable(help) : { help }),
      ...(empty && { empty }),
      ...(field.isRequired && field.isImmutable && { isRequired: true }),
      ...(parent?.whole && {
        whole: { ...parent.whole, path: pathOf(parent), first: first.option },
      }),
      path: pathOf(field),
      read: chooseReader(field),
    }
  }
  const own = fields.filter(({ path }) => path.startsWith(below))
  const options: Record<string, FieldOption> = {}
  for (const field of own) {
    const { flag, option, helpOfNo } = field
    options[flag] = optionOf(field)
    if (helpOfNo !== undefined) options[`--no-${option}`] = { ...optionOf(field), help: helpOfNo }
  }
  return options
}

export function chooseReader(field: ListedField): Read {
  if (field.syntax !== undefined) return syntaxReaders[field.syntax]
  return field.isList ? createListReader(field) : createValueReader(field)
}

const parseTimestamp = (text: string, option: string): Span =>
  msToSpan(parseTime(text, option).getTime())

/** A date stays a text, which schedule-options.ts moves to the field for whole days. */
const parseTimeOrDate = (text: string, option: string): Span | string =>
  readDate(text) ?? parseTimestamp(text, option)

const syntaxReaders: Readonly<Record<Syntax, Read>> = {
  words: asGiven,
  days: (texts: readonly string[]) => texts.map(parseDay),
  timeOrDate: parseTimeOrDate,
  timesOrDates: (texts: readonly string[], option) =>
    texts.map((text) => parseTimeOrDate(text, option)),
  weekdays: (texts: readonly string[], option) => [
    ...new Set(texts.flatMap((text) => parseCommaList(text, option)).map(parseWeekday)),
  ],
  longMap: parseUpdatedPairs,
  // These name a file, which resource-options.ts has read beforehand.
  pem: asGiven,
  ics: asGiven,
  secret: asGiven,
}

function createListReader(field: ListedField): Read {
  const read = createValueReader(field)
  // Split only simple values at commas. Strings and messages may contain commas themselves.
  const isPlain = ['Duration', 'enum', 'double', 'int32', 'int64'].includes(field.type)
  return (texts: readonly string[], option) =>
    texts
      .flatMap((text) => (isPlain ? parseCommaList(text, option) : text))
      .map((text) => read(text as never, option))
}

function createValueReader(field: ListedField): Read {
  const { type, range, sets, prefix = '' } = field
  if (sets !== undefined) return () => prefix + sets
  if (type === 'enum') return (text, option) => parseEnum(field, text, option)
  const isInteger = /^u?int/.test(type)
  const read: Read | undefined = isInteger
    ? (text, option) => parseOptionalInteger(text, option, range)
    : readers[type]
  if (read === undefined) throw new Error(`${field.path}: no option can read a ${type}`)
  return field.isLimit ? (text, option) => refuseZero(read(text, option), option) : read
}

const parseSpan = (text: string, option: string): Span => msToSpan(parseDuration(text, option))

const readers: Readonly<Record<string, Read>> = {
  string: asGiven,
  bool: asGiven,
  // Files and stdin are read later (task-options.ts).
  bytes: asGiven,
  double: parseOptionalNumber,
  map: parseUpdatedPairs,
  Duration: parseSpan,
  Timestamp: parseTimestamp,
  WorkerTarget: (handler: string | true) => (handler === true ? {} : { handler }),
  QueueTarget: parseDestination,
  IntervalSpec: parseInterval,
  CalendarUse: parseCalendarUse,
  RetryRule: parseRetryRule,
}

function parseEnum(
  { prefix = '', values = [] }: ListedField,
  text: string,
  option: string,
): string {
  return prefix + parseName(text, option, values)
}

/** Parses a broker destination, such as `orders:kafka:new-orders`. */
export function parseDestination(text: string): object {
  const destination = parseDestinationText(text)
  if (destination !== undefined) return destination
  throw new UsageError(
    `--message: "${text}" is not <connection>:<kind>:<destination>`,
    `the kinds are ${destinationKinds.join(', ')}; max-length is a count, transient true or false`,
    'write for example --message orders:rabbitmq:new-orders, or bus:redis:ticks,max-length=1000',
  )
}

/** Parses an interval, such as `5m` or `1h,anchor=start,phase=10s`. */
function parseInterval(text: string): object {
  const [every = '', ...more] = text.split(',')
  const parts = more.map((part) => {
    const [name, value = ''] = part.split('=')
    if (name === 'phase') return [name, parseSpan(value, '--every: phase')]
    if (name === 'anchor') {
      return [name, parseEnum(fieldAt('IntervalSpec', 'anchor'), value, '--every: anchor')]
    }
    throw new UsageError(
      `--every: "${part}" is not known`,
      'after the duration come anchor=epoch|start|completion and phase=<duration>',
      'write for example --every 1h,anchor=start,phase=10s',
    )
  })
  const plain = { every: parseSpan(every, '--every'), anchor: 'INTERVAL_ANCHOR_EPOCH' }
  return { ...plain, ...Object.fromEntries(parts) }
}

/** Parses a calendar's id with an optional mode, such as `holidays` or `holidays=next-day`. */
function parseCalendarUse(text: string, option: string): object {
  const [calendarId, mode = 'exclude'] = text.split('=')
  return { calendarId, mode: parseEnum(fieldAt('CalendarUse', 'mode'), mode, option) }
}

/** Parses a retry rule, such as `404,5xx,timeout,type:QuotaError=fail` or `429=retry:30s`. */
function parseRetryRule(text: string, option: string): object {
  const [, when, action = '', backoff] = /^(.+)=([^=:]+)(?::(.+))?$/.exec(text) ?? []
  if (when === undefined) {
    throw new UsageError(
      `${option}: "${text}" is not <when>=<action>`,
      'a rule names statuses, kinds of failure or type:<error type>, then what follows them',
      `write for example ${option} 404,timeout=fail, or ${option} 429=retry:30s`,
    )
  }
  const sortOf = (one: string) =>
    /^\d/.test(one) ? 'statuses' : one.startsWith('type:') ? 'types' : 'kinds'
  const { statuses, types = [], kinds = [] } = Object.groupBy(parseCommaList(when, option), sortOf)
  return {
    httpStatuses: parseHttpStatuses(statuses?.join(), option)?.map(([first, last]) => ({
      first,
      last,
    })),
    kinds: kinds.map((kind) => parseEnum(fieldAt('RetryRule', 'kinds'), kind, option)),
    errorTypes: types.map((type) => type.slice('type:'.length)),
    action: parseEnum(fieldAt('RetryRule', 'action'), action, option),
    backoff: backoff === undefined ? null : parseSpan(backoff, option),
  }
}

/** Parses `2027-03-26` or `2027-03-26=Good Friday`. */
function parseDay(text: string): object {
  const [date = '', ...name] = text.split('=')
  return { date, name: name.join('=') }
}

const weekdays = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday']

function parseWeekday(name: string): number {
  const wanted = name.toLowerCase()
  const at = weekdays.findIndex((day) => wanted === day || wanted === day.slice(0, 3))
  if (at >= 0) return at + 1
  throw new UsageError(
    `--weekday: "${name}" is not a day`,
    `the days are ${weekdayNames.join(', ')}`,
    'name one of them',
  )
}
