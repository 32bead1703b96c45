// Tests when a coordinator decides. A failure means that a shard gets a permit only because it has
// reported first, or that a permit waits although no other shard can be expected.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CoordinatorRig, freeing, lineOf } from './testing/coordinator-rig.ts'

const [queue, key] = ['n/q', 'n/q/a']
const oneAtATime = { concurrentMax: 1 }
const hourlyKeys = { 'n/q/': { ratePerSecond: 1 / 3_600 } }

test('LIMIT-42: the most urgent line of one turn gets the slot, whichever is reported first', async () => {
  const rig = new CoordinatorRig({ [queue]: oneAtATime })
  await rig.report(1, {})
  void rig.send(1, { lines: [lineOf(1, [queue], { dueMs: 30 })] })
  assert.deepEqual(await rig.report(2, { lines: [lineOf(2, [queue])] }), [2])
})

test('a line is not dismissed by another report of its turn', async () => {
  const rig = new CoordinatorRig({ [queue]: oneAtATime })
  await rig.report(1, {})
  void rig.send(1, { lines: [lineOf(1, [queue])] })
  assert.deepEqual(await rig.report(2, { unclaimed: [queue] }), [1])
})

test('two reports of one shard in one turn each get their own answer', async () => {
  const rig = new CoordinatorRig({ [queue]: { concurrentMax: 2 } }, 1)
  void rig.send(1, { lines: [lineOf(1, [queue])] })
  assert.deepEqual(await rig.report(1, { lines: [lineOf(2, [queue])] }), [1, 2])
})

test('a coordinator that stops before the end of the turn grants nothing', async () => {
  const rig = new CoordinatorRig({ [queue]: oneAtATime }, 1)
  void rig.send(1, { lines: [lineOf(1, [queue])] })
  rig.coordinator.stop()
  assert.deepEqual(await rig.pass(0), [])
})

test("LIMIT-43: a backlog's slow token waits for the other shards, but only once", async () => {
  const rig = new CoordinatorRig(hourlyKeys)
  assert.deepEqual(await rig.report(1, { lines: [lineOf(1, [key])] }), [])
  assert.deepEqual(await rig.pass(250), [])
  await rig.report(2, { lines: [lineOf(2, [key], { priority: 9 })] })
  assert.deepEqual(await rig.pass(50), [2])
  for (let id = 3; id < 8; id += 1) {
    assert.deepEqual(await rig.report(1, { lines: [lineOf(id, [`n/q/${id}`])] }), [id])
    // The tasks of one ordering key ask this far apart if each runs for so long.
    await rig.pass(5_000)
  }
  await rig.pass(5_000)
  assert.deepEqual(await rig.report(1, { lines: [lineOf(8, ['n/q/8'])] }), [])
  assert.deepEqual(await rig.pass(300), [8])
})

for (const [name, limits, line, shardCount] of [
  ['a task that is on time', hourlyKeys, lineOf(1, [key], { dueMs: 59_900 }), 2],
  ['a job', hourlyKeys, lineOf(1, [key], { target: 'n/q/handler' }), 2],
  ['a task with a second limit', hourlyKeys, lineOf(1, [key, queue]), 2],
  ['a fast rate', { [key]: { ratePerSecond: 1 } }, lineOf(1, [key]), 2],
  ['a slot', { [key]: oneAtATime }, lineOf(1, [key]), 2],
  ['a single shard', hourlyKeys, lineOf(1, [key]), 1],
] as const) {
  test(`LIMIT-43: ${name} waits for no other shard`, async () => {
    const rig = new CoordinatorRig(limits, shardCount)
    assert.deepEqual(await rig.report(1, { lines: [line] }), [1])
  })
}

test('LIMIT-43: the wait ends once a thousand lines are held', async () => {
  const rig = new CoordinatorRig(hourlyKeys)
  const lines = Array.from({ length: 1_000 }, (_, id) => lineOf(id, [`n/q/${id}`]))
  assert.equal((await rig.report(1, { lines })).length, 1_000)
})

test('a shard that cannot be reached loses its permit to the next', async () => {
  const rig = new CoordinatorRig({ [queue]: oneAtATime })
  await rig.report(1, { lines: [lineOf(1, [queue], { count: 2, dueMs: 30 })] })
  await rig.report(2, { lines: [lineOf(2, [queue])] })
  rig.unreachable.add(2)
  assert.deepEqual(await rig.report(1, freeing(queue)), [1])
})

test("LIMIT-2: a key's running attempt still counts after thousands of other keys have asked", async () => {
  const rig = new CoordinatorRig({ 'n/q/': oneAtATime }, 1)
  assert.deepEqual(await rig.report(1, { lines: [lineOf(1, [key])] }), [1])
  await rig.report(1, { uses: [[key, { used: 1, unspent: 0 }]] })
  // The ledger begins to forget idle scopes once it has a thousand.
  const others = Array.from({ length: 2_000 }, (_, at) => lineOf(10 + at, [`n/q/${at}`]))
  await rig.report(1, { lines: others })
  const withdrawn = others.map((line) => ({ ...line, count: 0 }))
  assert.deepEqual(await rig.report(1, { lines: [...withdrawn, lineOf(2, [key])] }), [])
  assert.deepEqual(await rig.report(1, freeing(key)), [2])
})
