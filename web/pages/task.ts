// One task: what it is, what became of each attempt, what it waits for, and what one can do.

import { h } from 'preact'
import { useState } from 'preact/hooks'
import { get, newRequestId, path, post } from '../api.ts'
import {
  Action,
  card,
  exactly,
  facts,
  longText,
  pill,
  table,
  trouble,
  waiting,
  when,
} from '../controls.ts'
import type { Drawn } from '../drawn.ts'
import { Form } from '../form.ts'
import { durationMs, payload, span, word } from '../format.ts'
import { useLive } from '../live.ts'
import type { Message, Task } from '../messages.ts'
import { linkTo, type Route } from '../route.ts'
import type { PageProps } from '../session.ts'
import { skipText } from '../skip-text.ts'
import { targetText } from '../target-text.ts'
import { timeOf } from '../task-time.ts'

export function TaskPage({ route, session }: PageProps): Drawn {
  const { namespace, id } = route
  const at = path`/v1/namespaces/${namespace}/tasks/${id}`
  const { value, error, reload } = useLive(at, 2_000, async (signal) => {
    const [{ task }, { attempts = [] }, { explanations = [] }] = await Promise.all([
      get<'GetTaskResponse'>(at, {}, signal),
      get<'ListAttemptsResponse'>(`${at}/attempts`, { view: 'VIEW_FULL' }, signal),
      get<'ExplainTaskResponse'>(`${at}:explain`, {}, signal),
    ])
    return { task: task ?? {}, attempts, explanations }
  })
  if (value === undefined) return h('div', { class: 'page' }, trouble(error) ?? waiting())
  const { task, attempts, explanations } = value
  const mayChange = session.may('EDITOR', namespace)
  return h(
    'div',
    { class: 'page' },
    h(
      'header',
      null,
      h('h1', null, id, ' ', pill(word(task.state, 'TASK_STATE'))),
      mayChange ? h(Actions, { at, task, after: reload }) : null,
    ),
    trouble(error),
    h(
      'div',
      { class: 'columns' },
      card('What it is', whatItIs(task, route)),
      card('What happens', explained(explanations)),
    ),
    card('Attempts', attemptTable(attempts)),
    mayChange
      ? [
          card('Payload', text(payload(task.payload))),
          task.result === undefined ? null : card('Result', text(payload(task.result.data))),
        ]
      : h('p', { class: 'none' }, 'Payloads and results are shown to those who may change tasks.'),
  )
}

/** Without a bound of their own the age of the task ends them. */
function attemptsText({ attemptCount = 0, retryPolicy, redriveCount = 0 }: Task): string {
  const { maxAttempts = 0 } = retryPolicy ?? {}
  const isAnew = redriveCount > 0 && maxAttempts > 0
  if (isAnew) return `${attemptCount}, at most ${maxAttempts} since it was last tried again`
  return maxAttempts > 0 ? `${attemptCount} of ${maxAttempts}` : `${attemptCount}`
}

const text = (content: string): Drawn =>
  content === '' ? h('p', { class: 'none' }, 'It is empty.') : h('pre', null, content)

function whatItIs(task: Task, route: Route): Drawn {
  const { scheduleId, labels = {} } = task
  const schedule =
    scheduleId === undefined
      ? undefined
      : h('a', { href: linkTo(route, { page: 'schedules', id: scheduleId }) }, scheduleId)
  return facts([
    ['Target', targetText(task.target)],
    ['Queue', task.queue],
    ['Schedule', schedule],
    ['Due', exactly(task.scheduleTime)],
    ['Next attempt', task.nextAttemptTime === undefined ? undefined : when(task.nextAttemptTime)],
    ['Ended', task.endTime === undefined ? undefined : exactly(task.endTime)],
    ['Because', skipText(task.skipReason) || word(task.endReason, 'END_REASON')],
    ['Attempts', attemptsText(task)],
    ['Priority', task.priority],
    ['Made', exactly(task.createTime)],
    ['Labels', labelText(labels)],
    ['Shard', task.shard],
    ['Gone', task.expireTime === undefined ? undefined : when(task.expireTime)],
  ])
}

