// Wait lists: what a due task can wait for. The lanes know a list by its key, `type|…`, and only
// this file builds or reads one. A namespace cannot contain `|`, so a pause's scope is its own key.

/** A `queue` is `namespace/queue`. */
export type WaitList =
  /** The cluster, a namespace, a queue or a concurrency key is paused. */
  | { readonly type: 'pause'; readonly scope: string }
  /** A rate or concurrency limit is reached. */
  | { readonly type: 'limit'; readonly scope: string }
  | BreakerWaitList
  | WorkerWaitList
  /** An earlier task with the same ordering key has not ended. */
  | { readonly type: 'order' }
  /** The archive lacks a change of the task (ARCHIVE-11). */
  | { readonly type: 'archive'; readonly untilMs: number }

/** The circuit breaker of a host, or of a throttled concurrency key, has no room. */
export interface BreakerWaitList {
  readonly type: 'host' | 'throttle'
  readonly queue: string
  readonly breaker: string
}

/** Its tasks are not held back, but wait for a worker to pull them. */
export interface WorkerWaitList {
  readonly type: 'work'
  readonly queue: string
  readonly handler: string
  readonly priority: number
}

export type WaitListType = WaitList['type']

const prefixes: Readonly<Record<Exclude<WaitListType, 'pause'>, string>> = {
  limit: 'limit|',
  host: 'host|',
  throttle: 'throttle|',
  work: 'work|',
  order: 'order|',
  archive: 'archive|',
}
const prefixedTypes = Object.keys(prefixes) as (keyof typeof prefixes)[]

export function waitListKey(list: WaitList): string {
  switch (list.type) {
    case 'pause':
      return list.scope
    case 'limit':
      return prefixes.limit + list.scope
    case 'host':
    case 'throttle':
      return `${prefixes[list.type]}${list.queue}/${list.breaker}`
    case 'work':
      return `${prefixes.work}${list.queue}/${list.handler}/${list.priority}`
    case 'order':
      return prefixes.order
    case 'archive':
      return prefixes.archive + list.untilMs
  }
}

export function parseWaitList(key: string): WaitList {
  const type = waitListTypeOf(key)
  if (type === 'pause') return { type, scope: key }
  const rest = key.slice(prefixes[type].length)
  const queueEnd = rest.indexOf('/', rest.indexOf('/') + 1)
  switch (type) {
    case 'limit':
      return { type, scope: rest }
    case 'host':
    case 'throttle':
      return { type, queue: rest.slice(0, queueEnd), breaker: rest.slice(queueEnd + 1) }
    case 'work': {
      const handlerEnd = rest.lastIndexOf('/')
      const handler = rest.slice(queueEnd + 1, handlerEnd)
      const priority = Number(rest.slice(handlerEnd + 1))
      return { type, queue: rest.slice(0, queueEnd), handler, priority }
    }
    case 'order':
      return { type }
    case 'archive':
      return { type, untilMs: Number(rest) }
  }
}

export function waitListTypeOf(key: string): WaitListType {
  for (const type of prefixedTypes) if (isWaitList(key, type)) return type
  return 'pause'
}

/** Cheap enough to ask for each task. */
export function isWaitList(key: string, type: keyof typeof prefixes): boolean {
  return key.startsWith(prefixes[type])
}

/** Those of the keys that name wait lists for workers. */
export function workerWaitListsIn(keys: readonly string[]): (WorkerWaitList & { key: string })[] {
  return keys.flatMap((key) => {
    const list = isWaitList(key, 'work') ? parseWaitList(key) : undefined
    return list?.type === 'work' ? [{ ...list, key }] : []
  })
}

const releasedPrefix = 'back|'

/** Tasks that were released from a wait list form this group of their own in the fair queue. */
export function releasedGroupOf(key: string): string {
  return releasedPrefix + key
}

/** The wait list that a group's tasks were released from; '': none. */
export function releasedFrom(group: string): string {
  return group.startsWith(releasedPrefix) ? group.slice(releasedPrefix.length) : ''
}
