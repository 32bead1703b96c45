// Runs the scenes of the budget check that hold. A failure means that users notice a backlog on one
// shard, although the node has enough memory for it.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { scenes } from './scenes.ts'
import { checkBudget } from './verdict.ts'

for (const name of ['campaign', 'group', 'blocked-keys', 'ordering-key']) {
  test(`the budget is not observable in the scene ${name}`, async () => {
    const { faults } = await checkBudget(defined(scenes.get(name), name))
    assert.deepEqual(faults, [])
  })
}
