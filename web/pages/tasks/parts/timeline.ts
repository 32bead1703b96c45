// The timeline on a task's page. It lists the waits, attempts and backoffs in order, each with a
// bar that shows its duration. An attempt can be expanded to show its request and response.

import { type ComponentChildren, h } from 'preact'
import { codeBlock, details, absoluteTime, pill } from '#web/controls/controls'
import { durationMs, payload, formatSpan, targetText, formatEnum } from '#web/text/format'
import type { Message, Task } from '#web/messages'
import { maskHeaders } from '#web/text/secret-headers'
import { clockTime, dateTime, formatDay } from '#web/text/zone'
import { pairLines } from '#web/controls/form-input'
import { plural } from '#web/text/wording'
import { attemptLog, type LogLine } from './attempt-log.ts'
import { hasRun, findActiveWait } from './family.ts'
import { chainedContentType, describeChainedInput } from './input-text.ts'
import { causeText, sentence } from './words.ts'

type Attempt = Message<'Attempt'>

interface Step {
  readonly title: string
  readonly fromMs: number
  readonly untilMs: number
  /** The step's attempt. It is absent if the step is a wait. */
  readonly attempt?: Attempt
  /**
   * Whether the step is still in progress. `untilMs` is then the current time or the planned end.
   */
  readonly isOpen?: boolean
}

const parseTimeMs = (time: string | undefined): number => Date.parse(time ?? '')
const startOf = (attempt: Attempt): number => parseTimeMs(attempt.startTime ?? attempt.grantTime)

/** `attempts` are newest first, as the API lists them. */
export function timeline(
  task: Task,
  attempts: readonly Attempt[],
  showsContents: boolean,
  log: readonly LogLine[],
): ComponentChildren {
  const steps = buildSteps(task, attempts.toReversed(), Date.now())
  const fromMs = Math.min(...steps.map((step) => step.fromMs))
  const totalMs = Math.max(1, ...steps.map((step) => step.untilMs - fromMs))
  // A snooze leaves no attempt on record, so the last one is a failure that the job has got over.
  const last = task.snoozed ? undefined : steps.findLast((step) => step.attempt !== undefined)
  const items = steps.map((step, at) => {
    const { attempt } = step
    const outcome = attempt ? describeOutcome(attempt) : (['', step.isOpen ? 'open' : ''] as const)
    const line = renderSpan(step, outcome, { fromMs, totalMs })
    if (attempt === undefined) return h('li', { key: at }, h('div', { class: 'step' }, line))
    return h(
      'li',
      { key: attempt.leaseToken },
      h(
        'details',
        { open: step === last },
        h('summary', { class: 'step' }, line),
        renderRequestAndResponse(task, attempt, showsContents, log),
      ),
    )
  })
  return h('ol', { class: 'task-timeline' }, items)
}

