// Keyboard shortcuts for navigation, and the dialog that lists them. No shortcut changes anything
// in the cluster. They can be turned off, because speech input could trigger them by accident (WCAG
// 2.1.4).

import { type ComponentChildren, h } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { Dialog, icon } from '../controls/controls.ts'
import { useEvent } from '../api/live.ts'
import { setPreference, preference } from '../browser/preferences.ts'
import { go } from '../browser/route.ts'
import type { PageProps } from '../api/session.ts'
import { rowLink } from '../elements/table.ts'
import { listedPages } from './pages.ts'

/** For each page, the key that opens it when pressed after `g`. */
const pageKeys: Readonly<Record<string, string>> = {
  overview: 'o',
  jobs: 'j',
  tasks: 't',
  schedules: 's',
  forecast: 'n',
  queues: 'q',
  failures: 'f',
  receivers: 'r',
  workers: 'w',
  alerts: 'a',
  events: 'e',
  cluster: 'c',
}

const find = (selector: string) => document.querySelector<HTMLElement>(selector)

const shortcuts: Readonly<Record<string, readonly [what: string, act: () => void]>> = {
  '/': ['Filter the list, or search', focusFilter],
  j: ['Next row, also from its page', () => moveToAdjacentRow(1)],
  k: ['Previous row', () => moveToAdjacentRow(-1)],
  x: ['Select the row', () => find('tr:focus-within > .tick > input')?.click()],
  a: ['Go to the actions for the selected rows', () => find('.selection button')?.focus()],
  u: ['Back to the list', () => find('.trail > .back')?.click()],
  '.': ['Freeze the page, or let it update again', () => find('.top .freezes')?.click()],
}

function focusFilter(): void {
  const field = find('main input[type=search]')
  if (field?.checkVisibility() === true) field.focus()
  else find('.opens-search')?.click()
}

function moveToAdjacentRow(by: 1 | -1): void {
  if (find('.trail > .note') !== null)
    return find(`.trail > [rel=${by > 0 ? 'next' : 'prev'}]`)?.click()
  const links = [
    ...document.querySelectorAll<HTMLElement>(`main :is(${rowLink}, .failure-group h2 > a)`),
  ]
  const at = links.findIndex((link) => link.closest('tr, li')?.matches(':focus-within'))
  const inSight = (link: HTMLElement): boolean => link.getBoundingClientRect().top > 0
  const next = at < 0 ? links.find(inSight) : links[at + by]
  next?.focus()
}

/**
 * Returns true if the key press is not for us: the user is typing in a field, holds a modifier key,
 * or has a dialog open.
 */
function isTaken({ target, ctrlKey, metaKey, altKey }: KeyboardEvent): boolean {
  const isTyped =
    target instanceof Element && target.matches('textarea, select, input:not([type=checkbox])')
  return isTyped || ctrlKey || metaKey || altKey || find('dialog') !== null
}

export function Shortcuts(props: PageProps): ComponentChildren {
  const [isOpen, setOpen] = useState(false)
  const isOn = preference('shortcuts') !== 'off'
  const pages = listedPages(props).filter(({ page }) => page in pageKeys)
  const lastKey = useRef('')
  const actionOf = (key: string): (() => void) | undefined => {
    if (key === '?') return () => setOpen(true)
    if (lastKey.current !== 'g') return shortcuts[key]?.[1]
    const page = pages.find((entry) => pageKeys[entry.page] === key)?.page
    return page === undefined ? undefined : () => go(props.route, { page })
  }
  useEvent(document, 'keydown', (event?: Event) => {
    if (!(event instanceof KeyboardEvent)) return
    const isOurs = preference('shortcuts') !== 'off' && !isTaken(event)
    const act = isOurs ? actionOf(event.key) : undefined
    lastKey.current = isOurs ? event.key : ''
    if (act === undefined) return
    event.preventDefault()
    act()
  })
  const close = (): void => setOpen(false)
  const title = 'Keyboard shortcuts'
  const toggle = h('input', {
    type: 'checkbox',
    checked: isOn,
    onChange: () => setPreference('shortcuts', isOn ? 'off' : ''),
  })
  const lists = [
    keyList([
      ['Ctrl K', 'Search'],
      ...Object.entries(shortcuts).map(([key, [what]]) => [key, what] as const),
      ['?', 'This list'],
    ]),
    keyList(pages.map((entry) => [`g ${pageKeys[entry.page]}`, entry.title])),
  ]
  return [
    h(
      'button',
      { class: 'symbol opens-shortcuts', 'aria-label': title, title, onClick: () => setOpen(true) },
      icon('keyboard'),
    ),
    isOpen &&
      h(
        Dialog,
        { title, close },
        h('div', { class: 'shortcuts' }, lists),
        h(
          'footer',
          { role: 'none' },
          h('label', null, toggle, ' Use single keys'),
          h('button', { onClick: close }, 'Close'),
        ),
      ),
  ]
}

function keyList(entries: readonly (readonly [keys: string, what: string])[]): ComponentChildren {
  const rows = entries.map(([keys, what]) => [
    h(
      'dt',
      null,
      keys.split(' ').map((key) => [h('kbd', null, key), ' ']),
    ),
    h('dd', null, what),
  ])
  return h('dl', null, rows)
}
