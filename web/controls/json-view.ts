// A button that shows a task or a schedule as the API returns it.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { codeBlock, commandLine, Dialog } from './controls.ts'
import { formatMaskedJson } from '../text/secret-headers.ts'

export function JsonButton(props: {
  /** The dialog's title, such as `Task order-1`. */
  readonly title: string
  readonly message: object
  readonly command: string
}): ComponentChildren {
  const { title, message, command } = props
  // Keep the message as it was when the dialog opened, so that polling does not move the text.
  const [shown, setShown] = useState<object>()
  const close = (): void => setShown(undefined)
  return [
    h('button', { type: 'button', onClick: () => setShown(message) }, 'JSON'),
    shown &&
      h(
        Dialog,
        { title, close, isWide: true },
        codeBlock(formatMaskedJson(shown), 'JSON', JSON.stringify(shown, null, 2)),
        commandLine(command),
        h('footer', null, h('button', { type: 'button', onClick: close }, 'Close')),
      ),
  ]
}
