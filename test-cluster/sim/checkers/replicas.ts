// Checks that the replicas of a shard have the same state hash at the same applied index, and that
// a replica's applied index never decreases while its process runs.

import type { RaftGroupId } from '#base/brand'
import type { Violated } from './raft-log.ts'

export class ReplicaChecker {
  private readonly violated: Violated
  private readonly stateHashes = new Map<
    RaftGroupId,
    Map<number, { stateHash: string; who: string }>
  >()
  compared = 0

  constructor(violated: Violated) {
    this.violated = violated
  }

  applied(
    who: string,
    group: RaftGroupId,
    at: { readonly index: number; readonly stateHash: string },
  ): void {
    const known =
      this.stateHashes.get(group) ?? new Map<number, { stateHash: string; who: string }>()
    this.stateHashes.set(group, known)
    const other = known.get(at.index)
    if (other === undefined) {
      known.set(at.index, { stateHash: at.stateHash, who })
      return
    }
    this.compared += 1
    if (other.stateHash === at.stateHash) return
    this.violated(
      `shard ${group} at entry ${at.index}: ${who} has digest ${at.stateHash}, ` +
        `${other.who} had ${other.stateHash}`,
    )
  }

  reportIndexDecrease(
    who: string,
    group: RaftGroupId,
    span: { readonly from: number; readonly to: number },
  ): void {
    this.violated(
      `shard ${group}: the applied index of ${who} fell from ${span.from} to ${span.to}`,
    )
  }
}
