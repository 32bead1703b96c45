// The work stealing call, from a node with free slots (node/executor/work-stealer.ts) to a shard's
// leader with a backlog (work-stealing.ts). Property names are a wire format.

import type { TaskRecord } from '#machine'

/** A request for due tasks. A node has at most one in flight per shard. */
export interface StealRequest {
  /** The executor session of the requesting process, which will hold the leases. */
  readonly sessionId: number
  readonly nodeId: number
  readonly ttlMs: number
  /** The number of tasks that the node can take. With 0, it only asks for its existing leases. */
  readonly count: number
  /**
   * True if a response was lost, so the session may hold leases for which no attempt is running.
   */
  readonly isInDoubt: boolean
  /** The node also asks for these tasks. */
  readonly offered?: readonly OfferedLease[]
}

/** A lease under which its holder has sent nothing, and which it wants another node to take. */
export interface OfferedLease {
  readonly key: string
  readonly sessionId: number
  readonly token: number
  /** The nodes that have tried this attempt in vain. */
  readonly failedNodes: readonly number[]
}

export interface StealAnswer {
  /** The current records of the tasks that were leased to the session. */
  readonly tasks: readonly TaskRecord[]
  /** The shard's replicated clock at the time of the response. */
  readonly clockMs: number
  /** This is the shard's `ShardMeta.stampedFrom`. */
  readonly stampedFrom?: number | undefined
  readonly restoredAtMs?: number | undefined
  readonly hasMore: boolean
  /** The keys of the offered leases that have been released. */
  readonly released?: readonly string[]
  /** The leases that the session already held. They are listed only if `isInDoubt` was set. */
  readonly standing: readonly { readonly task: number; readonly token: number }[]
}
