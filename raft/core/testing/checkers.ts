// Checks the safety properties of the Raft paper (figure 3) and of its extensions during a
// simulation. The checkers record the history of the whole cluster. They see a replica only through
// its public interface and its simulated disk.

import { assert } from '#base/assert'
import type { LogIndex, NodeId } from '#base/brand'
import { decodeMembershipEntry } from '../membership-codec.ts'
import { isJoint } from '../membership.ts'
import type { PeerMessage } from '../messages.ts'
import type { ReadState } from '../output.ts'
import type { Voters } from '../quorum.ts'
import type { Entry } from '../types.ts'
import { describeEntry, describeMembership } from './describe.ts'
import type { Applied, Replica } from './simulated-replica.ts'

interface Committed {
  readonly term: number
  /** The term of the leader that committed the entry. */
  readonly inTerm: number
}

export class Checkers {
  readonly #leaders = new Map<number, NodeId>()
  readonly #votes = new Map<string, NodeId>()
  readonly #entries = new Map<string, string>()
  /** The committed entries. Log index i is at position i - 1. */
  readonly #committed: Committed[] = []
  /** The state hash after each entry. Log index i is at position i - 1. */
  readonly #digests: number[] = []
  readonly #memberships = new Map<number, string>()
  readonly #reads = new Map<string, number>()
  readsAnswered = 0

  get committedIndex(): number {
    return this.#committed.length
  }

  stateHashOf(index: LogIndex): number {
    return index === 0 ? 0 : (this.#digests[index - 1] ?? -1)
  }

  /** Runs the checks that are due after every step of `replica`. */
  observe(replica: Replica, all: readonly Replica[]): void {
    this.#checkElectionSafety(replica)
    this.#checkCommits(replica, all)
  }

  /** Checks that a term has one leader, and that it has all entries committed in earlier terms. */
  #checkElectionSafety({ id, node }: Replica): void {
    if (node.role !== 'leader') return
    const known = this.#leaders.get(node.term)
    if (known === id) return
    assert(known === undefined, 'one leader per term (election safety)', () => ({
      term: node.term,
      leaders: [known, id],
    }))
    this.#leaders.set(node.term, id)
    for (const [i, committed] of this.#committed.entries()) {
      const index = (i + 1) as LogIndex
      if (committed.inTerm >= node.term || index < node.firstIndex) continue
      assert(node.termAt(index) === committed.term, 'leader completeness', () => ({
        leader: id,
        term: node.term,
        index,
        committed,
      }))
    }
  }

  /** Checks that replicas agree on each committed entry, and that a quorum has it on disk. */
  #checkCommits(replica: Replica, all: readonly Replica[]): void {
    const { node } = replica
    const lowest = Math.max(node.firstIndex, this.#committed.length)
    for (let index = lowest; index <= node.committed; index++) {
      const term = node.termAt(index as LogIndex)
      const known = this.#committed[index - 1]
      if (known !== undefined) {
        assert(known.term === term, 'one committed entry per index (RAFT-4)', () => ({
          index,
          known,
          term,
        }))
        continue
      }
      assert(term !== undefined && index === this.#committed.length + 1, 'commits have no gap')
      assert(node.role === 'leader', 'the leader commits first', () => ({ index, at: replica.id }))
      this.#checkDurable({ index, term, voters: node.membership }, all)
      this.#committed.push({ term, inTerm: node.term })
    }
  }

  #checkDurable(
    entry: { readonly index: number; readonly term: number; readonly voters: Voters },
    all: readonly Replica[],
  ): void {
    for (const half of [entry.voters.voters, entry.voters.votersOutgoing]) {
      if (half.length === 0) continue
      const holders = half.filter((voter) => {
        const term = all.find(({ id }) => id === voter)?.termOnDisk(entry.index)
        return term === entry.term || term === -1
      })
      assert(holders.length * 2 > half.length, 'a commit is on the disks of a majority', () => ({
        ...entry,
        holders,
      }))
    }
  }

  /**
   * Checks log matching as entries are written: entries with the same index and term have the same
   * content and the same predecessor (RAFT-6).
   */
  checkWritten(entries: readonly Entry[], prevTerm: number | undefined): void {
    let before = prevTerm
    for (const entry of entries) {
      const key = `${entry.index}/${entry.term}`
      const picture = `${describeEntry(entry)} after ${before ?? '?'}`
      const known = this.#entries.get(key)
      if (known === undefined) this.#entries.set(key, picture)
      else assert(known === picture, 'log matching (RAFT-6)', () => ({ known, picture }))
      before = entry.term
    }
  }

  /** Checks that all state machines see the same entry and membership at each index. */
  checkApplied(replica: Replica, applied: readonly Applied[]): void {
    for (const { entry, stateHash, before, membership } of applied) {
      const known = this.#digests[entry.index - 1]
      if (known === undefined) this.#digests[entry.index - 1] = stateHash
      else assert(known === stateHash, 'state machine safety', () => ({ at: replica.id, entry }))
      assert(entry.index <= this.#committed.length, 'only committed entries are applied (RAFT-3)')
      const inForce = replica.node.membershipAt(entry.index) ?? membership
      const picture = describeMembership(membership)
      assert(describeMembership(inForce) === picture, 'the core and the machine agree on members')
      if (entry.kind !== 'membership') continue
      const isLeave = decodeMembershipEntry(entry.payload).change.changes.length === 0
      assert(!isLeave || isJoint(before), 'a joint state is left once (PITFALL-10)')
      const other = this.#memberships.get(entry.index)
      if (other === undefined) this.#memberships.set(entry.index, picture)
      else assert(other === picture, 'one membership per index', () => ({ other, picture }))
    }
  }

  /** Checks that a replica casts only one vote per term, even across restarts. */
  checkSent(message: PeerMessage): void {
    const isVote = message.type === 'RequestVoteReply' && message.granted && !message.preVote
    const isCandidacy = message.type === 'RequestVote' && !message.preVote
    if (!isVote && !isCandidacy) return
    const candidate = isVote ? message.to : message.from
    const key = `${message.from}@${message.term}`
    const known = this.#votes.get(key)
    assert(known === undefined || known === candidate, 'one vote per term (RAFT-2)', () => ({
      voter: key,
      candidates: [known, candidate],
    }))
    this.#votes.set(key, candidate)
  }

  readRequested(replica: NodeId, requestId: number): void {
    const key = `${replica}#${requestId}`
    assert(!this.#reads.has(key), 'a request id is used once (READINDEX-1)', () => key)
    this.#reads.set(key, this.committedIndex)
  }

  /** Checks that a read sees everything that was committed when it was requested. */
  readAnswered(replica: NodeId, { requestId, index }: ReadState): void {
    const atLeast = this.#reads.get(`${replica}#${requestId}`)
    assert(atLeast !== undefined, 'a read is answered once, to who asked')
    assert(index >= atLeast, 'linearizable read (READINDEX-2)', () => ({ replica, index, atLeast }))
    this.#reads.set(`${replica}#${requestId}`, Number.POSITIVE_INFINITY)
    this.readsAnswered++
  }
}
