// Names the wait list of each limit scope: all tasks held back by one limit share a fair queue.

import type { LimitScope } from './limit-view.ts'

export const limitKind = 'limit'

/** A namespace cannot contain `|`, so these names never collide with those of pauses. */
const prefix = `${limitKind}|`

export function limitWaitList(scope: LimitScope): string {
  return prefix + scope
}

/** The limit scope of a wait list; undefined: the list is of another kind. */
export function limitedAt(waiting: string): LimitScope | undefined {
  return waiting.startsWith(prefix) ? waiting.slice(prefix.length) : undefined
}
