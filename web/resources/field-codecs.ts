// The codecs that convert each type of field in proto/fields.ts to and from the text of a form
// field, using the same syntax as schedctl. Numbers and durations are sent as text, because the
// server parses them and reports errors by field.

import {
  fieldAt,
  formatDestinationText,
  type ListedField,
  parseDestinationText,
} from '#proto/fields'
import { readDate } from '#proto/time'
import { FieldError } from '../controls/field-error.ts'
import type { Field } from '../controls/form-fields.ts'
import { toBase64 } from '../text/format.ts'
import type { Message } from '../messages.ts'
import { pairLines, parsePairLines, payloadText } from '../controls/form-input.ts'
import { parseTimeField } from '../controls/time-field.ts'
import { editableTime } from '../text/zone.ts'
import { type Codec, codecs, durationText, fromFile, trimPasted } from './setting.ts'

export function chooseCodec(field: ListedField): Codec {
  const { type, isList, empty, file, helpOfNo } = field
  // A URL is read from a file because it is secret, but spaces around it are no part of it.
  if (file === 'url.txt') return { ...fromFile(file), read: trimPasted }
  if (file !== undefined) return fromFile(file)
  if (helpOfNo !== undefined) return codecs.flag
  if (field.isLimit) return codecs.limit
  const one = type === 'enum' ? enumCodec(field) : (byType[type] ?? plain)
  if (isList) return createListCodec(one, type === 'Duration')
  return empty === undefined ? one : { ...one, unset: codecs.text.unset }
}

export const splitLines = (text = ''): string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')

/**
 * Builds the codec for a list, with one item per line, or comma-separated items if `isShort` is
 * set.
 */
function createListCodec({ show, read, words }: Codec, isShort: boolean): Codec {
  const itemsOf = (text: string): string[] =>
    splitLines(isShort ? text.replaceAll(',', '\n') : text)
  return {
    show: (items: readonly never[]) => items.map(show).join(isShort ? ', ' : '\n'),
    read: (text, field) => itemsOf(text).map((item) => read(item, field)),
    words: (text, field) => itemsOf(text).map((item) => String(words?.(item, field) ?? item)),
  }
}

/** Converts an enum name such as `BUFFER_ONE` to `buffer-one`. */
const toKebabCase = (name: string): string => name.toLowerCase().replaceAll('_', '-')

export const enumName = ({ prefix = '' }: ListedField, word: string): string =>
  prefix + word.toUpperCase().replaceAll('-', '_')

const enumWord = ({ prefix = '' }: ListedField, name = ''): string =>
  toKebabCase(name.slice(prefix.length)).replace('unspecified', '')

/** Lists an enum's values as pairs of kebab-case name and label, with the default first. */
export function listEnumLabels({ values = [], choices = {} }: ListedField): [string, string][] {
  const names = new Set([...Object.keys(choices), ...values])
  return [...names].map((name) => [toKebabCase(name), choices[name] ?? toKebabCase(name)])
}

/**
 * Lists the options of an enum's drop-down. Unless the field is required, the default has the value
 * ''.
 */
export function listEnumChoices(field: ListedField): [string, string][] {
  if (field.isRequired) return listEnumLabels(field)
  if (field.choices === undefined) return [['', 'default'], ...listEnumLabels(field)]
  return listEnumLabels(field).map(([word, label], at) => [at === 0 ? '' : word, label])
}

function enumCodec(field: ListedField): Codec {
  const { prefix = '', sets, choices = {} } = field
  if (sets !== undefined) {
    const show = (name: string): string => (name === prefix + sets ? 'true' : '')
    return { show, read: () => prefix + sets, words: () => true }
  }
  const [byDefault] = field.isList || field.isRequired ? [] : Object.keys(choices)
  return {
    show: (name: string) => (name === prefix + byDefault ? '' : enumWord(field, name)),
    read: (word) => enumName(field, word),
  }
}

