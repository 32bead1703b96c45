// Tests the exceptions in a coordinator's choice of the next line. A failure means that a task
// starves or loses its turn, or that a permit costs more work than it needs to.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Turns } from '#engine/dispatch/lanes/turns'
import { namedKeysMax } from '../lines/line-set.ts'
import { CoordinatorRig, freeing, lineOf } from './testing/coordinator-rig.ts'

const [queue, host, key] = ['n/q', 'n//host', 'n/q/a']
const oneAtATime = { concurrentMax: 1 }

const [needsQueue, needsHost, needsBoth] = [1, 2, 3]

/**
 * Two backlogs keep a queue's and a host's only slots busy, which they free in turn. An urgent task
 * needs both. Returns once a freed slot goes to no backlog, and names the scope that is still busy.
 */
async function competeForTwoLimits(rig: CoordinatorRig): Promise<string> {
  const lines = [
    lineOf(needsQueue, [queue], { count: 100 }),
    lineOf(needsHost, [host], { count: 100, queue: 'n/other', target: 'n/other' }),
  ]
  await rig.report(1, { lines })
  for (let round = 0; round < 10; round += 1) {
    // A heartbeat repeats the line, which must not reset its count of misses.
    await rig.report(1, { lines: [lineOf(needsBoth, [host, queue], { priority: 9 })] })
    await rig.pass(900)
    const [freed, other] = round % 2 === 0 ? [host, queue] : [queue, host]
    if ((await rig.report(1, freeing(freed))).length === 0) return other
  }
  return assert.fail('the backlogs got every slot')
}

test('LIMIT-21: a task under two busy limits starts', async () => {
  const rig = new CoordinatorRig({ [queue]: oneAtATime, [host]: oneAtATime }, 1)
  const busy = await competeForTwoLimits(rig)
  assert.deepEqual(await rig.report(1, freeing(busy)), [needsBoth])
})

test('LIMIT-21: such a task gives up the slot that it keeps if the other limit stays full', async () => {
  const rig = new CoordinatorRig({ [queue]: oneAtATime, [host]: oneAtATime }, 1)
  const busy = await competeForTwoLimits(rig)
  assert.deepEqual(await rig.pass(2_000), [busy === host ? needsQueue : needsHost])
})

test("a key's freed slot costs one choice, however many shards wait for it", async (t) => {
  const rig = new CoordinatorRig({ [key]: oneAtATime }, 1)
  await rig.report(1, { lines: Array.from({ length: 16 }, (_, id) => lineOf(id, [key])) })
  const { mock } = t.mock.method(Turns.prototype, 'choose')
  assert.equal((await rig.report(1, freeing(key))).length, 1)
  assert.equal(mock.calls.filter(({ result }) => result !== undefined).length, 1)
})

/** With this many keys, a set keeps the turns of its keys by itself. */
function listManyKeys(firstId: number, target = queue) {
  return Array.from({ length: namedKeysMax + 1 }, (_, at) =>
    lineOf(firstId + at, [queue], { key: `key-${at}`, dueMs: 50, target }),
  )
}

test("among many keys, a task does not pass its key's older one with another handler", async () => {
  const rig = new CoordinatorRig({ [queue]: oneAtATime }, 1)
  const lines = [
    lineOf(1, [queue], { key: 'a', target: 'n/q/older', count: 2 }),
    lineOf(2, [queue], { key: 'a', target: 'n/q/newer', dueMs: 10 }),
    ...listManyKeys(100, 'n/q/older'),
    ...listManyKeys(200, 'n/q/newer'),
  ]
  assert.deepEqual(await rig.report(1, { lines }), [1])
  assert.deepEqual(await rig.report(1, freeing(queue)), [1])
})

test('among many keys, a key that has just had its turn gets no other by being reported', async () => {
  const rig = new CoordinatorRig({ [queue]: oneAtATime }, 1)
  const line = lineOf(1, [key, queue], { key: 'a', count: 3 })
  assert.deepEqual(await rig.report(1, { lines: [line, ...listManyKeys(100)] }), [1])
  await rig.report(1, { lines: [{ ...line, count: 2 }] })
  assert.notDeepEqual(await rig.report(1, freeing(key, queue)), [1])
})

test('a permit that has found no free worker is not offered to the next shard', async () => {
  const rig = new CoordinatorRig({ [queue]: oneAtATime })
  const target = 'n/q/handler'
  await rig.report(1, { lines: [lineOf(1, [queue], { target })] })
  await rig.report(2, { lines: [lineOf(2, [queue], { target })] })
  assert.deepEqual(await rig.report(1, { ...freeing(queue), unclaimed: [target] }), [])
})

test('a shard with too many unspent permits gets more only once it has spent half', async () => {
  const rig = new CoordinatorRig({}, 1)
  const lines = [lineOf(1, [queue], { count: 2_000 })]
  assert.equal((await rig.report(1, { lines })).length, 1_000)
  assert.equal((await rig.report(1, { unspentCount: 990 })).length, 0)
  assert.equal((await rig.report(1, { unspentCount: 500 })).length, 500)
})

test('a high rate is handed out in portions', async () => {
  const rig = new CoordinatorRig({ [queue]: { ratePerSecond: 1_000 } }, 1)
  await rig.report(1, { lines: [lineOf(1, [queue], { count: 1_000 })] })
  assert.ok((await rig.pass(50)).length >= 49)
  assert.ok(rig.callCount <= 5, `${rig.callCount} calls`)
})
