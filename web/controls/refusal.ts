// Keeps a refusal visible when its dialog is lost. A dialog belongs to the button that opened it,
// and a background poll may remove that button with its row, before or after the refusal arrives.

import { useLayoutEffect, useRef } from 'preact/hooks'
import { buildActionKey } from '../api/actions.ts'
import { notify } from '../elements/notices.ts'

export interface RefusalFallback {
  /** Turns this text into a notice if the component has been removed, or as soon as it is. */
  readonly hold: (text: string) => void
  /** Drops the text, because the user has answered the refusal or closed its dialog. */
  readonly drop: () => void
}

export function useRefusalFallback(): RefusalFallback {
  const held = useRef<{ readonly text: string; readonly page: string }>(undefined)
  const isRemoved = useRef(false)
  useLayoutEffect(
    () => () => {
      isRemoved.current = true
      // A user who has left the page has closed the dialog on purpose.
      if (held.current?.page === buildActionKey()) notify(held.current.text, true)
    },
    [],
  )
  return {
    hold(text) {
      if (isRemoved.current) notify(text, true)
      else held.current = { text, page: buildActionKey() }
    },
    drop: () => void (held.current = undefined),
  }
}
