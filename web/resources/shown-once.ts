// The dialog that shows a new API key or signing secret, which the server returns only once.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { codeBlock, Dialog } from '../controls/controls.ts'

export interface ShownOnce {
  readonly title: string
  readonly advice: string
  readonly secret: string
}

/** Returns the dialog to render, and the function that opens it. */
export function useShownOnce(): readonly [ComponentChildren, (shown: ShownOnce) => void] {
  const [shown, show] = useState<ShownOnce>()
  const close = (): void => show(undefined)
  const dialog =
    shown &&
    h(
      Dialog,
      { title: shown.title, close },
      h('p', null, shown.advice),
      codeBlock(shown.secret, 'Secret'),
      h('footer', null, h('button', { class: 'main', onClick: close }, 'Done')),
    )
  return [dialog, show]
}
