// State that exists only while a replica leads: follower progress, transfer, uncommitted bytes.
//   LEADERSHIP-1. `peers` are exactly the current members, this replica included, sorted by node.
//   LEADERSHIP-2. `uncommittedBytes` is the total size of the entries above the commit index.

import { logIndex, type LogIndex, type NodeId } from '#base/brand'
import type { RaftConfig } from './config.ts'
import { members } from './membership.ts'
import { Progress } from './progress.ts'
import type { Membership } from './types.ts'

export class Leadership {
  readonly config: RaftConfig
  peers: Progress[] = []
  heartbeatElapsed = 0
  /** Target of the leadership transfer, or 0. Proposals are refused during a transfer. */
  transferTarget: NodeId | 0 = 0
  /**
   * Ticks since the transfer began. This is separate from the election timer, so that transfers
   * cannot postpone the quorum check.
   */
  transferElapsed = 0
  /**
   * No membership entry is proposed until this index is applied, so that only one change is in
   * progress at a time (PITFALL-9, PITFALL-10).
   */
  pendingMembershipIndex: LogIndex
  uncommittedBytes = 0
  /**
   * The last entry whose commit is announced at once: a membership change, or a term's first entry,
   * which commits proposals that wait on other replicas.
   */
  commitToAnnounce: LogIndex = logIndex(0)
  /** Set whenever an append may have become sendable. */
  appendsDue = true

  constructor(config: RaftConfig, pendingMembershipIndex: LogIndex) {
    this.config = config
    this.pendingMembershipIndex = pendingMembershipIndex
  }

  peer(node: NodeId): Progress | undefined {
    for (const peer of this.peers) if (peer.node === node) return peer
    return undefined
  }

  /** Tracks a new membership. Existing peers keep their progress; new ones start at `next`. */
  adopt(membership: Membership, next: LogIndex): void {
    this.peers = members(membership).map((node) => {
      const known = this.peer(node)
      if (known !== undefined) return known
      const added = new Progress(node, next, this.config)
      // The new peer has not replied yet, but the next quorum check must not count it as down.
      added.recentActive = true
      return added
    })
  }

  // These are created once, so that the hot path in quorum.ts allocates no closures.
  readonly matchOf = (node: NodeId): number => this.peer(node)?.match ?? 0
  readonly readContextOf = (node: NodeId): number => this.peer(node)?.readContext ?? 0
  readonly isActive = (node: NodeId): boolean => this.peer(node)?.recentActive ?? false
}
