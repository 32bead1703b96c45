// Tests that the simulation is deterministic. A failure means that a seed does not reproduce its
// run, so a failed simulation cannot be studied.
// Run: slow

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { listSeeds } from '#seeds'
import { thriftyFlags } from '../../scripts/test-runner/test-process.ts'
import { runChecked, skipDullSeeds } from './checked-run.ts'

test('a seed gives the same trace in another process, whatever ran before it', async () => {
  // The trace must not depend on what varies between processes, such as addresses and hash seeds,
  // nor on what earlier runs left behind. So the two processes take the seeds in opposite orders.
  const seeds = skipDullSeeds(listSeeds(2))
  const plan = { safetyMs: 4_000, clients: 2, thinkMs: 100, faultEveryMs: 500 }
  const main = join(import.meta.dirname, 'main.ts')
  const args = [...thriftyFlags, main, ...seeds.map(String), '--plan', JSON.stringify(plan)]
  const { stdout } = await promisify(execFile)(process.execPath, args)
  for (const seed of seeds.toReversed()) {
    const { traceHash } = await runChecked(seed, plan)
    assert.ok(stdout.includes(`trace ${traceHash};`), `seed ${seed}: ${stdout}`)
  }
  assert.equal(new Set(stdout.match(/trace \w+;/g)).size, seeds.length, 'the traces differ')
})
