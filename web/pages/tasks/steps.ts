// The timeline of a job's steps. A step can be expanded to show its result, its error and its log.

import { type ComponentChildren, h } from 'preact'
import { absoluteTime, codeBlock, details, resourceLink } from '#web/controls/controls'
import { formatEnum } from '#web/text/format'
import type { Message, Task } from '#web/messages'
import type { Route } from '#web/browser/route'
import { plural } from '#web/text/wording'
import { lineText } from './parts/attempt-log.ts'
import { renderSpan } from './parts/timeline.ts'
import { sentence } from './parts/words.ts'

type JobStep = Message<'JobStep'>

const tones: Readonly<Record<string, string>> = {
  completed: 'good',
  retrying: 'warn',
  failed: 'bad',
  running: 'busy',
  'timed out': 'bad',
  interrupted: 'warn',
}

export function stepTimeline(
  route: Route,
  task: Task,
  steps: readonly JobStep[],
): ComponentChildren {
  const lastMs = task.endTime ? Date.parse(task.endTime) : Date.now()
  const spans = steps.map((step) => {
    const fromMs = Date.parse(step.startTime ?? '')
    const untilMs = step.endTime ? Date.parse(step.endTime) : lastMs
    return { step, title: step.name ?? '', fromMs, untilMs }
  })
  const fromMs = Math.min(...spans.map((span) => span.fromMs))
  const totalMs = Math.max(1, ...spans.map((span) => span.untilMs - fromMs))
  const items = spans.map((span) => {
    const line = renderSpan(span, describeState(task, span.step), { fromMs, totalMs })
    // A job that has completed has got over whatever failure it had.
    const isOver = [span.step.state, task.state].some((state) => state?.endsWith('_COMPLETED'))
    const open = span === spans.at(-1) && !isOver
    const summary = h('summary', { class: 'step' }, line)
    return h(
      'li',
      { key: span.title },
      h('details', { open }, summary, renderStep(route, span.step)),
    )
  })
  return h('ol', { class: 'task-timeline' }, items)
}

function describeState(
  task: Task,
  { kind, state, attemptCount = 0 }: JobStep,
): readonly [text: string, tone: string] {
  const name = formatEnum(state, 'STEP_STATE')
  if (task.endTime && (name === 'waiting' || name === 'retrying')) return ['unfinished', '']
  if (name === 'waiting') return [kind === 'STEP_KIND_SLEEP' ? 'sleeping' : name, 'busy']
  return [
    attemptCount > 1 ? `${name}, ${plural(attemptCount, 'attempt')}` : name,
    tones[name] ?? '',
  ]
}

function renderStep(route: Route, step: JobStep): ComponentChildren {
  const { kind, state, taskId, result, sender, log = [] } = step
  const hasEndTime = kind === 'STEP_KIND_SLEEP' || (kind === 'STEP_KIND_SIGNAL' && !sender)
  return h(
    'div',
    { class: 'exchange' },
    h(
      'div',
      null,
      details([
        ['Kind', formatEnum(kind, 'STEP_KIND')],
        ['Until', hasEndTime ? absoluteTime(step.endTime) : undefined],
        ['Sent by', sender],
        ['Arrived', sender && absoluteTime(step.endTime)],
        ['Task', taskId && resourceLink(route, 'tasks', taskId)],
        ['Attempts', step.attemptCount],
        [
          /_(?:FAILED|RETRYING)$/.test(state ?? '') ? 'Error' : 'Earlier error',
          sentence(step.error),
        ],
        ['Type', step.errorType],
      ]),
    ),
    result && h('div', null, h('h3', null, 'Result'), codeBlock(result, 'Result')),
    log.length > 0 &&
      h(
        'div',
        { class: 'attempt-log' },
        h('h3', null, 'Log'),
        codeBlock(log.map(lineText).join('\n'), 'Log'),
      ),
  )
}
