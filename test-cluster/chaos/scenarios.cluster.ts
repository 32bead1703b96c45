// Runs real processes through a chaos scenario for each kind of fault. A failure means that a task
// is lost or fires early.
// Run: 28 parts

import { isShort, testScenario } from './scenario-test.ts'
import { scenarios } from './scenarios.ts'

const seed = process.env['FIRST_SEED'] ?? '1'
const [part = 1, partCount = 1] = (process.env['PART'] ?? '1/1').split('/').map(Number)

for (const [at, scenario] of scenarios.filter((each) => !isShort(each)).entries()) {
  if (at % partCount === part - 1) testScenario(scenario, seed)
}
