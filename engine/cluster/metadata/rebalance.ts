// Rebalancing: chooses the next replica move (api/cluster/move-steps.ts makes it). Deterministic.
//   TOPOLOGY-12. Rebalancing terminates: each move corrects a shard's replica count, spreads it
//       over more machines, or as many and more zones, or, without reducing its spread, goes to a
//       node that holds at least two replicas fewer.

import { bestNode, mayHold } from './placement.ts'
import {
  hasTraceOf,
  machineCount,
  nodesOfShard,
  type PlacedNode,
  type Topology,
} from './topology.ts'

export interface ReplicaMove {
  readonly group: number
  /** 0: a replica is only added. */
  readonly from: number
  /** 0: a replica is only removed. */
  readonly to: number
  readonly reason: string
}

/** Nodes that may get replicas. */
export type IsFit = (node: number) => boolean

/** Shards that are not to be touched now. */
export type IsBusy = (group: number) => boolean

const nothingIsBusy: IsBusy = () => false

/** The best node for the replica on `from` (0: for an extra one); undefined if none is fit. */
export function replacementFor(
  state: Topology,
  { group, from }: { readonly group: number; readonly from: number },
  isFit: IsFit,
): number | undefined {
  const { staying, others } = choiceFor(state, { group, from }, isFit)
  return bestNode(others, staying, heldCounts(state))?.id
}

/** Undefined: nothing would be better. */
export function nextMove(
  state: Topology,
  isFit: IsFit,
  isBusy: IsBusy = nothingIsBusy,
): ReplicaMove | undefined {
  const counted = nextCorrection(state, isFit, isBusy)
  if (counted !== undefined) return counted
  const groups = state.placement
    .map((_, position) => position + 1)
    .filter((group) => !isBusy(group))
  for (const group of groups) {
    const move = spreading(state, group, isFit)
    if (move !== undefined) return move
  }
  return levelling(state, groups, isFit)
}

/** Adds or removes one replica of a shard that is off the replication factor, if possible. */
export function nextCorrection(
  state: Topology,
  isFit: IsFit,
  isBusy: IsBusy = nothingIsBusy,
): ReplicaMove | undefined {
  const { replicationFactor: wanted } = state
  for (const [position, nodes] of state.placement.entries()) {
    const group = position + 1
    if (isBusy(group)) continue
    const reason = `shard ${group} has ${nodes.length} of ${wanted} replicas`
    if (nodes.length > wanted) {
      return { group, from: leastNeeded(state, group, isFit), to: 0, reason }
    }
    const to = nodes.length < wanted ? replacementFor(state, { group, from: 0 }, isFit) : undefined
    if (to !== undefined) return { group, from: 0, to, reason }
  }
  return undefined
}

/** Prefers an unfit node, then the best remaining spread, a non-leader, the fullest node. */
function leastNeeded(state: Topology, group: number, isFit: IsFit): number {
  const placed = nodesOfShard(state, group)
  const held = heldCounts(state)
  const [leader] = state.placement[group - 1] ?? []
  const ranked = placed.map(({ id }) => {
    const { zones, hosts } = spreadOf(placed.filter((other) => other.id !== id))
    const ranks = [isFit(id) ? 1 : 0, -hosts, -zones, id === leader ? 1 : 0, -(held.get(id) ?? 0)]
    return { id, ranks: [...ranks, id] }
  })
  ranked.sort((a, b) => {
    const differing = a.ranks.findIndex((rank, at) => rank !== b.ranks[at])
    return (a.ranks[differing] ?? 0) - (b.ranks[differing] ?? 0)
  })
  return ranked[0]?.id ?? 0
}

/** The placement after a move; the new node takes the old one's position. */
export function moved(state: Topology, { group, from, to }: ReplicaMove): readonly number[] {
  const before = state.placement[group - 1] ?? []
  if (from === 0) return [...before, to]
  if (to === 0) return before.filter((node) => node !== from)
  return before.map((node) => (node === from ? to : node))
}

