// Draws the random settings of a Raft simulation from its seed: the options of the replicas and the
// fault rates of the network.

import { nodeId } from '#base/brand'
import type { Prng } from '#base/prng'
import { defaultRaftConfig, type RaftConfig } from '../config.ts'
import type { NetworkFaults } from './simulated-network.ts'

export function drawFaults(prng: Prng): NetworkFaults {
  return {
    drop: { numerator: prng.pick([0, 0, 5, 20]), denominator: 100 },
    duplicate: { numerator: prng.pick([0, 2, 20]), denominator: 100 },
    reorder: { numerator: prng.pick([0, 10, 50, 100]), denominator: 100 },
  }
}

export function drawConfig(prng: Prng): RaftConfig {
  const self = nodeId(1)
  const checkQuorum = prng.chance({ numerator: 3, denominator: 4 })
  const preVote = prng.chance({ numerator: 3, denominator: 4 })
  const small = prng.chance({ numerator: 1, denominator: 2 })
  const electionTicks = prng.pick([3, 5, 10])
  const seed = prng.next()
  const config: RaftConfig = {
    ...defaultRaftConfig,
    self,
    seed,
    electionTicks,
    checkQuorum,
    preVote,
  }
  if (!small) return config
  return {
    ...config,
    appendBytesMax: 100,
    inflightMessagesMax: prng.range(1, 4),
    inflightBytesMax: 300,
    uncommittedBytesMax: 1000,
    applyBytesMax: 60,
    pendingReadsMax: 3,
  }
}
