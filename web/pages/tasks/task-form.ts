// Defines the fields of the form for a new task. It converts their values to an API request and a
// schedctl command, and fills them in from an existing task to duplicate it.

import type { Field, Values } from '#web/controls/form'
import type { Task } from '#web/messages'
import * as table from '#web/resources/setting'
import { tableSettings } from '#web/resources/table-settings'
import { buildCommandWithPayload } from '#web/controls/form-input'
import { dueField, dueOptions, parseDueTime } from '#web/controls/time-field'
import {
  uncopiedParts,
  withContentType,
  withoutDetectedType,
  withTarget,
} from './parts/work-settings.ts'

const titles = {
  request: 'Request',
  keys: 'Labels, priority and keys',
  retries: 'Retries and time limits',
  retention: 'Afterwards',
}

const isDebounced = (values: Values): boolean =>
  Boolean(values['dedupe.key']?.trim()) && values['dedupe.onConflict'] === 'debounce'

const changes = { 'dedupe.maxWait': { isFor: isDebounced } }
const settings = withTarget(tableSettings('Task', { titles, changes })).filter(({ label }) => label)

export function taskFields(queues: readonly string[]): Field[] {
  const callback = { hint: 'https://…', section: titles.retention, isHalf: true }
  return [
    ...settings.map((one) => (one.name === 'queue' ? { ...one, suggestions: queues } : one)),
    { ...dueField, isHalf: true },
    { name: 'id', label: 'Id', hint: 'generated if empty', api: 'taskId' },
    { name: 'onSuccess', label: 'On success, call', api: 'callbacks', ...callback },
    { name: 'onFailure', label: 'On failure, call', ...callback },
    {
      name: 'callbackQueue',
      label: 'Callbacks wait in',
      hint: "the task's queue",
      api: 'callbacks.queue',
      section: titles.retention,
      suggestions: queues,
    },
  ]
}

const callbackEvents = {
  onSuccess: ['CALLBACK_EVENT_SUCCESS'],
  onFailure: ['CALLBACK_EVENT_DEAD_LETTER', 'CALLBACK_EVENT_MISSED'],
}

export function buildTask(typed: Values): object {
  const values = withContentType(typed)
  const queue = values['callbackQueue']?.trim()
  const callbacks = Object.entries(callbackEvents).flatMap(([name, events]) => {
    const url = values[name]?.trim() ?? ''
    return url === '' ? [] : [{ events, target: { webhook: { url } }, ...(queue && { queue }) }]
  })
  const task = table.buildMessage(table.findChangedSettings(settings, {}, values), values)
  return { ...task, ...parseDueTime(values['at']), taskId: values['id']?.trim(), callbacks }
}

export function createCommand(namespace: string, values: Values): string {
  const { id, payload, onSuccess, onFailure } = values
  const options = table.buildSettingOptions(table.findChangedSettings(settings, {}, values), values)
  const callbackQueue = (onSuccess || onFailure) && values['callbackQueue']
  const all = {
    namespace,
    id,
    ...dueOptions(values['at']),
    ...options,
    onSuccess,
    onFailure,
    callbackQueue,
  }
  return buildCommandWithPayload(payload || undefined, 'task create', [], all)
}

/**
 * Returns the form values for a copy of a task. The id, the time and the dedupe key are left empty,
 * so that the copy becomes a new task.
 */
export function taskToFormValues(task: Task): Values {
  const values = withoutDetectedType(table.toFormValues(settings, task))
  // The API returns 0 for a time limit that is not set. Show it as an empty field.
  const unset = settings
    .filter(({ name, codec }) => codec === table.codecs.duration && values[name] === '0s')
    .map(({ name }) => [name, ''])
  const callbacks = Object.entries(callbackEvents).map(([name, events]) => {
    const found = task.callbacks?.find((callback) => callback.events?.join() === events.join())
    return [name, found?.target?.webhook?.url ?? '']
  })
  const callbackQueue = task.callbacks?.[0]?.queue ?? ''
  return {
    ...values,
    ...Object.fromEntries([...unset, ...callbacks]),
    callbackQueue,
    'dedupe.key': '',
  }
}

export function listUncopiedTaskParts(task: Task): string[] {
  const { onSuccess, onFailure, callbackQueue } = taskToFormValues(task)
  const copiedCount = [onSuccess, onFailure].filter(Boolean).length
  return uncopiedParts(task, {
    'its other callbacks': (task.callbacks?.length ?? 0) > copiedCount,
    'the different queues of its callbacks': task.callbacks?.some(
      ({ queue = '' }) => queue !== callbackQueue,
    ),
    'its wait for other tasks': task.awaited !== undefined,
    'its place in a group': task.parent !== undefined,
  })
}
