// Tests what a leader grants to the nodes that steal work. A failure means that a task runs twice
// or too late, that it is stuck, or that an answer grows without bound.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { SchedulerError } from '#engine/kernel/errors'
import { lateRetry, listIds, MemoryShard, TestTime } from '#engine/testing/memory-shard'
import { startSoloShard } from '#engine/testing/solo-shard'
import type { OfferedLease } from './steal-calls.ts'
import { stealLimits, WorkStealingSource } from './work-stealing.ts'

async function createSource(t: TestContext) {
  const { handle, clock } = await startSoloShard(t)
  const time = new TestTime()
  const shard = new MemoryShard(time)
  const source = new WorkStealingSource({
    handle,
    clock,
    due: shard.due,
    machine: () => shard.due().machine,
    requestPass: () => {},
    isFull: () => true,
  })
  /** Resolves to the ids of the tasks that the node gets. */
  const ask = async (nodeId: number, count: number, offered: OfferedLease[] = []) => {
    const request = { nodeId, sessionId: nodeId, ttlMs: 6_000, count, isInDoubt: false, offered }
    return listIds((await source.enqueueRequest(request, 60_000)).tasks)
  }
  const plan = (mayMove = true) => {
    const tasks = source.takeWanted((count) => shard.due().takeReady(count))
    return source.plan(time.nowMs, tasks, () => mayMove) ?? assert.fail()
  }
  const offer = (id: string): OfferedLease => {
    const { key, lease: { sessionId, token } = assert.fail() } = shard.read(id)
    return { key, sessionId, token, failedNodes: [] }
  }
  return { time, shard, source, ask, plan, offer }
}

test('an answer is bounded by its number of tasks and by their size', async (t) => {
  const { shard, source, ask, plan } = await createSource(t)
  shard.create('small', stealLimits.grantsPerEntryMax)
  shard.create('large', 20, { payload: new Uint8Array(stealLimits.answerBytesMax / 8) })
  shard.create('small', 1)
  for (const count of [stealLimits.grantsPerEntryMax, 8]) {
    const answer = ask(2, 1_000)
    shard.commit(plan())
    assert.equal((await answer).length, count)
  }
  assert.equal(source.longestTtlMs, 6_000, 'a clock jump must spare this session (LEADER-5)')
})

test('a task that is too late to start expires instead of being stolen', async (t) => {
  const { time, shard, ask, plan } = await createSource(t)
  shard.create('late', 1, { fireAtMs: time.nowMs - 2_000, startDeadlineMs: 1_000 })
  shard.create('app', 1)
  const answer = ask(2, 2)
  shard.commit(plan())
  assert.deepEqual(await answer, ['app-0'])
  assert.equal(shard.read('late-0').endReason, 'START_DEADLINE')
})

test('the tasks of a dropped entry are ready again', async (t) => {
  const { shard, ask, plan } = await createSource(t)
  shard.create('app', 3)
  const answer = ask(2, 3)
  plan().settle(new SchedulerError('PROPOSAL_DROPPED', 'the leader is overloaded'), [])
  await assert.rejects(answer, { code: 'PROPOSAL_DROPPED' })
  assert.equal(shard.due().readyCount, 3)
})

test('an offered lease moves once, and keeps its attempt (STEAL-6)', async (t) => {
  const { shard, ask, plan, offer } = await createSource(t)
  shard.create('app', 1)
  shard.lease(shard.due().takeReady(1))
  const offered = [offer('app-0')]
  const answers = [ask(2, 0, offered), ask(3, 0, offered)]
  const both = plan()
  shard.commit(both)
  assert.deepEqual(await Promise.all(answers), [['app-0'], []])
  assert.equal(both.commands.length, 3, 'one release, one session and one grant are enough')
  const outdated = ask(3, 0, [{ ...offer('app-0'), token: offered[0]?.token ?? 0 }])
  shard.commit(plan())
  assert.deepEqual(await outdated, [])
  const { nodeId, attempt } = shard.read('app-0').lease ?? assert.fail()
  assert.deepEqual({ nodeId, attempt }, { nodeId: 2, attempt: 1 })
})

test('an offered lease is released but not granted again if its queue is paused', async (t) => {
  const { shard, ask, plan, offer } = await createSource(t)
  shard.create('app', 1)
  shard.lease(shard.due().takeReady(1))
  const answer = ask(2, 0, [offer('app-0')])
  shard.commit(plan(false))
  assert.deepEqual([await answer, shard.listRunning()], [[], []])
})

test('an offered lease stays with its holder if a release would end its task', async (t) => {
  const { time, shard, ask, plan, offer } = await createSource(t)
  shard.create('deadline', 1, { startDeadlineMs: 1_000 })
  shard.create('aged', 1, { retry: { ...lateRetry, maxAgeMs: 1_000 } })
  const ids = shard.lease(shard.due().takeReady(2))
  time.nowMs += 2_000
  const answer = ask(2, 0, ids.map(offer))
  shard.commit(plan())
  assert.deepEqual([await answer, shard.listRunning()], [[], ids])
})
