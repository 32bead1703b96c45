// Determines whether a simulated machine has all the replicas that it should have, and whether
// their leaders consider them caught up.

import type { RaftGroupId } from '#base/brand'
import { isLeaving } from '#engine/cluster/metadata/moves'
import { metadataGroupId, getWantedMembers } from '#engine/cluster/metadata/topology'
import type { RaftGroupHandle } from '#raft/host'
import type { VirtualMachine } from './virtual-machine.ts'

/**
 * Returns a machine's replicas, including the metadata group's, or undefined if it is not ready.
 */
export function handlesOf({
  process,
}: VirtualMachine): Map<RaftGroupId, RaftGroupHandle> | undefined {
  const node = process?.node
  if (node?.isReady !== true) return undefined
  const handles = new Map<RaftGroupId, RaftGroupHandle>([[metadataGroupId, node.metadata.handle]])
  for (const [group, { local }] of node.shards.shards) handles.set(group, local.handle)
  return handles
}

/** Returns true if the disk is intact, and each replica has its role and all committed entries. */
export function isRebuilt(machine: VirtualMachine, all: readonly VirtualMachine[]): boolean {
  const own = handlesOf(machine)
  const node = machine.process?.node
  if (own === undefined || node === undefined || machine.disk.hidesDamage) return false
  const state = node.topology
  // A replica that is being removed still counts. A majority may need it, and it is never rebuilt.
  const needed = state.placement.flatMap((nodes, i) => {
    const place = { group: i + 1, node: machine.id }
    return nodes.includes(machine.id) || isLeaving(state, place) ? [place.group as RaftGroupId] : []
  })
  return [metadataGroupId, ...needed].every((group) => {
    const handle = own.get(group)
    if (handle === undefined) return false
    const isLearner = getWantedMembers(state, group).learners.includes(handle.status().self)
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
