// Tests that the simulation is deterministic. A failure means that a seed does not reproduce its
// run, so a failed simulation cannot be studied.
// Run: slow

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { runLanes } from './lanes.ts'
import { runSeed } from './run.ts'

test('a seed is one simulation: the same trace, twice', async () => {
  // A failure can be reproduced from its seed only if this holds.
  for (const seed of [2, 3, 5, 8, 13, 21, 34]) {
    const first = await runSeed(seed)
    const second = await runSeed(seed)
    assert.equal(first.traceHash, second.traceHash, `seed ${seed}`)
    assert.equal(first.events, second.events)
    assert.ok(first.events > 1_000, 'something happened')
  }
})

test('a swarm on two cores runs each seed once, as one core would', async () => {
  const seeds = [2, 3, 5, 8]
  const left = [...seeds]
  const hashes = new Map<number, string>()
  await runLanes(
    2,
    () => left.shift(),
    ({ seed, traceHash }) => hashes.set(seed, traceHash),
  )
  for (const seed of seeds) assert.equal(hashes.get(seed), (await runSeed(seed)).traceHash)
  assert.equal(hashes.size, seeds.length)
})

test('a seed is one simulation in another process, too', async () => {
  // The trace must not depend on what varies between processes: addresses, hash seeds and the order
  // of loading.
  const main = join(import.meta.dirname, 'main.ts')
  for (const seed of [3, 8, 34]) {
    const { stdout } = await promisify(execFile)(process.execPath, [main, String(seed)])
    const { traceHash } = await runSeed(seed)
    assert.ok(stdout.includes(`trace ${traceHash};`), `seed ${seed}: ${stdout}`)
  }
})
