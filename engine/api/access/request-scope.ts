// Finds the namespaces that a request touches, and redacts responses for viewers.

import { defaultNamespace } from '#engine/kernel/default-names'
import { redactText, withoutQueryValues } from '#engine/kernel/redaction'
import type { MessageOutputs } from '#proto'

type Message = Readonly<Record<string, unknown>>

/**
 * The names of map fields. Users choose their keys, so the keys must not be mistaken for field
 * names.
 */
const mapFields: ReadonlySet<string> = new Set([
  'labels',
  'setLabels',
  'metadata',
  'headers',
  'options',
])
/** Map fields that may hold secrets. */
const secretMapFields: ReadonlySet<string> = new Set(['metadata', 'headers', 'options'])
/** Fields whose text comes from a worker or a receiver, or may quote such a text. */
const quotingField = /^(?:message|detail|summary|reason|progress|stack|error)$|(?:Error|Message)$/

/**
 * Returns the namespaces that a request touches. A nested message with an empty namespace inherits
 * the namespace of the enclosing message.
 */
export function findRequestNamespaces(path: string, request: object): ReadonlySet<string> {
  const found = new Set<string>()
  if (path === 'TaskService/BatchCreateTasks') {
    // The batch's namespace is only a default for its tasks.
    const { namespace, tasks } = request as MessageOutputs['BatchCreateTasksRequest']
    for (const task of tasks) found.add(task.namespace || namespace || defaultNamespace)
  } else if (path === 'ScheduleService/BatchCreateSchedules') {
    // The messages nested in a schedule never name a namespace, so they need not be searched.
    const { namespace, schedules } = request as MessageOutputs['BatchCreateSchedulesRequest']
    found.add(namespace || defaultNamespace)
    for (const schedule of schedules) found.add(schedule.namespace || namespace || defaultNamespace)
  } else if (path === 'TaskService/CreateGroup') {
    // Children are in the namespace of their parent.
    found.add((request as MessageOutputs['CreateGroupRequest']).task?.namespace || defaultNamespace)
  } else collectNamespaces(request as Message, defaultNamespace, found)
  return found.size === 0 ? found.add(defaultNamespace) : found
}

function collectNamespaces(message: Message, around: string, found: Set<string>): void {
  const { namespace } = message
  const here = typeof namespace === 'string' ? namespace || around : around
  if (typeof namespace === 'string') found.add(here)
  for (const [name, part] of Object.entries(message)) {
    if (isMessage(part) && !mapFields.has(name)) collectNamespaces(part, here, found)
  }
}

/** Whether the request changes a namespace's own settings, not only its contents. */
export function definesNamespace(path: string, request: object): boolean {
  if (path !== 'ConfigService/ApplyResources') return false
  const { resources } = request as { readonly resources: readonly Message[] }
  return resources.some(({ namespace }) => isMessage(namespace))
}

/** Redacts payloads, results, commands' output, queries of URLs and maps that may hold secrets. */
export function redactContents<T>(answer: T): T {
  if (Array.isArray(answer)) return answer.map(redactContents) as T
  if (!isMessage(answer)) return answer
  const parts = Object.entries(answer).map(([name, part]): [string, unknown] => {
    if (part instanceof Uint8Array) return [name, new Uint8Array(0)]
    if (typeof part === 'string' && /^url$|Url$/.test(name)) return [name, withoutQueryValues(part)]
    if (typeof part === 'string' && quotingField.test(name)) return [name, redactText(part)]
    // A job's step has its result as text, and its own log.
    if (typeof part === 'string' && name === 'result') return [name, '']
    if (Array.isArray(part) && name === 'log') return [name, []]
    if (!isMessage(part)) return [name, part]
    if (name === 'result') return [name, null]
    if (secretMapFields.has(name)) return [name, {}]
    return [name, mapFields.has(name) ? part : redactContents(part)]
  })
  return Object.fromEntries(parts) as T
}

export function isMessage(part: unknown): part is Message {
  return typeof part === 'object' && part !== null && !(part instanceof Uint8Array)
}
