// The actions on a task's page. An edit form works on the task as it was when the form opened, and
// saving fails if the task has changed since.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { ApiError, changeAfterDryRun, path, post, readWithBody, remove } from '#web/api/api'
import { plainMessage } from '#web/api/plain-message'
import { Action, type ActionProps, Menu } from '#web/controls/controls'
import { type Field, Form, type FormProps, type Values } from '#web/controls/form'
import { toBase64, formatEnum } from '#web/text/format'
import type { Task } from '#web/messages'
import { go } from '#web/browser/route'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import { cancelQuestion, hasFailedWaiting, hasRun, runQuestion, findActiveWait } from './family.ts'
import { useSuggestions } from './filter-bar.ts'
import { payloadText, buildCommandWithPayload } from '#web/controls/form-input'
import { dueField, dueOptions, parseDueTime } from '#web/controls/time-field'
import { buildPolicyChange, policyFields, readPolicyOptions } from './policy-fields.ts'
import { signalForm } from './signal-form.ts'
import { sentence } from './words.ts'
import { detectContentType } from './work-settings.ts'

interface ActionsProps extends PageProps {
  readonly task: Task
  /** The codes of the server's explanations of the task. */
  readonly codes: readonly string[]
  readonly usableSignal: string | undefined
  readonly after: () => Promise<void>
  readonly duplicate: () => void
}

/** The server refuses a harmful retry, and says why. It allows this one, so we have to ask. */
export const movedOnQuestion =
  'The job that called this one has moved on. A retry does work that it has given up.'

const hazardCodes =
  /^(?:LATE_SUCCESS|SUPERSEDED|(?:CALLER|MAY_HAVE)_COMPENSATED|CALL_CANCELLED|OUTCOME_FORGOTTEN)$/

async function describeRerun(task: Task): Promise<string> {
  const at = `${pathOf(task)}:rerun`
  const { warnings = [] } = await readWithBody<'RerunTaskResponse'>(at, { validateOnly: true })
  return [
    'A copy with a new id and idempotency key does the work again, and so do any jobs that it starts.',
    ...warnings.map(({ message }) => sentence(plainMessage(message))),
  ].join(' ')
}

const pathOf = ({ namespace = '', taskId = '' }: Task): string =>
  path`/v1/namespaces/${namespace}/tasks/${taskId}`

export function TaskActions(props: ActionsProps): ComponentChildren {
  const { route, session, task, after, duplicate, codes, usableSignal } = props
  const { namespace } = route
  const { queue: queues = [] } = useSuggestions(namespace)
  const [form, setForm] = useState<Omit<FormProps, 'close'>>()
  const state = formatEnum(task.state, 'TASK_STATE')
  const isWaiting = (state === 'pending' || state === 'retrying') && !hasRun(task)
  const isBehindOthers = findActiveWait(task) !== undefined || hasFailedWaiting(task)
  const opener = (label: string, onClick: () => void): ComponentChildren =>
    h('button', { key: label, type: 'button', onClick }, label)
  const action = (verb: string, label: string, done: string) => ({
    ...buildTaskAction(task, verb, done),
    key: label,
    label,
    after,
  })
  const mayRedrive = session.mayCall('QueueService/RedriveDeadLetter', namespace)
  const close = (): void => {
    setForm(undefined)
    void after()
  }
  const runNow = hasRun(task)
    ? action('run', 'Complete now', 'The task is completed.')
    : action(
        'run',
        task.snoozed && task.steps?.sleepingCount ? 'End the sleep' : 'Run now',
        'The task is due now.',
      )
  const isHarmful = codes.some((code) => hazardCodes.test(code))
  const question = !isHarmful && codes.includes('CALLER_MOVED_ON') ? movedOnQuestion : undefined
  const awaitsSignal = usableSignal !== undefined
  // Such a job would only replay its steps, and wait again.
  const isRunFutile = awaitsSignal && task.snoozed && !task.steps?.sleepingCount
  return [
    awaitsSignal && opener('Send signal', () => setForm(signalForm(task, usableSignal))),
    task.endReason === 'END_REASON_WAIT_TIMEOUT' &&
      h(Action, action('retry', 'Wait again', 'The task has a new deadline.')),
    state === 'failed' &&
      !isBehindOthers && [
        h(Action, {
          ...action('retry', 'Retry', 'Retrying the task.'),
          ...(question ? { question } : { isMain: !isHarmful }),
        }),
        mayRedrive && opener('Edit and retry', () => setForm(editForm(task, queues, question))),
      ],
    isBehindOthers
      ? h(Action, { ...runNow, question: runQuestion(task) })
      : isWaiting && !isRunFutile && h(Action, { ...runNow, isMain: true }),
    isWaiting && opener('Reschedule', () => setForm(rescheduleForm(task))),
    (isWaiting || state === 'ready') && opener('Edit', () => setForm(editForm(task, queues))),
    state === 'completed' &&
      task.awaited === undefined &&
      h(Action, {
        ...action('rerun', 'Run again', 'A copy is due now.'),
        question: () => describeRerun(task),
      }),
    opener('Duplicate', duplicate),
    h(
      Menu,
      { label: 'More' },
      (task.endTime === undefined || state === 'failed') &&
        h(Action, {
          ...action('cancel', 'Cancel task', 'Task cancelled.'),
          isDangerous: true,
          question: cancelQuestion(task),
        }),
      task.endTime !== undefined && deleteAction(props),
    ),
    form && h(Form, { ...form, close }),
  ]
}

