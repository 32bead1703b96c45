// Fast failover: when a leader's process has ended, its Raft groups elect a successor at once. The
// machine of a killed process refuses connections immediately, whereas an election timeout counts
// ticks, which run late under load. The surviving voters take turns at campaigning, and each
// refused connection attempt advances that schedule by one step.
//   HOST-10. Fast failover deposes no live leader: it starts with a pre-vote (thesis 9.6), which
//       voters with a live leader ignore.

import { type NodeId, nodeOf, type Term } from '#base/brand'
import type { RaftGroup } from './raft-group.ts'

/**
 * The number of campaigns by one voter before the next voter's turn. Peers may notice the failure
 * slightly later and ignore pre-votes until then. Overlapping turns would split the vote.
 */
const campaignsPerTurn = 3
/**
 * How long to wait for a term's votes, measured in refused connections. After that the vote is
 * considered split, and the turns start over.
 */
const refusalsPerElection = 2

interface FailoverState {
  /** The node of the failed leader. */
  readonly node: NodeId
  /** The connections that this node has refused since. It is negative during an election. */
  refusals: number
  term: Term
}

export class FastFailover {
  private readonly wake: (group: RaftGroup) => void
  private readonly failovers = new WeakMap<RaftGroup, FailoverState>()

  constructor(wake: (group: RaftGroup) => void) {
    this.wake = wake
  }

  /** Called for every connection attempt that `node` refuses. */
  handleRefusedConnection(groups: Iterable<RaftGroup>, node: NodeId): void {
    for (const group of groups) {
      if (!group.mayStepEarly) continue
      // Process the mailbox first: there may be a new leader already.
      group.stepInputs()
      this.advanceFailover(group, node)
      if (group.core.hasOutput()) this.wake(group)
    }
  }

  private advanceFailover(group: RaftGroup, node: NodeId): void {
    const { core } = group
    if (core.leader !== 0 && nodeOf(core.leader) === node) {
      this.failovers.set(group, { node, refusals: 0, term: core.term })
      core.step({ type: 'ForgetLeader' })
    }
    const orphan = this.failovers.get(group)
    if (orphan?.node !== node) return
    // Another campaign would start a new term and void the votes of this one.
    if (orphan.term !== core.term) {
      orphan.term = core.term
      orphan.refusals = -refusalsPerElection
    }
    const survivors = core.membership.voters.filter((voter) => nodeOf(voter) !== node)
    const turn = Math.floor(orphan.refusals / campaignsPerTurn)
    orphan.refusals += 1
    if (core.leader !== 0 || turn >= survivors.length) this.failovers.delete(group)
    // Offsetting by the id spreads the dead node's Raft groups over the survivors.
    else if (turn >= 0 && survivors[(group.id + turn) % survivors.length] === group.self) {
      core.step({ type: 'Campaign' })
    }
  }
}
