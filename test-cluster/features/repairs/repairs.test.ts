// Checks every edit and bulk operation against the rules in rules.ts. A failure means that an
// operator who repairs an incident changes something else, repeats finished work or loses work.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { FakeNode } from '#sdk/fake-node'
import { firstSeed, listSeeds } from '#seeds'
import { setUpSchedctl } from '../../../cli/testing/schedctl-process.ts'
import { cases } from './cases.ts'
import { RepairRun } from './repair-run.ts'
import { World } from './world.ts'

const seedCountDefault = 2
const seeds = listSeeds(seedCountDefault)
const schedctl = setUpSchedctl()
const idleCases = new Set(Object.keys(cases))

for (const seed of seeds) {
  test(`repairs change only what they name, seed ${seed}`, async (t) => {
    const world = new World(createPrng(seed))
    const port = await new FakeNode({ answer: (call) => world.node.answer(call) }).start()
    t.after(() => port.stop())
    const run = new RepairRun(world, (words) =>
      schedctl.run(['-e', port.address, '--timeout', '1m', ...words]),
    )
    try {
      await run.play()
    } catch (error) {
      console.error(run.history.join('\n'))
      throw error
    }
    for (const name of run.effective) idleCases.delete(name)
  })
}

if (firstSeed === 1 && seeds.length >= seedCountDefault) {
  test('every case has changed something', () => assert.deepEqual([...idleCases], []))
}
