// Finds the sets of voters in a simulated Raft group that could elect a leader at this moment.
// checkers/leaders.ts checks that they do so in time.

import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import type { RaftStatus } from '#raft/core'
import type { RaftGroupObservation } from './checkers/leaders.ts'
import type { SimulationPlan } from './plan.ts'
import { handlesOf } from './rebuilt.ts'
import type { VirtualMachine } from './virtual-machine.ts'
import type { VirtualNetwork } from './virtual-network.ts'

/** Elections need several hops within an election timeout. */
const hopsPerElection = 12

/** Returns the time limit for electing a leader, which allows for several split votes. */
export function leaderWaitMsMax({ timing }: SimulationPlan): number {
  return 8 * timing.electionTicks * timing.tickMs + 3_000
}

/** Returns false if the network is too lossy or slow to guarantee an election. */
export function canElect({ timing, networkFaults }: SimulationPlan): boolean {
  const hopMs = networkFaults.delayMsMin + networkFaults.delayMsMean
  const isFast = hopMs * hopsPerElection <= timing.electionTicks * timing.tickMs
  return isFast && networkFaults.loss.numerator <= 1
}

export function observeRaftGroup(
  group: RaftGroupId,
  machines: readonly VirtualMachine[],
  network: VirtualNetwork,
): RaftGroupObservation {
  const members = new Map<NodeId, RaftStatus>()
  let isLed = false
  for (const machine of machines) {
    const status = isWorking(machine) ? handlesOf(machine)?.get(group)?.status() : undefined
    if (status === undefined) continue
    // A leader with undetected disk damage still counts, because it may work for a long time.
    isLed ||= status.role === 'leader'
    if (!machine.disk.hidesDamage) members.set(status.self, status)
  }
  const known = [...members.values()]
  const newest = known.sort((a, b) => b.applied - a.applied)[0]
  if (newest === undefined) return { isLed, quorums: [] }
  const { voters, votersOutgoing } = newest.membership
  const present = [...members.keys()].filter((member) => {
    return voters.includes(member) || votersOutgoing.includes(member)
  })
  const isQuorum = (set: readonly NodeId[]): boolean =>
    hasMajority(set, voters) && (votersOutgoing.length === 0 || hasMajority(set, votersOutgoing))
  const quorums = subsetsOf(present).filter((set) => isQuorum(set) && areLinked(set, network))
  return {
    isLed,
    quorums: quorums.map((set) => `members ${set.join(', ')}`),
  }
}

function isWorking({ process, disk, isPaused, starvedMs }: VirtualMachine): boolean {
  if (process === undefined || process.hasFailed || isPaused || starvedMs > 0) return false
  return disk.mood === 'well' && disk.slowness === 1 && !disk.hasFailed && !disk.isStalled
}

const hasMajority = (set: readonly NodeId[], voters: readonly NodeId[]): boolean =>
  2 * voters.filter((voter) => set.includes(voter)).length > voters.length

function areLinked(set: readonly NodeId[], network: VirtualNetwork): boolean {
  const nodes = set.map(nodeOf)
  return nodes.every((from) => nodes.every((to) => from === to || network.isOpen(from, to)))
}

function subsetsOf(members: readonly NodeId[]): NodeId[][] {
  let sets: NodeId[][] = [[]]
  for (const member of members) sets = sets.flatMap((set) => [set, [...set, member]])
  return sets
}
