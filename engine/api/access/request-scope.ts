// What a request is about, and what of an answer is for everybody who may look.
// Owns: finding namespaces in requests, and leaving contents out of answers.  Does not: judge.

import { defaultNamespace } from '#engine/kernel/default-names'

type Message = Readonly<Record<string, unknown>>

interface Batch {
  readonly namespace: string
  readonly tasks: readonly { readonly namespace: string }[]
}

/** Users choose what is in these. */
const maps: ReadonlySet<string> = new Set(['labels', 'setLabels', 'metadata', 'headers', 'options'])
/** Of those, what may hold secrets. */
const closedMaps: ReadonlySet<string> = new Set(['metadata', 'headers', 'options'])

/** All that it names; a part that names none is in the namespace of what it is a part of. */
export function namespacesIn(path: string, request: object): ReadonlySet<string> {
  const found = new Set<string>()
  if (path === 'TaskService/BatchCreateTasks') {
    // The batch itself is nowhere: each task is where it says, or else where the batch is.
    const { namespace, tasks } = request as Batch
    for (const task of tasks) found.add(task.namespace || namespace || defaultNamespace)
  } else collect(request as Message, defaultNamespace, found)
  return found.size === 0 ? found.add(defaultNamespace) : found
}

function collect(message: Message, around: string, found: Set<string>): void {
  const { namespace } = message
  const here = typeof namespace === 'string' ? namespace || around : around
  if (typeof namespace === 'string') found.add(here)
  for (const [name, part] of Object.entries(message)) {
    if (isMessage(part) && !maps.has(name)) collect(part, here, found)
  }
}

/** Whether it says what a namespace is like, and not only what is in it. */
export function definesNamespace(path: string, request: object): boolean {
  if (path !== 'ConfigService/ApplyResources') return false
  const { resources } = request as { readonly resources: readonly Message[] }
  return resources.some(({ namespace }) => isMessage(namespace))
}

/** The same without payloads, results, and what may hold secrets. */
export function withoutContents<T>(answer: T): T {
  if (Array.isArray(answer)) return answer.map(withoutContents) as T
  if (!isMessage(answer)) return answer
  const parts = Object.entries(answer).map(([name, part]): [string, unknown] => {
    if (part instanceof Uint8Array) return [name, new Uint8Array(0)]
    if (!isMessage(part)) return [name, part]
    if (name === 'result') return [name, null]
    if (closedMaps.has(name)) return [name, {}]
    return [name, maps.has(name) ? part : withoutContents(part)]
  })
  return Object.fromEntries(parts) as T
}

function isMessage(part: unknown): part is Message {
  return typeof part === 'object' && part !== null && !(part instanceof Uint8Array)
}