export const isRepairRefused = (error: unknown): boolean =>
  error instanceof ApiError && error.reason === 'REPAIR_REFUSED'

/** Builds the action that calls a task's method `verb`, such as `retry`. */
export function buildTaskAction(
  task: Task,
  verb: string,
  done: string,
): Pick<ActionProps, 'act' | 'command' | 'override'> {
  return {
    command: schedctl(`task ${verb}`, [task.taskId ?? ''], { namespace: task.namespace }),
    override: { after: isRepairRefused, effect: 'Go ahead only if you accept that.' },
    async act(requestId, force) {
      const request = { requestId, force: force || undefined }
      const answer = await post<'CancelTaskResponse'>(`${pathOf(task)}:${verb}`, request)
      const state = formatEnum(answer.task?.state, 'TASK_STATE')
      if (verb === 'cancel' && state !== 'cancelled') return `The task had already ended: ${state}.`
      const attempt = answer.inFlightAttempt?.attemptNumber
      return attempt === undefined ? done : `${done} Attempt ${attempt} was already in flight.`
    },
  }
}

function deleteAction({ route, task }: ActionsProps): ComponentChildren {
  return h(Action, {
    key: 'Delete task',
    label: 'Delete task',
    isDangerous: true,
    question: 'The task, its attempts and its result are deleted. This cannot be undone.',
    command: schedctl('task delete', [route.id], { namespace: route.namespace }),
    act: async (requestId) => {
      await remove(pathOf(task), { requestId })
      go(route, { page: 'tasks' })
      return `Task ${route.id} deleted.`
    },
  })
}

function rescheduleForm(task: Task): Omit<FormProps, 'close'> {
  const { namespace, taskId = '' } = task
  const to: Field = { ...dueField, label: 'To', hint: 'tomorrow 09:00', isRequired: true }
  return {
    title: 'Reschedule task',
    button: 'Reschedule',
    fields: [to],
    command: ({ at }) => schedctl('task reschedule', [taskId], { namespace, ...dueOptions(at) }),
    send: async ({ at }, requestId) => {
      const request = { ...parseDueTime(at, to), requestId }
      const answer = await post<'RescheduleTaskResponse'>(`${pathOf(task)}:reschedule`, request)
      const attempt = answer.inFlightAttempt?.attemptNumber
      if (attempt === undefined) return 'Task rescheduled.'
      return `Task rescheduled, but attempt ${attempt} is in flight. Its success cancels the move.`
    },
  }
}

/**
 * Builds the form that edits a task. A failed task is retried with the changes, and a waiting task
 * is updated.
 */
