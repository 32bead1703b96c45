// The form for a new task, or for a copy of one.

import { type ComponentChildren, h } from 'preact'
import { changeAfterDryRun, path } from '#web/api/api'
import { Form, type Values } from '#web/controls/form'
import type { Task } from '#web/messages'
import { go, type Route } from '#web/browser/route'
import { useSuggestions } from './parts/filter-bar.ts'
import {
  createCommand,
  taskFields,
  buildTask,
  listUncopiedTaskParts,
  taskToFormValues,
} from './task-form.ts'

export function NewTask(props: {
  readonly route: Route
  readonly original?: Task
  readonly close: () => void
}): ComponentChildren {
  const { route, original, close } = props
  const { namespace } = route
  const { queue: queues = [] } = useSuggestions(namespace)
  const send = async (values: Values, requestId: string): Promise<string> => {
    const at = path`/v1/namespaces/${namespace}/tasks`
    const made = await changeAfterDryRun<'CreateTaskResponse'>('POST', at, {
      task: buildTask(values),
      requestId,
    })
    const id = made.task?.taskId ?? ''
    go(route, { page: 'tasks', id })
    return `Task ${id} created.`
  }
  const uncopied = original === undefined ? [] : listUncopiedTaskParts(original)
  return h(Form, {
    title: original === undefined ? 'New task' : 'Duplicate task',
    button: 'Create',
    intro: uncopied.length === 0 ? undefined : `Not copied: ${uncopied.join(', ')}.`,
    fields: taskFields(queues),
    initial: taskToFormValues(original ?? {}),
    command: (values) => createCommand(namespace, values),
    close,
    send,
  })
}
