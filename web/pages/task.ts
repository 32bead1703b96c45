// The page of one task: details, explanation, attempts and actions.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { get, newRequestId, path, post } from '../api.ts'
import {
  Action,
  card,
  details,
  errorAlert,
  exactly,
  longText,
  page,
  pendingPage,
  pill,
  resourceLink,
  sideBySide,
  table,
  when,
} from '../controls.ts'
import { Form } from '../form.ts'
import { durationMs, payload, skipText, span, targetText, word } from '../format.ts'
import { useLive } from '../live.ts'
import type { Message, Task } from '../messages.ts'
import type { Route } from '../route.ts'
import type { PageProps } from '../session.ts'
import { timeOf } from '../time-input.ts'

export function TaskPage({ route, session }: PageProps): ComponentChildren {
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
  if (value === undefined) return pendingPage(error)
  const { task, attempts, explanations } = value
  const mayChange = session.may('EDITOR', namespace)
  return page(
    [id, ' ', pill(word(task.state, 'TASK_STATE'))],
    mayChange ? h(Actions, { at, task, after: reload }) : null,
    errorAlert(error),
    sideBySide(card('Details', detailsOf(task, route)), card('Status', explained(explanations))),
    card('Attempts', attemptTable(attempts)),
    mayChange
      ? [
          card('Payload', text(payload(task.payload))),
          task.result === undefined ? null : card('Result', text(payload(task.result.data))),
        ]
      : h('p', { class: 'none' }, 'Viewing payloads and results requires the editor role.'),
  )
}

/** Without a maximum, only the task's age limits its attempts. */
function attemptsText({ attemptCount = 0, retryPolicy, redriveCount = 0 }: Task): string {
  const { maxAttempts = 0 } = retryPolicy ?? {}
  const isRedriven = redriveCount > 0 && maxAttempts > 0
  if (isRedriven) return `${attemptCount}, at most ${maxAttempts} since the last manual retry`
  return maxAttempts > 0 ? `${attemptCount} of ${maxAttempts}` : `${attemptCount}`
}

const text = (content: string): ComponentChildren =>
  content === '' ? h('p', { class: 'none' }, 'Empty.') : h('pre', null, content)

function detailsOf(task: Task, route: Route): ComponentChildren {
  const { scheduleId, labels = {} } = task
  return details([
    ['Target', targetText(task.target)],
    ['Queue', task.queue],
    ['Schedule', scheduleId && resourceLink(route, 'schedules', scheduleId)],
    ['Due', exactly(task.scheduleTime)],
    ['Next attempt', task.nextAttemptTime === undefined ? undefined : when(task.nextAttemptTime)],
    ['Ended', task.endTime === undefined ? undefined : exactly(task.endTime)],
    ['Reason', skipText(task.skipReason) || word(task.endReason, 'END_REASON')],
    ['Attempts', attemptsText(task)],
    ['Priority', task.priority],
    ['Created', exactly(task.createTime)],
    ['Labels', labelText(labels)],
    ['Shard', task.shard],
    ['Deleted after', task.expireTime === undefined ? undefined : when(task.expireTime)],
  ])
}

export function labelText(labels: Readonly<Record<string, string | undefined>>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ')
}

export function explained(explanations: readonly Message<'Explanation'>[]): ComponentChildren {
  return h(
    'ol',
    { class: 'story' },
    explanations.map(({ code, message, time }, i) =>
      h('li', { key: `${code}${i}` }, message, ' ', time === undefined ? null : when(time)),
    ),
  )
}

function attemptTable(attempts: readonly Message<'Attempt'>[]): ComponentChildren {
  const between = (from: string | undefined, to: string | undefined): string =>
    from === undefined || to === undefined ? '–' : span(Date.parse(to) - Date.parse(from))
  return table(attempts, { keyOf: (row) => row.attemptNumber, none: 'No attempts yet.' }, [
    { title: '#', isNumber: true, cell: ({ attemptNumber }) => attemptNumber },
    { title: 'Sent', cell: ({ startTime, grantTime }) => exactly(startTime ?? grantTime) },
    {
      title: 'Delay',
      isNumber: true,
      cell: ({ dueTime, startTime, grantTime }) => between(dueTime, startTime ?? grantTime),
    },
    { title: 'Took', isNumber: true, cell: (a) => between(a.startTime ?? a.grantTime, a.endTime) },
    { title: 'By', cell: ({ executor }) => executor },
    {
      title: 'Outcome',
      cell: ({ outcome }) => pill(word(outcome, 'ATTEMPT_OUTCOME') || 'running'),
    },
    { title: 'Response', isLong: true, cell: answerOf },
  ])
}

/** The status and error of an attempt, and the receiver's response body. */
function answerOf({ error, result, retryAfter }: Message<'Attempt'>): ComponentChildren {
  const wait = retryAfter === undefined ? '' : `; retry after ${span(durationMs(retryAfter))}`
  const status = error?.httpStatus ?? result?.httpStatus ?? ''
  const summary = `${status} ${error?.message ?? ''}${wait}`.trim()
  const body = payload(result?.data)
  if (body === '') return [longText(summary), result?.receipt]
  const cut = result?.truncated === true ? '\n… (truncated)' : ''
  return [summary, h('pre', { class: 'answer' }, body, cut)]
}

const over = /COMPLETED|CANCELLED|EXPIRED|SKIPPED/

function Actions(props: {
  readonly at: string
  readonly task: Task
  readonly after: () => Promise<void>
}): ComponentChildren {
  const { at, task, after } = props
  const [moves, setMoves] = useState(false)
  const state = task.state ?? ''
  const action = (verb: string, done: string) => async (): Promise<string> => {
    const answer = await post<'CancelTaskResponse'>(`${at}:${verb}`, { requestId: newRequestId() })
    const attempt = answer.inFlightAttempt?.attemptNumber
    return attempt === undefined ? done : `${done} Attempt ${attempt} was already in flight.`
  }
  if (state.endsWith('FAILED')) {
    return h(Action, { label: 'Retry', after, act: action('retry', 'Retrying the task.') })
  }
  if (over.test(state)) return null
  const isWaiting = /PENDING|RETRYING/.test(state)
  return h(
    'span',
    { class: 'actions' },
    isWaiting
      ? [
          h(Action, { label: 'Run now', after, act: action('run', 'The task is due now.') }),
          h('button', { onClick: () => setMoves(true) }, 'Reschedule'),
        ]
      : null,
    h(Action, {
      label: 'Cancel task',
      isDangerous: true,
      question: 'The task will not run again. This cannot be undone.',
      act: action('cancel', 'Task cancelled.'),
      after,
    }),
    moves
      ? h(Form, {
          title: 'Reschedule task',
          button: 'Reschedule',
          fields: [{ name: 'at', label: 'To', hint: '10s, 5m, 2h, or 2027-01-31 15:00' }],
          close: () => setMoves(false),
          send: async (values, requestId) => {
            const request = { ...timeOf(values['at'] ?? ''), requestId }
            await post<'RescheduleTaskResponse'>(`${at}:reschedule`, request)
            await after()
            return 'Task rescheduled.'
          },
        })
      : null,
  )
}
