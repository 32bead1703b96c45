// Checks that small commands which change many large records neither fill the memory nor leave half
// a flush behind. Otherwise one committed entry could stop every replica, at every start.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { latestLevel } from '#base/feature-levels'
import { append, DrivenReplica } from '#engine/testing/driven-replica'
import { FrozenClock, soloRaftGroup } from '#engine/testing/solo-raft-group'
import { anyDefinition } from '#engine/testing/solo-shard'
import { type Command, plainDefinition } from '#machine'
import type { Entry } from '#raft/core'
import { keys, MemoryStateStore, type StateBatch } from '#storage'
import { encodeSpec } from './codec/task-spec.ts'
import { FlushPolicy } from './flush-policy.ts'
import { deferralLimits, FlushScheduler } from './flush-scheduler.ts'
import { DueCounter } from './query/due-counter.ts'
import { countJobs } from './query/job-counts.ts'
import { countTasks } from './query/task-counts.ts'
import { scanTasks } from './query/task-scan.ts'
import { flushBatchBytesMax } from './state-rows.ts'

const mebibyte = 1 << 20
const definition = {
  ...anyDefinition,
  spec: encodeSpec({
    target: { worker: { handler: 'report' } },
    contentType: '',
    labels: {},
    metadata: {},
    payload: Buffer.alloc(mebibyte, 'x'),
  }),
}
const taskKeys = Array.from({ length: 100 }, (_, at) => `default/t${at}`)
const guards = { expectedVersion: 0, requestHash: 0 }
const create = (key: string): Command => ({ type: 'CreateTask', key, definition, requestHash: 0 })
const cancel = (key: string): Command => ({ type: 'CancelTask', key, ...guards })

/** A store that records the size of each batch, and can lose power before a large one. */
class WatchedStore extends MemoryStateStore {
  sizes: number[] = []
  onLargeBatch: (() => void) | undefined

  override write(batch: StateBatch): Promise<void> {
    this.sizes.push(batch.bytes)
    if (batch.bytes < flushBatchBytesMax || !this.onLargeBatch) return super.write(batch)
    this.onLargeBatch()
    this.onLargeBatch = undefined
    return new Promise(() => {})
  }
}

async function openWithTasks(level: number) {
  const store = new WatchedStore()
  const driven = await DrivenReplica.open(store, new FrozenClock())
  const log: Entry[] = []
  append(log, [{ type: 'RaiseLevel', level }])
  for (const key of taskKeys) append(log, [create(key)])
  await driven.follow(log)
  await driven.replica.flush()
  store.sizes = []
  const listStates = () =>
    new Set(taskKeys.map((key) => driven.replica.machine.peekTask(key)?.state))
  return { store, driven, log, listStates }
}

test('FLUSH-1: a replay waits for a flush when cancels or deletes have used up the budget', async () => {
  const { driven, log, listStates } = await openWithTasks(11)
  const remove = (key: string): Command => {
    return { type: 'DeleteTask', key, force: false, memoryMs: 0, ...guards }
  }
  for (const [command, state] of [
    [cancel, 'CANCELLED'],
    [remove, undefined],
  ] as const) {
    const entries = taskKeys.map((key) => append(log, [command(key)]))
    assert.equal(driven.replica.apply(entries, []), deferralLimits.shardBytesMax / mebibyte)
    await driven.follow(log)
    await driven.replica.flush()
    assert.deepEqual(listStates(), new Set([state]))
  }
})

test("FLUSH-1: one shard's records count against the node's budget until they are written", () => {
  const node = new FlushScheduler(100 * mebibyte)
  const createPolicy = () => new FlushPolicy(new FrozenClock(), node)
  const [busy, idle] = [createPolicy(), createPolicy()]
  busy.recordApplied({ dirtyCount: 1, dirtyBytes: node.budgetBytes }, 10, [])
  const seen = [idle.isOverBudget]
  node.onceFreed(() => seen.push(idle.isOverBudget))
  busy.reset()
  seen.push(idle.isOverBudget)
  busy.release()
  assert.deepEqual(seen, [true, true, false])
})

