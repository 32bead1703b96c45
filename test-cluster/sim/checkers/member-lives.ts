// Keeps an independent record of what each Raft member has written durably, which raft-log.ts uses
// for its checks. A life is one node's unbroken history in one Raft group. It begins with an empty
// or recovered disk, and ends when the node loses data that it had made durable.

import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import type { DamagedRaftGroup, RaftGroupWrite, RecoveredRaftGroup } from '#raft/host/ports'

/** The durable term, vote and log of one member of a Raft group. */
export class Life {
  /** The member id in its messages, or undefined if it has sent none yet. */
  member: NodeId | undefined
  /** True once durable data was lost. The member id must never be used again. */
  isOver = false
  snapshotIndex = 0
  readonly terms = new Map<number, number>()
  last = 0
  term = 0
  vote = 0
  /**
   * The term and last index at the last durable-end marker (a file that records how far the log
   * reaches). The index is lowered if the log is truncated later.
   */
  called = { term: 0, last: 0 }

  copy(): Life {
    const copy = new Life()
    const { snapshotIndex, last, term, vote } = this
    for (const [index, each] of this.terms) copy.terms.set(index, each)
    return Object.assign(copy, { snapshotIndex, last, term, vote, called: { ...this.called } })
  }

  applyWrite({ snapshot, entries, hardState }: Omit<RaftGroupWrite, 'erase' | 'group'>): void {
    if (snapshot !== undefined) {
      this.snapshotIndex = snapshot.index
      this.terms.clear()
      this.last = snapshot.index
    }
    const first = entries[0]
    if (first !== undefined) {
      for (let index: number = first.index; index <= this.last; index += 1) this.terms.delete(index)
      for (const { index, term } of entries) this.terms.set(index, term)
      this.last = entries.at(-1)?.index ?? this.last
    }
    if (hardState !== undefined) {
      this.term = Math.max(this.term, hardState.term)
      this.vote = hardState.vote
    }
    this.called.last = Math.min(this.called.last, this.last)
  }

  /** Returns true if the recovered log contains this life's entries, term and vote. */
  isContainedIn(found: RecoveredRaftGroup): boolean {
    const { hardState, snapshot, entries } = found
    if (hardState.term < this.term || lastOf(found) < this.last) return false
    if (hardState.term === this.term && this.vote !== 0 && hardState.vote !== this.vote)
      return false
    if (this.last <= snapshot.index) return true
    return entries[this.last - snapshot.index - 1]?.term === this.terms.get(this.last)
  }

  /**
   * Returns true if the recovered log lacks at most the writes since the last durable-end marker.
   */
  isMarkedPartIn(found: RecoveredRaftGroup): boolean {
    return found.hardState.term >= this.called.term && lastOf(found) >= this.called.last
  }

  holds(entry: { readonly index: number; readonly term: number }): boolean {
    return entry.index <= this.snapshotIndex || this.terms.get(entry.index) === entry.term
  }
}

/** The state in which a restart found a life. `torn` includes the write that was in progress. */
export type Finding =
  'whole' | 'torn' | 'named as damaged' | 'lost since the durable-end marker' | 'lost'

export class MemberLives {
  private readonly current = new Map<NodeId, Map<RaftGroupId, Life>>()
  /** All lives, including ended ones, keyed by Raft group and member. */
  private readonly byMember = new Map<string, Life>()
  private readonly inFlight = new Map<NodeId, readonly RaftGroupWrite[]>()

  begins(node: NodeId, round: readonly RaftGroupWrite[]): void {
    this.inFlight.set(node, round)
  }

  durable(node: NodeId, round: readonly RaftGroupWrite[]): void {
    this.inFlight.delete(node)
    for (const write of round) {
      if (write.erase === true) this.end(node, write.group)
      this.lifeOf(node, write.group).applyWrite(write)
    }
  }

  private lifeOf(node: NodeId, group: RaftGroupId): Life {
    const lives = this.livesOf(node)
    let life = lives.get(group)
    if (life === undefined) {
      life = new Life()
      lives.set(group, life)
    }
    return life
  }

  livesOf(node: NodeId): Map<RaftGroupId, Life> {
    let lives = this.current.get(node)
    if (lives === undefined) {
      lives = new Map()
      this.current.set(node, lives)
    }
    return lives
  }

