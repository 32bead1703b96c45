// A due task that cannot start, for example because its queue is paused, is parked on a wait
// list, so that the scheduler does not keep trying it. There is one list for each reason, and this
// file defines the reasons. Elsewhere a list is identified by a string key of the form `type|…`,
// which only this file builds or parses. A "scope" names what is paused or limited, such as
// `namespace/queue`. A namespace cannot contain `|`, so a pause can use its scope as its key,
// without a prefix.

import { joinKey } from '#machine'

/** The reason for a wait. Each `queue` field has the form `namespace/queue`. */
export type WaitList =
  /** The cluster, a namespace, a queue or a concurrency key is paused. */
  | { readonly type: 'pause'; readonly scope: string }
  /** The tasks of the queue `scope` wait for permits of their rate and concurrency limits. */
  | { readonly type: 'limit'; readonly scope: string }
  | BreakerWaitList
  | WorkerWaitList
  /** An earlier task with the same ordering key has not ended. */
  | { readonly type: 'order' }
  /** The task's host has no connection, and the node's queue of handshakes is full (REUSE-8). */
  | { readonly type: 'handshake' }
  /** The node has no memory for more lines of one queue, handler and priority (BACKLOG-2). */
  | { readonly type: 'overflow'; readonly scope: string }
  /** A change of the task has not been written to the backup's log archive yet (ARCHIVE-11). */
  | { readonly type: 'archive'; readonly untilMs: number }

/** The circuit breaker of a host, or of a throttled concurrency key, admits no more attempts. */
export interface BreakerWaitList {
  readonly type: 'host' | 'throttle'
  readonly queue: string
  readonly breaker: string
  /** A route of the host that is failing or slow. Its tasks wait apart from the others. */
  readonly route?: string
}

/** The tasks on this list are not held back. They are waiting for a worker to pull them. */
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
  handshake: 'handshake|',
  overflow: 'overflow|',
  archive: 'archive|',
}
const prefixedTypes = Object.keys(prefixes) as (keyof typeof prefixes)[]

export const orderWaitList: string = prefixes.order
export const handshakeWaitList: string = prefixes.handshake

export function waitListKey(list: WaitList): string {
  switch (list.type) {
    case 'pause':
      return list.scope
    case 'limit':
    case 'overflow':
      return prefixes[list.type] + list.scope
    case 'host':
    case 'throttle':
      return `${prefixes[list.type]}${list.queue}/${list.breaker}${formatRoute(list)}`
    case 'work':
      return `${prefixes.work}${list.queue}/${list.handler}/${list.priority}`
    case 'order':
    case 'handshake':
      return prefixes[list.type]
    case 'archive':
      return prefixes.archive + list.untilMs
  }
}

function formatRoute({ route = '' }: BreakerWaitList): string {
  return route === '' ? '' : `\n${route}`
}

export function parseWaitList(key: string): WaitList {
  const type = waitListTypeOf(key)
  if (type === 'pause') return { type, scope: key }
  const rest = key.slice(prefixes[type].length)
  const queueEnd = rest.indexOf('/', rest.indexOf('/') + 1)
  switch (type) {
    case 'limit':
    case 'overflow':
      return { type, scope: rest }
    case 'host': {
      const [breaker = '', route] = rest.slice(queueEnd + 1).split('\n')
      const list = { type, queue: rest.slice(0, queueEnd), breaker }
      return route === undefined ? list : { ...list, route }
    }
    case 'throttle':
      return { type, queue: rest.slice(0, queueEnd), breaker: rest.slice(queueEnd + 1) }
    case 'work': {
      const handlerEnd = rest.lastIndexOf('/')
      const handler = rest.slice(queueEnd + 1, handlerEnd)
      const priority = Number(rest.slice(handlerEnd + 1))
      return { type, queue: rest.slice(0, queueEnd), handler, priority }
    }
    case 'order':
    case 'handshake':
      return { type }
    case 'archive':
      return { type, untilMs: Number(rest) }
  }
}

export function waitListTypeOf(key: string): WaitListType {
  for (const type of prefixedTypes) if (isWaitList(key, type)) return type
  return 'pause'
}

/** Tests a key's type without parsing it, which is cheap enough to do for each task. */
export function isWaitList(key: string, type: keyof typeof prefixes): boolean {
  return key.startsWith(prefixes[type])
}

/** Parses those keys that name wait lists for workers, and ignores the others. */
export function parseWorkerWaitLists(
  keys: readonly string[],
): (WorkerWaitList & { key: string })[] {
  return keys.flatMap((key) => {
    const list = isWaitList(key, 'work') ? parseWaitList(key) : undefined
    return list?.type === 'work' ? [{ ...list, key }] : []
  })
}

/** Returns the `namespace/queue` of a wait list's tasks, or '' if they can be of several. */
export function queueOfWaitList(key: string): string {
  const list = parseWaitList(key)
  if ('queue' in list) return list.queue
  const [namespace, queue] = 'scope' in list ? list.scope.split('/') : []
  return namespace && queue ? joinKey(namespace, queue) : ''
}
