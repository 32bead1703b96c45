// Which of its leaderships a node gives away: those that belong elsewhere, when that node is well;
// and all of them while its own disk is slow and others' are not (R26), its clock is wrong
// (CLOCK-4), or an operator drains it.
//   NODE-6. Who sends a snapshot goes on leading until it has come: the next leader would begin
//       anew, and a replica that takes longer than a leader lasts would never be whole. Only a disk
//       that hangs, a wrong clock and an operator do not wait for that.
// Owns: the decisions, and how often they are made.  Does not: force anything; a transfer that
// fails is tried again later. Nobody is deposed: where all disks are slow, everybody stays.

import { type NodeId, nodeOf } from '#base/brand'
import type { Clock } from '#base/clock'
import { metadataGroupId } from '#engine/cluster/metadata/topology'
import type { GroupHandle } from '#raft/host'
import type { ClockHealth } from './clock-health.ts'
import { DiskHealth } from './disk-health.ts'

const balanceIntervalMs = 2_000
/** A transfer is given up after an election timeout; then it may be tried again. */
const giveWayIntervalMs = 1_000
/** Entries that a node may lag behind and still be given the leadership. */
const lagEntriesMax = 100

/** A group with a replica here. */
export interface Replica {
  readonly handle: GroupHandle
  /** The nodes that have it, the preferred leader first; empty: none is preferred. */
  readonly nodes: readonly NodeId[]
}

