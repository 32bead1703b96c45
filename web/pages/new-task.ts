// The form for a new task.

import { type ComponentChildren, h } from 'preact'
import { path, post } from '../api.ts'
import { type Field, Form, type Values } from '../form.ts'
import { toBase64 } from '../format.ts'
import { go, type Route } from '../route.ts'
import { timeOf } from '../time-input.ts'

const isWorker = ({ kind }: Values): boolean => kind === 'worker'

export const targetFields: readonly Field[] = [
  { name: 'kind', label: 'Target', choices: ['webhook', 'worker'] },
  {
    name: 'url',
    label: 'URL',
    hint: 'https://example.com/hook',
    isFor: (values) => !isWorker(values),
  },
  {
    name: 'handler',
    label: 'Handler',
    hint: 'optional if the worker has only one',
    isFor: isWorker,
  },
  { name: 'payload', label: 'Payload', isLong: true },
]

const fields: readonly Field[] = [
  { name: 'id', label: 'Id', hint: 'generated if empty' },
  { name: 'at', label: 'When', hint: '10s, 5m, 2h, or 2027-01-31 15:00; empty: now' },
  { name: 'queue', label: 'Queue', hint: 'default' },
  ...targetFields,
]

export function NewTask(props: {
  readonly route: Route
  readonly close: () => void
}): ComponentChildren {
  const { route, close } = props
  const { namespace } = route
  const send = async (values: Values, requestId: string): Promise<string> => {
    const task = {
      taskId: values['id'] ?? '',
      queue: values['queue'] ?? '',
      ...timeOf(values['at'] ?? ''),
      ...workOf(values),
    }
    const at = path`/v1/namespaces/${namespace}/tasks`
    const made = await post<'CreateTaskResponse'>(at, { task, requestId })
    const id = made.task?.taskId ?? ''
    go(route, { page: 'tasks', id })
    return `Task ${id} created.`
  }
  const initial = { kind: 'webhook' }
  return h(Form, { title: 'New task', button: 'Create', fields, initial, close, send })
}

/** The target and payload of a task or a task template. */
export function workOf(values: Values): object {
  const target = isWorker(values)
    ? { worker: { handler: values['handler'] ?? '' } }
    : { webhook: { url: values['url'] ?? '' } }
  const text = values['payload'] ?? ''
  const contentType = contentTypeOf(text)
  return { target, payload: toBase64(text), ...(contentType === '' ? {} : { contentType }) }
}

function contentTypeOf(text: string): string {
  if (text === '') return ''
  try {
    JSON.parse(text)
    return 'application/json'
  } catch {
    return 'text/plain; charset=utf-8'
  }
}
