// Compares simulated clusters of 1, 16 and 64 shards with one naive queue. A failure means that a
// queue exceeds or wastes a limit, leaves a task waiting, or starts tasks in the wrong order.
// Run: slow

import test from 'node:test'
import { listSeeds } from '#seeds'
import { checkSetup } from './check-setup.ts'
import { drawSetup } from './setup.ts'

/** These seeds have found faults. They run here because a process for each would cost more. */
const pinnedSeeds = [
  // Orders for paused tasks counted as starts, so aged tasks got more than their share.
  687_781_859,
  // A bucket filled for too long while a task kept its token and waited for another limit.
  538_014_610,
  // Among more than 32 keys, a task passed an older one of its key that had another handler.
  913_591_465, 121_517_331,
  // A slow bucket filled while its only token waited for a busy worker.
  480_659_019,
  // An order for a cancelled task got its shard's next one, although other shards had older ones.
  462_598_205,
]
const isChosen = Boolean(process.env['SEED'] || process.env['SEEDS'])

for (const seed of [...listSeeds(8), ...(isChosen ? [] : pinnedSeeds)]) {
  const setup = drawSetup(seed)
  test(`seed ${seed} behaves as one queue (shards: ${setup.shards}, nodes: ${setup.nodes})`, () =>
    checkSetup(setup, 'queue-model'))
}
