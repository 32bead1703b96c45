// The options and limits of one replica. `assertConfig` checks that they are consistent.

import { assert } from '#base/assert'
import type { NodeId } from '#base/brand'

export interface RaftConfig {
  readonly self: NodeId
  /** The election timeout in ticks. Each actual timeout is drawn at random from [n, 2n). */
  readonly electionTicks: number
  /** Ticks between a leader's heartbeats. */
  readonly heartbeatTicks: number
  /**
   * Seeds the election jitter and the first read request id, the core's only randomness. It must
   * differ after each restart, so that an old reply cannot match a new read (READINDEX-1).
   */
  readonly seed: number
  /** Run a pre-vote before each election (thesis 9.6). */
  readonly preVote: boolean
  /** A leader without a quorum steps down; a voter with a live leader denies votes (thesis 6.2). */
  readonly checkQuorum: boolean
  /** The byte limit of one AppendEntries. At least one entry is sent, whatever its size. */
  readonly appendBytesMax: number
  /** The maximum number of unacknowledged AppendEntries messages to one follower. */
  readonly inflightMessagesMax: number
  /** The maximum number of unacknowledged bytes to one follower. */
  readonly inflightBytesMax: number
  /** The limit on bytes that are proposed but not committed. Proposals beyond it are refused. */
  readonly uncommittedBytesMax: number
  /** The maximum number of bytes of committed entries in one output. */
  readonly applyBytesMax: number
  /** The maximum number of reads that may wait for confirmation by a quorum. */
  readonly pendingReadsMax: number
  /**
   * If true, the leader announces a new commit index at once, by an empty append if necessary. If
   * false, followers learn it from the next append or heartbeat (paper 5.3). Membership changes and
   * a term's first entry are always announced at once.
   */
  readonly announcesCommits: boolean
}

export const defaultRaftConfig: Omit<RaftConfig, 'self' | 'seed'> = {
  electionTicks: 10,
  heartbeatTicks: 1,
  preVote: true,
  checkQuorum: true,
  appendBytesMax: 1 << 20,
  inflightMessagesMax: 64,
  inflightBytesMax: 16 << 20,
  uncommittedBytesMax: 64 << 20,
  applyBytesMax: 4 << 20,
  pendingReadsMax: 10_000,
  announcesCommits: true,
}

export function assertConfig(config: RaftConfig): void {
  assert(config.self > 0, 'self is a node id above 0')
  assert(config.heartbeatTicks >= 1, 'heartbeatTicks is at least 1')
  assert(config.electionTicks > config.heartbeatTicks, 'electionTicks exceeds heartbeatTicks')
  assert(config.inflightMessagesMax >= 1, 'at least one message may be in flight')
  assert(config.inflightBytesMax >= config.appendBytesMax, 'a full message fits into the window')
  assert(config.uncommittedBytesMax >= config.appendBytesMax, 'a full message may be uncommitted')
  assert(config.pendingReadsMax >= 1, 'at least one read may wait')
}
