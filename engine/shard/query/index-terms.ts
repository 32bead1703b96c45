// What tasks are found by: facets, and the numbers under which the index keeps them.
// Owns: which facets a task has; a pure function of its record, so the index can be made anew from
// the records at any moment (INDEX-1 of task-index.ts).  Does not: keep rows (task-index.ts).
// A facet is a name hashed to 53 bits. Two may meet: whoever reads the index looks at the record
// as well.

import { hash53 } from '#engine/kernel/hash'
import { hasEnded, type TaskDefinition, type TaskRecord, type TaskState } from '#machine'
import { connectionOf, searchedPart } from './spec-part.ts'

/** What of a stored record decides which rows of the index are its. */
export interface IndexedPart {
  readonly number: number
  readonly state: TaskState
  readonly definition: TaskDefinition
}

/** Tasks that wait for their time are found by the due index, those under way by their leases. */
const indexedStates: ReadonlySet<TaskState> = new Set([
  'RETRYING',
  'COMPLETED',
  'FAILED',
  'CANCELLED',
  'EXPIRED',
  'SKIPPED',
])

/** Where most tasks are, looking through all of them is no more than looking at each. */
const unindexedQueue = 'default'

export const indexTermOf = {
  label: (namespace: string, key: string, value: string): number =>
    hash53(`${namespace}\nlabel\n${key}\n${value}`),
  queue: (namespace: string, queue: string): number => known(namespace, 'queue', queue),
  target: (namespace: string, target: string): number => known(namespace, 'target', target),
  /** The tasks that go through a connection and have not ended. */
  connection: (namespace: string, id: string): number => known(namespace, 'connection', id),
  state: (namespace: string, state: TaskState): number => known(namespace, 'state', state),
  /** Every task with a concurrency key, of whichever queue. */
  concurrencyKey: (namespace: string, key: string): number => hash53(`${namespace}\nkey\n${key}`),
  /** The tasks of a queue that have a concurrency key and have not ended. */
  keyed: (namespace: string, queue: string): number => known(namespace, 'keyed', queue),
  /** The dead letters of a queue. */
  dead: (namespace: string, queue: string): number => known(namespace, 'dead', queue),
} as const

export function isQueueIndexed(queue: string): boolean {
  return queue !== unindexedQueue
}

export function isStateIndexed(state: string): boolean {
  return indexedStates.has(state as TaskState)
}

/** The facets of a task; each once. */
export function facetsOf(key: string, part: IndexedPart): Set<number> {
  const facets = stateFacetsOf(key, part)
  const { definition } = part
  const namespace = namespaceOf(key)
  if (isQueueIndexed(definition.queue)) facets.add(indexTermOf.queue(namespace, definition.queue))
  const concurrencyKey = definition.extra?.concurrencyKey
  if (concurrencyKey !== undefined)
    facets.add(indexTermOf.concurrencyKey(namespace, concurrencyKey))
  const { target, labels } = searchedPart(definition.spec)
  if (target !== '') facets.add(indexTermOf.target(namespace, target))
  for (const [name, value] of labels) facets.add(indexTermOf.label(namespace, name, value))
  return facets
}

/** Those that a task gains and loses without a change of its definition. */
export function stateFacetsOf(key: string, { state, definition }: IndexedPart): Set<number> {
  const namespace = namespaceOf(key)
  const { queue, extra } = definition
  const facets = new Set<number>()
  if (indexedStates.has(state)) facets.add(indexTermOf.state(namespace, state))
  if (state === 'FAILED') facets.add(indexTermOf.dead(namespace, queue))
  if (hasEnded({ state })) return facets
  if (extra?.concurrencyKey !== undefined) facets.add(indexTermOf.keyed(namespace, queue))
  const callbacks = extra?.callbacks ?? []
  for (const { spec } of [definition, ...callbacks.map((callback) => callback.definition)]) {
    const id = connectionOf(spec)
    if (id !== '') facets.add(indexTermOf.connection(namespace, id))
  }
  return facets
}

export function indexedPartOf(task: TaskRecord): IndexedPart {
  const { number, state, definition } = task
  return { number, state, definition }
}

function namespaceOf(key: string): string {
  return key.slice(0, key.indexOf('/'))
}

// ---------------------------------------------------------------------------- names, hashed once

/** Queues, hosts and states come again and again; hashing a name costs as much as a whole row. */
const knownMax = 10_000
const hashed = new Map<string, number>()

function known(namespace: string, kind: string, name: string): number {
  const text = `${namespace}\n${kind}\n${name}`
  const found = hashed.get(text)
  if (found !== undefined) return found
  if (hashed.size >= knownMax) hashed.clear()
  const facet = hash53(text)
  hashed.set(text, facet)
  return facet
}
