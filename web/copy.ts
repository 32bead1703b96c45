// Text to take elsewhere: copy buttons, blocks of code, and schedctl commands.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { icon } from './icons.ts'
import { shownCommand } from './secret-headers.ts'

/** `what` completes the button's name: "Copy id". */
export function copyButton(text: string, what: string): ComponentChildren {
  return h(CopyButton, { text, what })
}

const confirmedMs = 2_000

function CopyButton(props: { readonly text: string; readonly what: string }): ComponentChildren {
  const [isCopied, setCopied] = useState(false)
  useEffect(() => {
    if (!isCopied) return
    const timer = setTimeout(() => setCopied(false), confirmedMs)
    return () => clearTimeout(timer)
  }, [isCopied])
  const name = isCopied ? 'Copied' : `Copy ${props.what}`
  const onClick = (): void => setCopied(copy(props.text))
  return h(
    'button',
    { type: 'button', class: 'symbol', 'aria-label': name, title: name, onClick },
    icon(isCopied ? 'check' : 'copy'),
  )
}

/** Not navigator.clipboard: browsers have that only where the page came over TLS. */
function copy(text: string): boolean {
  const fill = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text)
    event.preventDefault()
  }
  document.addEventListener('copy', fill)
  const isCopied = document.execCommand('copy')
  document.removeEventListener('copy', fill)
  return isCopied
}

/** A payload or a response. It may scroll, so the keyboard can reach it. */
export function codeBlock(text: string, label: string, copied = text): ComponentChildren {
  return h(
    'div',
    { class: 'code' },
    h('pre', { tabIndex: 0, role: 'group', 'aria-label': label }, text),
    copyButton(copied, label.toLowerCase()),
  )
}

/** The same action for a terminal; schedctl.ts builds the text. Its copy has the secrets too. */
export function commandLine(command: string | undefined): ComponentChildren {
  if (command === undefined || command === '') return null
  const words = shownCommand(command)
    .split(/(\s+)/)
    .map((word) => (word.startsWith('-') ? h('span', null, word) : word))
  return h(
    'div',
    { class: 'command', role: 'group', 'aria-label': 'As a schedctl command' },
    h('code', null, words),
    copyButton(command, 'command'),
  )
}
