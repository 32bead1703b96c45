// Simulates a whole cluster under random calls and faults. A failure means that a task is lost,
// fires early, or has a wrong record.
// Run: own process

import { test } from 'node:test'
import { listSeeds } from '#seeds'
import { runChecked, skipDullSeeds } from './checked-run.ts'

for (const seed of skipDullSeeds(listSeeds(1))) {
  test(`a cluster keeps its guarantees under the faults of seed ${seed}`, async () => {
    await runChecked(seed)
  })
}
