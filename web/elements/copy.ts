// Elements whose text can be copied to the clipboard: copy buttons, code blocks and schedctl
// commands.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { icon } from './icons.ts'
import { maskCommand } from '../text/secret-headers.ts'

/** Renders a button that copies `text`. `what` names the text in the label, as in "Copy id". */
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

/**
 * Copies text to the clipboard. It uses execCommand because navigator.clipboard is not available on
 * pages that are served without TLS.
 */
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

/**
 * Renders preformatted text, such as a payload. The block is focusable so that it can be scrolled
 * with the keyboard.
 */
export function codeBlock(text: string, label: string, copied = text): ComponentChildren {
  return h(
    'div',
    { class: 'code' },
    h('pre', { tabIndex: 0, role: 'group', 'aria-label': label }, text),
    copyButton(copied, label.toLowerCase()),
  )
}

/**
 * Renders a schedctl command with a copy button. Secrets are masked on screen, but are included in
 * the copied text.
 */
export function commandLine(command: string | undefined): ComponentChildren {
  if (command === undefined || command === '') return null
  const words = maskCommand(command)
    .split(/(\s+)/)
    .map((word) => (word.startsWith('-') ? h('span', null, word) : word))
  return h(
    'div',
    { class: 'command', role: 'group', 'aria-label': 'As a schedctl command' },
    h('code', null, words),
    copyButton(command, 'command'),
  )
}
