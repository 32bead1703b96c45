// The work stealing call, from a node with free slots (node/work-stealer.ts) to a shard's leader
// with a backlog (work-stealing.ts). Property names are a wire format.

import type { TaskRecord } from '#machine'

/** A node has at most one in flight per shard. */
export interface StealRequest {
  /** The session of the node's process. */
  readonly sessionId: number
  readonly nodeId: number
  readonly ttlMs: number
  /** Free slots; 0 only queries the existing leases. */
  readonly count: number
  /** An answer was lost: the session may hold leases with no running attempt. */
  readonly isInDoubt: boolean
}

export interface StealAnswer {
  /** Granted to the session, as they are now. */
  readonly tasks: readonly TaskRecord[]
  /** Shard time of the answer. */
  readonly clockMs: number
  readonly hasMore: boolean
  /** If `isInDoubt`: the leases that the session already held. */
  readonly standing: readonly { readonly task: number; readonly token: number }[]
}
