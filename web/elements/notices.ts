// Toast notifications that report the outcome of an action.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { commandLine } from './copy.ts'
import { icon } from './icons.ts'

interface Notice {
  readonly id: number
  readonly atMs: number
  readonly text: string
  readonly tone: 'good' | 'busy' | 'warn' | 'bad'
  /** The action as a schedctl command. */
  readonly command: string | undefined
}

const shownMs = 6_000
const freshMs = 2_000
const shownMax = 3

let notices: readonly Notice[] = []
let nextId = 1
const watchers = new Set<() => void>()

/** Fires `shown` for each new notice. */
export const noticeEvents = new EventTarget()

export function notify(text: string, isBad = false, command?: string): void {
  add({ text, tone: isBad ? 'bad' : 'good', command })
}

/** Says that an action has begun, without the colour and the icon of a success. */
export function notifyUnderWay(text: string): void {
  add({ text, tone: 'busy', command: undefined })
}

/** Shows the warnings of one response in one notice, so that none pushes out another. */
export function warn(texts: readonly string[]): void {
  const text = texts.join('\n')
  if (text === '' || notices.some((notice) => notice.text === text)) return
  add({ text, tone: 'warn', command: undefined })
}

function add(notice: Omit<Notice, 'id' | 'atMs'>): void {
  const id = nextId
  nextId += 1
  show([...notices, { ...notice, id, atMs: performance.now() }].slice(-shownMax))
  noticeEvents.dispatchEvent(new Event('shown'))
  // Errors and warnings stay until they are dismissed, or their page is left.
  if (notice.tone === 'good' || notice.tone === 'busy') expire(id)
}

/**
 * Dismisses errors and warnings when the user goes to another page. Very recent notices stay,
 * because they may be about the action that caused the navigation.
 */
function leavePage({ oldURL, newURL }: HashChangeEvent): void {
  if (oldURL.split('?')[0] === newURL.split('?')[0]) return
  for (const { id, tone, atMs } of notices) {
    if (tone !== 'good' && performance.now() - atMs > freshMs) dismiss(id)
  }
}

/**
 * Dismisses a notice after a delay. The delay repeats while any notice is hovered or has the focus.
 */
function expire(id: number): void {
  const isInUse = (): boolean =>
    document.querySelector('.notice:is(:hover, :focus-within)') !== null
  setTimeout(() => (isInUse() ? expire(id) : dismiss(id)), shownMs)
}

function dismiss(id: number): void {
  show(notices.filter((notice) => notice.id !== id))
}

function show(next: readonly Notice[]): void {
  notices = next
  for (const watch of watchers) watch()
}

export function Notices(): ComponentChildren {
  const [, redraw] = useState(0)
  useEffect(() => {
    const watch = (): void => redraw((times) => times + 1)
    watchers.add(watch)
    addEventListener('hashchange', leavePage)
    return () => {
      watchers.delete(watch)
      removeEventListener('hashchange', leavePage)
    }
  }, [])
  return h(
    'div',
    { class: 'notices', role: 'status', 'aria-atomic': false },
    notices.map(({ id, text, tone, command }) =>
      h(
        'div',
        { key: id, class: `notice ${tone}` },
        icon(tone === 'good' ? 'check' : tone === 'busy' ? 'operations' : 'alert'),
        h('div', null, h('span', null, text), commandLine(command)),
        h(
          'button',
          { class: 'symbol', 'aria-label': 'Dismiss', onClick: () => dismiss(id) },
          icon('close'),
        ),
      ),
    ),
  )
}
