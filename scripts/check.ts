// What has to hold before a change lands; CI runs exactly this. `--static` leaves out the tests.

import { buildSteps } from './build.ts'
import { staticChecks } from './static-checks.ts'
import { runSteps, seconds } from './steps.ts'
import { allPhases, runPhases, usualPhases } from './test-phases.ts'

/** Returns whether all passes. Stops at the first thing that is not. */
export async function check(tests: 'usual' | 'all' = 'usual'): Promise<boolean> {
  if (!(await checkWithoutTests())) return false
  return runPhases(tests === 'all' ? allPhases() : usualPhases())
}

function checkWithoutTests(): Promise<boolean> {
  return runSteps([...staticChecks(), ...buildSteps()])
}

if (import.meta.main) {
  const startedAt = performance.now()
  const onlyStatic = process.argv.includes('--static')
  const passed = await (onlyStatic ? checkWithoutTests() : check())
  console.log(`\n${passed ? 'passed' : 'FAILED'} after ${seconds(performance.now() - startedAt)}`)
  process.exitCode = passed ? 0 : 1
}
