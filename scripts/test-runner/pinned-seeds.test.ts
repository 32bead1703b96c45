// Repeats randomized tests with the seeds that once made them fail.
// `npm run find-bugs -- new-seeds` prints the entry for each failure. Add it here together with the
// fix, and say what the seed found.
// Run: slow

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { describeFailures, runWithSeed, type SeededRun } from './seeded-run.ts'
import { count } from './test-process.ts'

const pins: readonly SeededRun[] = [
  // A schedule was moved onto the instant of a run from an older definition, and did not warn.
  {
    file: 'engine/api/schedules/schedule-model.test.ts',
    seed: 3_000_046,
    test: 'new times repeat or drop no period without a warning, seed 3000046',
  },
  // The model let a second pause shorten the first one.
  {
    file: 'engine/api/schedules/schedule-model.test.ts',
    seed: 551_358_136,
    test: 'a schedule is what the model says, seed 551358136',
  },
  // New zone rules put a cron time before the planned time of another rule, and a closed day opened.
  {
    file: 'engine/api/schedules/zone-rules-model.test.ts',
    seed: 278,
    test: 'each local time runs once under changing zone rules, seed 278',
  },
  // A backup read the key files past the node's environment, and so left the simulation.
  {
    file: 'test-cluster/sim/archive.test.ts',
    seed: 448_063_271,
    test: 'the archive restores the live state after the faults of seed 448063277',
  },
  // A starved node checked itself so rarely that it took over 30 s to stand aside.
  {
    file: 'test-cluster/sim/sick/sick-parts.test.ts',
    seed: 791_014_499,
    test: 'SICK-1: a CPU crawls, with seed 791014499',
  },
  // A former leader forgot its hanging attempts, so a healthy route queued up behind them.
  {
    file: 'test-cluster/features/delivery/sick-routes.test.ts',
    seed: 181_226_811,
    test: 'a route that flaps delays no other, with seed 181226811',
  },
  // A former leader learned nothing from its timeouts, and filled its connections a second time.
  {
    file: 'test-cluster/features/delivery/sick-routes.test.ts',
    seed: 866_299_734,
    test: 'a partition that hangs delays no other, with seed 866299734',
  },
  // Tasks that waited on disk did not advance their shard's clock, and were shown as not due.
  {
    file: 'test-cluster/features/queues/tenant-model.test.ts',
    seed: 414_341_593,
    seeds: 1,
    test: 'the tenants of seed 414341593 share little memory',
  },
  // One entry skipped a jittered run and removed the skip, which the test took for a lost task.
  // Another failed a task and noted its late success, after which the test missed its callbacks.
  {
    file: 'engine/machine/replicas.test.ts',
    seed: 941_137_558,
    test: 'one terminal result, growing tokens, never early (TASK-1, LEASE-2, ATTEMPT-1, ATTEMPT-2)',
  },
  // The model cancelled a dead letter, but the test's shard was still at feature level 0.
  {
    file: 'engine/api/tasks/task-model.test.ts',
    seed: 240_508_700,
    test: 'tasks are what the model says, seed 240508700',
  },
  // After an outage, a job's run that could only expire made the schedule skip a later occurrence.
  {
    file: 'test-cluster/search/pairs/pairs.test.ts',
    seed: 388_157_652,
    test: 'case 77 of seed 388157652 breaks no promise of the manual',
  },
  // A large fairness key found no room for lines, and filled the account of the small keys.
  {
    file: 'test-cluster/features/queues/tenant-model.test.ts',
    seed: 79_932_207,
    test: 'the tenants of seed 79932207 share little memory',
  },
]

async function assertPasses(pin: SeededRun): Promise<void> {
  const result = await runWithSeed(pin)
  const failures = describeFailures(pin, result)
  assert.ok(failures.length === 0, failures.join('\n'))
  const facts = result.files.flatMap((file) => file.facts)
  assert.ok(count(facts, 'pass') > 0, `${pin.file} did not run the pinned test`)
}

for (const pin of pins) test(`${pin.file} passes with seed ${pin.seed}`, () => assertPasses(pin))

test('the pin that a failure prints repeats it, and a pin of a renamed test fails', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-pin-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'unlucky.mjs')
  writeFileSync(
    file,
    `import { test } from 'node:test'
    import { listSeeds } from '${import.meta.resolve('#seeds')}'
    test('a (b)', () => { if (listSeeds(1).includes(13)) throw new Error('bad luck') })`,
  )
  const run = { file, seed: 12, seeds: 2 }
  const [report = ''] = describeFailures(run, await runWithSeed(run))
  assert.match(report, /SEED=12 SEEDS=2 npm test/)
  const pin = JSON.parse(report.slice(report.lastIndexOf('{'))) as SeededRun
  await assert.rejects(assertPasses(pin), /bad luck/)
  await assert.rejects(assertPasses({ ...pin, test: 'a' }), /did not run the pinned test/)
})
