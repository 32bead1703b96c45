// Finds out whether this node's replica of the metadata group stays behind its peers'. Such a node
// may still get heartbeats, so Raft sees nothing wrong. But it misses pauses, limits and secrets,
// and would go on starting the tasks of a paused queue.
//   ASIDE-5. A node is behind only if a peer has applied an entry that it lacks. A metadata group
//       without a leader commits nothing, and so makes no node stand aside.

import type { Comparison } from './symptoms.ts'
import type { Symptom } from './stand-aside.ts'

/**
 * A node has this long to apply an entry that a peer has reported. Comparing the current indexes
 * would not do, because in a busy group a healthy follower is always a little behind.
 */
export const lagMsMax = 2_000

export class MetadataLag {
  /** The highest index that a peer had applied at `sinceMs`, for as long as this node lacks it. */
  #awaited: { readonly index: number; readonly sinceMs: number } | undefined
  isBehind = false

  /** Call this at every check. A node whose metadata group has not started yet is not judged. */
  judge(nowMs: number, { own, peers }: Pick<Comparison, 'own' | 'peers'>): Symptom | undefined {
    const ownIndex = own.metadataIndex ?? Infinity
    const index = Math.max(0, ...[...peers.values()].map((peer) => peer?.metadataIndex ?? 0))
    if (index <= ownIndex) this.#awaited = undefined
    else if ((this.#awaited?.index ?? 0) <= ownIndex) this.#awaited = { index, sinceMs: nowMs }
    this.isBehind = nowMs - (this.#awaited?.sinceMs ?? nowMs) >= lagMsMax
    if (!this.isBehind) return undefined
    return {
      text: "its copy of the cluster's queues and settings stays behind its peers'",
      remedy: 'look at its disk, and at its link to the leader of the metadata group',
      patienceMs: 2_000,
      severity: 'GRAVE',
    }
  }
}
