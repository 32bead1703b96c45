// Runs the queue model among dozens of other tenants, on nodes with tiny budgets. A failure means
// that one tenant's backlog delays another, exhausts a node's memory, or is explained wrongly.
// Run: slow, own process

import test from 'node:test'
import { listSeeds } from '#seeds'
import { checkSetup } from './check-setup.ts'
import { drawTenantSetup, drawFloodedSetup } from './tenant-setup.ts'

/** One seed in this many is short of CPU instead of memory. */
const floodOneIn = 7

for (const seed of listSeeds(16)) {
  const isFlooded = seed % floodOneIn === 0
  const setup = isFlooded ? drawFloodedSetup(seed) : drawTenantSetup(seed)
  test(`the tenants of seed ${seed} share ${isFlooded ? 'a slow node' : 'little memory'}`, () =>
    checkSetup(setup, 'tenant-model'))
}
