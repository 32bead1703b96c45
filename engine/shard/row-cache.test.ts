// Tests rows that are read off the main thread. An outdated row would make replicas diverge, and
// a row that is never dropped would leak memory.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createPrng } from '#base/prng'
import { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { append, DrivenReplica, nextCommands } from '#engine/testing/driven-replica'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
import type { Entry } from '#raft/core'
import { MemoryStateStore } from '#storage'
import { DueRowReader, dueRowLimits } from './due-row-reader.ts'
import { RowBudget, rowBudgetOf, rowLimits } from './row-budget.ts'
import { RowCache } from './row-cache.ts'

/** A cold store whose values may be outdated by the time at which they arrive. */
class SlowStore extends MemoryStateStore {
  override isCold = true
  delay: () => Promise<void> = () => setImmediate()
  blockingCount = 0

  override get(key: Uint8Array): Uint8Array | undefined {
    this.blockingCount += 1
    return super.get(key)
  }

  override async getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const values = await super.getMany(keys)
    await this.delay()
    return values
  }
}

const listKeys = (count: number) => Array.from({ length: count }, (_, at) => `default/t${at}`)

/** Opens a replica with tasks that are on disk, and are due in `inMs`. */
async function openWithTasks(count: number, inMs: number, spec = anyDefinition.spec) {
  const [store, clock] = [new SlowStore(), new FrozenClock()]
  const driven = await DrivenReplica.open(store, clock)
  const definition = { ...anyDefinition, spec, fireAtMs: clock.wallMs() + inMs }
  const log: Entry[] = []
  append(
    log,
    listKeys(count).map(
      (key): Command => ({ type: 'CreateTask', key, definition, requestHash: 0 }),
    ),
  )
  await driven.follow(log)
  await driven.replica.flush()
  await driven.restart()
  await driven.replica.loadAhead()
  store.blockingCount = 0
  return { store, clock, driven, log }
}

test('READ-3: reads that race with flushes and snapshots never change what a replica sees', async () => {
  const taskKeys = listKeys(30)
  for (let seed = 1; seed <= 6; seed += 1) {
    const [prng, clock, store] = [createPrng(seed), new FrozenClock(), new SlowStore()]
    store.delay = async () => {
      for (let turns = prng.pick([0, 1, 5, 40]); turns > 0; turns -= 1) await setImmediate()
    }
    const warm = await DrivenReplica.open(new MemoryStateStore(), clock)
    const cold = await DrivenReplica.open(store, clock)
    const log: Entry[] = []
    for (let step = 0; step < 120; step += 1) {
      const some = taskKeys.filter(() => prng.range(0, 2) === 0)
      void cold.replica.rows.loadTasks(some, prng.pick(['soon', 'scan']))
      // While the store counts as warm, entries do not wait for the reads that are under way.
      store.isCold = prng.range(0, 2) === 0
      append(log, nextCommands(prng, warm))
      await warm.follow(log)
      if (prng.range(0, 5) === 0) continue
      await (prng.range(0, 15) === 0 ? cold.install(warm) : cold.follow(log))
      const flushed = prng.range(0, 2) === 0 ? cold.replica.flush() : undefined
      if (prng.range(0, 2) === 0) await flushed
      const [seen, wanted] = [cold, warm].map(({ replica, stateHash }) => [
        stateHash,
        ...taskKeys.map((key) => replica.machine.peekTask(key)?.version),
      ])
      assert.deepEqual(seen, wanted, `seed ${seed}, step ${step}`)
    }
    await cold.replica.stop()
    assert.deepEqual([rowBudgetOf(store).bytes, cold.fatal], [0, []], `seed ${seed}`)
  }
})

test('a lane waits for its first record, and keeps its order', async () => {
  const { store, clock, driven } = await openWithTasks(300, 0)
  const { due } = driven.replica
  due.collectDue(Infinity, clock.wallMs())
  const taken: string[] = []
  for (let turn = 0; turn < 20; turn += 1) {
    taken.push(...due.takeReady(100, clock.wallMs()).map(({ key }) => key))
    await setImmediate()
  }
  assert.deepEqual([taken, store.blockingCount], [listKeys(300), 0])
})

test('READ-6: an entry is applied although its rows exceed the budget', async () => {
  const { store, driven, log } = await openWithTasks(3_000, 1e6, Buffer.alloc(15_000))
  append(log, [{ type: 'ExpireTasks', keys: listKeys(3_000) }])
  await driven.follow(log)
  assert.ok(rowBudgetOf(store).bytes <= rowLimits.demandBytesMax)
})

test('READ-4: after a failed load, the reader itself gets the error', async () => {
  const { store, driven } = await openWithTasks(1, 1e6)
  store.failure = new Error('the disk broke') as SlowStore['failure']
  await driven.replica.rows.loadTasks(listKeys(1), 'urgent')
  assert.throws(() => driven.replica.machine.readTask('default/t0'), /the disk broke/)
})

test('READ-5: more due rows are read earlier, up to the budget, and are dropped in the end', async () => {
  const { marginMs, bucketMs, rowsPerSecond } = dueRowLimits
  const bytesMax = 500_000
  for (const count of [10, 7 * rowsPerSecond]) {
    const { store, clock, driven } = await openWithTasks(count, marginMs + bucketMs + 1_000)
    const { group, durable } = driven.replica
    const budget = new RowBudget(bytesMax / rowLimits.heapShare)
    const rows = new RowCache({ store, group, budget, meta: durable.shard, onArrival: () => {} })
    const background = new BackgroundScheduler(clock, assert.ifError)
    const reader = new DueRowReader({ store, budget, background, shards: () => [{ group, rows }] })
    await reader.run()
    assert.equal(rows.wouldBlock('task', 'default/t0'), count === 10)
    clock.pass(2 * bucketMs)
    await reader.run()
    assert.ok(!rows.wouldBlock('task', 'default/t0') && budget.bytes < 1.2 * bytesMax)
    clock.pass(marginMs + rowLimits.keptAfterDueMs)
    await reader.run()
    assert.equal(budget.bytes, 0)
  }
})