/** A date is sent as it is, so that the server takes its whole day in the schedule's zone. */
const parseTimeOrDate = (text: string, field: Field): string =>
  readDate(text) ?? parseTimeField(text, field)

export const timeOrDate: Codec = {
  show: (value: string) => readDate(value) ?? editableTime(value),
  read: parseTimeOrDate,
  words: parseTimeOrDate,
}
export const timesOrDates: Codec = createListCodec(timeOrDate, false)

/**
 * Builds the codec for a map, with one pair per line. An update through schedctl keeps the entries
 * that it does not mention, so a deleted entry is passed as its name followed by `removal`.
 */
function createMapCodec(
  separator: string,
  removal: string,
  normal = (text: string) => text,
): Codec {
  const read = (text: string, field: Field) =>
    parsePairLines(field.name, normal(text), separator.trim())
  return {
    show: (pairs: Record<string, string>) => pairLines(pairs, separator).join('\n'),
    read,
    words: (text, field) => pairLines(read(text, field)),
    removals(before, text, field) {
      const gone = Object.keys(read(before, field)).filter(
        (name) => !Object.hasOwn(read(text, field), name),
      )
      return gone.map((name) => name + removal)
    },
  }
}

/** The codec for headers, which accepts both `Name: value` and `name=value`. */
export const headers: Codec = createMapCodec(': ', ':', (text) =>
  text.replaceAll(/^([^:=\n]+)=/gm, '$1:'),
)

function parseDestination(text: string, { name, label }: Field): Message<'QueueTarget'> {
  const destination = parseDestinationText(text)
  if (destination !== undefined) return destination
  throw new FieldError(name, `${label}: "${text}" is not like orders:kafka:new-orders.`)
}

const anchors = fieldAt('IntervalSpec', 'anchor')
const modes = fieldAt('CalendarUse', 'mode')

function intervalText({ every = '0s', anchor, phase = '0s' }: Message<'IntervalSpec'>): string {
  const from = enumWord(anchors, anchor).replace('epoch', '')
  const shift = durationText(phase).replace(/^0s$/, '')
  return `${durationText(every)}${from && `,anchor=${from}`}${shift && `,phase=${shift}`}`
}

/**
 * Parses an interval such as `1h,anchor=start,phase=10s`. Errors are reported at the "When" field,
 * where the user types intervals.
 */
function parseInterval(text: string): object {
  const [every, ...more] = text.split(',')
  const pairs = more.map((pair) => {
    const [name, value = ''] = pair.split('=')
    if (name === 'anchor') return [name, enumName(anchors, value)]
    if (name === 'phase') return [name, value]
    throw new FieldError('times', `When: "${pair}" is neither anchor=start nor phase=10s.`)
  })
  return { every, ...Object.fromEntries(pairs) }
}

const plain: Codec = { show: String, read: (text) => text }

const byType: Readonly<Record<string, Codec>> = {
  bool: { ...codecs.flag, unset: undefined },
  // A binary payload is shown as empty, because a text field would corrupt it.
  bytes: { show: (base64: string) => payloadText(base64) ?? '', read: toBase64, isExact: true },
  map: createMapCodec('=', '-'),
  Duration: codecs.duration,
  Timestamp: { show: editableTime, read: parseTimeField, words: parseTimeField },
  WorkerTarget: {
    show: ({ handler = '' }: Message<'WorkerTarget'>) => handler,
    read: (handler) => ({ handler }),
    unset: () => ({ worker: true }),
  },
  QueueTarget: { show: formatDestinationText, read: parseDestination },
  IntervalSpec: { show: intervalText, read: parseInterval },
  CalendarUse: {
    show: ({ calendarId, mode }: Message<'CalendarUse'>) =>
      `${calendarId}=${enumWord(modes, mode) || 'exclude'}`,
    read(text) {
      const [calendarId, mode = 'exclude'] = text.split('=')
      return { calendarId, mode: enumName(modes, mode) }
    },
  },
}
