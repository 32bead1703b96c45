// Checks how many bytes a task or a schedule's run allocates. More garbage means longer pauses and
// less throughput. The figures are repeatable because code that V8 does not optimise always
// allocates the same amount.
// Run: slow, own process

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { startTaskFixture } from '#engine/api/testing/task-fixture'
import { callerCount, createTasksTogether } from './create-calls.ts'
import { storedSchedules } from './run-cycle.ts'
import { cycle } from './task-cycle.ts'
import { allocatedBytes, startCounting } from './allocation.ts'

setFlagsFromString('--no-opt')
setFlagsFromString('--no-maglev')
// Buffers that a helper thread frees after a collection would be missing from the count, which then
// varies by up to a tenth from run to run.
setFlagsFromString('--no-concurrent-array-buffer-sweeping')

const tasks = 5_000
/**
 * The limit for one replica, from decoding a task's entries to completing it. Each limit in this
 * file is 1% to 2% above the measured value.
 */
const bytesMax = 14_800

test('what a replica allocates for the life of a task', () => {
  cycle(tasks)
  const bytes = allocatedBytes(() => cycle(tasks)) / tasks
  assert.ok(bytes <= bytesMax, `${bytes.toFixed(0)} bytes, ${bytesMax} are allowed`)
})

const runs = 2_000
/** The limit for one run, including reading its schedule and planning the next step. */
const runBytesMax = 30_600

test('what a leader allocates for a run of a stored schedule', () => {
  storedSchedules(runs / 2)()
  const bytes = allocatedBytes(storedSchedules(runs)) / runs
  assert.ok(bytes <= runBytesMax, `${bytes.toFixed(0)} bytes, ${runBytesMax} are allowed`)
})

/** Few enough that no flush begins, whose progress would depend on the disk. */
const requests = 10
/** The limit for one call of `createTask`, in the client and the leader together. */
const callBytesMax = 27_900

async function measureCallBytes(t: TestContext): Promise<number> {
  const fixture = await startTaskFixture(t)
  for (let i = 0; i < requests / 2; i += 1) await createTasksTogether(fixture)
  const stop = startCounting()
  for (let i = 0; i < requests; i += 1) await createTasksTogether(fixture)
  const bytes = stop() / (requests * callerCount)
  await fixture.shard.stop()
  return bytes
}

test('what a client and a leader allocate for a call of createTask', async (t) => {
  // The shard's timers allocate while a call waits, so a busy machine can only add to a count.
  const counts = [await measureCallBytes(t), await measureCallBytes(t), await measureCallBytes(t)]
  const bytes = Math.min(...counts)
  assert.ok(bytes <= callBytesMax, `${bytes.toFixed(0)} bytes, ${callBytesMax} are allowed`)
})
