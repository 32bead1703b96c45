// Runs a randomized simulation of one Raft group. The seed determines the configuration, the
// workload and every fault.
//
// In the first phase any fault may happen, and no safety property may be violated (checkers.ts). In
// the second the faults end, and the Raft group must recover in bounded time
// (simulated-recovery.ts). simulated-raft-group.ts implements the individual steps.

import { createPrng } from '#base/prng'
import { type RaftGroupSize, SimulatedRaftGroup } from './simulated-raft-group.ts'
import { converge, heal } from './simulated-recovery.ts'

export interface SimulationOptions extends RaftGroupSize {
  readonly seed: number
  readonly steps: number
}

export interface SimulationResult {
  readonly committed: number
  readonly terms: number
  readonly readsAnswered: number
  readonly snapshots: number
  readonly membershipChanges: number
  readonly crashes: number
}

export function runSimulation(options: SimulationOptions): SimulationResult {
  const prng = createPrng(options.seed)
  const group = new SimulatedRaftGroup(prng, options)
  const actions = drawActions(group)
  for (let step = 0; step < options.steps; step++) prng.pick(actions)()
  heal(group)
  converge(group)
  const { checkers, snapshots, membershipChanges, crashes } = group
  return {
    committed: checkers.committedIndex,
    terms: Math.max(...group.replicas.map(({ node }) => Number(node.term))),
    readsAnswered: checkers.readsAnswered,
    snapshots,
    membershipChanges,
    crashes,
  }
}

/**
 * Returns the possible steps, each repeated according to its weight. This is swarm testing: each
 * seed stresses a different mix, and omits some kinds of faults altogether.
 */
function drawActions(group: SimulatedRaftGroup): readonly (() => void)[] {
  const { prng } = group
  const weighted: (readonly [number, () => void])[] = [
    [prng.pick([20, 60, 150]), () => group.tick(group.pickReplica())],
    [400, () => group.deliver()],
    [200, () => group.take(group.pickReplica())],
    [200, () => group.persist(group.pickReplica())],
    [150, () => group.apply(group.pickReplica())],
    [prng.pick([20, 60, 150]), () => group.propose(group.likelyLeader())],
    [30, () => group.read(group.pickReplica())],
    [prng.pick([5, 40]), () => group.readAtLeaders()],
    [prng.pick([0, 3]), () => group.sendUnneededSnapshot(group.likelyLeader())],
    [prng.pick([0, 4, 20, 60]), () => group.changeMembership(group.likelyLeader())],
    [prng.pick([0, 2]), () => group.transfer(group.likelyLeader())],
    [prng.pick([0, 2]), () => group.stepLocal(group.pickReplica(), { type: 'Campaign' })],
    [prng.pick([0, 2]), () => group.stepLocal(group.pickReplica(), { type: 'ForgetLeader' })],
    [prng.pick([0, 5, 40]), () => group.compact(group.pickReplica())],
    [prng.pick([0, 1, 4]), () => group.crash(group.pickReplica())],
    [5, () => group.restart()],
    [prng.pick([0, 1, 4]), () => group.partition()],
    [4, () => group.network.heal()],
    [3, () => group.unreachable(group.pickReplica())],
    [5, () => group.pickReplica().flush()],
  ]
  return weighted.flatMap(([weight, action]) => Array.from({ length: weight }, () => action))
}
