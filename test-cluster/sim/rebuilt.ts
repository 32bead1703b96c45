// Whether a machine holds all that it is to hold, as the leaders of its groups see it.
// Owns: that look from outside.  Does not: know what was lost, or when.

import type { RaftGroupId } from '#base/brand'
import { isLeaving } from '#engine/cluster/metadata/moves'
import { metadataGroupId, wantedIn } from '#engine/cluster/metadata/topology'
import type { RaftGroupHandle } from '#raft/host'
import type { VirtualMachine } from './virtual-machine.ts'

/** The replicas of a machine that runs, the directory's included; undefined: it is not up. */
export function handlesOf({
  process,
}: VirtualMachine): Map<RaftGroupId, RaftGroupHandle> | undefined {
  const node = process?.node
  if (node?.isReady !== true) return undefined
  const handles = new Map<RaftGroupId, RaftGroupHandle>([[metadataGroupId, node.metadata.handle]])
  for (const [group, { local }] of node.shards.shards) handles.set(group, local.handle)
  return handles
}

/** Its log is sound; it has its role in each of its groups, and has all that is committed there. */
export function isRebuilt(machine: VirtualMachine, all: readonly VirtualMachine[]): boolean {
  const own = handlesOf(machine)
  const node = machine.process?.node
  if (own === undefined || node === undefined || machine.disk.hidesDamage) return false
  const state = node.topology
  // What is to go counts until it is gone: a majority may need it, and nobody makes it anew.
  const needed = state.placement.flatMap((nodes, i) => {
    const place = { group: i + 1, node: machine.id }
    return nodes.includes(machine.id) || isLeaving(state, place) ? [place.group as RaftGroupId] : []
  })
  return [metadataGroupId, ...needed].every((group) => {
    const handle = own.get(group)
    if (handle === undefined) return false
    const isLearner = wantedIn(state, group).learners.includes(handle.status().self)
    return hasRole(handle, isLearner ? 'learners' : 'voters', all)
  })
}

function hasRole(
  handle: RaftGroupHandle,
  role: 'voters' | 'learners',
  all: readonly VirtualMachine[],
): boolean {
  const { self } = handle.status()
  const leaders = all.flatMap((machine) => {
    const other = handlesOf(machine)?.get(handle.id)
    return other?.isLeader === true ? [other.status()] : []
  })
  const newest = leaders.sort((a, b) => b.term - a.term)[0]
  if (newest === undefined) return false
  const { membership, peers, commit } = newest
  if (membership.votersOutgoing.length > 0 || !membership[role].includes(self)) return false
  if (newest.self === self) return true
  const peer = peers.find(({ node }) => node === self)
  return peer !== undefined && peer.match >= commit
}
