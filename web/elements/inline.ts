// Small inline elements: state badges, times, links, expandable texts, sparklines and progress
// bars.

import { type ComponentChildren, h } from 'preact'
import { fromNow } from '../text/format.ts'
import type { Message } from '../messages.ts'
import { linkTo, type Route } from '../browser/route.ts'
import { dateTime, zoneName } from '../text/zone.ts'

const tones: Readonly<Record<string, string>> = {
  ready: 'busy',
  claimed: 'busy',
  running: 'busy',
  retrying: 'warn',
  completed: 'good',
  succeeded: 'good',
  active: 'good',
  ok: 'good',
  failed: 'bad',
  unavailable: 'bad',
  expired: 'warn',
  undeliverable: 'bad',
  'failed retryable': 'bad',
  'failed permanent': 'bad',
  'timed out': 'bad',
  'lease expired': 'bad',
  throttled: 'warn',
  paused: 'warn',
  draining: 'warn',
  degraded: 'warn',
  drained: 'warn',
  leaving: 'warn',
}

/**
 * Renders a state as a coloured badge. The text carries the meaning, and the colour only supports
 * it.
 */
export function pill(state: string, tone = tones[state] ?? ''): ComponentChildren {
  return h('span', { class: `pill ${tone}` }, state)
}

/** A relative time, with the exact one as its tooltip. */
export function relativeTime(time: string | undefined): ComponentChildren {
  if (time === undefined) return '–'
  const title = `${dateTime(time)} ${zoneName()}`
  return h('time', { dateTime: time, title }, fromNow(time, Date.now()))
}

export function absoluteTime(time: string | undefined): ComponentChildren {
  if (time === undefined) return '–'
  return h('time', { dateTime: time, title: time }, dateTime(time))
}

/** The reason, author and time of a pause; undefined if there is none. */
export function pauseText(pause: Message<'PauseInfo'> | undefined): ComponentChildren {
  if (pause === undefined) return undefined
  const { reason = '', pausedBy = '', pauseTime, until } = pause
  return [
    reason || 'no reason given',
    ' (',
    pausedBy === '' ? '' : `${pausedBy}, `,
    relativeTime(pauseTime),
    until === undefined ? '' : [', ends ', relativeTime(until)],
    ')',
  ]
}

export function resourceLink(route: Route, page: string, id = ''): ComponentChildren {
  return h('a', { href: linkTo(route, { page, id }) }, breakable(id))
}

/** Longer words may break anywhere, or they would push a table out of its card. */
const wordCharsMax = 24

/** An id or a URL that wraps after its separators, and not inside its words. */
export function breakable(text: string): ComponentChildren {
  const words = text.split(/(?<=[-_@/:])/)
  const look = words.every(({ length }) => length <= wordCharsMax) ? 'whole-words' : ''
  return h(
    'span',
    { class: look },
    words.map((one, at) => [at > 0 && h('wbr', null), one]),
  )
}

/** The number of characters that are shown before a long text is expanded. */
const shownMax = 140

/** Shows the start of a long text; a click expands it. */
export function longText(text: string | undefined): ComponentChildren {
  if (text === undefined || text.length <= shownMax) return text
  return h(
    'details',
    { class: 'text' },
    h('summary', null, h('span', null, `${text.slice(0, shownMax)} …`)),
    text,
  )
}

/**
 * Renders a tiny line chart without axes, whose scale starts at zero. `label` describes it for
 * screen readers.
 */
export function sparkline(
  values: readonly number[],
  { label, tone = 'busy' }: { readonly label: string; readonly tone?: string },
): ComponentChildren {
  const top = Math.max(...values, Number.MIN_VALUE)
  const drawn = values.length < 2 ? [values[0] ?? 0, values[0] ?? 0] : values
  const line = drawn
    .map((value, i) => `${(100 * i) / (drawn.length - 1)},${(23 - (22 * value) / top).toFixed(1)}`)
    .join(' ')
  const frame = { viewBox: '0 0 100 24', preserveAspectRatio: 'none' }
  return h(
    'svg',
    { class: `sparkline ${tone}`, role: 'img', 'aria-label': label, ...frame },
    h('polygon', { points: `0,24 ${line} 100,24` }),
    h('polyline', { points: line }),
  )
}

/** Renders a progress bar. */
export function meter(
  done: number,
  total: number,
  label: string,
  tone = 'busy',
): ComponentChildren {
  const max = Math.max(total, 1)
  return h('progress', { class: `meter ${tone}`, value: done, max, 'aria-label': label })
}
