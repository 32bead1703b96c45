// Chooses the next replica move of a rebalance; operations/cluster/move-steps.ts carries it out. A shard's
// "spread" is the number of machines and zones that its replicas are in. All functions are
// deterministic.
//   TOPOLOGY-12. Rebalancing terminates, because every move is an improvement. It corrects a
//       shard's replica count, or spreads the shard over more machines, or over more zones without
//       using fewer machines. Any other move keeps the spread and evens out the load: its target
//       node holds at least two replicas fewer than its source. With a difference of only one, the
//       replica would move back and forth.

import { LeaderCounts } from './leader-counts.ts'
import { chooseBestNode, mayHold } from './placement.ts'
import {
  isRemovalPending,
  machineCount,
  nodesOfShard,
  type PlacedNode,
  type Topology,
} from './topology.ts'

export interface ReplicaMove {
  readonly group: number
  /** The node that loses the replica, or 0 if a replica is only added. */
  readonly from: number
  /** The node that gets the replica, or 0 if a replica is only removed. */
  readonly to: number
  readonly reason: string
}

/** Returns whether a node may get replicas. */
export type IsFit = (node: number) => boolean

/** Returns whether a shard must be left alone for now. */
export type IsBusy = (raftGroup: number) => boolean

const nothingIsBusy: IsBusy = () => false

/**
 * Chooses the node that should take over the replica on `from`, or hold an additional one if `from`
 * is 0. Returns undefined if no node is eligible.
 */
export function chooseReplacement(
  state: Topology,
  { group, from }: { readonly group: number; readonly from: number },
  isFit: IsFit,
): number | undefined {
  const { staying, others } = listCandidates(state, { group, from }, isFit)
  return chooseBestNode(others, staying, countReplicasByNode(state))?.id
}

/** Returns the next move, or undefined if no move would improve the placement. */
export function nextMove(
  state: Topology,
  isFit: IsFit,
  isBusy: IsBusy = nothingIsBusy,
): ReplicaMove | undefined {
  const counted = nextCorrection(state, isFit, isBusy)
  if (counted !== undefined) return counted
  const raftGroups = state.placement
    .map((_, position) => position + 1)
    .filter((raftGroup) => !isBusy(raftGroup))
  for (const raftGroup of raftGroups) {
    const move = findSpreadingMove(state, raftGroup, isFit)
    if (move !== undefined) return move
  }
  return findLevellingMove(state, raftGroups, isFit)
}

/** Finds a move that brings a shard's replica count closer to the replication factor. */
export function nextCorrection(
  state: Topology,
  isFit: IsFit,
  isBusy: IsBusy = nothingIsBusy,
): ReplicaMove | undefined {
  const { replicationFactor: wanted } = state
  for (const [position, nodes] of state.placement.entries()) {
    const raftGroup = position + 1
    if (isBusy(raftGroup)) continue
    const reason = `shard ${raftGroup} has ${nodes.length} of ${wanted} replicas`
    if (nodes.length > wanted) {
      return { group: raftGroup, from: chooseReplicaToDrop(state, raftGroup, isFit), to: 0, reason }
    }
    const to =
      nodes.length < wanted
        ? chooseReplacement(state, { group: raftGroup, from: 0 }, isFit)
        : undefined
    if (to !== undefined) return { group: raftGroup, from: 0, to, reason }
  }
  return undefined
}

/**
 * Chooses the node that loses a surplus replica. In order, it prefers a node that may not hold
 * replicas, the best remaining spread, a node that is not the preferred leader, and the fullest
 * node.
 */
function chooseReplicaToDrop(state: Topology, raftGroup: number, isFit: IsFit): number {
  const placed = nodesOfShard(state, raftGroup)
  const held = countReplicasByNode(state)
  const [leader] = state.placement[raftGroup - 1] ?? []
  const ranked = placed.map(({ id }) => {
    const { zones, hosts } = measureSpread(placed.filter((other) => other.id !== id))
    const ranks = [isFit(id) ? 1 : 0, -hosts, -zones, id === leader ? 1 : 0, -(held.get(id) ?? 0)]
    return { id, ranks: [...ranks, id] }
  })
  ranked.sort((a, b) => {
    const differing = a.ranks.findIndex((rank, at) => rank !== b.ranks[at])
    return (a.ranks[differing] ?? 0) - (b.ranks[differing] ?? 0)
  })
  return ranked[0]?.id ?? 0
}