test('STORAGE-30: an entry that needs several batches is stored whole or not at all', async () => {
  const { store, driven, log, listStates } = await openWithTasks(latestLevel)
  const before = driven.stateHash
  append(log, [...taskKeys.map(cancel), create('default/new')])
  const powerLoss = new Promise<void>((resolve) => (store.onLargeBatch = resolve))
  await driven.follow(log)
  const after = driven.stateHash
  await powerLoss
  assert.ok(store.get(keys.taskKey(soloRaftGroup, 'default/new')), 'a part was written')

  await driven.restart()
  assert.equal(driven.stateHash, before)
  assert.deepEqual(listStates(), new Set(['PENDING']))
  assert.ok(driven.replica.machine.peekTask('default/new') === undefined)

  await driven.follow(log)
  await driven.replica.flush()
  await driven.restart()
  assert.equal(driven.stateHash, after)
  assert.deepEqual(listStates(), new Set(['CANCELLED']))
  assert.equal(driven.replica.machine.peekTask('default/new')?.state, 'PENDING')
  assert.ok(Math.max(...store.sizes) < flushBatchBytesMax + 2 * mebibyte)
})

test('a flush stays one batch while the node can be rolled back to 0.7.0', async () => {
  const { store, driven, log } = await openWithTasks(11)
  append(log, taskKeys.map(cancel))
  await driven.follow(log)
  await driven.replica.flush()
  assert.equal(store.sizes.filter((bytes) => bytes > mebibyte).length, 1)
})

test('many large tasks are all counted, but a search reads only some and says so', async () => {
  const { store, driven, log } = await openWithTasks(latestLevel)
  append(log, [{ type: 'AdvanceClock', clockMs: definition.fireAtMs, sparesSessions: false }])
  await driven.follow(log)
  const source = { store, group: soloRaftGroup, machine: driven.replica.machine }
  const namespace = 'default'
  const [flush, counter] = [() => driven.replica.flush(), new DueCounter(new FrozenClock())]
  const counted = await countTasks(source, { namespace, filter: {} }, flush, counter)
  assert.deepEqual(counted, { byState: { READY: 100 }, snoozed: 0, lowerBound: false })
  const page = { namespace, filter: { queues: ['other'] }, after: '', scanMax: 1_000, limit: 10 }
  assert.equal(`default/${(await scanTasks(source, page)).next}`, taskKeys.toSorted()[32])
})

test('from level 12 on, one entry removes fewer expired tasks if they are large', async () => {
  for (const [level, removedCount] of [
    [11, 100],
    [12, 16],
  ] as const) {
    const { driven, log } = await openWithTasks(level)
    append(log, taskKeys.map(cancel), 1_000)
    const clockMs = 2_000 + definition.retentionMs
    append(log, [{ type: 'AdvanceClock', clockMs, sparesSessions: false }])
    await driven.follow(log)
    assert.equal(taskKeys.length - driven.replica.machine.meta().taskCount, removedCount)
  }
})

test("only shards with changed records flush for the node's budget", () => {
  const node = new FlushScheduler(100 * mebibyte)
  const mustFlush = (dirtyBytes: number, logBytes: number): boolean => {
    const policy = new FlushPolicy(new FrozenClock(), node)
    const dirty = { dirtyCount: Math.sign(dirtyBytes), dirtyBytes }
    policy.recordApplied(dirty, logBytes, [])
    return policy.isUrgent(dirty)
  }
  assert.equal(mustFlush(node.budgetBytes, 10), true)
  assert.equal(mustFlush(1, 10), true)
  assert.equal(mustFlush(0, 10), false)
  assert.equal(mustFlush(0, deferralLimits.shardBytesMax), true, 'its own bounds still apply')
})

test("large waiting tasks do not hide another queue's recent failures", async () => {
  const { store, driven, log } = await openWithTasks(latestLevel)
  const { machine } = driven.replica
  const [key, sessionId] = ['default/failing', 1]
  const extra = { ...plainDefinition, basicSpec: new Uint8Array(0), handler: 'send' }
  const retry = { ...definition.retry, maxAttempts: 1 }
  const failing = { ...definition, queue: 'mail', fireAtMs: 1_000, retry, extra }
  append(log, [
    { type: 'CreateTask', key, definition: failing, requestHash: 0 },
    { type: 'AdvanceClock', clockMs: 1_000, sparesSessions: false },
    { type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 60_000 },
    { type: 'GrantLeases', sessionId, start: true, keys: [key] },
  ])
  await driven.follow(log)
  append(log, [{ type: 'CloseSession', sessionId }])
  await driven.follow(log)
  const source = { store, group: soloRaftGroup, machine }
  const query = { namespace: 'default', queues: ['default', 'mail'], scanMax: 1_000 }
  const { jobs } = await countJobs(source, query, () => driven.replica.flush())
  assert.equal(jobs[0]?.failed, 1)
})
