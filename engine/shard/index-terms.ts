// Derives from a task's record the terms under which the secondary index lists it, such as its
// queue, state, labels and target (INDEX-1). A term is a name hashed to 53 bits. Terms may collide,
// so readers also check the record.

import { hash53 } from '#engine/kernel/hash'
import {
  hasEnded,
  isBlocked,
  type TaskDefinition,
  type TaskRecord,
  type TaskState,
  terminalStates,
} from '#machine'
import { readConnectionName, readSearchableFields } from './codec/spec-parts.ts'

type IndexedPart = Pick<TaskRecord, 'state' | 'definition' | 'extra'>

/** Pending tasks are found through the due index, running ones through their leases. */
const indexedStates: ReadonlySet<string> = new Set(['RETRYING', ...terminalStates])

/** This queue holds most tasks, so an index would be no faster than a full scan. */
const unindexedQueue = 'default'

/** The number of terms of each kind that are cached. */
const cachedTermsMax = 2_000

const createdTerm = createTermFunction('created')
const endedTerm = createTermFunction('ended')
const blockedTerm = createTermFunction('blocked')

export const indexTermOf = {
  label: (namespace: string, key: string, value: string): number =>
    hash53(`${namespace}\nlabel\n${key}\n${value}`),
  queue: createTermFunction('queue'),
  target: createTermFunction('target'),
  /** The tasks that go through a connection and have not ended. */
  connection: createTermFunction('connection'),
  state: createTermFunction<TaskState>('state'),
  /** The tasks with a given concurrency key, in any queue. */
  concurrencyKey: (namespace: string, key: string): number => hash53(`${namespace}\nkey\n${key}`),
  /** The tasks of a queue that have a concurrency key and have not ended. */
  keyed: createTermFunction('keyed'),
  /** The dead letters of a queue. */
  dead: createTermFunction('dead'),
  /** The children of the task with a given key. The next two terms list subsets of them. */
  children: createTermFunction('children'),
  unfinishedChildren: createTermFunction('unfinished'),
  unsuccessfulChildren: createTermFunction('unsuccessful'),
  /** The tasks that wait for others, and so are not in the due index at their own time. */
  blocked: (namespace: string): number => blockedTerm(namespace, ''),
  /** Every task of a namespace (creation-index.ts). */
  created: (namespace: string): number => createdTerm(namespace, ''),
  /** The number from which the terms of the end index are derived (end-index.ts). */
  ended: (namespace: string): number => endedTerm(namespace, ''),
} as const

export function isQueueIndexed(queue: string): boolean {
  return queue !== unindexedQueue
}

export function isStateIndexed(state: string): boolean {
  return indexedStates.has(state)
}

/**
 * Computes all index terms of a task. The list may contain duplicates, which are indexed only once.
 */
export function computeIndexTerms(namespace: string, part: IndexedPart): number[] {
  const terms = computeStateTerms(namespace, part)
  const { definition } = part
  if (isQueueIndexed(definition.queue)) terms.push(indexTermOf.queue(namespace, definition.queue))
  const concurrencyKey = definition.extra?.concurrencyKey
  if (concurrencyKey !== undefined)
    terms.push(indexTermOf.concurrencyKey(namespace, concurrencyKey))
  const link = part.extra?.family?.link
  if (link !== undefined) terms.push(indexTermOf.children(namespace, link.parentKey))
  const { target, labels } = readSearchableFields(definition.spec)
  if (target !== '') terms.push(indexTermOf.target(namespace, target))
  for (const [name, value] of labels) terms.push(indexTermOf.label(namespace, name, value))
  return terms
}

/** The terms that a task gains and loses without a change of its definition. */
export function computeStateTerms(namespace: string, part: IndexedPart): number[] {
  const { state, definition } = part
  const { queue, extra } = definition
  const terms: number[] = []
  if (indexedStates.has(state)) terms.push(indexTermOf.state(namespace, state))
  if (state === 'FAILED') terms.push(indexTermOf.dead(namespace, queue))
  if (isBlocked(part)) terms.push(indexTermOf.blocked(namespace))
  const link = part.extra?.family?.link
  if (link !== undefined && state !== 'COMPLETED') {
    const kind = hasEnded(part) ? 'unsuccessfulChildren' : 'unfinishedChildren'
    terms.push(indexTermOf[kind](namespace, link.parentKey))
  }
  if (hasEnded(part)) return terms
  if (extra?.concurrencyKey !== undefined) terms.push(indexTermOf.keyed(namespace, queue))
  addConnection(terms, namespace, definition)
  for (const callback of extra?.callbacks ?? [])
    addConnection(terms, namespace, callback.definition)
  return terms
}

function addConnection(terms: number[], namespace: string, { spec }: TaskDefinition): void {
  const id = readConnectionName(spec)
  if (id !== '') terms.push(indexTermOf.connection(namespace, id))
}

/**
 * Creates the term function for one kind of name. It caches its results, because queues, hosts and
 * states recur, and hashing one costs as much as writing a whole row.
 */
function createTermFunction<Name extends string = string>(
  kind: string,
): (namespace: string, name: Name) => number {
  const byNamespace = new Map<string, Map<Name, number>>()
  let addedCount = 0
  return (namespace, name) => {
    const found = byNamespace.get(namespace)?.get(name)
    if (found !== undefined) return found
    addedCount += 1
    if (addedCount % cachedTermsMax === 0) byNamespace.clear()
    const term = hash53(`${namespace}\n${kind}\n${name}`)
    byNamespace.set(namespace, (byNamespace.get(namespace) ?? new Map()).set(name, term))
    return term
  }
}
