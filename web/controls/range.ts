// The time range that filters a page. It is kept in the URL as `range=1h`, `range=all` or
// `range=FROM..UNTIL`.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { FieldError, Form } from './form.ts'
import { changeFilter } from './paged.ts'
import { parseTimeField, timeField } from './time-field.ts'
import type { Route } from '../browser/route.ts'
import { clockTime, formatDay, editableTime, parseInstant } from '../text/zone.ts'

/** ISO times, or '' for an open end. */
export interface Bounds {
  readonly since: string
  readonly until: string
  /**
   * The end of a range such as "last hour". Only due times need it. Other times are never in the
   * future, and if the browser's clock is behind, this bound would hide the newest items.
   */
  readonly now?: string
}

export interface Range {
  /** The value of the URL's `range` parameter. */
  readonly name: string
  readonly label: string
  /** Call this for each poll, because a range such as "last hour" moves. */
  readonly bounds: () => Bounds
}

const hourMs = 3_600_000

const presets: readonly Range[] = [
  createRecentRange('15m', 'Last 15 minutes', hourMs / 4),
  createRecentRange('1h', 'Last hour', hourMs),
  createRecentRange('6h', 'Last 6 hours', 6 * hourMs),
  createRecentRange('24h', 'Last 24 hours', 24 * hourMs),
  createRecentRange('7d', 'Last 7 days', 7 * 24 * hourMs),
  createRecentRange('30d', 'Last 30 days', 30 * 24 * hourMs),
]
const always: Range = { name: 'all', label: 'Any time', bounds: () => ({ since: '', until: '' }) }

function createRecentRange(name: string, label: string, ms: number): Range {
  return {
    name,
    label,
    bounds: () => ({
      since: new Date(Date.now() - ms).toISOString(),
      until: '',
      now: new Date().toISOString(),
    }),
  }
}

export function readRange(route: Route, fallback = 'all'): Range {
  return parseRange(route.query['range'] ?? '') ?? parseRange(fallback) ?? always
}

function parseRange(name: string): Range | undefined {
  const [since, until] = name.split('..').map(parseInstant)
  if (since === undefined) return [...presets, always].find((range) => range.name === name)
  const text = (time: string): string => `${formatDay(time)} ${clockTime(time)}`
  const label = until === undefined ? `From ${text(since)} on` : `${text(since)} to ${text(until)}`
  return { name, label, bounds: () => ({ since, until: until ?? '' }) }
}

export function RangePicker(props: {
  readonly route: Route
  readonly fallback?: string
}): ComponentChildren {
  const { route, fallback } = props
  const [isCustom, setCustom] = useState(false)
  const range = readRange(route, fallback)
  const show = (name: string): void => changeFilter(route, { range: name })
  const choose = (event: Event): void => {
    const { value } = event.currentTarget as HTMLSelectElement
    if (value === 'custom') setCustom(true)
    else show(value)
  }
  const options = [...new Set([...presets, always, range])].map(({ name, label }) =>
    h('option', { key: name, value: name }, label),
  )
  return [
    h(
      'select',
      { 'aria-label': 'Time range', value: range.name, onChange: choose },
      options,
      h('option', { value: 'custom' }, 'From … until …'),
    ),
    isCustom && customForm(range, show, () => setCustom(false)),
  ]
}

function customForm(range: Range, show: (name: string) => void, close: () => void) {
  const { since, now, until: end } = range.bounds()
  const until = now ?? end
  const look = { ...timeField, isHalf: true }
  const fields = [
    { ...look, name: 'since', label: 'From', hint: '2h ago', isRequired: true },
    { ...look, name: 'until', label: 'Until', hint: 'no end' },
  ]
  return h(Form, {
    title: 'Time range',
    button: 'Show',
    fields,
    initial: { since: since && editableTime(since), until: until && editableTime(until) },
    close,
    // There is no equivalent command, because the form changes only what the page shows.
    command: () => '',
    send: async (values) => {
      const [from = '', to = ''] = fields.map((field) => {
        const text = values[field.name]?.trim()
        return text ? parseTimeField(text, field) : ''
      })
      if (to !== '' && to <= from) throw new FieldError('until', 'The end must be after the start.')
      show(`${from}..${to}`)
      return ''
    },
  })
}
