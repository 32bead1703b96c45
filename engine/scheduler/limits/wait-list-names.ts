// Where tasks that a limit holds back wait, among the places of ready tasks: one place for each
// limited queue or key, so that those who wait there are in one line.

import type { LimitedPlace } from './limit-view.ts'

export const limitKind = 'limit'

/** No namespace has such a character: it is never the place of a pause. */
const prefix = `${limitKind}|`

export function limitWaitList(place: LimitedPlace): string {
  return prefix + place
}

/** The limited place of a waiting place; undefined: it is another one. */
export function limitedAt(waiting: string): LimitedPlace | undefined {
  return waiting.startsWith(prefix) ? waiting.slice(prefix.length) : undefined
}
