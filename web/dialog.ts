// A modal dialog. The browser keeps the focus inside it and closes it on Escape.

import { type ComponentChildren, h } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'

const firstControl = ':is(input, select, textarea, footer > button):not([readonly], :disabled)'

export function Dialog(props: {
  readonly title: string
  readonly close: () => void
  readonly isWide?: boolean
  /** What is asked; a screen reader says it with the title. */
  readonly question?: string
  readonly children?: ComponentChildren
}): ComponentChildren {
  const { title, close, isWide = false, question, children } = props
  const element = useRef<HTMLDialogElement>(null)
  const questionId = useId()
  const [opener] = useState(document.activeElement)
  useLayoutEffect(() => {
    element.current?.showModal()
    // The browser would choose the first control, be it a fixed field or a button that copies.
    element.current?.querySelector<HTMLElement>(firstControl)?.focus({ preventScroll: true })
    // The browser gives the focus back only if the dialog is closed before it is removed.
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
