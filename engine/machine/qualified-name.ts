// Joins and splits the key `namespace/id` under which a task, schedule or queue is stored. A
// namespace contains no slash, but an id may.

export interface QualifiedName {
  readonly namespace: string
  readonly id: string
}

export function joinKey(namespace: string, id: string): string {
  return `${namespace}/${id}`
}

/** The key of something within a resource, such as a concurrency key of a queue. */
export function childKey(parentKey: string, id: string): string {
  return `${parentKey}/${id}`
}

/** Returns the prefix that all keys within a namespace or a resource share. */
export function keyPrefix(parent: string): string {
  return `${parent}/`
}

export function splitKey(key: string): QualifiedName {
  return { namespace: namespaceOf(key), id: idOf(key) }
}

/** Returns the key's namespace, or '' for a key without a slash. */
export function namespaceOf(key: string): string {
  return key.slice(0, Math.max(0, key.indexOf('/')))
}

export function idOf(key: string): string {
  return key.slice(key.indexOf('/') + 1)
}

/** The key of `id` in the namespace of `key`, for example that of a task's queue. */
export function siblingKey(key: string, id: string): string {
  return key.slice(0, key.indexOf('/') + 1) + id
}

/** The keys of a task's namespace (`namespace/`) and of its queue. */
export type QueueNames = readonly [namespace: string, queue: string]

/**
 * Builds the keys of a task's namespace and queue, and caches the last result. Consecutive tasks
 * mostly share a queue. A Map finds a reused string at once, while a newly joined string has to be
 * flattened and hashed first.
 */
export class QueueNamer {
  #queue: string | undefined
  #names: QueueNames = ['', '']

  buildNames(key: string, queue: string): QueueNames {
    if (queue === this.#queue && this.#names[0] !== '' && key.startsWith(this.#names[0])) {
      return this.#names
    }
    const namespace = siblingKey(key, '')
    this.#queue = queue
    this.#names = [namespace, namespace + queue]
    return this.#names
  }
}

const knownQueuesMax = 16_384
const knownQueues = new Map<string, string>()
let lastQueue = { prefix: '/', id: '', name: '/' }

/**
 * Returns the `namespace/queue` of the task with this key. A queue's tasks get the same string
 * object, which is stored and hashed only once for all of them.
 */
export function qualifyQueue(key: string, id: string): string {
  if (id === lastQueue.id && key.startsWith(lastQueue.prefix)) return lastQueue.name
  const name = siblingKey(key, id)
  if (knownQueues.size === knownQueuesMax) knownQueues.clear()
  if (!knownQueues.has(name)) knownQueues.set(name, name)
  lastQueue = { prefix: siblingKey(key, '') || '/', id, name: knownQueues.get(name) ?? name }
  return lastQueue.name
}
