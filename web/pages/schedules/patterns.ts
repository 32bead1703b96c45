// The controls that write a schedule's common patterns as cron expressions. They are derived from
// the text of the field "When", so the two cannot disagree, and a stored schedule shows its pattern.

import { type ComponentChildren, h } from 'preact'
import type { Field } from '#web/controls/form-fields'

type Choice = readonly [value: string, label: string]

interface Pattern {
  readonly label: string
  /** The expression's last three fields. `?` stands for the chosen day. */
  readonly days: string
  readonly choices?: readonly Choice[]
}

const weekdays = 'Monday Tuesday Wednesday Thursday Friday Saturday Sunday'
  .split(' ')
  .map((name): Choice => [name.slice(0, 3).toUpperCase(), name])
const monthDays = Array.from({ length: 31 }, (_, at): Choice => [`${at + 1}`, `${at + 1}`])

const patterns: readonly Pattern[] = [
  { label: 'Every day', days: '* * *' },
  { label: 'Monday to Friday', days: '* * MON-FRI' },
  { label: 'Every week', days: '* * ?', choices: weekdays },
  { label: 'Every month', days: '? * *', choices: monthDays },
  { label: "On a month's last day", days: 'L * *' },
  { label: "On a month's last weekday", days: 'LW * *' },
]
const intervals = ['every 5m', 'every 15m', 'every 1h']
const intervalLabels = ['Every 5 minutes', 'Every 15 minutes', 'Every hour']

interface Picked {
  readonly pattern: Pattern
  /** The time of day, such as `09:00`. */
  readonly clock: string
  readonly day?: string | undefined
}

function parsePattern(text: string): Picked | undefined {
  const [, minute = '', hour = '', days] =
    /^([0-5]?\d) ([01]?\d|2[0-3]) (.*)$/.exec(text.trim()) ?? []
  const clock = `${hour.padStart(2, '0')}:${minute.padStart(2, '0')}`
  return patterns
    .flatMap((pattern) => (pattern.choices ?? [['']]).map(([day]) => ({ pattern, clock, day })))
    .find(({ pattern, day }) => pattern.days.replace('?', day) === days?.toUpperCase())
}

function formatPattern({ pattern, clock, day = pattern.choices?.[0]?.[0] ?? '' }: Picked): string {
  const [hour, minute] = clock.split(':').map(Number)
  return `${minute} ${hour} ${pattern.days.replace('?', day)}`
}

function renderPicker(text: string, set: (text: string) => void): ComponentChildren {
  const picked = parsePattern(text)
  const select = (
    label: string,
    value: string,
    all: readonly Choice[],
    pick: (value: string) => void,
  ) =>
    h(
      'select',
      {
        'aria-label': label,
        value,
        onChange: (event: Event) => pick((event.currentTarget as HTMLSelectElement).value),
      },
      all.map(([own, name]) => h('option', { value: own }, name)),
    )
  const repeat = (value: string): void => {
    const pattern = patterns.find(({ days }) => days === value)
    set(pattern ? formatPattern({ pattern, clock: picked?.clock ?? '09:00' }) : value)
  }
  const all: Choice[] = [
    picked || text === '' || intervals.includes(text)
      ? ['', 'Choose a pattern …']
      : [text, 'As written below'],
    ...intervals.map((interval, at): Choice => [interval, intervalLabels[at] ?? '']),
    ...patterns.map(({ days, label }): Choice => [days, label]),
  ]
  const repeats = select('Repeats', picked?.pattern.days ?? text, all, repeat)
  if (picked === undefined) return h('div', { class: 'picker' }, repeats)
  const { pattern, clock, day = '' } = picked
  const onInput = ({ currentTarget }: Event): void => {
    // The control has no value while one of its parts is empty.
    const { value } = currentTarget as HTMLInputElement
    if (value !== '') set(formatPattern({ ...picked, clock: value }))
  }
  return h(
    'div',
    { class: 'picker' },
    repeats,
    pattern.choices &&
      select('On', day, pattern.choices, (one) => set(formatPattern({ ...picked, day: one }))),
    h('input', {
      type: 'time',
      'aria-label': 'Time of day',
      required: true,
      value: clock,
      onInput,
    }),
  )
}

export const withPatterns = (fields: readonly Field[]): Field[] =>
  fields.map((field) => (field.name === 'times' ? { ...field, picker: renderPicker } : field))
