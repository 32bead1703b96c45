// The button that runs a job by hand. The new task names the job, its queue and its priority, and
// the server adds the rest of the job's policy.

import { type ComponentChildren, h } from 'preact'
import { path, post } from '#web/api/api'
import { FieldError, FormButton, type Values } from '#web/controls/form'
import { buildCommandWithPayload } from '#web/controls/form-input'
import { dueField, dueOptions, parseDueTime } from '#web/controls/time-field'
import { toBase64 } from '#web/text/format'
import { go, type Route } from '#web/browser/route'
import { outlineInput } from './input-outline.ts'
import type { Job } from './job-figures.ts'

/** Returns the input as it was typed, because parsing it would round large numbers. */
function readInput({ input = '' }: Values): string | undefined {
  if (input.trim() === '') return undefined
  try {
    JSON.parse(input)
    return input.trim()
  } catch (error) {
    const advice = 'Replace each <gap> by a value, and put text in double quotes.'
    throw new FieldError('input', `This is not JSON. ${advice} ${(error as Error).message}`)
  }
}

async function checkInput(schema: string | undefined, input = ''): Promise<void> {
  if (!schema) return
  const { findInputProblems } = await import('./input-check.ts').catch(() => {
    throw new Error('The part of the page that checks the input did not load. Reload the page.')
  })
  const problems = findInputProblems(schema, input) ?? []
  if (problems.length === 0) return
  throw new FieldError('input', `This does not fit the job: ${problems.join('; ')}.`)
}

export function runJobButton(route: Route, job: Job): ComponentChildren {
  const { namespace } = route
  const { jobId: handler = '', queue, declaration } = job
  const priority = declaration?.taskTemplate?.priority
  const send = async (values: Values, requestId: string): Promise<string> => {
    const input = readInput(values)
    const due = parseDueTime(values['at'])
    await checkInput(declaration?.inputSchema, input)
    const content = input && { payload: toBase64(input), contentType: 'application/json' }
    const task = {
      target: { worker: { handler } },
      queue,
      priority,
      ...content,
      ...due,
    }
    const at = path`/v1/namespaces/${namespace}/tasks`
    const id = (await post<'CreateTaskResponse'>(at, { task, requestId })).task?.taskId ?? ''
    go(route, { page: 'tasks', id })
    return `Task ${id} created.`
  }
  const command = (values: Values): string => {
    const options = { namespace, worker: handler, queue, priority, ...dueOptions(values['at']) }
    return buildCommandWithPayload(readInput(values), 'task create', [], options)
  }
  const help = 'JSON, or nothing if the job takes no input.'
  return h(FormButton, {
    label: 'Run',
    isMain: true,
    form: {
      title: `Run job ${handler}`,
      button: 'Run',
      fields: [{ name: 'input', label: 'Input', help, api: 'payload', isLong: true }, dueField],
      initial: { input: outlineInput(declaration?.inputSchema) },
      command,
      send,
    },
  })
}
