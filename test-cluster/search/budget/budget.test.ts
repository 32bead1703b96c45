// Runs the scenes of the budget check with the smaller of their two budgets. A failure means that
// users notice how much of a backlog fits into memory.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { scenes } from './scenes.ts'
import { checkBudget } from './verdict.ts'

for (const name of [...scenes.keys()].filter((one) => one.endsWith('-overflow'))) {
  test(`the budget is not observable in the scene ${name}`, async () => {
    const { faults } = await checkBudget(defined(scenes.get(name), name))
    assert.deepEqual(faults, [])
  })
}
