// Runs simulations until every kind of fault has struck, every call was answered, and every checker
// had something to check. Any change of the product shifts what a seed does, so no seed is relied
// on. Instead, each test steers its plans towards the events that have not occurred yet.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { firstSeed } from '#seeds'
import { runChecked } from './checked-run.ts'
import { type CoverageGoal, coverageGoals } from './coverage-goals.ts'
import { drawPlan, type SimulationPlan } from './plan.ts'

/** A goal usually takes a few runs. One that this many do not reach has become unreachable. */
const runsMax = 60

function findPlan(goal: CoverageGoal, missing: string[], fromSeed: number): SimulationPlan {
  for (let seed = fromSeed; seed < fromSeed + 100_000; seed += 1) {
    const plan = drawPlan(seed)
    if (goal.suits(plan, missing)) return plan
  }
  assert.fail(`no seed has a plan for ${missing.join(', ')}`)
}

for (const [at, goal] of coverageGoals.entries()) {
  test(`a cluster keeps its guarantees ${goal.title}`, async () => {
    let missing = [...goal.events]
    let seed = firstSeed + 1_000 * at
    for (let run = 0; run < runsMax && missing.length > 0; run += 1) {
      const plan = findPlan(goal, missing, seed)
      const { counts } = await runChecked(plan.seed, goal.steer(plan, missing))
      missing = missing.filter((event) => !counts[event])
      seed = plan.seed + 1
    }
    assert.deepEqual(missing, [], `these never occurred: ${missing.join(', ')}`)
  })
}
