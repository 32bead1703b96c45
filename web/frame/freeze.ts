// Freezing a page keeps its rows from moving while someone reads them. The top bar and the banners
// stay current, and the page thaws as soon as the user goes elsewhere or changes something.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { callout } from '../controls/controls.ts'
import { useEvent } from '../api/live.ts'
import { noticeEvents } from '../elements/notices.ts'
import type { Route } from '../browser/route.ts'
import { clockTime } from '../text/zone.ts'

export interface Freeze {
  readonly isFrozen: boolean
  readonly button: ComponentChildren
  readonly banner: ComponentChildren
}

export function useFreeze(route: Route): Freeze {
  const [frozen, setFrozen] = useState<{ readonly route: Route; readonly atMs: number }>()
  const isFrozen = frozen?.route === route
  const thaw = (): void => setFrozen(undefined)
  // Unfreeze when an action finishes. Every action shows a notice at that point.
  useEvent(noticeEvents, 'shown', thaw)
  const onClick = isFrozen ? thaw : () => setFrozen({ route, atMs: Date.now() })
  const title = 'Stop this page from updating'
  const since = isFrozen && clockTime(frozen.atMs, { hasSeconds: true })
  return {
    isFrozen,
    button: h(
      'button',
      { class: 'freezes', title, 'aria-pressed': isFrozen, onClick },
      'Freeze page',
    ),
    banner:
      since &&
      callout(
        'busy',
        `This page is frozen as it was at ${since}. Tasks keep running.`,
        h('button', { onClick: thaw }, 'Update again'),
      ),
  }
}