function editForm(
  task: Task,
  queues: readonly string[],
  repeatWarning?: string,
): Omit<FormProps, 'close'> {
  const { namespace, taskId = '', target, queue = '' } = task
  const isFailed = task.state === 'TASK_STATE_FAILED'
  const text = payloadText(task.payload)
  const initial = { url: target?.webhook?.url ?? '', payload: text ?? '', queue, newKey: '' }
  const fields: Field[] = [
    {
      name: 'url',
      label: 'URL',
      api: 'webhook',
      isRequired: true,
      isFor: () => initial.url !== '',
    },
    { name: 'payload', label: 'Payload', isLong: true, isFor: () => text !== undefined },
    { name: 'queue', label: 'Queue', suggestions: queues, isRequired: true },
    { ...newKeyField, isFor: () => (task.attemptCount ?? 0) > 0 },
    forceField,
    ...(isFailed ? policyFields.map((one) => ({ ...one, section: 'Timeout and retries' })) : []),
  ]
  const changesOf = (values: Values): Changes =>
    Object.fromEntries(
      Object.entries(values).filter(([name, value]) => value !== (initial as Values)[name]),
    )
  return {
    title: isFailed ? 'Edit and retry' : 'Edit task',
    button: isFailed ? 'Retry' : 'Save',
    intro: isFailed
      ? (repeatWarning ?? 'The task keeps its id, and its retry limits start over.')
      : undefined,
    fields,
    initial,
    command(values) {
      const { url, payload, queue: to } = changesOf(values)
      const newKey = Boolean(values['newKey'])
      if (isFailed)
        return buildCommandWithPayload(payload, 'dlq redrive', [taskId], {
          namespace,
          url,
          toQueue: to,
          ...readPolicyOptions(values),
          ...readForce(values),
          newKey,
        })
      if (Object.keys(changesOf(values)).length === 0) return ''
      return buildCommandWithPayload(payload, 'task update', [taskId], {
        namespace,
        url,
        queue: to,
        newKey,
      })
    },
    send: (values, requestId) =>
      (isFailed ? redrive : update)(
        task,
        { ...changesOf(values), policy: buildPolicyChange(values), ...readForce(values) },
        requestId,
      ).catch(explainConflict),
  }
}

export const newKeyField: Field = {
  name: 'newKey',
  label: 'Renew the idempotency key',
  help: 'A receiver then does the work even if it has processed an earlier attempt.',
  type: 'checkbox',
}

export const forceField: Field = {
  name: 'force',
  label: 'Force the retry, although it may do harm',
  type: 'checkbox',
  offeredAfter: isRepairRefused,
}

interface Force {
  readonly force?: true
}

export const readForce = ({ force }: Values): Force => (force ? { force: true } : {})

export interface Changes extends Force {
  readonly newKey?: string | undefined
  readonly url?: string | undefined
  readonly host?: string | undefined
  readonly payload?: string | undefined
  readonly queue?: string | undefined
  readonly policy?: object | undefined
}

export function buildOverrides(changes: Changes): object | undefined {
  const { url, host, payload, queue, newKey, policy } = changes
  if ((url ?? host ?? payload ?? queue ?? newKey ?? policy) === undefined) return undefined
  return {
    ...(newKey && { newIdempotencyKey: true }),
    ...policy,
    ...(host !== undefined && { host: host.trim() }),
    ...(url !== undefined && { target: { webhook: { url: url.trim() } } }),
    ...(payload !== undefined && { payload: toBase64(payload), overridePayload: true }),
    ...(queue !== undefined && { queue: queue.trim() }),
  }
}

async function redrive(task: Task, changes: Changes, requestId: string): Promise<string> {
  const at = path`/v1/namespaces/${task.namespace ?? ''}/deadLetters/${task.taskId ?? ''}:redrive`
  await post(at, {
    overrides: buildOverrides(changes),
    force: changes.force,
    etag: task.etag,
    requestId,
  })
  return 'Retrying the task.'
}

async function update(task: Task, changes: Changes, requestId: string): Promise<string> {
  const { url, payload, queue } = changes
  // Detect the content type again only if it looks auto-detected. An explicit type, such as XML, is
  // kept.
  const isDetected = /^(?:application\/json|text\/plain; charset=utf-8)$/.test(
    task.contentType ?? '',
  )
  const fields = {
    ...(url !== undefined && { target: { webhook: { ...task.target?.webhook, url: url.trim() } } }),
    ...(payload !== undefined && { payload: toBase64(payload) }),
    ...(payload !== undefined && isDetected && { contentType: detectContentType(payload) }),
    ...(queue !== undefined && { queue: queue.trim() }),
  }
  const updateMask = Object.keys(fields).join()
  const renewal = changes.newKey ? { newIdempotencyKey: true } : undefined
  if (updateMask === '' && renewal === undefined) return 'Nothing was changed.'
  await changeAfterDryRun('PATCH', pathOf(task), {
    task: { ...fields, etag: task.etag },
    updateMask,
    requestId,
    ...renewal,
  })
  return 'Task saved.'
}

function explainConflict(error: unknown): never {
  if (!(error instanceof ApiError) || error.status !== 'ABORTED') throw error
  throw new Error(
    'The task has changed since you opened this form, so nothing was done. ' +
      'Press Escape to see it as it is now; what you typed is kept.',
  )
}