function buildSteps(task: Task, ended: readonly Attempt[], nowMs: number): Step[] {
  const { inFlightAttempt, nextAttemptTime, endTime } = task
  const steps: Step[] = []
  let atMs = parseTimeMs(task.createTime)
  let before: Attempt | undefined
  const wait = (untilMs: number, dueMs: number): void => {
    // A snooze leaves no attempt on record, so any wait of such a task may contain some.
    const name =
      task.snoozeCount && (before?.nextAttemptTime || !before)
        ? nameSnoozes(task)
        : waitName(before)
    // A delay of less than a second is not worth a line of its own.
    const splitMs = untilMs - dueMs < 1_000 ? untilMs : Math.max(atMs, dueMs)
    const isOpen = untilMs >= nowMs
    if (splitMs > atMs || steps.length === 0) {
      steps.push({ title: name, fromMs: atMs, untilMs: splitMs, isOpen: splitMs >= nowMs })
    }
    if (untilMs > splitMs)
      steps.push({ title: 'Ready, but held back', fromMs: splitMs, untilMs, isOpen })
  }
  const target = inFlightAttempt?.earlierTarget
  const running: Attempt[] = inFlightAttempt
    ? [{ ...inFlightAttempt, ...(target && { target }) }]
    : []
  for (const attempt of [...ended, ...running]) {
    const { attemptNumber = 1, endTime: attemptEnd } = attempt
    const fromMs = startOf(attempt)
    const dueTime = attempt.dueTime ?? (before ? before.nextAttemptTime : task.scheduleTime)
    const dropped = attemptNumber - (before?.attemptNumber ?? 0) - 1
    if (dropped <= 0) wait(fromMs, parseTimeMs(dueTime) || fromMs)
    else
      steps.push({
        title: `${plural(dropped, 'attempt')}, no longer kept`,
        fromMs: atMs,
        untilMs: fromMs,
      })
    atMs = parseTimeMs(attemptEnd) || nowMs
    steps.push({ title: `Attempt ${attemptNumber}`, fromMs, untilMs: atMs, attempt })
    before = attempt
  }
  // An expired task had already finished waiting for other tasks, so it did not end during that
  // wait.
  const hasEndedWaiting = task.awaited && !before && endTime && task.state !== 'TASK_STATE_EXPIRED'
  if (findActiveWait(task) || hasRun(task) || hasEndedWaiting) {
    const untilMs = parseTimeMs(endTime) || nowMs
    steps.push({ title: 'Waiting for other tasks', fromMs: atMs, untilMs, isOpen: !endTime })
  } else if (task.snoozed && task.steps?.sleepEndTime) {
    const untilMs = Math.max(nowMs, parseTimeMs(task.steps.sleepEndTime))
    wait(untilMs, parseTimeMs(task.steps.sleepEndTime))
  } else if (task.snoozed && (task.steps?.callingCount || task.steps?.signalCount)) {
    wait(nowMs, nowMs)
  } else if (nextAttemptTime !== undefined) {
    wait(Math.max(nowMs, parseTimeMs(nextAttemptTime)), parseTimeMs(nextAttemptTime))
  } else if (
    endTime !== undefined &&
    (before === undefined || parseTimeMs(endTime) - atMs >= 1_000)
  ) {
    wait(parseTimeMs(endTime), parseTimeMs(before?.nextAttemptTime ?? task.scheduleTime))
  }
  return steps
}

function nameSnoozes({ steps }: Task): string {
  return steps === undefined ? 'Waiting or snoozed' : 'Waiting or taking steps'
}

function waitName(before: Attempt | undefined): string {
  if (before === undefined) return 'Created, waiting'
  return before.nextAttemptTime === undefined ? 'Until the manual retry' : 'Backoff'
}

/** Renders one line of a timeline: its start, its title and outcome, its bar and its length. */
export function renderSpan(
  { title, fromMs, untilMs }: Pick<Step, 'title' | 'fromMs' | 'untilMs'>,
  [outcome, tone]: readonly [text: string, tone: string],
  scale: { readonly fromMs: number; readonly totalMs: number },
): ComponentChildren {
  const lengthMs = Math.max(0, untilMs - fromMs)
  const percent = (ms: number): string => `${(100 * ms) / scale.totalMs}%`
  const style = { '--from': percent(fromMs - scale.fromMs), width: percent(lengthMs) }
  const day = formatDay(fromMs) === formatDay(Date.now()) ? '' : `${formatDay(fromMs)} `
  const time = { dateTime: new Date(fromMs).toISOString(), title: dateTime(fromMs) }
  return [
    h('time', time, day, clockTime(fromMs, { hasSeconds: true })),
    h('span', { class: 'what' }, title, ' ', pill(outcome, tone)),
    h('span', { class: 'track' }, h('span', { class: `bar ${tone}`, style })),
    h('span', { class: 'length' }, formatSpan(lengthMs)),
  ]
}

function describeOutcome(attempt: Attempt): readonly [text: string, tone: string] {
  const { outcome, error, result, lateSuccessTime } = attempt
  const name = formatEnum(outcome, 'ATTEMPT_OUTCOME')
  if (name === '') return ['running', 'busy']
  if (name === 'succeeded') return [result?.httpStatus ? `HTTP ${result.httpStatus}` : name, 'good']
  if (lateSuccessTime !== undefined) return ['succeeded too late', 'warn']
  if (['cancelled', 'released', 'snoozed'].includes(name)) return [name, '']
  return [causeText(error?.kind, error?.httpStatus), name === 'throttled' ? 'warn' : 'bad']
}

