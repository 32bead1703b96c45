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
  const actions = drawAccidents(group)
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
function drawAccidents(group: SimulatedRaftGroup): readonly (() => void)[] {
  const { prng } = group
  const weighted: (readonly [number, () => void])[] = [
    [prng.pick([20, 60, 150]), () => group.tick(group.any())],
    [400, () => group.deliver()],
    [200, () => group.take(group.any())],
    [200, () => group.persist(group.any())],
    [150, () => group.apply(group.any())],
    [prng.pick([20, 60, 150]), () => group.propose(group.likelyLeader())],
    [30, () => group.read(group.any())],
    [prng.pick([5, 40]), () => group.readAtLeaders()],
    [prng.pick([0, 3]), () => group.unasked(group.likelyLeader())],
    [prng.pick([0, 4, 20, 60]), () => group.changeMembership(group.likelyLeader())],
    [prng.pick([0, 2]), () => group.transfer(group.likelyLeader())],
    [prng.pick([0, 2]), () => group.stepLocal(group.any(), { type: 'Campaign' })],
    [prng.pick([0, 2]), () => group.stepLocal(group.any(), { type: 'ForgetLeader' })],
    [prng.pick([0, 5, 40]), () => group.compact(group.any())],
    [prng.pick([0, 1, 4]), () => group.crash(group.any())],
    [5, () => group.restart()],
    [prng.pick([0, 1, 4]), () => group.partition()],
    [4, () => group.network.heal()],
    [3, () => group.unreachable(group.any())],
    [5, () => group.any().flush()],
  ]
  return weighted.flatMap(([weight, action]) => Array.from({ length: weight }, () => action))
}
