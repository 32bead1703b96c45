// Toast notifications that report the outcome of an action.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useState } from 'preact/hooks'

interface Notice {
  readonly id: number
  readonly text: string
  readonly isBad: boolean
}

const shownMs = 6_000
const shownMax = 4

let notices: readonly Notice[] = []
let nextId = 1
const watchers = new Set<() => void>()

export function notify(text: string, isBad = false): void {
  const id = nextId
  nextId += 1
  show([...notices, { id, text, isBad }].slice(-shownMax))
  // Errors stay until they are dismissed.
  if (!isBad) setTimeout(() => dismiss(id), shownMs)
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
    return () => void watchers.delete(watch)
  }, [])
  return h(
    'div',
    { class: 'notices', role: 'status' },
    notices.map(({ id, text, isBad }) =>
      h(
        'div',
        { key: id, class: isBad ? 'notice bad' : 'notice' },
        h('span', null, text),
        h('button', { class: 'quiet', 'aria-label': 'Dismiss', onClick: () => dismiss(id) }, '×'),
      ),
    ),
  )
}
