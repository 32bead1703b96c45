// Makes a test of each seed of a range.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type RunResult, runSeed } from './run.ts'

/** Returns an array that fills with results as the tests run, for later tests to examine. */
export function testSeeds(range: { readonly from: number; readonly count: number }): RunResult[] {
  const results: RunResult[] = []
  for (let seed = range.from; seed < range.from + range.count; seed += 1) {
    test(`a cluster under the faults of seed ${seed}`, async () => {
      const result = await runSeed(seed, { tailLines: 30 })
      results.push(result)
      const { violations, tail } = result
      const report = [`seed ${seed}:`, ...violations, ...tail, `npm run sim -- ${seed}`]
      assert.equal(violations.length, 0, report.join('\n'))
    })
  }
  return results
}
