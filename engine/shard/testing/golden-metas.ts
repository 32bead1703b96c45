// Sample meta rows of a shard, as successive versions wrote them. golden.test.ts checks that their
// encoded bytes never change.

import type { StoredMeta } from '../codec/record-codec.ts'

const meta: StoredMeta = {
  shard: {
    appliedIndex: 1_234_567,
    appliedTerm: 3,
    clockMs: 1_800_000_000_000,
    nextNumber: 99,
    stateHashHigh: 4_294_967_295,
    stateHashLow: 17,
    taskCount: 50,
    sessions: [{ id: 2 ** 40 + 5, nodeId: 1, ttlMs: 6_000, expiresAtMs: 1_800_000_006_000 }],
  },
  membership: {
    voters: [1, 2, 3],
    votersOutgoing: [1, 2],
    learners: [4],
    learnersNext: [5],
    autoLeave: true,
  },
}
const counts = [{ namespace: 'default', queue: 'mail', counts: [1, 2, 3, 4, 5, 6, 7, 8, 9] }]
const counted = { ...meta, shard: { ...meta.shard, counts } }
const made = { ...counted, shard: { ...counted.shard, creationsUntilMs: 1_800_000_600_000 } }
const outcomesSince = { number: 90, atMs: 1_800_000_000_001 }

export const metas: readonly (readonly [name: string, meta: StoredMeta])[] = [
  ['meta', meta],
  ['metaCounted', counted],
  ['metaMade', made],
  ['metaOutcomes', { ...made, shard: { ...made.shard, level: 17, outcomesSince } }],
]