  end(node: NodeId, group: RaftGroupId): void {
    const lives = this.livesOf(node)
    const life = lives.get(group)
    if (life !== undefined) life.isOver = true
    lives.delete(group)
  }

  /** Ends all lives of a node whose disk was wiped. */
  endAll(node: NodeId): void {
    this.inFlight.delete(node)
    for (const group of [...this.livesOf(node).keys()]) this.end(node, group)
  }

  /** Returns the life of a message's sender, or the reason why it must not use this member id. */
  identifySender(member: NodeId, group: RaftGroupId): Life | string {
    const life = this.lifeOf(nodeOf(member), group)
    const known = this.byMember.get(nameOf(group, member))
    if (known?.isOver === true) return 'it lost what it had promised'
    if (known === life) return life
    if (known !== undefined) return 'its disk is that of another member'
    if (life.member !== undefined) return `its disk is that of member ${life.member}`
    life.member = member
    this.byMember.set(nameOf(group, member), life)
    return life
  }

  member(member: NodeId, group: RaftGroupId): Life | undefined {
    const known = this.byMember.get(nameOf(group, member))
    if (known !== undefined) return known
    // The only member of a Raft group sends no messages, so its life has no member id.
    const life = this.livesOf(nodeOf(member)).get(group)
    return life?.member === undefined ? life : undefined
  }

  endMarkerWriteBegins(node: NodeId): () => void {
    const marks = [...this.livesOf(node).values()].map((life) => {
      const { term, last } = life
      return { life, term, last }
    })
    return () => {
      for (const { life, term, last } of marks)
        life.called = { term, last: Math.min(last, life.last) }
    }
  }

  /** Classifies what a restart would recover for each of the node's Raft groups. */
  findings(
    node: NodeId,
    groups: readonly RecoveredRaftGroup[],
    damaged: readonly DamagedRaftGroup[],
  ): Map<RaftGroupId, Finding> {
    const findings = new Map<RaftGroupId, Finding>()
    for (const [group, life] of this.livesOf(node)) {
      const found = groups.find((each) => each.group === group)
      if (damaged.some((each) => each.group === group)) findings.set(group, 'named as damaged')
      // If damage destroys even a Raft group's id, recovery reports that by omitting the group.
      else if (found === undefined) findings.set(group, 'named as damaged')
      else if (life.isContainedIn(found)) findings.set(group, 'whole')
      else if (this.withPendingWrite(node, group, life)?.isContainedIn(found) === true)
        findings.set(group, 'torn')
      else
        findings.set(
          group,
          life.isMarkedPartIn(found) ? 'lost since the durable-end marker' : 'lost',
        )
    }
    return findings
  }

  private withPendingWrite(node: NodeId, group: RaftGroupId, life: Life): Life | undefined {
    const write = this.inFlight.get(node)?.find((each) => each.group === group)
    if (write === undefined) return undefined
    const after = write.erase === true ? new Life() : life.copy()
    after.applyWrite(write)
    return after
  }

  /** Replaces the node's recorded state with what its restart recovered. */
  recovered(
    node: NodeId,
    groups: readonly RecoveredRaftGroup[],
    ended: readonly RaftGroupId[],
  ): void {
    const flight = this.inFlight.get(node)
    this.inFlight.delete(node)
    for (const group of ended) this.end(node, group)
    for (const found of groups) {
      const { group, entries, hardState, snapshot } = found
      const erasing = flight?.find((write) => write.group === group && write.erase === true)
      const before = this.livesOf(node).get(group)
      if (erasing !== undefined && before?.isContainedIn(found) === false) this.end(node, group)
      const life = this.lifeOf(node, group)
      const { called } = life
      life.terms.clear()
      life.last = 0
      life.applyWrite({ entries: [], snapshot })
      life.applyWrite({ entries, hardState })
      life.called = { term: called.term, last: Math.min(called.last, life.last) }
    }
  }
}

function nameOf(group: RaftGroupId, member: NodeId): string {
  return `${group}/${member}`
}

export function lastOf(found: RecoveredRaftGroup): number {
  return found.snapshot.index + found.entries.length
}
