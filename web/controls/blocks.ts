// Layout elements of the dashboard's pages: headers, cards, tiles, tabs, chips, and placeholders
// for empty, loading and failed content.

import { type ComponentChildren, h, isValidElement } from 'preact'
import type { ApiError } from '../api/api.ts'
import { copyButton } from '../elements/copy.ts'
import { shortCount } from '../text/format.ts'
import { icon } from '../elements/icons.ts'
import { isOffline, type Live } from '../api/live.ts'
import { type ListLink, trailBar } from '../elements/trail.ts'

interface Heading {
  readonly title: ComponentChildren
  /** One sentence below the title. */
  readonly lead?: ComponentChildren
  /** A link back to the list that contains this page's resource. */
  readonly back?: ListLink
  /** An id to offer for copying. */
  readonly copy?: string
}

export function page(
  heading: ComponentChildren | Heading,
  actions: ComponentChildren,
  ...content: ComponentChildren[]
): ComponentChildren {
  const { title, lead, back, copy } = normalizeHeading(heading) as Heading
  const header = h(
    'header',
    null,
    back && trailBar(back),
    h(
      'div',
      { class: 'heading' },
      h('div', { class: 'title' }, h('h1', null, title), copy && copyButton(copy, 'id')),
      lead && h('p', { class: 'lead' }, lead),
    ),
    h('div', { class: 'actions' }, actions),
  )
  return h('div', { class: 'page' }, header, ...content)
}

function normalizeHeading(heading: unknown): { readonly title: unknown } {
  const isObject = typeof heading === 'object' && heading !== null && !isValidElement(heading)
  return isObject && 'title' in heading ? heading : { title: heading }
}

/** Renders a placeholder page while a resource is loading, or an error page if loading failed. */
export function pendingPage(error: ApiError | undefined): ComponentChildren {
  if (error === undefined) return h('div', { class: 'page' }, loading())
  return page(
    error.status === 'NOT_FOUND' ? 'Not found' : 'Cannot be shown',
    null,
    errorAlert(error),
  )
}

interface CardHeading {
  readonly title: ComponentChildren
  readonly note?: ComponentChildren
  readonly actions?: ComponentChildren
  /** A colour that makes the card stand out: `good`, `warn` or `bad`. */
  readonly tone?: string
}

export function card(
  heading: ComponentChildren | CardHeading,
  ...content: ComponentChildren[]
): ComponentChildren {
  const { title, note, actions, tone = '' } = normalizeHeading(heading) as CardHeading
  const header = h(
    'header',
    null,
    h('h2', null, title),
    note && h('span', { class: 'note' }, note),
    actions && h('div', { class: 'actions' }, actions),
  )
  return h('section', { class: `card ${tone}` }, header, ...content)
}

export const sideBySide = (...cards: ComponentChildren[]): ComponentChildren =>
  h('div', { class: 'columns' }, ...cards)

/** Two stacks of cards: a wide one, and a narrow one that moves below it on small screens. */
export function mainAndAside(main: ComponentChildren, aside: ComponentChildren): ComponentChildren {
  const stack = (cards: ComponentChildren): ComponentChildren => h('div', { class: 'stack' }, cards)
  return h('div', { class: 'main-and-aside' }, stack(main), stack(aside))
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

export const tiles = (...all: ComponentChildren[]): ComponentChildren =>
  h('div', { class: 'tiles' }, ...all)

/** Renders a labelled number. `more` holds its colour and a note or sparkline to show below it. */
export function tile(
  href: string,
  name: string,
  value: ComponentChildren,
  ...more: readonly [tone?: string, note?: ComponentChildren]
): ComponentChildren {
  const [tone = '', note] = more
  return h(
    href === '' ? 'div' : 'a',
    { key: name, class: `tile ${tone}`, ...(href === '' ? {} : { href }) },
    h('span', { class: 'name' }, name),
    h('strong', null, value),
    note && h('span', { class: 'note' }, note),
  )
}

// --------------------------------------------------------------------------------------- choices

/** A row of filters above a list. */
export const toolbar = (...controls: ComponentChildren[]): ComponentChildren =>
  h('div', { class: 'toolbar' }, ...controls)

interface Choice {
  readonly label: string
  readonly count?: string | number | undefined
}

function choiceText({ label, count }: Choice): ComponentChildren {
  return [
    h('span', null, label),
    count !== undefined && [' ', h('span', { class: 'count' }, shortCount(count))],
  ]
}

/** Links to the views of one page. */
export function tabs(
  label: string,
  all: readonly (Choice & { readonly href: string; readonly isCurrent: boolean })[],
): ComponentChildren {
  const links = all.map((tab) =>
    h('a', { href: tab.href, 'aria-current': tab.isCurrent ? 'page' : undefined }, choiceText(tab)),
  )
  return h('nav', { class: 'tabs', 'aria-label': label }, links)
}

/** Renders a row of toggle buttons. Any number of them can be on at once. */
export function chips(
  label: string,
  all: readonly (Choice & { readonly value: string })[],
  chosen: readonly string[],
  onChange: (chosen: readonly string[]) => void,
): ComponentChildren {
  const buttons = all.map((chip) => {
    const { value } = chip
    const isOn = chosen.includes(value)
    const onClick = (): void =>
      onChange(isOn ? chosen.filter((each) => each !== value) : [...chosen, value])
    const isZero = Number(chip.count) === 0 && !isOn
    const look = {
      type: 'button',
      class: isZero ? 'chip zero' : 'chip',
      'aria-pressed': isOn,
    } as const
    return h('button', { key: value, ...look, onClick }, choiceText(chip))
  })
  return h('div', { class: 'chips', role: 'group', 'aria-label': label }, buttons)
}

// ---------------------------------------------------------------------------------------- states

/** Renders a highlighted message with optional action buttons. */
export function callout(
  tone: string,
  text: ComponentChildren,
  ...actions: ComponentChildren[]
): ComponentChildren {
  return h(
    'div',
    { class: `callout ${tone}` },
    icon(tone === 'good' ? 'check' : tone === 'bad' || tone === 'warn' ? 'alert' : 'info'),
    h('div', { class: 'message' }, text),
    h('div', { class: 'actions' }, ...actions),
  )
}

/** Renders the placeholder for an empty list, optionally with a way to create the first item. */
export function empty(
  title: string,
  text?: ComponentChildren,
  action?: ComponentChildren,
): ComponentChildren {
  return h('div', { class: 'empty' }, h('strong', null, title), text && h('p', null, text), action)
}

export function errorAlert(error: ApiError | undefined): ComponentChildren {
  if (error === undefined) return null
  const look = isOffline(error) ? 'trouble unreachable' : 'trouble'
  return h('p', { class: look, role: 'alert' }, error.message)
}

export const loading = (): ComponentChildren =>
  h('div', { class: 'loading' }, h('span', { class: 'unseen' }, 'Loading …'))

/**
 * Renders polled data. It shows a placeholder until the first response, and afterwards the latest
 * value, below the error if the last poll failed.
 */
export function loaded<T>(
  { value, error }: Pick<Live<T>, 'value' | 'error'>,
  render: (value: T) => ComponentChildren,
): ComponentChildren {
  if (value === undefined) return errorAlert(error) ?? loading()
  return [errorAlert(error), render(value)]
}
