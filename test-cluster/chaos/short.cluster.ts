// Runs real processes through the most common faults. A failure means that a task is lost or fires
// early.

import { isShort, testScenario } from './scenario-test.ts'
import { scenarios } from './scenarios.ts'

const seed = process.env['FIRST_SEED'] ?? '1'

for (const scenario of scenarios.filter(isShort)) testScenario(scenario, seed)
