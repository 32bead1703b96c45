// The control and the codec for each `syntax` that a row of proto/fields.ts can name.

import { type Syntax, weekdayNames } from '#proto/fields'
import type { Message } from '../messages.ts'
import { timeOrDate, timesOrDates } from './field-codecs.ts'
import { type Codec, codecs, type Setting } from './setting.ts'

type Day = Message<'CalendarDay'>

function parseDays(text: string): Day[] {
  const lines = text.split('\n').map((line) => line.trim())
  return lines.filter(Boolean).map((line) => {
    const [, date = '', name = ''] = /^(\S+)\s*(.*)$/s.exec(line) ?? []
    return { date, name }
  })
}

/**
 * The codec for a calendar's days, with a date and its name on each line. Days that come from an
 * ICS subscription are omitted, because the user cannot edit them.
 */
const days: Codec = {
  show: (all: readonly Day[]) =>
    all
      .filter(({ fromIcsUrl }) => fromIcsUrl !== true)
      .map(({ date, name = '' }) => `${date} ${name.replaceAll('\n', ' ')}`.trim())
      .join('\n'),
  read: parseDays,
  words: (text) => parseDays(text).map(({ date = '', name }) => (name ? `${date}=${name}` : date)),
}

const weekdayIndexes = (text: string): number[] =>
  codecs.list.read(text.toLowerCase()).map((name) => {
    const index = weekdayNames.indexOf(name.slice(0, 3))
    if (index === -1)
      throw new Error(`Every week: "${name}" is not a day; write them like sat, sun`)
    return index
  })
export const weekdays: Codec = {
  show: (all: readonly number[]) => all.map((day) => weekdayNames[day - 1]).join(', '),
  read: (text) => [...new Set(weekdayIndexes(text))].map((index) => index + 1),
  words: (text) => weekdayIndexes(text).map((index) => weekdayNames[index] ?? ''),
}

/**
 * Splits text into `name=value` pairs, one per line. A line that does not start with `name=`
 * continues the previous value, such as a PEM block.
 */
const splitPairs = (text: string): string[] => text.split(/\n+(?=[a-z]{1,16}=)/).filter(Boolean)
const pairs: Codec = {
  show: (all: Record<string, string>) =>
    Object.entries(all)
      .map(([name, value]) => `${name}=${value}`)
      .join('\n'),
  read: (text) =>
    Object.fromEntries(
      splitPairs(text).map((pair) => {
        const [name = '', ...value] = pair.split('=')
        return [name, value.join('=')]
      }),
    ),
  words: splitPairs,
  removals(before, text) {
    const listNames = (all: string) => splitPairs(all).map((pair) => pair.split('=')[0])
    const kept = listNames(text)
    return listNames(before).flatMap((name) => (kept.includes(name) ? [] : [`${name}-`]))
  },
}

/** For each syntax, the properties that override the default setting for the field's type. */
export const syntaxes: Readonly<Record<Syntax, Partial<Setting>>> = {
  words: { codec: codecs.list },
  days: { codec: days, isLong: true, isHalf: false },
  timeOrDate: { codec: timeOrDate },
  timesOrDates: { codec: timesOrDates, isLong: true },
  weekdays: { codec: weekdays },
  longMap: { codec: pairs, isLong: true, isHalf: false },
  ics: { type: 'file', isHalf: false },
  pem: { isLong: true, isHalf: false },
  secret: { type: 'password', isHalf: false },
}
