// The dashboard's buttons that change something in the cluster, and a drop-down menu for rarely
// used actions.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { buildActionKey, type Outcome, runAction } from '../api/actions.ts'
import { ApiError, failureText } from '../api/api.ts'
import { commandLine } from '../elements/copy.ts'
import { Dialog } from '../elements/dialog.ts'
import { icon } from '../elements/icons.ts'
import { useEvent } from '../api/live.ts'
import { noticeEvents, notify } from '../elements/notices.ts'
import { useRefusalFallback } from './refusal.ts'

export interface ButtonLook {
  readonly label: string
  /** The accessible name, if the label is a symbol or the same in every row. */
  readonly name?: string
  /** Highlights the button as the page's primary action. */
  readonly isMain?: boolean
  readonly isDangerous?: boolean
  readonly isQuiet?: boolean
}

export function buildButtonAttributes(look: ButtonLook): object {
  const { label, name = label, isMain = false, isDangerous = false, isQuiet = false } = look
  const classes = [isMain && 'main', isDangerous && 'dangerous', isQuiet && 'quiet']
  const named = name === label ? {} : { 'aria-label': name, title: name }
  return { type: 'button', class: classes.filter(Boolean).join(' '), ...named }
}

export interface ActionProps extends ButtonLook {
  /** Performs the action. `force` is true only after the user has overridden a refusal. */
  readonly act: (requestId: string, force: boolean) => Promise<Outcome>
  /** The refusals that the user may override, and a sentence that says what that does. */
  readonly override?: { readonly after: (error: ApiError) => boolean; readonly effect: string }
  /**
   * Runs after the action, usually to reload the page's data. The button stays disabled until this
   * has finished, so that the user cannot act on stale state.
   */
  readonly after?: () => void | Promise<void>
  /** The confirmation prompt, possibly computed. Without one, the action runs at once. */
  readonly question?: string | (() => Promise<string>)
  /**
   * The equivalent schedctl command. It is shown in the confirmation dialog, or in the success
   * notice if there is no confirmation.
   */
  readonly command: string
}

/** A button that prevents double clicks, asks for confirmation, and reports the outcome. */
export function Action(props: ActionProps): ComponentChildren {
  const { label, name = label, question, override, isDangerous = false } = props
  const [isBusy, setBusy] = useState(false)
  const [asked, setAsked] = useState<{ readonly text: string; readonly force: boolean }>()
  const force = asked?.force === true
  const command = force ? `${props.command} --force` : props.command
  const ask = (text: string): void => setAsked({ text, force: false })
  const fallback = useRefusalFallback()
  const close = (): void => {
    fallback.drop()
    setAsked(undefined)
  }
  const fail = (error: unknown): void => {
    const notice = `${name}: ${failureText(error)}`
    if (force || !(error instanceof ApiError) || !override?.after(error))
      return notify(notice, true)
    fallback.hold(notice)
    setAsked({ text: `Refused: ${error.message}. ${override.effect}`, force: true })
  }
  const act = (): void => {
    close()
    setBusy(true)
    const ended = runAction({
      key: buildActionKey(name, command),
      name,
      command: asked ? undefined : command,
      act: (requestId) => props.act(requestId, force),
    }).catch(fail)
    void ended.then(() => props.after?.()).finally(() => setBusy(false))
  }
  const press = (): void => {
    if (isBusy) return
    if (question === undefined) act()
    else if (typeof question === 'string') ask(question)
    else question().then(ask, fail)
  }
  const footer = h(
    'footer',
    null,
    h('button', { type: 'button', onClick: close }, 'Go back'),
    h(
      'button',
      {
        type: 'button',
        class: isDangerous || force ? 'main dangerous' : 'main',
        // A refusal reopens the dialog at once, and the second half of a double click would force.
        onClick: ({ detail }: MouseEvent) => detail > 1 || act(),
      },
      force ? `${label} anyway` : name,
    ),
  )
  return [
    // A button with the `disabled` attribute would lose the keyboard focus, so use `aria-disabled`.
    h(
      'button',
      { ...buildButtonAttributes(props), 'aria-disabled': isBusy, onClick: press },
      label,
    ),
    asked && h(Dialog, { title: name, close, question: asked.text }, commandLine(command), footer),
  ]
}

/** A drop-down menu. Its children are the buttons and links to list. */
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
  // Close the menu when an action finishes. Every action shows a notice at that point.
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

/** A menu extends to the left of its button. This shifts it right if it would leave the window. */
function keepInWindow(menu: HTMLDetailsElement | null): void {
  const list = menu?.querySelector('div')
  if (menu?.open !== true || !list) return
  list.style.right = `${Math.min(0, menu.getBoundingClientRect().right - list.offsetWidth - 8)}px`
}
