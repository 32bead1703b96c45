// The building blocks of all pages: layout, tables, tiles, state pills and action buttons.
// Lower-case functions are stateless; capitalized ones are components with state.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { ApiError } from './api.ts'
import { fromNow } from './format.ts'
import type { Message } from './messages.ts'
import { notify } from './notices.ts'
import { linkTo, type Route } from './route.ts'

// ---------------------------------------------------------------------------------------- states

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

export function pill(state: string): ComponentChildren {
  return h('span', { class: `pill ${tones[state] ?? ''}` }, state)
}

/** A relative time, with the exact one as its tooltip. */
export function when(time: string | undefined): ComponentChildren {
  if (time === undefined) return '–'
  const exact = `${new Date(time).toLocaleString()}\n${time}`
  return h('time', { dateTime: time, title: exact }, fromNow(time, Date.now()))
}

export function exactly(time: string | undefined): ComponentChildren {
  if (time === undefined) return '–'
  const text = new Date(time).toLocaleString(undefined, {
    dateStyle: 'medium',
    timeStyle: 'medium',
  })
  return h('time', { dateTime: time, title: time }, text)
}

/** The reason, author and time of a pause; undefined if there is none. */
export function pauseText(pause: Message<'PauseInfo'> | undefined): ComponentChildren {
  if (pause === undefined) return undefined
  const { reason = '', pausedBy = '', pauseTime, until } = pause
  return [
    reason || 'no reason given',
    ' (',
    pausedBy === '' ? '' : `${pausedBy}, `,
    when(pauseTime),
    until === undefined ? '' : [', until ', when(until)],
    ')',
  ]
}

// ---------------------------------------------------------------------------------------- blocks

export function page(
  title: ComponentChildren,
  actions: ComponentChildren,
  ...content: ComponentChildren[]
): ComponentChildren {
  return h('div', { class: 'page' }, h('header', null, h('h1', null, title), actions), ...content)
}

export function pendingPage(error: ApiError | undefined): ComponentChildren {
  return h('div', { class: 'page' }, errorAlert(error) ?? loading())
}

export const sideBySide = (...cards: ComponentChildren[]): ComponentChildren =>
  h('div', { class: 'columns' }, ...cards)

export function resourceLink(route: Route, page: string, id = ''): ComponentChildren {
  return h('a', { href: linkTo(route, { page, id }) }, id)
}

interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => ComponentChildren
  /** Right-aligned. */
  readonly isNumber?: boolean
  /** Wraps when space is short. */
  readonly isLong?: boolean
}

export function table<Row>(
  rows: readonly Row[],
  { keyOf, none }: { readonly keyOf: (row: Row) => unknown; readonly none: ComponentChildren },
  columns: readonly Column<Row>[],
): ComponentChildren {
  if (rows.length === 0) return h('p', { class: 'none' }, none)
  const classOf = ({ isNumber, isLong }: Column<Row>): string =>
    [isNumber === true ? 'number' : '', isLong === true ? 'long' : ''].join(' ').trim()
  const head = columns.map((column) => h('th', { class: classOf(column) }, column.title))
  const cell = (row: Row, column: Column<Row>): ComponentChildren =>
    h('td', { class: classOf(column), 'data-title': column.title }, column.cell(row))
  const body = rows.map((row) => {
    const cells = columns.map((column) => cell(row, column))
    return h('tr', { key: keyOf(row) }, cells)
  })
  const size = columns.length > 5 ? 'wide' : columns.length > 3 ? 'middling' : ''
  return h(
    'div',
    { class: `scroll ${size}` },
    h('table', null, h('thead', null, h('tr', null, head)), h('tbody', null, body)),
  )
}

/** Characters that a table cell shows before it is expanded. */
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

export function card(title: ComponentChildren, ...content: ComponentChildren[]): ComponentChildren {
  return h('section', { class: 'card' }, h('h2', null, title), ...content)
}

/** A definition list; entries without a value are omitted. */
export function details(
  list: readonly (readonly [name: string, value: ComponentChildren])[],
): ComponentChildren {
  const rows = list
    .filter(([, value]) => value !== undefined && value !== '')
    .map(([name, value]) => [h('dt', null, name), h('dd', null, value)])
  return h('dl', null, rows)
}

export function tile(
  href: string,
  name: string,
  value: ComponentChildren,
  tone = '',
): ComponentChildren {
  const content = [h('span', { class: 'name' }, name), h('strong', null, value)]
  return h('a', { key: name, href }, h('div', { class: `tile ${tone}` }, content))
}

export function errorAlert(error: ApiError | undefined): ComponentChildren {
  return error === undefined ? null : h('p', { class: 'trouble', role: 'alert' }, error.message)
}

export const loading = (): ComponentChildren => h('p', { class: 'none' }, 'Loading …')

// ---------------------------------------------------------------------------------------- actions

export interface ActionProps {
  readonly label: string
  /** The accessible name, if the label is a symbol. */
  readonly name?: string
  /** Resolves to the notice to show. */
  readonly act: () => Promise<string>
  /** The button stays disabled until this settles, so that no one acts on stale state. */
  readonly after?: () => void | Promise<void>
  /** The confirmation prompt, possibly computed. Without one, the action runs at once. */
  readonly question?: string | (() => Promise<string>)
  readonly isDangerous?: boolean
  readonly isQuiet?: boolean
}

/** A button that prevents double clicks, asks for confirmation, and reports the outcome. */
export function Action(props: ActionProps): ComponentChildren {
  const { label, name = label, question, isDangerous = false, isQuiet = false } = props
  const [isBusy, setBusy] = useState(false)
  const [asked, setAsked] = useState('')
  const fail = (error: unknown): void => notify((error as Error).message, true)
  const act = (): void => {
    setAsked('')
    setBusy(true)
    const ended = props.act().then((text) => notify(text), fail)
    void ended.then(() => props.after?.()).finally(() => setBusy(false))
  }
  const look = [isDangerous ? 'dangerous' : '', isQuiet ? 'quiet' : ''].join(' ').trim()
  const press = (): void => {
    if (question === undefined) act()
    else if (typeof question === 'string') setAsked(question)
    else question().then(setAsked, fail)
  }
  const named = name === label ? {} : { 'aria-label': name, title: name }
  const button = h('button', { class: look, disabled: isBusy, onClick: press, ...named }, label)
  if (asked === '') return button
  const close = (): void => setAsked('')
  const footer = h(
    'footer',
    null,
    h('button', { class: 'quiet', onClick: close }, 'Go back'),
    h('button', { class: isDangerous ? 'dangerous' : 'main', onClick: act }, name),
  )
  return h('span', null, button, h(Dialog, { title: name, close }, h('p', null, asked), footer))
}

/** A modal dialog; Escape closes it. */
export function Dialog(props: {
  readonly title: string
  readonly close: () => void
  readonly children?: ComponentChildren
}): ComponentChildren {
  const { title, close, children } = props
  const element = useRef<HTMLDialogElement>(null)
  useEffect(() => element.current?.showModal(), [])
  return h(
    'dialog',
    { ref: element, onClose: close, 'aria-label': title },
    h('h2', null, title),
    children,
  )
}
