// Notices what a node cannot reach: peers and the leaders of groups. It reports the beginning and
// the end of each outage, and judges whether the node can serve.
// It sends nothing, and the cluster does not act on its findings.

import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import { invitationOf, metadataGroupId, type Topology } from '#engine/cluster/metadata/topology'
import type { RaftGroupHandle } from '#raft/host'
import type { OutageEvent } from './node-events.ts'

/** An election or a quick restart is over by then, so it is no outage. */
export const outageAfterMs = 3_000
/** An outage that lasts is logged again, for whoever reads only the end of the log. */
export const remindEveryMs = 60_000

export type RaftGroupView = Pick<RaftGroupHandle, 'leader' | 'voters'>

export interface Watched {
  readonly self: NodeId
  readonly topology: () => Topology
  /** With the address at which each is called. */
  readonly peers: () => readonly { readonly node: NodeId; readonly address: string }[]
  readonly isAlive: (node: NodeId) => boolean
  /** Why the last ping failed. */
  readonly failureOf: (node: NodeId) => string | undefined
  /** Undefined: no replica runs here. */
  readonly replicaOf: (raftGroup: RaftGroupId) => RaftGroupView | undefined
  readonly emit: (event: OutageEvent) => void
}

interface Outage {
  readonly sinceMs: number
  toldMs: number | undefined
}

export class OutageWatch {
  private readonly options: Watched
  private readonly silentPeers = new Map<NodeId, Outage>()
  private leaderlessSinceMs = new Map<RaftGroupId, number>()
  /** The groups that the last event named. */
  private told: (Outage & { readonly groups: string }) | undefined
  /** It reaches the leaders of most groups: one lost shard must not take all nodes out of use. */
  hasMajority = true

  constructor(watched: Watched) {
    this.options = watched
  }

  /** Called every fraction of a second, with the monotonic time. */
  look(nowMs: number): void {
    this.lookAtPeers(nowMs)
    this.lookAtRaftGroups(nowMs)
  }

  private lookAtPeers(nowMs: number): void {
    const { self, peers, topology, isAlive, failureOf, emit } = this.options
    const expected = peers().filter(({ node }) => node !== self && !invitationOf(topology(), node))
    for (const peer of this.silentPeers.keys()) {
      if (!expected.some(({ node }) => node === peer)) this.silentPeers.delete(peer)
    }
    for (const { node: peer, address } of expected) {
      const outage = this.silentPeers.get(peer) ?? { sinceMs: nowMs, toldMs: undefined }
      const seconds = secondsOf(outage, nowMs)
      if (isAlive(peer)) {
        this.silentPeers.delete(peer)
        if (outage.toldMs !== undefined) emit({ type: 'peerBack', peer, address, seconds })
        continue
      }
      this.silentPeers.set(peer, outage)
      if (!isDue(outage, nowMs)) continue
      outage.toldMs = nowMs
      // gRPC ends its message with a heading, also when nothing follows it.
      const error = failureOf(peer)?.replace(/\s*Resolution note: $/, '') ?? 'no answer'
      emit({ type: 'peerLost', peer, address, seconds, error })
    }
  }

  private lookAtRaftGroups(nowMs: number): void {
    const { topology, emit } = this.options
    const all = Array.from(
      { length: topology().shards + 1 },
      (_, raftGroup) => raftGroup as RaftGroupId,
    )
    const leaderless = all.filter((raftGroup) => !this.isLed(raftGroup))
    this.leaderlessSinceMs = new Map(
      leaderless.map((raftGroup) => [raftGroup, this.leaderlessSinceMs.get(raftGroup) ?? nowMs]),
    )
    const lasting = [...this.leaderlessSinceMs].filter(([, ms]) => nowMs - ms >= outageAfterMs)
    const raftGroups = lasting.map(([raftGroup]) => raftGroup)
    this.hasMajority = 2 * raftGroups.length < all.length
    const { told } = this
    if (raftGroups.length === 0) {
      this.told = undefined
      if (told !== undefined) emit({ type: 'leadersBack', seconds: secondsOf(told, nowMs) })
      return
    }
    // Leaders go and return one by one; a line for each would hide the rest of the log.
    const waitMs = told?.groups === raftGroups.join() ? remindEveryMs : outageAfterMs
    if (nowMs - (told?.toldMs ?? Number.NEGATIVE_INFINITY) < waitMs) return
    const sinceMs = told?.sinceMs ?? Math.min(...lasting.map(([, ms]) => ms))
    this.told = { sinceMs, toldMs: nowMs, groups: raftGroups.join() }
    emit({ type: 'leadersLost', groups: raftGroups, seconds: secondsOf(this.told, nowMs) })
  }

  private isLed(raftGroup: RaftGroupId): boolean {
    const { self, topology, replicaOf, isAlive } = this.options
    const replica = replicaOf(raftGroup)
    if (replica !== undefined && replica.voters.length > 0) return hasLeader(replica, self, isAlive)
    if (raftGroup === metadataGroupId) return false
    // Without a replica of its own, a node knows only whether an election can succeed.
    return isMajorityAlive((topology().placement[raftGroup - 1] ?? []) as NodeId[], isAlive)
  }
}

/** An idle group sends no heartbeats, so Raft may not know yet that the others are gone. */
export function hasLeader(
  { leader, voters }: RaftGroupView,
  self: NodeId,
  isAlive: (node: NodeId) => boolean,
): boolean {
  if (leader === 0) return false
  return nodeOf(leader) === self ? isMajorityAlive(voters, isAlive) : isAlive(nodeOf(leader))
}

function isMajorityAlive(members: readonly NodeId[], isAlive: (node: NodeId) => boolean): boolean {
  return 2 * members.filter((member) => isAlive(nodeOf(member))).length > members.length
}

function isDue({ sinceMs, toldMs }: Outage, nowMs: number): boolean {
  return toldMs === undefined ? nowMs - sinceMs >= outageAfterMs : nowMs - toldMs >= remindEveryMs
}

const secondsOf = ({ sinceMs }: Outage, nowMs: number): number =>
  Math.round((nowMs - sinceMs) / 1_000)