function renderRequestAndResponse(
  task: Task,
  attempt: Attempt,
  showsContents: boolean,
  log: readonly LogLine[],
): ComponentChildren {
  const { error, result, retryAfter, executor } = attempt
  const body = payload(result?.data) + (result?.truncated === true ? '\n… (truncated)' : '')
  // The response of a worker's failure is its stack trace.
  const isStack =
    body !== '' && error !== undefined && (attempt.target ?? task.target)?.worker !== undefined
  const status = error?.httpStatus ?? result?.httpStatus
  const part = (title: string, ...content: ComponentChildren[]): ComponentChildren =>
    h('div', null, h('h3', null, title), content)
  return h(
    'div',
    { class: 'exchange' },
    part(
      'Request',
      details([
        ['Due', attempt.dueTime && absoluteTime(attempt.dueTime)],
        ['Sent', absoluteTime(attempt.startTime ?? attempt.grantTime)],
        ['Idempotency key', attempt.idempotencyKey],
        ['By', executor?.replace('/', ' ')],
      ]),
      renderSentRequest(task, attempt, showsContents),
    ),
    part(
      'Response',
      details([
        ['Status', status],
        ['Error', sentence(error?.message)],
        ['Type', error?.errorType ?? result?.contentType],
        ['Late success', attempt.lateSuccessTime && absoluteTime(attempt.lateSuccessTime)],
        ['Asked to wait', retryAfter && formatSpan(durationMs(retryAfter))],
      ]),
      body === '' || isStack ? null : codeBlock(body, 'Response body'),
      attempt.endTime === undefined && h('p', { class: 'none' }, 'None yet.'),
    ),
    isStack &&
      h('div', { class: 'stack-trace' }, h('h3', null, 'Stack'), codeBlock(body, 'Stack trace')),
    attemptLog(attempt, log),
  )
}

/** Shows the attempt's own target, and the task's payload only if the attempt carried it. */
function renderSentRequest(
  task: Task,
  attempt: Attempt,
  showsContents: boolean,
): ComponentChildren {
  const { target = task.target ?? {}, payloadReplaceTime } = attempt
  const isRetargeted = formatWithoutHeaders(target) !== formatWithoutHeaders(task.target)
  const note = (...text: ComponentChildren[]): ComponentChildren => h('p', { class: 'note' }, text)
  if (payloadReplaceTime === undefined && !isRetargeted) {
    const { headers } = task.target?.webhook ?? task.target?.queue ?? {}
    const mayDiffer = headers !== undefined && attempt.attemptNumber !== task.attemptCount
    return [
      renderRequest(task, showsContents),
      mayDiffer && note('The headers are those that the task has now.'),
    ]
  }
  return [
    renderRequest(payloadReplaceTime ? { target } : { ...task, target }, showsContents),
    isRetargeted && note('The task has another target now.'),
    payloadReplaceTime &&
      note(
        'It carried an earlier payload, which was replaced on ',
        absoluteTime(payloadReplaceTime),
        '.',
      ),
  ]
}

function formatWithoutHeaders(target: Task['target']): string {
  return JSON.stringify(target, (name, value: unknown) => (name === 'headers' ? undefined : value))
}

export function renderRequest(
  task: Pick<Task, 'target' | 'payload' | 'contentType'>,
  showsContents: boolean,
): ComponentChildren {
  const { webhook, queue } = task.target ?? {}
  const method = formatEnum(webhook?.method, 'HTTP_METHOD').toUpperCase() || 'POST'
  const headers = maskHeaders((webhook ?? queue)?.headers ?? {})
  const hasType = task.contentType !== undefined && task.contentType !== chainedContentType
  const type = hasType ? [`content-type: ${task.contentType}`] : []
  const head = [
    webhook === undefined ? targetText(task.target) : `${method} ${webhook.url}`,
    ...type,
    ...pairLines(headers, ': '),
  ]
  const body = describeChainedInput(task) ?? payload(task.payload)
  const text = [head.join('\n'), body].filter(Boolean).join('\n\n')
  return [
    codeBlock(text, 'Request'),
    !showsContents &&
      h('p', { class: 'note' }, 'Viewing payloads and results requires the editor role.'),
  ]
}
