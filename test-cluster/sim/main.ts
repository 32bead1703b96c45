// `npm run find-bugs -- simulation SEED...` simulates each seed and prints what happened. At the
// first violation it exits with 1.
//   --plan <json>  Replaces parts of the seed's plan (plan.ts), as in '{"shards":16}'.
//   --verbose      Prints every event.

import { parseArgs } from 'node:util'
import { describePlan, type SimulationPlan } from './plan.ts'
import { type RunResult, runSeed } from './run.ts'

process.exitCode = (await main()) ? 0 : 1

async function main(): Promise<boolean> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      plan: { type: 'string', default: '{}' },
      verbose: { type: 'boolean', default: false },
    },
  })
  const seeds = positionals.map(Number)
  if (seeds.length === 0 || !seeds.every(Number.isSafeInteger)) {
    console.error('Give one or more whole numbers as seeds.')
    return false
  }
  const plan = JSON.parse(values.plan) as Partial<SimulationPlan>
  for (const seed of seeds) {
    const result = await runSeed(seed, values.verbose ? { plan, onLine: console.log } : { plan })
    printResult(result)
    if (result.violations.length > 0) return false
  }
  return true
}

function printResult(result: RunResult): void {
  const { seed, violations, virtualMs, realMs, settledMs } = result
  const toSeconds = (ms: number): string => (ms / 1_000).toFixed(1)
  console.log(`seed ${seed}: ${violations.length === 0 ? 'passed' : 'FAILED'}`)
  for (const line of describePlan(result.plan)) console.log(`  ${line}`)
  const counts = Object.entries(result.counts).map(([name, count]) => `${count} ${name}`)
  console.log(`  happened  ${counts.join(', ')}`)
  console.log(
    `  run       trace ${result.traceHash}; ${result.events} events and ${toSeconds(virtualMs)} ` +
      `virtual seconds in ${toSeconds(realMs)} s; settled ${toSeconds(settledMs)} s after the heal`,
  )
  if (violations.length === 0) return
  for (const line of result.tail) console.log(`    ${line}`)
  for (const violation of violations) console.log(`  violation ${violation}`)
}
