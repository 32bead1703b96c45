// Runs on the metadata group's leader, and reassigns the replicas of a node that stays down to
// other nodes.
//   TOPOLOGY-15. A replica is reassigned only while a majority of all nodes is alive, the shard's
//       leader reaches a majority but not that replica, and every other node to which the shard is
//       assigned is already a Raft voter. So a partitioned node reassigns nothing, and a shard
//       changes one replica at a time.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import { hasMajority, type ReportedRaftGroupStatus } from './raft-group-status.ts'
import type { Propose } from './metadata-machine.ts'
import { type IsFit, placementAfterMove, chooseReplacement } from './rebalance.ts'
import {
  drainOf,
  invitationOf,
  isInMetadataGroup,
  getMemberNumber,
  type Topology,
} from './topology.ts'

const checkEveryMs = 1_000
/**
 * A longer gap between two checks means that this node stalled, so it restarts its measurements.
 */
const lapseMsMax = 5_000
const proposeTimeoutMs = 5_000
/** The maximum number of replacement replicas that catch up at the same time. */
export const replacementsMax = 4

export interface ReplacerOptions {
  readonly clock: Clock
  /** The downtime after which a node is replaced, or 0 for never. */
  readonly afterMs: number
  readonly leads: () => boolean
  readonly state: () => Topology
  readonly isAlive: (node: number) => boolean
  readonly isFit: IsFit
  readonly status: (nodes: readonly number[]) => Promise<ReportedRaftGroupStatus>
  readonly propose: Propose
  /** Called after a replica was reassigned to another node. */
  readonly onReplaced: (move: Replacement) => void
}

export interface Replacement {
  readonly group: number
  readonly from: number
  readonly to: number
}

export class Replacer {
  private readonly options: ReplacerOptions
  /** For each node that is down, since when this leader has continuously seen it down. */
  private readonly downSince = new Map<number, number>()
  private checkedMs = Number.NEGATIVE_INFINITY

  constructor(options: ReplacerOptions) {
    this.options = options
  }

  /**
   * Measuring has its own job, so that a slow replacement does not look like a stall of this node.
   */
  backgroundJobs(): BackgroundJob[] {
    const { afterMs, leads } = this.options
    if (afterMs === 0) return []
    return [
      { name: 'measure downtimes', run: () => this.noteDowntimes() },
      {
        name: 'replace nodes that stay down',
        everyMs: checkEveryMs,
        isEnabled: () => leads() && this.findNodesToReplace().length > 0,
        run: () => this.replace(this.findNodesToReplace()).catch(retryAtNextRun),
      },
    ]
  }

  private noteDowntimes(): void {
    const { state, isAlive, leads, clock } = this.options
    const nowMs = clock.monotonicMs()
    if (!leads() || nowMs - this.checkedMs > lapseMsMax) this.downSince.clear()
    this.checkedMs = nowMs
    if (!leads()) return
    const { downSince } = this
    const nodes = state().nodes.map(({ id }) => id)
    for (const node of downSince.keys()) if (!nodes.includes(node)) downSince.delete(node)
    for (const node of nodes) {
      if (isAlive(node)) downSince.delete(node)
      else if (!downSince.has(node)) downSince.set(node, nowMs)
    }
  }

  /** Returns the nodes that have been down long enough, except drained and not yet joined ones. */
  private findNodesToReplace(): readonly number[] {
    const { state, afterMs } = this.options
    const nodes = state().nodes.map(({ id }) => id)
    return nodes.filter((node) => {
      const sinceMs = this.downSince.get(node)
      if (sinceMs === undefined || this.checkedMs - sinceMs < afterMs) return false
      return drainOf(state(), node) === undefined && invitationOf(state(), node) === undefined
    })
  }

  private async replace(gone: readonly number[]): Promise<void> {
    const { isAlive, isFit, status: fetchStatus, state, propose, onReplaced } = this.options
    const all = state().nodes.map(({ id }) => id)
    const living = all.filter(isAlive)
    if (2 * living.length <= all.length || !canMoveAny(state(), gone, isFit)) return
    const status = await fetchStatus(living)
    let room = replacementsMax - this.countCatchingUp(status)
    for (let raftGroup = 1; raftGroup <= state().shards; raftGroup += 1) {
      if (room <= 0 || !this.options.leads()) return
      // Read the topology again for each move. Otherwise all moves would pick the same node.
      const move = planReplacement(state(), raftGroup, { gone, status, isFit })
      if (move === undefined) continue
      const before = state().placement[raftGroup - 1] ?? []
      const nodes = placementAfterMove(state(), { ...move, reason: '' })
      const outcome = await propose(
        { type: 'PlaceShard', group: raftGroup, before, nodes },
        proposeTimeoutMs,
      )
      if (outcome !== 'done') continue
      room -= 1
      onReplaced(move)
    }
  }

  /** Counts the shards in which a replica on a live node is still catching up and does not vote. */
  private countCatchingUp(status: ReportedRaftGroupStatus): number {
    const { state, isAlive } = this.options
    const raftGroups = state().placement.map((_, position) => position + 1)
    return raftGroups.filter((raftGroup) => !areVoting(state(), raftGroup, status, isAlive)).length
  }
}

/** Returns whether any replica has a node to move to. If not, no status calls are needed. */
function canMoveAny(state: Topology, gone: readonly number[], isFit: IsFit): boolean {
  return state.placement.some((nodes, position) => {
    const from = nodes.find((node) => gone.includes(node))
    const raftGroup = position + 1
    return (
      from !== undefined &&
      chooseReplacement(state, { group: raftGroup, from }, isFit) !== undefined
    )
  })
}

/**
 * Plans the replacement of a shard's replica on one of the `gone` nodes. Returns undefined if the
 * shard has no replica there, if no node can take it, or if a change is not safe now (TOPOLOGY-15).
 */
export function planReplacement(
  state: Topology,
  raftGroup: number,
  known: {
    readonly gone: readonly number[]
    readonly status: ReportedRaftGroupStatus
    readonly isFit: IsFit
  },
): Replacement | undefined {
  const { gone, status, isFit } = known
  const report = status.get(raftGroup)
  const from = state.placement[raftGroup - 1]?.find((node) => gone.includes(node))
  if (from === undefined || report === undefined || report.isChanging) return undefined
  const isHeard = report.members.some(({ node, heard }) => node === from && heard)
  const othersVote = areVoting(state, raftGroup, status, (node) => node !== from)
  if (isHeard || !hasMajority(report) || !othersVote) return undefined
  const to = chooseReplacement(state, { group: raftGroup, from }, isFit)
  return to === undefined ? undefined : { group: raftGroup, from, to }
}

/** Returns whether all of the shard's assigned nodes that pass `isMeant` are voters. */
function areVoting(
  state: Topology,
  raftGroup: number,
  status: ReportedRaftGroupStatus,
  isMeant: (node: number) => boolean,
): boolean {
  const voting = (status.get(raftGroup)?.members ?? []).filter(({ votes }) => votes)
  return (state.placement[raftGroup - 1] ?? []).filter(isMeant).every((node) => {
    const number = getMemberNumber(state, raftGroup, node)
    return voting.some((member) => member.node === node && member.number === number)
  })
}

/**
 * Returns a check for whether a node may get replicas: it is alive, has joined and is not drained.
 */
export function createFitnessCheck(state: Topology, isAlive: (node: NodeId) => boolean): IsFit {
  return (node) =>
    isAlive(node as NodeId) && drainOf(state, node) === undefined && isInMetadataGroup(state, node)
}
