// Quiescence: idle Raft groups sleep, without ticks or heartbeats. Instead, the leader puts a small
// sleep notice (id, term, index) into the beat, the periodic message that carries all heartbeats
// from one node to another. raft/core/quiescence.ts decides whether a replica is idle.
//   HOST-5. A notice (term, index) is sent only by that term's leader, and only when its whole log
//       is committed, applied and on all members' disks. Within the term it acts as a heartbeat.
//   HOST-6. A follower sleeps only on a notice that matches its leader, term and last index, with
//       everything applied and durable. It acknowledges in its next beat. After electionTicks
//       without a notice it wakes, with its election timer advanced by those ticks.
//   HOST-7. A leader sleeps once all members, learners included, have acknowledged, and wakes when
//       one is silent for electionTicks. This continues the quorum check (thesis 6.2). Unlike
//       heartbeat replies, the acknowledgements confirm no read.
//   HOST-8. Every input wakes a replica before it is processed: a message, proposal, read, request
//       from the host, or broken connection to a node it depends on. The only exception is a late
//       heartbeat reply. A leader that wakes sends heartbeats at once.
//
// Raft's safety does not depend on this. A sleeping replica keeps term, vote and log, and wakes to
// handle any message. At worst, sleep delays or causes an election, as a lost heartbeat or late
// tick can. Lost, late, duplicated or reordered notices act like such heartbeats. A notice from an
// old term affects only a follower still in that term, which a new candidate or leader wakes.

import { type NodeId, nodeOf } from '#base/brand'
import { members } from '#raft/core'
import type { RaftGroup } from './raft-group.ts'
import type { Outgoing } from './outgoing.ts'
import type { NodeBeat, SleepNotice } from './ports.ts'

export interface QuiescenceOptions {
  readonly electionTicks: number
  readonly heartbeatTicks: number
  readonly outgoing: Outgoing
  readonly raftGroupOf: (note: SleepNotice) => RaftGroup | undefined
  readonly wake: (group: RaftGroup) => void
}

export class Quiescence {
  private readonly options: QuiescenceOptions
  /** Ticks between notices: four per election timeout, but no more often than heartbeats. */
  private readonly noticeTicks: number
  /** Ticks since the start. */
  private now = 0

  constructor(options: QuiescenceOptions) {
    this.options = options
    const { electionTicks, heartbeatTicks } = options
    this.noticeTicks = Math.max(heartbeatTicks, Math.floor(electionTicks / 4))
  }

  /** Ticks all Raft groups and queues their sleep notices. */
  tick(groups: Iterable<RaftGroup>, nowMs: number): void {
    this.now += 1
    const isBeat = this.now % this.options.heartbeatTicks === 0
    for (const group of groups) {
      if (group.isAsleep) this.wakeIfPeerSilent(group)
      else this.tickOne(group, nowMs, isBeat)
    }
    if (this.now % this.noticeTicks === 0) this.sendNotices(groups)
  }

  private tickOne(group: RaftGroup, nowMs: number, isBeat: boolean): void {
    // Process received messages before counting the time that has passed (PITFALL-34).
    if (group.mayStepEarly) group.stepInputs()
    group.expire(nowMs)
    if (!group.mayStepEarly) return
    // Check this before the tick, whose own heartbeat would otherwise keep the leader awake.
    if (group.core.role === 'leader' && this.advanceIdleTime(group)) {
      group.isAsleep = true
      return
    }
    group.core.step({ type: 'Tick', isBeat })
    if (group.core.hasOutput()) this.options.wake(group)
  }

  /** Counts a leader's idle ticks. Returns true if it may sleep because all members have agreed. */
  private advanceIdleTime(group: RaftGroup): boolean {
    const { core } = group
    const isAtRest = group.isIdle && core.isQuiet() && group.idleIndex === core.lastIndex
    if (!isAtRest) {
      group.idleIndex = core.lastIndex
      group.idleTicks = 0
      group.lastNoticeTicks.clear()
      return false
    }
    group.idleTicks += 1
    if (!this.proposesSleep(group)) return false
    return this.silentTicks(group) < this.options.electionTicks
  }

  /** A leader proposes sleep after being idle for an election timeout. */
  private proposesSleep(group: RaftGroup): boolean {
    return group.idleTicks >= this.options.electionTicks
  }

