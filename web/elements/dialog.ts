// A modal dialog. The browser keeps the focus inside it and closes it on Escape.

import { type ComponentChildren, h } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'

const firstControl = ':is(input, select, textarea, footer > button):not([readonly], :disabled)'

export function Dialog(props: {
  readonly title: string
  readonly close: () => void
  readonly isWide?: boolean
  /** The confirmation prompt. A screen reader announces it together with the title. */
  readonly question?: string
  readonly children?: ComponentChildren
}): ComponentChildren {
  const { title, close, isWide = false, question, children } = props
  const element = useRef<HTMLDialogElement>(null)
  const questionId = useId()
  const [opener] = useState(document.activeElement)
  useLayoutEffect(() => {
    // The dialog's menu may have been closed while its action was counting, and would hide it.
    element.current?.closest('details')?.setAttribute('open', '')
    element.current?.showModal()
    // By default the browser focuses the first control, even a read-only field or a copy button.
    element.current?.querySelector<HTMLElement>(firstControl)?.focus({ preventScroll: true })
    // Restore the focus ourselves. The browser does so only if a dialog is closed before it is
    // removed.
    return () => queueMicrotask(() => giveFocusBack(opener))
  }, [opener])
  return h(
    'dialog',
    {
      ref: element,
      class: isWide ? 'broad' : '',
      onClose: close,
      'aria-label': title,
      'aria-describedby': question && questionId,
    },
    h('h2', null, title),
    question && h('p', { id: questionId }, question),
    children,
  )
}

function giveFocusBack(opener: Element | null): void {
  if (document.activeElement !== document.body) return
  const isThere = opener instanceof HTMLElement && opener.isConnected
  const target = isThere ? opener : document.querySelector('main')
  target?.focus({ preventScroll: true })
}
