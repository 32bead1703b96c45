// The buttons that pause, drain, purge and delete a queue.

import { type ComponentChildren, h } from 'preact'
import { useRef } from 'preact/hooks'
import { invoke, newRequestId, post, remove } from '#web/api/api'
import { Action } from '#web/controls/controls'
import { type Field, FormButton, type FormProps, type Values } from '#web/controls/form'
import { buildResourceCommand, pathOf } from '#web/resources/kind'
import { go, type Route } from '#web/browser/route'
import type { CommandOptions } from '#web/text/schedctl'
import { sendPause } from '#web/api/second-pause'
import { plural } from '#web/text/wording'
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
    const act = async (): Promise<string> => {
      await post(`${at}:resume`, { ...request, requestId: newRequestId() })
      return `Resumed ${name}.`
    }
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
      const until = minutes && new Date(Date.now() + minutes * 60_000).toISOString()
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

const tasks = (amount: number): string => plural(amount, 'task')

async function countWaitingTasks(queue: Queue): Promise<number> {
  const at = `${pathOf(queueKind, queue)}:purge`
  const { operation } = await post<'PurgeQueueResponse'>(at, { options: { dryRun: true } })
  return Number(operation?.totalCount ?? 0)
}

/**
 * A button that cancels a queue's waiting tasks. It counts them first, and cancels no more than the
 * number that the user confirmed.
 */
export function PurgeButton({ queue }: { readonly queue: Queue }): ComponentChildren {
  const agreed = useRef(0)
  const question = async (): Promise<string> => {
    agreed.current = await countWaitingTasks(queue)
    // Stop here, because the server would interpret `maxAffected: 0` as "no limit".
    if (agreed.current === 0) throw new Error(`No task waits in ${queue.queueId}.`)
    const waiting = `${tasks(agreed.current)} waiting in ${queue.queueId}`
    return `This cancels the ${waiting}, due or not. Undoing it needs "schedctl op undo".`
  }
  const act = async (): Promise<string> => {
    const options = { maxAffected: agreed.current, requestId: newRequestId() }
    await post(`${pathOf(queueKind, queue)}:purge`, { options })
    return `Cancelling ${tasks(agreed.current)}. Operations shows the progress.`
  }
  const command = buildResourceCommand(queueKind, queue, 'purge')
  const look = { label: 'Purge', name: `Purge queue ${queue.queueId}`, isDangerous: true }
  return h(Action, { ...look, question, act, command })
}

/**
 * Renders the Delete button. It does not force the deletion, so the server refuses while the queue
 * has unfinished tasks or dead letters.
 */
export function deleteQueueButton(queue: Queue, route: Route): ComponentChildren {
  const { queueId = '', stats } = queue
  const question = async (): Promise<string> => {
    const waiting = await countWaitingTasks(queue)
    if (waiting > 0)
      throw new Error(`${queueId} still has ${tasks(waiting)}. Drain or purge it first.`)
    const dead = Number(stats?.deadLetterCount ?? 0)
    if (dead > 0)
      throw new Error(`${queueId} still has ${plural(dead, 'dead letter')}. Retry or delete them.`)
    return `No task waits in ${queueId}. Its limits and defaults are lost.`
  }
  const act = async (): Promise<string> => {
    await remove(pathOf(queueKind, queue), { requestId: newRequestId() })
    go(route, { page: 'queues' })
    return `Deleted queue ${queueId}.`
  }
  const look = { label: 'Delete', name: `Delete queue ${queueId}`, isDangerous: true }
  return h(Action, {
    ...look,
    question,
    act,
    command: buildResourceCommand(queueKind, queue, 'delete'),
  })
}