  recordReply(group: RaftGroup, from: NodeId): void {
    group.lastReplyTicks.set(from, this.now)
  }

  /** Returns true for a leader that sleeps, or that is idle and still hears from all members. */
  isIdleLeader(group: RaftGroup): boolean {
    if (group.core.role !== 'leader' || group.idleTicks === 0) return false
    if (group.isAsleep) return true
    return this.silentTicks(group, group.lastReplyTicks) < this.options.electionTicks
  }

  /** The longest silence among the nodes that this replica depends on (HOST-6, HOST-7). */
  private silentTicks(group: RaftGroup, heardAt = group.lastNoticeTicks): number {
    const { core, self } = group
    if (core.role !== 'leader') return this.now - (heardAt.get(nodeOf(core.leader) as NodeId) ?? 0)
    let most = 0
    for (const member of members(core.membership)) {
      if (member === self) continue
      const at = heardAt.get(nodeOf(member))
      most = Math.max(most, at === undefined ? Number.POSITIVE_INFINITY : this.now - at)
    }
    return most
  }

  /** Wakes a sleeping replica if its leader, or one of its followers, has been silent too long. */
  private wakeIfPeerSilent(group: RaftGroup): void {
    if (this.silentTicks(group) >= this.options.electionTicks) this.wakeUp(group)
  }

  /** Wakes a replica. Call this before giving it any input (HOST-8). */
  wakeUp(group: RaftGroup): void {
    group.idleTicks = 0
    if (!group.isAsleep) return
    const slept = Math.min(this.silentTicks(group), this.options.electionTicks)
    group.isAsleep = false
    group.core.step({ type: 'Tick', slept })
    this.options.wake(group)
  }

  /** Immediately wakes the replicas that depend on `node`, whose connection has broken. */
  handleBrokenConnection(groups: Iterable<RaftGroup>, node: NodeId): void {
    for (const group of groups) if (group.isAsleep && dependsOn(group, node)) this.wakeUp(group)
  }

  private sendNotices(groups: Iterable<RaftGroup>): void {
    const { outgoing } = this.options
    for (const group of groups) {
      const { core, id, noticeToAcknowledge, self } = group
      if (core.role === 'leader') {
        if (!group.isAsleep && !this.proposesSleep(group)) continue
        const note = { group: id, term: core.term, index: core.lastIndex }
        const others = members(core.membership).filter((member) => member !== self)
        for (const member of others) outgoing.sendSleepNotice(nodeOf(member), note)
      } else if (noticeToAcknowledge !== undefined) {
        group.noticeToAcknowledge = undefined
        // Do not acknowledge if the replica has since moved to a new term, which has its own
        // leader.
        if (noticeToAcknowledge.note.term === core.term)
          outgoing.acknowledgeSleep(noticeToAcknowledge.to, noticeToAcknowledge.note)
      }
    }
  }

  receiveNotices(from: NodeId, { sleeps, asleep }: NodeBeat): void {
    for (const note of sleeps) {
      const group = this.options.raftGroupOf(note)
      if (group !== undefined && !group.installing) this.acceptSleepNotice(group, from, note)
    }
    for (const note of asleep) {
      const group = this.options.raftGroupOf(note)
      if (group?.core.role !== 'leader') continue
      if (note.term !== group.core.term || note.index !== group.core.lastIndex) continue
      group.lastNoticeTicks.set(from, this.now)
    }
  }

  private acceptSleepNotice(group: RaftGroup, from: NodeId, note: SleepNotice): void {
    const { core } = group
    if (core.role !== 'follower' || core.leader === 0 || nodeOf(core.leader) !== from) return
    if (core.term !== note.term || core.lastIndex !== note.index) return
    if (!group.isAsleep && !(group.isIdle && core.isQuiet())) return
    group.isAsleep = true
    group.lastNoticeTicks.clear()
    group.lastNoticeTicks.set(from, this.now)
    group.noticeToAcknowledge = { to: from, note }
  }
}

function dependsOn({ core }: RaftGroup, node: NodeId): boolean {
  if (core.role !== 'leader') return nodeOf(core.leader) === node
  return members(core.membership).some((member) => nodeOf(member) === node)
}
