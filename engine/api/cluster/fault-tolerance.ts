// Works out how many machines or zones may fail now without stopping any Raft group, and the next
// step that raises those numbers. It assumes that the worst possible machines fail.
//   HEALTH-2. A voter counts only while it stores its leader's entries, and its node is not sick.
//       Answering heartbeats is not enough.

import { safeMachinesMin } from '#engine/cluster/metadata/topology'
import type { Output } from '#engine/kernel/wire-types'

export interface Member {
  readonly id: number
  readonly machine: string
  readonly zone: string
  readonly isAlive: boolean
}

export interface Layout {
  /** The nodes that have joined the cluster. */
  readonly members: readonly Member[]
  /** The voters of each Raft group, including the metadata group. */
  readonly voters: readonly (readonly { readonly nodeId: number; readonly counts: boolean }[])[]
  readonly replicationFactor: number
}

const replicasMax = 5

export function assessFaultTolerance(layout: Layout): Output<'FaultTolerance'> {
  const machineCount = countTolerated(layout, 'machine')
  const zoneCount = countTolerated(layout, 'zone')
  return {
    machineCount,
    zoneCount,
    summary: summarize(machineCount, zoneCount),
    advice: advise(layout, machineCount, zoneCount),
  }
}

function countTolerated({ members, voters }: Layout, domain: 'machine' | 'zone'): number {
  const domains = new Map(members.map((member) => [member.id, member[domain]]))
  const counts = voters.map((all) => {
    const living = all.filter((voter) => voter.counts)
    const byDomain = Map.groupBy(living, ({ nodeId }) => domains.get(nodeId))
    let left = living.length
    let count = 0
    for (const { length } of [...byDomain.values()].sort((a, b) => b.length - a.length)) {
      left -= length
      if (2 * left > all.length) count += 1
    }
    return count
  })
  return Math.min(...counts)
}

function summarize(machineCount: number, zoneCount: number): string {
  if (machineCount === 0) return 'no machine or zone may fail now'
  const machines = machineCount === 1 ? '1 machine' : `${machineCount} machines`
  if (zoneCount === 0) return `any ${machines} may fail, but not a whole zone`
  return `any ${machines} or ${zoneCount === 1 ? '1 zone' : `${zoneCount} zones`} may fail`
}

function advise(layout: Layout, machineCount: number, zoneCount: number): string {
  const { members, replicationFactor } = layout
  const down = members.filter(({ isAlive }) => !isAlive).map(({ id }) => id)
  if (down.length > 0) return `start node ${down.join(', ')}`
  const unfit = new Set(layout.voters.flat().flatMap((one) => (one.counts ? [] : one.nodeId)))
  if (unfit.size > 0) return `node ${[...unfit].join(', ')} must first be healthy and caught up`
  const machines = new Set(members.map(({ machine }) => machine)).size
  const grow = (count: number): string => {
    const replicas =
      replicationFactor < count ? `, and run "schedctl cluster replicas ${count}"` : ''
    return `${describeGoal(count)}, grow to ${count} machines with "schedd join"${replicas}`
  }
  if (machines < safeMachinesMin) return grow(safeMachinesMin)
  const possible = machines < replicasMax ? safeMachinesMin : replicasMax
  if (replicationFactor < possible) {
    return `${describeGoal(possible)}, run "schedctl cluster replicas ${possible}"`
  }
  if (2 * machineCount + 1 < possible) {
    const remedy = 'run "schedctl cluster rebalance" unless replicas are already being added'
    return `${describeGoal(possible)}, ${remedy}`
  }
  if (zoneCount === 0) {
    return (
      'to survive the loss of a zone, spread the machines evenly over three zones, record them ' +
      'with "schedctl node update ID --zone NAME", and run "schedctl cluster rebalance"'
    )
  }
  return possible < replicasMax ? grow(replicasMax) : ''
}

const describeGoal = (replicas: number): string =>
  `to survive the loss of ${replicas === replicasMax ? 'two machines' : 'one machine'}`
