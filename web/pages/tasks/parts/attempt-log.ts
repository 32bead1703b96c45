// Shows the progress and the log lines that a worker's handler has reported during an attempt.

import { type ComponentChildren, h } from 'preact'
import { codeBlock } from '#web/controls/controls'
import { formatEnum } from '#web/text/format'
import { meter } from '#web/elements/inline'
import type { Message } from '#web/messages'
import { clockTime } from '#web/text/zone'

type Attempt = Message<'Attempt'>
export type LogLine = Message<'LogLine'>

/** Formats progress like `12 of 50, reading orders`. Returns '' if none was reported. */
export function progressText({ progress = '', done = 0, total = 0 }: Attempt): string {
  const counts = Number(total) > 0 ? `${done} of ${total}` : Number(done) > 0 ? `${done}` : ''
  return [counts, progress].filter(Boolean).join(', ')
}

/** Renders one attempt's progress and log. `log` contains the lines of all the task's attempts. */
export function attemptLog(attempt: Attempt, log: readonly LogLine[]): ComponentChildren {
  const lines = log.filter(({ attemptNumber }) => attemptNumber === attempt.attemptNumber)
  const progress = progressText(attempt)
  const total = Number(attempt.total ?? 0)
  const dropped = (lines.at(-1)?.lineNumber ?? 0) - lines.length
  if (progress === '' && lines.length === 0) return null
  return h(
    'div',
    { class: 'attempt-log' },
    h('h3', null, 'Progress and log'),
    progress !== '' &&
      h(
        'p',
        null,
        total > 0 && [meter(Number(attempt.done ?? 0) / total, 1, 'Progress'), ' '],
        progress,
      ),
    dropped > 0 &&
      h('p', { class: 'note' }, `Only the last lines are kept: ${dropped} are missing.`),
    lines.length > 0 && codeBlock(lines.map(lineText).join('\n'), 'Log'),
  )
}

export function lineText({ time = '', level, message = '' }: LogLine): string {
  const at = clockTime(Date.parse(time), { hasSeconds: true })
  return `${at} ${formatEnum(level, 'LOG_LEVEL').padEnd(7)} ${message}`
}
