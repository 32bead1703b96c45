// The process of a node has ended: what it led is taken over without waiting for its silence. The
// machine under a process that was killed refuses connections at once, while an election timeout is
// counted in ticks, and those come late on a machine that has too much to do.
// Owns: who of the voters asks first, and how often.  Does not: elect anybody (raft/core), or find
// out that a process has ended (the transport does).
//   HOST-10. Nobody is deposed by it: who takes over asks first whether it could lead (T 9.6), and
//        whoever still hears a leader lets it ask.

import { type NodeId, nodeOf, type Term } from '#base/brand'
import type { Group } from './group.ts'

/**
 * Each voter is the first in turn, so many times: the others may hear of the end a little later,
 * and do not answer before. Where turns overlap, votes are split.
 */
const asksInTurn = 3
/**
 * After a split vote, where two are candidates of one term and the third vote never comes, all
 * begin anew. Before that, the votes of a term have so long to come in.
 */
const refusalsPerElection = 2

interface Orphan {
  /** The node that led. */
  readonly node: NodeId
  /** How often it has refused since; below zero: an election is under way. */
  refusals: number
  term: Term
}

export class FastFailover {
  private readonly wake: (group: Group) => void
  private readonly orphans = new WeakMap<Group, Orphan>()

  constructor(wake: (group: Group) => void) {
    this.wake = wake
  }

  /** Called again and again as long as nobody listens there. */
  refused(groups: Iterable<Group>, node: NodeId): void {
    for (const group of groups) {
      if (group.installing) continue
      // What has come in counts first: another one may lead by now.
      group.stepInputs()
      this.succeed(group, node)
      if (group.core.hasOutput()) this.wake(group)
    }
  }

  private succeed(group: Group, node: NodeId): void {
    const { core } = group
    if (core.leader !== 0 && nodeOf(core.leader) === node) {
      this.orphans.set(group, { node, refusals: 0, term: core.term })
      core.step({ type: 'ForgetLeader' })
    }
    const orphan = this.orphans.get(group)
    if (orphan?.node !== node) return
    // Asking again would begin another term, and void the votes of this one.
    if (orphan.term !== core.term) {
      orphan.term = core.term
      orphan.refusals = -refusalsPerElection
    }
    const heirs = core.membership.voters.filter((voter) => nodeOf(voter) !== node)
    const turn = Math.floor(orphan.refusals / asksInTurn)
    orphan.refusals += 1
    if (core.leader !== 0 || turn >= heirs.length) this.orphans.delete(group)
    // Not always the same one first: what one node led is spread over the others.
    else if (turn >= 0 && heirs[(group.id + turn) % heirs.length] === group.self) {
      core.step({ type: 'Campaign' })
    }
  }
}
