// The events that a node emits to its log and to tests.

/** `seconds`: how long the outage has lasted. */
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
  /** This node, as leader, changed the group's membership; `step` describes how. */
  | { readonly type: 'members'; readonly group: number; readonly step: string }
  | { readonly type: 'peerRestarted'; readonly node: number }
  /** A replica begins here without data, or was moved away. */
  | { readonly type: 'replica'; readonly group: number; readonly message: string }
  | { readonly type: 'backupCompleted'; readonly backupId: string; readonly location: string }
  | {
      readonly type: 'warning'
      readonly message: string
      readonly fields: Readonly<Record<string, unknown>>
    }
  /** The node has work that only a start can do; its owner must restart it. */
  | { readonly type: 'restart' }
  /** The node was removed from the cluster; its owner must stop it. */
  | { readonly type: 'removed'; readonly message: string }
  | { readonly type: 'fatal'; readonly error: unknown }
