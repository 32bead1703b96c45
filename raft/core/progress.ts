// The leader's replication progress for one follower: match index, next index and flow state.
//
//   probe ──accepted──▶ replicate ──rejected, unreachable──▶ probe
//     │                     │
//     └──log too old────────┴──▶ snapshot ──caught up, or the stream ended──▶ probe
//
// In `probe`, the leader sends one append at a time until the logs are known to match. In
// `replicate`, it pipelines appends up to the window. In `snapshot`, it sends no appends until the
// stream ends.
//   PROGRESS-1. match < next <= leader's last index + 1.
//   PROGRESS-2. match only grows: a delayed acknowledgement never lowers it (PITFALL-23).

import { assert } from '#base/assert'
import { logIndex, type LogIndex, type NodeId } from '#base/brand'
import type { RaftConfig } from './config.ts'
import { Inflights } from './inflights.ts'

export type ProgressState = 'probe' | 'replicate' | 'snapshot'

/**
 * A follower is stalled if it lacks entries, and acknowledges none for this many quorum-check
 * periods. That is longer than a follower may be silent, so a slow write does not count.
 */
export const stalledPeriodsMin = 3

export class Progress {
  readonly node: NodeId
  readonly inflights: Inflights
  match: LogIndex = logIndex(0)
  next: LogIndex
  #state: ProgressState = 'probe'
  /** In `probe`, true while the leader waits for an append's reply or the next heartbeat reply. */
  probeSent = false
  /**
   * True if an append must be sent, even an empty one, to detect whether earlier ones were lost.
   */
  checkDue = false
  /** Highest commit index sent to the follower, capped by the entries sent. */
  commitSent: LogIndex = logIndex(0)
  /** In `snapshot`, the index of the snapshot being sent, or 0 until the host has taken it. */
  snapshotIndex: LogIndex = logIndex(0)
  /** Whether the follower counts as active in the next quorum check (thesis 6.2). */
  recentActive = false
  /** Whether the follower replied in the current quorum-check period, and in the previous one. */
  answeredNow = false
  answeredBefore = false
  /** The newest read context that the follower echoed in a heartbeat reply (thesis 6.4). */
  readContext = 0
  /** The number of check periods that have begun with entries missing, since `match` last grew. */
  #laggingPeriodCount = 0

  constructor(node: NodeId, next: LogIndex, config: RaftConfig) {
    assert(next >= 1, 'next is an index of the log')
    this.node = node
    this.next = next
    this.inflights = new Inflights({
      messagesMax: config.inflightMessagesMax,
      bytesMax: config.inflightBytesMax,
    })
  }

  get state(): ProgressState {
    return this.#state
  }

  becomeProbe(): void {
    // After a delivered snapshot the follower should continue right after its index.
    const afterSnapshot = this.#state === 'snapshot' ? this.snapshotIndex + 1 : 1
    this.next = logIndex(Math.max(this.match + 1, afterSnapshot))
    this.#enter('probe')
  }

  becomeReplicate(): void {
    this.next = logIndex(this.match + 1)
    this.#enter('replicate')
  }

  becomeSnapshot(): void {
    assert(this.#state !== 'snapshot', 'one snapshot at a time')
    this.#enter('snapshot')
  }

  #enter(state: ProgressState): void {
    this.#state = state
    this.probeSent = false
    this.checkDue = false
    this.snapshotIndex = logIndex(0)
    this.inflights.clear()
    if (this.commitSent >= this.next) this.commitSent = logIndex(this.next - 1)
  }

  recordReply(): void {
    this.recentActive = true
    this.answeredNow = true
  }

  /** Starts a new quorum-check period. `leaderMatch` is the last index on the leader's own disk. */
  startCheckPeriod(leaderMatch: number): void {
    if (this.match < leaderMatch) this.#laggingPeriodCount += 1
    this.recentActive = false
    this.answeredBefore = this.answeredNow
    this.answeredNow = false
  }

  /**
   * Whether the follower replied in this or the previous check period. With only one period, a
   * responsive peer would look dead right after each check.
   */
  get isLive(): boolean {
    return this.answeredNow || this.answeredBefore
  }

  /**
   * Whether the follower has stopped storing entries. It may still answer heartbeats, for example
   * if the network drops only large packets. Only reports use this, and replication does not.
   */
  get isStalled(): boolean {
    return this.#laggingPeriodCount > stalledPeriodsMin && this.#state !== 'snapshot'
  }

  /** Records that the follower holds everything up to `index`. Returns true if `match` advanced. */
  recordAccepted(index: LogIndex): boolean {
    if (index <= this.match) return false
    this.match = index
    this.#laggingPeriodCount = 0
    if (this.next <= index) this.next = logIndex(index + 1)
    this.probeSent = false
    return true
  }

  /**
   * Records that the follower refused the append after index `refused`, and may match at `hint`.
   * Returns false if the rejection is stale.
   */
  recordRejected(refused: LogIndex, hint: LogIndex): boolean {
    if (this.#state === 'snapshot') return false
    if (this.#state === 'replicate') {
      if (refused <= this.match) return false
      this.becomeProbe()
      return true
    }
    if (refused !== this.next - 1) return false
    this.next = logIndex(Math.max(Math.min(refused, hint + 1), this.match + 1))
    if (this.commitSent >= this.next) this.commitSent = logIndex(this.next - 1)
    this.probeSent = false
    return true
  }

  /** Records that an append with `count` entries and `bytes` bytes was sent to the follower. */
  recordSent(count: number, bytes: number): void {
    this.checkDue = false
    if (this.#state === 'probe') {
      this.probeSent = true
      return
    }
    if (count === 0) return
    this.next = logIndex(this.next + count)
    this.inflights.add(this.next - 1, bytes)
  }

  /**
   * Returns whether an append should be sent now. Even an empty one is sent if the follower does
   * not know yet that `toAnnounce` is committed.
   */
  isSendable(log: { readonly lastIndex: LogIndex }, toAnnounce: LogIndex): boolean {
    if (this.#state === 'snapshot') return false
    if (this.#state === 'probe') return !this.probeSent
    if (this.checkDue) return true
    if (this.next <= log.lastIndex && !this.inflights.isFull) return true
    return this.commitSent < toAnnounce && this.commitSent < this.next - 1
  }
}
