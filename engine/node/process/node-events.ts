// The events that a node emits to its log and to tests.

/** The start, continuation or end of an outage. `seconds` is how long the outage has lasted. */
export type OutageEvent = { readonly seconds: number } & (
  | {
      readonly type: 'peerLost'
      readonly peer: number
      readonly address: string
      readonly error: string
    }
  | { readonly type: 'peerBack'; readonly peer: number; readonly address: string }
  | { readonly type: 'leadersLost'; readonly groups: readonly number[] }
  | { readonly type: 'leadersBack' }
)

export type NodeEvent =
  | OutageEvent
  | { readonly type: 'recovered'; readonly groups: number; readonly entries: number }
  | { readonly type: 'bootstrapped'; readonly shards: number }
  | {
      readonly type: 'leader'
      readonly group: number
      readonly leading: boolean
      readonly term: number
    }
  | { readonly type: 'ready' }
  /** The node was asked to stop, and waits for this many running attempts. */
  | { readonly type: 'stopping'; readonly attempts: number; readonly stopTimeoutMs: number }
  /** This node, as the leader, changed a Raft group's membership. `step` describes the change. */
  | { readonly type: 'members'; readonly group: number; readonly step: string }
  | { readonly type: 'peerRestarted'; readonly peer: number }
  /** An empty replica was created on this node, or a replica was moved away. */
  | { readonly type: 'replica'; readonly group: number; readonly message: string }
  | { readonly type: 'backupCompleted'; readonly backupId: string; readonly location: string }
  | {
      readonly type: 'warning'
      readonly message: string
      readonly fields: Readonly<Record<string, unknown>>
    }
  /**
   * The node has work that can be done only at startup. The code that opened the node must restart
   * it.
   */
  | { readonly type: 'restart' }
  /** The node was removed from the cluster. The code that opened the node must stop it. */
  | { readonly type: 'removed'; readonly message: string }
  | { readonly type: 'fatal'; readonly error: unknown }
