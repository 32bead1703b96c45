// The events that a node emits to its log and to tests.

export type NodeEvent =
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
