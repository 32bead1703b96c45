// Checks Raft's safety in the simulation from outside, by observing each node's messages, disk
// writes and applied entries:
// - A term has at most one leader, and a member casts at most one vote in it.
// - All replicas apply the same entries.
// - An entry is acknowledged only when it is durable, and applied only when a majority has it.
// - A restart never loses an acknowledged write without noticing.
// - A member that has lost durable data never sends another message.
// These checks cover PITFALL-2, PITFALL-13, PITFALL-18, PITFALL-20, STORAGE-1, HOST-1, NODE-1,
// NODE-2 and NODE-3.

import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import type { PeerMessage } from '#raft/core'
import type { DamagedRaftGroup, RaftGroupWrite, RecoveredRaftGroup } from '#raft/host/ports'
import { lastOf, type Life, MemberLives } from './member-lives.ts'

export type Violated = (what: string) => void

export class RaftLogChecker {
  readonly lives = new MemberLives()
  private readonly violated: Violated
  private readonly leaders = new Map<string, NodeId>()
  /** Maps a Raft group, term and voter to the candidate that got the vote. */
  private readonly votes = new Map<string, NodeId>()
  /** Maps a Raft group and index to the term of the entry that some replica applied. */
  private readonly committed = new Map<RaftGroupId, Map<number, number>>()
  /** Maps a Raft group, index and term to the checksum of the entry's payload. */
  private readonly contents = new Map<string, number>()
  /** The number of members that lost data and whose node detected the loss. */
  lostCount = 0

  constructor(violated: Violated) {
    this.violated = violated
  }

  checkSentMessage(from: NodeId, group: RaftGroupId, message: PeerMessage): void {
    const { type, term, to } = message
    const speaker = message.from
    if (nodeOf(speaker) !== from) {
      this.violated(`node ${from} speaks as member ${speaker} of group ${group}`)
      return
    }
    const life = this.lives.identifySender(speaker, group)
    if (typeof life === 'string') {
      this.violated(`member ${speaker} of group ${group} sends ${type} in term ${term}: ${life}`)
      return
    }
    if (type === 'AppendEntries' || type === 'Heartbeat')
      this.checkSingleLeader(speaker, group, term)
    else if (type === 'RequestVoteReply' && message.granted && !message.preVote) {
      this.vote(life, group, { voter: speaker, candidate: to, term })
    } else if (type === 'RequestVote' && !message.preVote) {
      this.vote(life, group, { voter: speaker, candidate: speaker, term })
    } else if (type === 'AppendEntriesReply' && message.accepted && message.index > life.last) {
      this.violated(
        `member ${speaker} of group ${group} acknowledges ${message.index}, and its disk ends at ` +
          `${life.last}`,
      )
    }
  }

  private checkSingleLeader(speaker: NodeId, group: RaftGroupId, term: number): void {
    const key = `${group}/${term}`
    const leader = this.leaders.get(key)
    if (leader === undefined) this.leaders.set(key, speaker)
    else if (leader !== speaker) {
      this.violated(`group ${group} has two leaders in term ${term}: ${leader} and ${speaker}`)
    }
  }

  private vote(
    life: Life,
    group: RaftGroupId,
    of: { readonly voter: NodeId; readonly candidate: NodeId; readonly term: number },
  ): void {
    const { voter, candidate, term } = of
    const key = `${group}/${term}/${voter}`
    const before = this.votes.get(key)
    if (before === undefined) this.votes.set(key, candidate)
    else if (before !== candidate) {
      this.violated(
        `member ${voter} of group ${group} votes in term ${term} for ${before} and ${candidate}`,
      )
    }
    if (life.term >= term) return
    this.violated(`member ${voter} of group ${group} votes in term ${term}, not on its disk`)
  }

  writes(node: NodeId, round: readonly RaftGroupWrite[]): void {
    this.lives.begins(node, round)
    for (const { group, entries } of round) {
      for (const entry of entries) this.checkEntry(node, group, entry)
    }
  }

  private checkEntry(
    node: NodeId,
    group: RaftGroupId,
    entry: RaftGroupWrite['entries'][number],
  ): void {
    const { index, term, payload } = entry
    const key = `${group}/${index}/${term}`
    const sum = computeChecksum(payload)
    const known = this.contents.get(key)
    if (known === undefined) this.contents.set(key, sum)
    else if (known !== sum) this.violated(`group ${group}: entry ${index} of term ${term} differs`)
    const committed = this.committed.get(group)?.get(index)
    const before = this.lives.livesOf(node).get(group)?.terms.get(index)
    if (committed !== undefined && before === committed && term !== committed) {
      this.violated(
        `group ${group}: entry ${index} was applied with term ${committed}, and the disk of node ` +
          `${node} takes term ${term} in its place`,
      )
    }
  }

  durable(node: NodeId, round: readonly RaftGroupWrite[]): void {
    this.lives.durable(node, round)
  }

  /** Checks what a restart recovered against what the node had acknowledged before. */
  recovered(
    node: NodeId,
    groups: readonly RecoveredRaftGroup[],
    damaged: readonly DamagedRaftGroup[],
    wasDamaged: boolean,
  ): void {
    const ended: RaftGroupId[] = []
    for (const [group, finding] of this.lives.findings(node, groups, damaged)) {
      if (finding === 'whole' || finding === 'torn') continue
      ended.push(group)
      if (finding === 'named as damaged' && wasDamaged) {
        this.lostCount += 1
        continue
      }
      const found = groups.find((each) => each.group === group)
      const last = found === undefined ? 'nothing' : `entries up to ${lastOf(found)}`
      const life = this.lives.livesOf(node).get(group)
      this.violated(
        `node ${node} lost acknowledged writes of group ${group}: it had entries up to ` +
          `${life?.last} and term ${life?.term}, a restart finds ${last}`,
      )
    }
    this.lives.recovered(node, groups, ended)
  }

  wiped(node: NodeId): void {
    this.lives.endAll(node)
  }

  applied(
    group: RaftGroupId,
    entry: { readonly index: number; readonly term: number; readonly voters: readonly NodeId[] },
  ): void {
    const { index, term, voters } = entry
    const known = this.committed.get(group) ?? new Map<number, number>()
    this.committed.set(group, known)
    const before = known.get(index)
    if (before !== undefined) {
      if (before === term) return
      this.violated(`group ${group}: entry ${index} was applied with terms ${before} and ${term}`)
    }
    known.set(index, term)
    // A replica that has since lost the entry still counts, because its acknowledgement was valid.
    const holders = voters.filter((voter) => this.lives.member(voter, group)?.holds(entry) === true)
    if (holders.length * 2 > voters.length) return
    this.violated(
      `group ${group}: entry ${index} of term ${term} is applied, and only on the disks of ` +
        `${holders.join(', ') || 'nobody'} of ${voters.join(', ')}`,
    )
  }
}

function computeChecksum(bytes: Uint8Array): number {
  let sum = bytes.length
  for (let i = 0; i < bytes.length; i += 1) sum = Math.imul(sum ^ (bytes[i] as number), 0x01000193)
  return sum
}
