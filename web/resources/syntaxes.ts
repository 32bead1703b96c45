// The control and the codec for each `syntax` that a row of proto/fields.ts can name.

import { type Syntax, weekdayNames } from '#proto/fields'
import type { Message } from '../messages.ts'
import { type Codec, codecs, type Setting } from './setting.ts'

type Day = Message<'CalendarDay'>

function daysIn(text: string): Day[] {
  const lines = text.split('\n').map((line) => line.trim())
  return lines.filter(Boolean).map((line) => {
    const [, date = '', name = ''] = /^(\S+)\s*(.*)$/s.exec(line) ?? []
    return { date, name }
  })
}

/** A date and its name, one a line. Days of a subscribed file are not the user's to edit. */
const days: Codec = {
  show: (all: readonly Day[]) =>
    all
      .filter(({ fromIcsUrl }) => fromIcsUrl !== true)
      .map(({ date, name = '' }) => `${date} ${name.replaceAll('\n', ' ')}`.trim())
      .join('\n'),
  read: daysIn,
  words: (text) => daysIn(text).map(({ date = '', name }) => (name ? `${date}=${name}` : date)),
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

/** `name=value`, one a line. A line that does not begin so continues a value, such as a PEM. */
const pairsIn = (text: string): string[] => text.split(/\n+(?=[a-z]{1,16}=)/)
const pairs: Codec = {
  show: (all: Record<string, string>) =>
    Object.entries(all)
      .map(([name, value]) => `${name}=${value}`)
      .join('\n'),
  read: (text) =>
    Object.fromEntries(
      pairsIn(text).map((pair) => {
        const [name = '', ...value] = pair.split('=')
        return [name, value.join('=')]
      }),
    ),
  words: pairsIn,
}

/** What each syntax changes in the setting that the field's type would give it. */
export const syntaxes: Readonly<Record<Syntax, Partial<Setting>>> = {
  words: { codec: codecs.list },
  days: { codec: days, isLong: true, isHalf: false },
  weekdays: { codec: weekdays },
  wholeMap: { codec: pairs, isLong: true, isHalf: false },
  ics: { type: 'file', isHalf: false },
  pem: { isLong: true, isHalf: false },
  secret: { type: 'password', isHalf: false },
}