export function labelText(labels: Readonly<Record<string, string | undefined>>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ')
}

export function explained(explanations: readonly Message<'Explanation'>[]): Drawn {
  return h(
    'ol',
    { class: 'story' },
    explanations.map(({ code, message, time }, i) =>
      h('li', { key: `${code}${i}` }, message, ' ', time === undefined ? null : when(time)),
    ),
  )
}

function attemptTable(attempts: readonly Message<'Attempt'>[]): Drawn {
  const between = (from: string | undefined, to: string | undefined): string =>
    from === undefined || to === undefined ? '–' : span(Date.parse(to) - Date.parse(from))
  return table(
    attempts,
    [
      { title: '#', isNumber: true, cell: ({ attemptNumber }) => attemptNumber },
      { title: 'Sent', cell: ({ startTime, grantTime }) => exactly(startTime ?? grantTime) },
      {
        title: 'Late',
        isNumber: true,
        cell: ({ dueTime, startTime, grantTime }) => between(dueTime, startTime ?? grantTime),
      },
      {
        title: 'Took',
        isNumber: true,
        cell: (a) => between(a.startTime ?? a.grantTime, a.endTime),
      },
      { title: 'By', cell: ({ executor }) => executor },
      {
        title: 'Outcome',
        cell: ({ outcome }) => pill(word(outcome, 'ATTEMPT_OUTCOME') || 'running'),
      },
      {
        title: 'Answer',
        isLong: true,
        cell: answerOf,
      },
    ],
    { keyOf: ({ attemptNumber }) => String(attemptNumber), none: 'None has started yet.' },
  )
}

/** What is told of it, and what the receiver itself said. */
function answerOf({ error, result, retryAfter }: Message<'Attempt'>): Drawn {
  const wait = retryAfter === undefined ? '' : `; asked for ${span(durationMs(retryAfter))}`
  const status = error?.httpStatus ?? result?.httpStatus ?? ''
  const told = `${status} ${error?.message ?? ''}${wait}`.trim()
  const said = payload(result?.data)
  if (said === '') return [longText(told), result?.receipt]
  const cut = result?.truncated === true ? '\n… (the rest was not kept)' : ''
  return [told, h('pre', { class: 'answer' }, said, cut)]
}

const over = /COMPLETED|CANCELLED|EXPIRED|SKIPPED/

function Actions(props: {
  readonly at: string
  readonly task: Task
  readonly after: () => Promise<void>
}): Drawn {
  const { at, task, after } = props
  const [moves, setMoves] = useState(false)
  const state = task.state ?? ''
  const say = (verb: string, done: string) => async (): Promise<string> => {
    const answer = await post<'CancelTaskResponse'>(`${at}:${verb}`, { requestId: newRequestId() })
    const attempt = answer.inFlightAttempt?.attemptNumber
    return attempt === undefined ? done : `${done} Attempt ${attempt} was under way already.`
  }
  if (state.endsWith('FAILED')) {
    return h(Action, { label: 'Try again', after, act: say('retry', 'It is tried again.') })
  }
  if (over.test(state)) return null
  const isWaiting = /PENDING|RETRYING/.test(state)
  return h(
    'span',
    { class: 'actions' },
    isWaiting
      ? [
          h(Action, { label: 'Run now', after, act: say('run', 'It is due now.') }),
          h('button', { onClick: () => setMoves(true) }, 'Move'),
        ]
      : null,
    h(Action, {
      label: 'Cancel it',
      isDangerous: true,
      question: 'It will not run any more. This can not be taken back.',
      act: say('cancel', 'It is cancelled.'),
      after,
    }),
    moves
      ? h(Form, {
          title: 'Move the task',
          button: 'Move it',
          fields: [{ name: 'at', label: 'To', hint: '10s, 5m, 2h, or 2027-01-31 15:00' }],
          close: () => setMoves(false),
          send: async (values, requestId) => {
            const request = { ...timeOf(values['at'] ?? ''), requestId }
            await post<'RescheduleTaskResponse'>(`${at}:reschedule`, request)
            await after()
            return 'It has its new time.'
          },
        })
      : null,
  )
}
