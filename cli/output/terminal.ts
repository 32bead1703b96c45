// Keeps other people's text from steering the user's terminal. Errors, labels, results and logs may
// hold escape sequences that clear the screen, set the window's title or hide a line. A guard on
// each output stream makes them harmless, so that no command has to remember to.
//   OUTPUT-2. Only schedctl's own escape sequences reach a terminal or stderr.
//   OUTPUT-3. The guard does not change data on a stdout that is a pipe or a file.
//
// Our colours and other people's text meet in one string long before it is written. To tell them
// apart, our sequences carry a random mark that the guard removes. The mark has the form of further
// parameters, so a marked sequence still has no width for `stripVTControlCharacters`.

import { randomInt } from 'node:crypto'
import { styleText } from 'node:util'

export type Style = Parameters<typeof styleText>[0]

const introducer = '\u001b['
const mark = Array.from({ length: 4 }, () => randomInt(1_000, 10_000)).join(';')
const marked = `${introducer}${mark};`

/** Returns to the start of the line and erases it, for a progress line on a terminal. */
export const eraseLine: string = `${marked}1G${marked}0K`

/** Styles text for stdout, if that shows colours. The text itself stays untrusted. */
export function paint(style: Style, text: string): string {
  const [open = '', close = ''] = styleText(style, '|', { stream: process.stdout }).split('|')
  return open.replaceAll(introducer, marked) + text + close.replaceAll(introducer, marked)
}

// oxlint-disable-next-line no-control-regex
const sequences = /\u001b\[[\d;]*[mGK]|\r\n|\p{Cc}/gu

/**
 * Replaces each control character with what `replace` returns for it. Our own sequences stay. Other
 * colour codes are dropped whole, because stack traces and logs are often full of them.
 */
export function replaceControls(text: string, replace: (control: string) => string): string {
  return text.replace(sequences, (found) => {
    if (found.startsWith(marked)) return found
    return found.startsWith(introducer) ? '' : replace(found.slice(-1))
  })
}

/**
 * Writes a control character as JSON does. JSON and YAML have such characters only in quoted
 * strings, so what is copied from the screen still has the same value.
 */
const showControl = (control: string): string =>
  '\n\t'.includes(control) ? control : `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`

interface Stream {
  readonly isTTY?: boolean
  write(chunk: string | Uint8Array, ...rest: never[]): boolean
}

const guarded = new WeakSet<Stream>()

/**
 * Guards everything that is written to the streams from now on. Stderr is guarded even if it is a
 * pipe, because it holds no data, and people read it later in a terminal or in a CI log.
 */
export function guardOutput(streams: { readonly stdout: Stream; readonly stderr: Stream }): void {
  for (const stream of [streams.stdout, streams.stderr]) {
    if (guarded.has(stream)) continue
    guarded.add(stream)
    const isExact = stream === streams.stdout && stream.isTTY !== true
    const write = stream.write.bind(stream)
    stream.write = (chunk, ...rest) => {
      if (isExact && typeof chunk !== 'string') return write(chunk, ...rest)
      const text = typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString()
      const safe = isExact ? text : replaceControls(text, showControl)
      return write(safe.replaceAll(marked, introducer), ...rest)
    }
  }
}
