// Bounds the backlog: the committed entries that followers have written but postponed applying.
// A follower that is elected must apply its backlog before it can serve, so the bound is a time.
// The host converts it to bytes by measuring how fast it applies such entries.
//   HOST-12. A follower applies whatever exceeds its share of `backlogLimits`, even while it is
//       allowed to postpone entries.

import { nodeOf } from '#base/brand'
import type { RaftGroup } from './raft-group.ts'

export const backlogLimits = {
  /**
   * The time to catch up in all Raft groups that one other node leads. If that node fails, they are
   * divided among the survivors, so each survivor usually needs half of this or less.
   */
  perLeaderMsMax: 5_000,
  /** The time to catch up in all Raft groups, in case several nodes fail together. */
  totalMsMax: 10_000,
  /** These two bound the memory, and also the time if the measured speed is too optimistic. */
  groupBytesMax: 4 << 20,
  totalBytesMax: 32 << 20,
} as const

/** The speed that is assumed before the first measurement. It errs on the slow side. */
const initialSample = { bytes: 32_000, ms: 32 } as const
/** The measured speed is an average over about this many of the latest bytes. */
const averagedBytes = 1 << 20

export class BacklogBudget {
  #bytes: number = initialSample.bytes
  #ms: number = initialSample.ms

  noteApplied(bytes: number, tookMs: number): void {
    const kept = Math.min(1, averagedBytes / (this.#bytes + bytes))
    this.#bytes = (this.#bytes + bytes) * kept
    this.#ms = (this.#ms + tookMs) * kept
  }

  /** Divides the budget among the Raft groups with a backlog, and returns the bytes for each. */
  divide(groups: ReadonlySet<RaftGroup>): Map<RaftGroup, number> {
    const { perLeaderMsMax, totalMsMax, groupBytesMax, totalBytesMax } = backlogLimits
    const bytesMax = Math.min(groupBytesMax, totalBytesMax / groups.size)
    const shares = new Map<RaftGroup, number>()
    for (const ofLeader of Map.groupBy(groups, ({ core }) => nodeOf(core.leader)).values()) {
      const ms = Math.min(perLeaderMsMax / ofLeader.length, totalMsMax / groups.size)
      for (const group of ofLeader)
        shares.set(group, Math.min(bytesMax, (ms * this.#bytes) / this.#ms))
    }
    return shares
  }
}