/** Returns the shard's nodes after a move. The new node takes the old one's position. */
export function placementAfterMove(
  state: Topology,
  { group, from, to }: ReplicaMove,
): readonly number[] {
  const before = state.placement[group - 1] ?? []
  if (from === 0) return [...before, to]
  if (to === 0) return before.filter((node) => node !== from)
  return before.map((node) => (node === from ? to : node))
}

/**
 * Finds a shard whose preferred leader should change, to even out leaders or leave an unfit node.
 */
export function findLeaderChange(
  state: Topology,
  isFit: IsFit,
): { readonly group: number; readonly node: number } | undefined {
  const led = new LeaderCounts(state.nodes)
  for (const [first = 0] of state.placement) led.add(first, 1)
  for (const [position, [first, ...others]] of state.placement.entries()) {
    if (first === undefined) continue
    // Take the shard from its leader, and see who should get it.
    led.add(first, -1)
    const [least] = others.filter(isFit).sort((a, b) => led.compare(a, b) || a - b)
    if (least !== undefined && (led.compare(least, first) < 0 || !isFit(first))) {
      return { group: position + 1, node: least }
    }
    led.add(first, 1)
  }
  return undefined
}

function findSpreadingMove(
  state: Topology,
  raftGroup: number,
  isFit: IsFit,
): ReplicaMove | undefined {
  const placed = nodesOfShard(state, raftGroup)
  const now = measureSpread(placed)
  for (const { id: from } of placed) {
    const { staying, others } = listCandidates(state, { group: raftGroup, from }, isFit)
    const best = chooseBestNode(others, staying, countReplicasByNode(state))
    if (best === undefined) continue
    const then = measureSpread([...staying, best])
    const move = (where: string): ReplicaMove => {
      return { group: raftGroup, from, to: best.id, reason: `shard ${raftGroup} is then ${where}` }
    }
    if (then.zones > now.zones) return move(`in ${then.zones} zones`)
    if (then.hosts > now.hosts) return move(`on ${then.hosts} machines`)
  }
  return undefined
}

function findLevellingMove(
  state: Topology,
  raftGroups: readonly number[],
  isFit: IsFit,
): ReplicaMove | undefined {
  const held = countReplicasByNode(state)
  const fullest = [...held].sort((a, b) => b[1] - a[1] || a[0] - b[0])
  for (const [from, count] of fullest) {
    for (const raftGroup of raftGroups) {
      const placed = nodesOfShard(state, raftGroup)
      if (!placed.some(({ id }) => id === from)) continue
      const now = measureSpread(placed)
      const { staying, others } = listCandidates(state, { group: raftGroup, from }, isFit)
      const emptier = others.filter(({ id }) => count - (held.get(id) ?? 0) >= 2)
      const asWell = emptier.filter((node) => {
        const then = measureSpread([...staying, node])
        return then.zones >= now.zones && then.hosts >= now.hosts
      })
      asWell.sort((a, b) => (held.get(a.id) ?? 0) - (held.get(b.id) ?? 0) || a.id - b.id)
      const [to] = asWell
      if (to === undefined) continue
      const reason = `node ${from} has ${count} replicas, node ${to.id} ${held.get(to.id) ?? 0}`
      return { group: raftGroup, from, to: to.id, reason }
    }
  }
  return undefined
}

/** Returns the shard's nodes except `from`, and the nodes that could take its place. */
function listCandidates(
  state: Topology,
  { group, from }: { readonly group: number; readonly from: number },
  isFit: IsFit,
): { readonly staying: readonly PlacedNode[]; readonly others: readonly PlacedNode[] } {
  const placed = nodesOfShard(state, group)
  return {
    staying: placed.filter(({ id }) => id !== from),
    others: state.nodes
      .filter((node) => !placed.includes(node) && mayHold(node, placed, from))
      .filter(({ id }) => isFit(id) && !isRemovalPending(state, { group, node: id })),
  }
}

function countReplicasByNode(state: Topology): ReadonlyMap<number, number> {
  const held = new Map(state.nodes.map(({ id }) => [id, 0]))
  for (const node of state.placement.flat()) held.set(node, (held.get(node) ?? 0) + 1)
  return held
}

function measureSpread(nodes: readonly PlacedNode[]): {
  readonly zones: number
  readonly hosts: number
} {
  return {
    zones: new Set(nodes.map(({ zone }) => zone)).size,
    hosts: machineCount(nodes),
  }
}
