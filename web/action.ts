// Buttons that change something, and a menu for those that are seldom needed.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { failureText } from './api.ts'
import { commandLine } from './copy.ts'
import { Dialog } from './dialog.ts'
import { icon } from './icons.ts'
import { useEvent } from './live.ts'
import { noticeEvents, notify } from './notices.ts'

export interface ButtonLook {
  readonly label: string
  /** The accessible name, if the label is a symbol or the same in every row. */
  readonly name?: string
  /** The one action that the page is for. */
  readonly isMain?: boolean
  readonly isDangerous?: boolean
  readonly isQuiet?: boolean
}

export function buttonLook(look: ButtonLook): object {
  const { label, name = label, isMain = false, isDangerous = false, isQuiet = false } = look
  const classes = [isMain && 'main', isDangerous && 'dangerous', isQuiet && 'quiet']
  const named = name === label ? {} : { 'aria-label': name, title: name }
  return { type: 'button', class: classes.filter(Boolean).join(' '), ...named }
}

export interface ActionProps extends ButtonLook {
  /** Resolves to the notice to show. */
  readonly act: () => Promise<string>
  /** The button stays disabled until this settles, so that no one acts on stale state. */
  readonly after?: () => void | Promise<void>
  /** The confirmation prompt, possibly computed. Without one, the action runs at once. */
  readonly question?: string | (() => Promise<string>)
  /** The same for a terminal; shown with the question, or else with the notice. */
  readonly command: string
}

/** A button that prevents double clicks, asks for confirmation, and reports the outcome. */
export function Action(props: ActionProps): ComponentChildren {
  const { label, name = label, question, command, isDangerous = false } = props
  const [isBusy, setBusy] = useState(false)
  const [asked, setAsked] = useState('')
  const fail = (error: unknown): void => notify(`${name}: ${failureText(error)}`, true)
  const act = (): void => {
    setAsked('')
    setBusy(true)
    const unseen = question === undefined ? command : undefined
    const ended = props.act().then((text) => notify(text, false, unseen), fail)
    void ended.then(() => props.after?.()).finally(() => setBusy(false))
  }
  const press = (): void => {
    if (isBusy) return
    if (question === undefined) act()
    else if (typeof question === 'string') setAsked(question)
    else question().then(setAsked, fail)
  }
  const close = (): void => setAsked('')
  const footer = h(
    'footer',
    null,
    h('button', { type: 'button', onClick: close }, 'Go back'),
    h(
      'button',
      { type: 'button', class: isDangerous ? 'main dangerous' : 'main', onClick: act },
      name,
    ),
  )
  return [
    // Not `disabled`, which would drop the keyboard's focus.
    h('button', { ...buttonLook(props), 'aria-disabled': isBusy, onClick: press }, label),
    asked && h(Dialog, { title: name, close, question: asked }, commandLine(command), footer),
  ]
}

/** Shows its children, which are buttons and links, below a button. */
export function Menu(props: {
  readonly label: string
  readonly children?: ComponentChildren
}): ComponentChildren {
  const element = useRef<HTMLDetailsElement>(null)
  const closeUnlessUsed = (event?: Event): void => {
    const menu = element.current
    // The dialog of an action lives inside the menu, and would be hidden with it.
    if (menu?.open !== true || menu.querySelector('dialog') !== null) return
    if (event instanceof KeyboardEvent && event.key !== 'Escape') return
    if (event?.type === 'click' && event.composedPath().includes(menu)) return
    if (menu.contains(document.activeElement)) menu.querySelector('summary')?.focus()
    menu.open = false
  }
  useEvent(document, 'click', closeUnlessUsed)
  useEvent(document, 'keydown', closeUnlessUsed)
  // Every action ends with a notice.
  const [endedCount, setEndedCount] = useState(0)
  useEvent(noticeEvents, 'shown', () => setEndedCount(endedCount + 1))
  useEffect(() => closeUnlessUsed(), [endedCount])
  return h(
    'details',
    { ref: element, class: 'menu', onToggle: () => keepInWindow(element.current) },
    h('summary', { class: 'button' }, props.label, icon('down')),
    h('div', null, props.children),
  )
}

/** A menu opens to the left, unless the window ends there. */
function keepInWindow(menu: HTMLDetailsElement | null): void {
  const list = menu?.querySelector('div')
  if (menu?.open !== true || !list) return
  list.style.right = `${Math.min(0, menu.getBoundingClientRect().right - list.offsetWidth - 8)}px`
}