export interface LeadershipsOptions {
  readonly self: NodeId
  readonly clock: Clock
  /** A write of the log that takes longer is slow. */
  readonly slowWriteMs: number
  readonly clockHealth: Pick<ClockHealth, 'isWrong' | 'aheadMs'>
  readonly replicas: () => readonly Replica[]
  /** Whether a peer is alive and takes leaderships. */
  readonly isFit: (peer: NodeId) => boolean
  /** An operator wants this node to lead nothing. */
  readonly isDrained: () => boolean
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class Leaderships {
  readonly disk: DiskHealth
  private readonly o: LeadershipsOptions
  private isDiskSlow = false
  private isClockWrong = false
  private balancedAtMs = 0
  private gaveWayAtMs = Number.NEGATIVE_INFINITY

  constructor(options: LeadershipsOptions) {
    this.o = options
    this.disk = new DiskHealth(options.clock, options.slowWriteMs)
  }

  /** It gives its leaderships away, and had better not be given any. */
  get isGivingWay(): boolean {
    return this.isDiskSlow || this.isClockWrong || this.o.isDrained()
  }

  maintain(): void {
    const { self, clock, replicas, isFit } = this.o
    const nowMs = clock.monotonicMs()
    leadAlone(replicas())
    this.noteDisk(this.disk.isSlow())
    this.noteClock(this.o.clockHealth.isWrong())
    if (this.isGivingWay && nowMs - this.gaveWayAtMs >= giveWayIntervalMs) {
      this.gaveWayAtMs = nowMs
      const isUrgent = this.disk.isHanging() || this.isClockWrong || this.o.isDrained()
      giveWay(self, isUrgent ? replicas() : this.settled(), isFit)
    }
    if (nowMs - this.balancedAtMs < balanceIntervalMs) return
    this.balancedAtMs = nowMs
    balanceLeaders(self, this.settled(), isFit)
  }

  /** Without those that send a snapshot (NODE-6). */
  private settled(): readonly Replica[] {
    return this.o.replicas().filter(({ handle }) => {
      if (!handle.isLeader) return false
      return !handle.status().peers.some((peer) => peer.state === 'snapshot' && peer.recentActive)
    })
  }

  private noteDisk(isSlow: boolean): void {
    if (isSlow === this.isDiskSlow) return
    this.isDiskSlow = isSlow
    const message = isSlow
      ? 'writes of the log take long: leaderships go to nodes that are faster; look at this disk'
      : 'the log is written fast enough again: leaderships are taken'
    this.o.warn(message, { isSlow })
  }

  private noteClock(isWrong: boolean): void {
    if (isWrong === this.isClockWrong) return
    this.isClockWrong = isWrong
    const { aheadMs } = this.o.clockHealth
    const message = isWrong
      ? `this clock is ${apart(aheadMs)} those of a majority of nodes: leaderships go to nodes ` +
        'whose clocks agree; look at what sets the time here'
      : 'this clock agrees with the others again: leaderships are taken'
    this.o.warn(message, { isClockWrong: isWrong, aheadMs })
  }

  /** Why it had better lead nothing, for people. */
  warnings(): string[] {
    const warnings: string[] = []
    if (this.isDiskSlow) warnings.push('its disk is slow: it gives its leaderships away')
    if (this.isClockWrong) {
      const { aheadMs } = this.o.clockHealth
      warnings.push(`its clock is ${apart(aheadMs)} the others: it gives its leaderships away`)
    }
    return warnings
  }
}

const apart = (aheadMs: number): string =>
  `${Math.abs(aheadMs)} ms ${aheadMs > 0 ? 'ahead of' : 'behind'}`

/**
 * Nobody else can lead what has one voter: there is no election to wait for. But a shard waits
 * until this node knows what was decided for it, such as a queue that was paused: until it leads
 * the directory alone as well, and has applied all of it. Where others decide too, the election
 * timeout is the time in which they tell.
 */
export function leadAlone(replicas: readonly Replica[]): void {
  // One that campaigns already waits for its disk: another campaign would begin that anew.
  const waiting = replicas.filter(({ handle }) => {
    return handle.leader === 0 && handle.isOnlyVoter && handle.status().role === 'follower'
  })
  if (waiting.length === 0) return
  const directory = replicas.find(({ handle }) => handle.id === metadataGroupId)?.handle
  if (directory?.isLeader !== true || !directory.isOnlyVoter) return
  const { applied, lastIndex } = directory.status()
  if (applied === lastIndex) for (const { handle } of waiting) handle.campaign()
}

/** Hands what this node leads to the preferred leaders; returns how many were handed over. */
export function balanceLeaders(
  self: NodeId,
  replicas: readonly Replica[],
  isFit: (peer: NodeId) => boolean,
): number {
  let handed = 0
  for (const { handle, nodes } of replicas) {
    const preferred = nodes[0]
    if (preferred === undefined || preferred === self || !isFit(preferred)) continue
    if (handOver(handle, (node) => node === preferred)) handed += 1
  }
  return handed
}

/** Hands everything that this node leads to nodes that are fit; returns how many there were. */
export function giveWay(
  self: NodeId,
  replicas: readonly Replica[],
  isFit: (peer: NodeId) => boolean,
): number {
  let handed = 0
  for (const { handle } of replicas) {
    if (handOver(handle, (node) => node !== self && isFit(node))) handed += 1
  }
  return handed
}

/** To whoever of them has the most, if that is nearly everything. */
function handOver(handle: GroupHandle, mayLead: (node: NodeId) => boolean): boolean {
  if (!handle.isLeader) return false
  const { peers, lastIndex } = handle.status()
  const heirs = peers.filter(
    ({ node, recentActive, learner }) => recentActive && !learner && mayLead(nodeOf(node)),
  )
  heirs.sort((a, b) => b.match - a.match || a.node - b.node)
  const [heir] = heirs
  if (heir === undefined || lastIndex - heir.match > lagEntriesMax) return false
  handle.transferLeadership(heir.node)
  return true
}

/** Before a stop: gives every leadership to the follower that is the furthest. */
export function handOverAll(self: NodeId, replicas: readonly Replica[]): number {
  let handed = 0
  for (const { handle } of replicas) {
    if (!handle.isLeader) continue
    const peers = handle.status().peers.filter((p) => p.recentActive && !p.learner)
    peers.sort((a, b) => b.match - a.match || a.node - b.node)
    const target = peers[0]
    if (target === undefined || nodeOf(target.node) === self) continue
    handle.transferLeadership(target.node)
    handed += 1
  }
  return handed
}
