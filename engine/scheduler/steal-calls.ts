// What a node with free slots asks the leader of a shard that has more due than its own node can
// run, and what it hears.
// Owns: the words.  Does not: answer (work-stealing.ts), ask (node/work-stealer.ts).

import type { TaskRecord } from '#machine'

/** Of one node; it has at most one under way at each shard. */
export interface StealRequest {
  /** The session of the node's process. */
  readonly sessionId: number
  readonly nodeId: number
  readonly ttlMs: number
  /** Room for so many; 0: it only wants to know what stands. */
  readonly count: number
  /** An answer was lost: leases may stand that nothing runs under. */
  readonly isInDoubt: boolean
}

export interface StealAnswer {
  /** Granted to the session, as they are now. */
  readonly tasks: readonly TaskRecord[]
  readonly schedules: readonly []
  /** Shard time of the answer. */
  readonly clockMs: number
  /** There is more. */
  readonly hasMore: boolean
  /** If it was in doubt: the leases that its session had before. */
  readonly standing: readonly { readonly task: number; readonly token: number }[]
}
