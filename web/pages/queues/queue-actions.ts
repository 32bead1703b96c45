// The buttons that pause, drain, purge and delete a queue.

import { type ComponentChildren, h } from 'preact'
import { invoke, post, remove } from '#web/api/api'
import { Action } from '#web/controls/controls'
import { type Field, FormButton, type FormProps, type Values } from '#web/controls/form'
import { inputNowMs } from '#web/text/input-clock'
import { buildResourceCommand, pathOf } from '#web/resources/kind'
import { go, type Route } from '#web/browser/route'
import type { CommandOptions } from '#web/text/schedctl'
import { sendPause } from '#web/api/second-pause'
import { BulkButton } from '../operations/bulk-all.ts'
import { cancel } from '../operations/bulk-kinds.ts'
import { type Queue, queueKind } from './queue-kind.ts'

const reason: Field = { name: 'reason', label: 'Reason', help: 'Shown to everybody who looks.' }
const pausesMinutes: Readonly<Record<string, number>> = {
  '15m': 15,
  '1h': 60,
  '8h': 480,
  '1d': 1_440,
}

export interface Pausable {
  /** The name to use in messages, such as `queue mail`. */
  readonly name: string
  /**
   * The API path to which `:pause` or `:resume` is appended. `request` holds any extra request
   * fields.
   */
  readonly at: string
  readonly request?: object
  readonly isPaused: boolean
  readonly isQuiet?: boolean
  readonly command: (verb: string, options?: CommandOptions) => string
}

/** Renders the Pause or Resume button of a queue or of a concurrency key. */
export function pauseButton(of: Pausable): ComponentChildren {
  const { name, at, request, isQuiet = false } = of
  if (of.isPaused) {
    const act = invoke(`${at}:resume`, `Resumed ${name}.`, request)
    const look = { label: 'Resume', name: `Resume ${name}`, isQuiet, isMain: !isQuiet }
    return h(Action, { ...look, act, command: of.command('resume') })
  }
  const choices = [
    ...[['', 'when somebody resumes it'] as const, ['15m', 'after 15 minutes'] as const],
    ...[['1h', 'after 1 hour'] as const, ['8h', 'after 8 hours'] as const],
    ['1d', 'after 1 day'] as const,
  ]
  const form: Omit<FormProps, 'close'> = {
    title: `Pause ${name}`,
    button: 'Pause',
    intro: 'No task starts. New tasks are accepted and wait, and running attempts finish.',
    fields: [reason, { name: 'for', label: 'Ends', api: 'until', choices }],
    command: (values) => of.command('pause', values),
    async send(values, requestId) {
      const minutes = pausesMinutes[values['for'] ?? '']
      const until = minutes && new Date(inputNowMs() + minutes * 60_000).toISOString()
      const pause = { ...request, reason: values['reason'], until, requestId }
      return await sendPause(at, pause, `Paused ${name}.`)
    },
  }
  return h(FormButton, { label: 'Pause', name: `Pause ${name}`, isQuiet, form })
}

export function pauseQueueButton(queue: Queue): ComponentChildren {
  return pauseButton({
    name: `queue ${queue.queueId}`,
    at: pathOf(queueKind, queue),
    isPaused: queue.state === 'QUEUE_STATE_PAUSED',
    command: (verb, options) => buildResourceCommand(queueKind, queue, verb, options),
  })
}

export function undrainButton(queue: Queue): ComponentChildren {
  const act = invoke(`${pathOf(queueKind, queue)}:undrain`, `${queue.queueId} accepts tasks again.`)
  const command = buildResourceCommand(queueKind, queue, 'undrain')
  return h(Action, { label: 'Accept tasks again', act, command })
}

export function drainButton(queue: Queue): ComponentChildren {
  const send = async (values: Values, requestId: string): Promise<string> => {
    const at = `${pathOf(queueKind, queue)}:drain`
    const { scheduleIds = [] } = await post<'DrainQueueResponse'>(at, { ...values, requestId })
    const still = ` These schedules still add their runs: ${scheduleIds.join(', ')}.`
    return `${queue.queueId} refuses new tasks.${scheduleIds.length > 0 ? still : ''}`
  }
  const form = {
    title: `Drain queue ${queue.queueId}`,
    button: 'Drain',
    fields: [reason],
    send,
    intro: 'New tasks are refused. The tasks in the queue still run, until it is empty.',
    command: (values: Values) => buildResourceCommand(queueKind, queue, 'drain', values),
  }
  return h(FormButton, { label: 'Drain', form })
}

/**
 * Renders the button that cancels a queue's backlog. It is a bulk cancel, because PurgeQueue takes
 * no filter, and so could not spare the tasks that arrive after the user has seen the count.
 */
export function purgeButton({ queueId = '' }: Queue, route: Route): ComponentChildren {
  const name = `Purge queue ${queueId}`
  return h(BulkButton, {
    label: 'Purge',
    name,
    wholeTitle: name,
    isDangerous: true,
    route,
    kind: cancel,
    filter: {
      queues: [queueId],
      states: ['TASK_STATE_PENDING', 'TASK_STATE_READY', 'TASK_STATE_RETRYING'],
    },
  })
}

export function deleteQueueButton(queue: Queue, route: Route): ComponentChildren {
  const { queueId = '' } = queue
  return h(Action, {
    label: 'Delete',
    name: `Delete queue ${queueId}`,
    isDangerous: true,
    question: `The limits and defaults of ${queueId} are lost. It is deleted only if it is empty.`,
    command: buildResourceCommand(queueKind, queue, 'delete'),
    override: {
      after: ({ overriddenBy }) => overriddenBy === 'force',
      effect: 'Deleting it anyway cancels all its tasks and dead letters.',
    },
    async act(requestId, force) {
      const query = { requestId, force: String(force) }
      const { operation } = await remove<'DeleteQueueResponse'>(pathOf(queueKind, queue), query)
      go(route, { page: 'queues' })
      return { operations: [operation], done: () => `Deleted queue ${queueId}.` }
    },
  })
}
