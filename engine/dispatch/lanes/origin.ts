// Says how a task came into its lane. The tasks with the same origin form a *flow*, and the flows
// of a queue take turns (fair-queue.ts).

import { queueOfWaitList } from './wait-list.ts'

export type Origin =
  /** It has become due in this `namespace/queue`. */
  | { readonly type: 'queue'; readonly queue: string }
  /** A wait list has released it, and counts it against its room until the leader takes it. */
  | { readonly type: 'released'; readonly waitList: string }
  /** The same for a wait list that mixes queues, such as a pause's. Each gets its own flow. */
  | { readonly type: 'resumed'; readonly waitList: string; readonly queue: string }

/** Returns a key for maps, which is never parsed. */
export function keyOfOrigin(origin: Origin): string {
  if (origin.type === 'released') return `\n${origin.waitList}`
  return origin.type === 'queue' ? origin.queue : `${origin.queue}\n${origin.waitList}`
}

/** Returns the `namespace/queue` of a flow's tasks, or '' if they can be of several. */
export function queueOfOrigin(origin: Origin): string {
  return origin.type === 'released' ? queueOfWaitList(origin.waitList) : origin.queue
}
