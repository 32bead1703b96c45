// Tracks which rows of a table are selected, and renders the bar with the actions for them.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { count } from '../text/format.ts'

export interface Selection {
  /** The keys of the selected rows, in row order. Rows that have left the list are not included. */
  readonly keys: readonly string[]
  readonly has: (key: string) => boolean
  readonly set: (keys: readonly string[], isSelected: boolean) => void
  readonly clear: () => void
}

/** Holds the selection of a table. `rowKeys` are the keys of the rows that it currently lists. */
export function useSelection(rowKeys: readonly string[]): Selection {
  const [ticked, setTicked] = useState<ReadonlySet<string>>(new Set())
  const set = (keys: readonly string[], isSelected: boolean): void =>
    setTicked((before) => {
      const changed = new Set(keys)
      return new Set(isSelected ? [...before, ...keys] : [...before].filter((k) => !changed.has(k)))
    })
  return {
    keys: rowKeys.filter((key) => ticked.has(key)),
    has: (key) => ticked.has(key),
    set,
    clear: () => setTicked(new Set()),
  }
}

/** Renders the bar that floats at the bottom of the window while rows are selected. */
export function selectionBar(
  { keys, clear }: Selection,
  ...actions: ComponentChildren[]
): ComponentChildren {
  if (keys.length === 0) return null
  return h(
    'div',
    { class: 'selection', role: 'group', 'aria-label': 'Selection' },
    h('strong', { role: 'status' }, `${count(keys.length)} selected`),
    h('kbd', { title: 'This key leads here', 'aria-hidden': true }, 'a'),
    ...actions,
    h('button', { class: 'quiet', onClick: clear }, 'Clear'),
  )
}