/** The shard's placement with another preferred leader, if leaders are spread better by it. */
export function nextPreference(
  state: Topology,
  isFit: IsFit,
): { readonly group: number; readonly node: number } | undefined {
  const led = new Map(state.nodes.map(({ id }) => [id, 0]))
  for (const [first] of state.placement) {
    if (first !== undefined) led.set(first, (led.get(first) ?? 0) + 1)
  }
  for (const [position, [first, ...others]] of state.placement.entries()) {
    const fit = others.filter(isFit)
    fit.sort((a, b) => (led.get(a) ?? 0) - (led.get(b) ?? 0) || a - b)
    const [least] = fit
    if (first === undefined || least === undefined) continue
    const isBetter = (led.get(first) ?? 0) - (led.get(least) ?? 0) > 1 || !isFit(first)
    if (isBetter) return { group: position + 1, node: least }
  }
  return undefined
}

function spreading(state: Topology, group: number, isFit: IsFit): ReplicaMove | undefined {
  const placed = nodesOfShard(state, group)
  const now = spreadOf(placed)
  for (const { id: from } of placed) {
    const { staying, others } = choiceFor(state, { group, from }, isFit)
    const best = bestNode(others, staying, heldCounts(state))
    if (best === undefined) continue
    const then = spreadOf([...staying, best])
    const move = (where: string): ReplicaMove => {
      return { group, from, to: best.id, reason: `shard ${group} is then ${where}` }
    }
    if (then.zones > now.zones) return move(`in ${then.zones} zones`)
    if (then.hosts > now.hosts) return move(`on ${then.hosts} machines`)
  }
  return undefined
}

function levelling(
  state: Topology,
  groups: readonly number[],
  isFit: IsFit,
): ReplicaMove | undefined {
  const held = heldCounts(state)
  const fullest = [...held].sort((a, b) => b[1] - a[1] || a[0] - b[0])
  for (const [from, count] of fullest) {
    for (const group of groups) {
      const placed = nodesOfShard(state, group)
      if (!placed.some(({ id }) => id === from)) continue
      const now = spreadOf(placed)
      const { staying, others } = choiceFor(state, { group, from }, isFit)
      const emptier = others.filter(({ id }) => count - (held.get(id) ?? 0) >= 2)
      const asWell = emptier.filter((node) => {
        const then = spreadOf([...staying, node])
        return then.zones >= now.zones && then.hosts >= now.hosts
      })
      asWell.sort((a, b) => (held.get(a.id) ?? 0) - (held.get(b.id) ?? 0) || a.id - b.id)
      const [to] = asWell
      if (to === undefined) continue
      const reason = `node ${from} has ${count} replicas, node ${to.id} ${held.get(to.id) ?? 0}`
      return { group, from, to: to.id, reason }
    }
  }
  return undefined
}

/** The shard's nodes without `from`, and those that could take its place. */
function choiceFor(
  state: Topology,
  { group, from }: { readonly group: number; readonly from: number },
  isFit: IsFit,
): { readonly staying: readonly PlacedNode[]; readonly others: readonly PlacedNode[] } {
  const placed = nodesOfShard(state, group)
  return {
    staying: placed.filter(({ id }) => id !== from),
    others: state.nodes
      .filter((node) => !placed.includes(node) && mayHold(node, placed, from))
      .filter(({ id }) => isFit(id) && !hasTraceOf(state, { group, node: id })),
  }
}

function heldCounts(state: Topology): ReadonlyMap<number, number> {
  const held = new Map(state.nodes.map(({ id }) => [id, 0]))
  for (const node of state.placement.flat()) held.set(node, (held.get(node) ?? 0) + 1)
  return held
}

function spreadOf(nodes: readonly PlacedNode[]): {
  readonly zones: number
  readonly hosts: number
} {
  return {
    zones: new Set(nodes.map(({ zone }) => zone)).size,
    hosts: machineCount(nodes),
  }
}
