// Stores this node's member number in each Raft group, and whether that replica is intact. A Raft
// member id combines the node's id with this number. A replica that loses its data rejoins under a
// higher number, because it has forgotten its votes. The records are stored with the node's
// metadata, so they outlive the Raft group's log and state.
//   NODE-3. A replica's loss is recorded durably before any of its data is discarded. From then on
//       the node never takes part under that number or a lower one.
//   NODE-4. A number comes only from the metadata group, and only if it cannot have been used: it
//       is above the lost number, or the node is new to the group.

import type { RaftGroupId, NodeId } from '#base/brand'
import { installName } from '#engine/shard/shard-snapshot'
import type { Membership } from '#raft/core'
import { keys, type StateStore } from '#storage'
import { type NodeValues, writeValues } from './node-identity.ts'

export interface MemberRecord {
  readonly number: number
  readonly state: 'live' | 'lost'
  /** Why the replica was lost, or '' while it is live. */
  readonly reason: string
  /** The Raft group's initial members, or undefined if the replica is lost. */
  readonly bootstrap: Membership | undefined
}

interface StoredRecord {
  readonly number: number
  readonly state: 'live' | 'lost'
  readonly reason?: string
  readonly voters?: readonly number[]
  readonly learners?: readonly number[]
}

export class MemberRecords {
  private readonly store: StateStore

  constructor(store: StateStore) {
    this.store = store
  }

  find(raftGroup: RaftGroupId): MemberRecord | undefined {
    const bytes = this.store.get(keys.nodeMetadataKey(keys.memberEntry(raftGroup)))
    return bytes && fromStored(JSON.parse(Buffer.from(bytes).toString()))
  }

  /** Records a new live member. Its log and its state must be empty. */
  async begin(raftGroup: RaftGroupId, number: number, bootstrap: Membership): Promise<void> {
    const { voters, learners } = bootstrap
    const batch = this.store.batch()
    // An earlier member's last installed snapshot does not apply to this one.
    batch.del(keys.nodeMetadataKey(installName(raftGroup)))
    put(batch, raftGroup, { number, state: 'live', voters, learners })
    await this.store.write(batch)
  }

  /** Records the losses and `values` atomically (NODE-3). */
  async markLost(
    lost: readonly {
      readonly group: RaftGroupId
      readonly number: number
      readonly reason: string
    }[],
    values: NodeValues = {},
  ): Promise<void> {
    const batch = this.store.batch()
    for (const { group, number, reason } of lost) {
      put(batch, group, { number, state: 'lost', reason })
    }
    await writeValues(this.store, values, batch)
  }
}

function put(
  batch: ReturnType<StateStore['batch']>,
  raftGroup: RaftGroupId,
  record: StoredRecord,
): void {
  batch.put(keys.nodeMetadataKey(keys.memberEntry(raftGroup)), Buffer.from(JSON.stringify(record)))
}

function fromStored(stored: StoredRecord): MemberRecord {
  const { number, state, reason = '', voters, learners = [] } = stored
  const bootstrap =
    voters === undefined ? undefined : createMembership(voters as NodeId[], learners as NodeId[])
  return { number, state, reason, bootstrap }
}

export function createMembership(
  voters: readonly NodeId[],
  learners: readonly NodeId[] = [],
): Membership {
  const ascending = (nodes: readonly NodeId[]): NodeId[] => [...nodes].sort((a, b) => a - b)
  return {
    voters: ascending(voters),
    votersOutgoing: [],
    learners: ascending(learners),
    learnersNext: [],
    autoLeave: false,
  }
}

/**
 * The initial membership of a member that joins an existing Raft group and learns it from the log.
 */
export const noMembership: Membership = createMembership([])

export type MemberPlan =
  /** The replica is intact, and continues under its number. */
  | { readonly type: 'goOn'; readonly number: number }
  /** A new member starts under an unused number. With `afresh`, old data is erased first. */
  | { readonly type: 'begin'; readonly number: number; readonly afresh: boolean }
  /** The replica is lost under this number, and the metadata group must assign a higher one. */
  | { readonly type: 'lost'; readonly number: number }
  | { readonly type: 'wait' }

/** Decides how to start a replica for which the metadata group has assigned the number `wanted`. */
export function planMember(given: {
  readonly record: MemberRecord | undefined
  readonly wanted: number
  /**
   * True if the local metadata replica has applied this node's admission. Before that, `wanted` may
   * be a number that was already used (NODE-4).
   */
  readonly isMetadataCurrent: boolean
  /** True if the node was readmitted with an empty disk, so leftover data is not this member's. */
  readonly wasReadmitted: boolean
}): MemberPlan {
  const { record, wanted, isMetadataCurrent, wasReadmitted } = given
  if (record === undefined) {
    if (!isMetadataCurrent) return { type: 'wait' }
    return { type: 'begin', number: wanted, afresh: wasReadmitted }
  }
  const { number, state } = record
  if (state === 'lost') {
    return wanted > number
      ? { type: 'begin', number: wanted, afresh: true }
      : { type: 'lost', number }
  }
  // A higher assigned number may have been used by a copy of this disk, so it counts as lost.
  return wanted > number ? { type: 'lost', number: wanted } : { type: 'goOn', number }
}
