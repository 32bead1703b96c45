// Quorum arithmetic for commit indexes and votes. A joint membership has two "halves", the incoming
// and the outgoing voters. Callers pass only the voters of the current membership, so that removed
// nodes are never counted (PITFALL-11).
//   QUORUM-1. An empty half agrees to everything. Outside a joint state the outgoing half is empty.
//   QUORUM-2. A quorum needs a majority of both halves.

import type { NodeId } from '#base/brand'

export type VoteResult = 'won' | 'lost' | 'pending'

/** The incoming and the outgoing voters of a membership. */
export interface Voters {
  readonly voters: readonly NodeId[]
  readonly votersOutgoing: readonly NodeId[]
}

/**
 * Returns the largest value that a majority of both halves has reached. It tries each voter's own
 * value: Raft groups are small, and this neither sorts nor allocates per acknowledgement.
 */
export function quorumIndex(halves: Voters, reached: (node: NodeId) => number): number {
  return Math.min(
    majorityIndex(halves.voters, reached),
    majorityIndex(halves.votersOutgoing, reached),
  )
}

function majorityIndex(voters: readonly NodeId[], reached: (node: NodeId) => number): number {
  if (voters.length === 0) return Number.MAX_SAFE_INTEGER
  const needed = (voters.length >> 1) + 1
  let best = 0
  for (const candidate of voters) {
    const value = reached(candidate)
    if (value <= best) continue
    let count = 0
    for (const voter of voters) if (reached(voter) >= value) count++
    if (count >= needed) best = value
  }
  return best
}

/** Counts an election. `answer` returns a voter's vote, or undefined if it has not replied. */
export function voteResult(
  halves: Voters,
  answer: (node: NodeId) => boolean | undefined,
): VoteResult {
  const incoming = majorityVote(halves.voters, answer)
  const outgoing = majorityVote(halves.votersOutgoing, answer)
  if (incoming === 'lost' || outgoing === 'lost') return 'lost'
  return incoming === 'won' && outgoing === 'won' ? 'won' : 'pending'
}

function majorityVote(
  voters: readonly NodeId[],
  answer: (node: NodeId) => boolean | undefined,
): VoteResult {
  if (voters.length === 0) return 'won'
  const needed = (voters.length >> 1) + 1
  let yes = 0
  let missing = 0
  for (const voter of voters) {
    const granted = answer(voter)
    if (granted === undefined) missing++
    else if (granted) yes++
  }
  if (yes >= needed) return 'won'
  return yes + missing >= needed ? 'pending' : 'lost'
}
