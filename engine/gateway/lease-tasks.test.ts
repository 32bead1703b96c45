// Tests the call with which workers lease tasks. A failure means that a task starts after the
// cluster was reported as paused, goes to a worker with a revoked key, or is lost in an answer that
// the worker cannot read.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeId } from '#base/brand'
import { nextTurn } from '#base/clock'
import { answerLocally, Router } from '#engine/cluster/router'
import { SchedulerError } from '#engine/kernel/errors'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { soloRaftGroup, soloNode, until } from '#engine/testing/solo-raft-group'
import { createWork, propose, startSoloMatcher } from '#engine/testing/solo-matcher'
import { apiCodec, apiLimits } from '#proto'
import { WorkerGateway } from './gateway.ts'
import { leaseTasks } from './lease-tasks.ts'

const otherNode = 2 as NodeId

test('PAUSE-3: what one call leases of several shards is one order until it is answered', async (t) => {
  const solo = await startSoloMatcher(t)
  const { clock, local } = solo
  await createWork(solo, 'a')
  const ordered: unknown[] = []
  const router = new Router({
    self: soloNode,
    clock,
    shards: new Map([[soloRaftGroup, local]]),
    replicasOf: (raftGroup) => [raftGroup === soloRaftGroup ? soloNode : otherNode],
    remote: async (_node, _shard, call, timeoutMs) => {
      // The second shard offers what the first does, but never grants it.
      if (call.name === 'awaitWork') return await answerLocally(local, call, timeoutMs)
      await until(() => local.replica.machine.leaseCount === 1)
      await nextTurn(clock)
      ordered.push([...router.leaseRequests][0])
      clock.pass(2_000)
      throw new SchedulerError('NO_LEADER', 'it has none at the moment')
    },
  })
  const own = { nodeId: soloNode, router, clock }
  const gateway = new WorkerGateway({ ...own, random: () => 0, shardCount: () => 2 })
  t.after(() => gateway.close())
  const request = { workerId: 'w', queues: ['default'], maxTasks: 2 }
  const leased = await leaseTasks(gateway, request, { timeoutMs: 1_000 })
  assert.equal(leased.length, 1)
  assert.ok(ordered.length > 1, 'the other shard was asked again')
  assert.equal(new Set(ordered).size, 1)
  assert.equal(router.leaseRequests.size, 0)
})

test('a worker that lost its rights while it waited is given nothing', async (t) => {
  const solo = await startSoloMatcher(t)
  const { clock, local } = solo
  const router = new Router({
    self: soloNode,
    clock,
    shards: new Map([[soloRaftGroup, local]]),
    replicasOf: () => [soloNode],
    remote: () => assert.fail('there is one shard, and it is here'),
  })
  const own = { nodeId: soloNode, router, clock }
  const gateway = new WorkerGateway({ ...own, random: () => 0, shardCount: () => 1 })
  t.after(() => gateway.close())
  const refusal = new SchedulerError('UNAUTHENTICATED', 'this API key is not known, or was revoked')
  let isRevoked = false
  const { promise: waits, resolve: isWaiting } = Promise.withResolvers<void>()
  const assertStillMay = (): void => {
    if (isRevoked) throw refusal
    isWaiting()
  }
  const request = { workerId: 'w', queues: ['default'], wait: { seconds: '20', nanos: 0 } }
  const leased = leaseTasks(gateway, request, { timeoutMs: 30_000, assertStillMay })
  const refused = assert.rejects(leased, refusal)
  await waits
  isRevoked = true
  await createWork(solo, 'a')
  await refused
  assert.equal(local.replica.machine.leaseCount, 0)
})

test('a repeated call is not given the lease that another worker got meanwhile', async (t) => {
  const solo = await startSoloMatcher(t)
  const { clock, local } = solo
  const { machine } = local.replica
  await createWork(solo, 'a')
  const atLeader = new Router({
    self: soloNode,
    clock,
    shards: new Map([[soloRaftGroup, local]]),
    replicasOf: () => [soloNode],
    remote: () => assert.fail('there is one shard, and it is here'),
  })
  let beforeRead = async (): Promise<void> => {}
  const router = new Router({
    self: otherNode,
    clock,
    shards: new Map(),
    replicasOf: () => [soloNode],
    remote: async (_, raftGroup, { name, request }, timeoutMs) => {
      if (name === 'read') await beforeRead()
      return await atLeader.call(raftGroup, name, request, clock.monotonicMs() + timeoutMs)
    },
  })
  const own = { nodeId: otherNode, router, clock }
  const gateway = new WorkerGateway({ ...own, random: () => 0, shardCount: () => 1 })
  t.after(() => gateway.close())
  const request = { workerId: 'w', queues: ['default'], requestId: 'once' }
  const lease = (): Promise<object[]> => leaseTasks(gateway, request, { timeoutMs: 1_000 })
  assert.equal((await lease()).length, 1)
  assert.equal((await lease()).length, 1, 'a repetition gets the lease that it holds')
  beforeRead = async () => {
    const { sessionId = 0 } = machine.readTask('default/a')?.lease ?? {}
    await propose(solo, { type: 'CloseSession', sessionId })
    const { nextAttemptAtMs: clockMs = 0 } = machine.readTask('default/a') ?? {}
    await propose(solo, { type: 'AdvanceClock', clockMs, sparesSessions: false })
    await propose(solo, { type: 'OpenSession', sessionId: 77, nodeId: soloNode, ttlMs: 60_000 })
    await propose(solo, { type: 'GrantLeases', sessionId: 77, start: false, keys: ['default/a'] })
  }
  assert.deepEqual(await lease(), [])
  assert.equal(machine.readTask('default/a')?.lease?.sessionId, 77)
})

test('WORKER-7: big tasks are leased as far as an answer holds them; the others wait', async (t) => {
  const solo = await startSoloMatcher(t)
  const { clock, local } = solo
  const words = { target: { worker: { handler: '' } }, contentType: '', labels: {}, metadata: {} }
  const spec = encodeSpec({ ...words, payload: Buffer.alloc(250_000, 'x') })
  for (let at = 0; at < 20; at += 1) await createWork(solo, `t${at}`, { spec })
  const router = new Router({
    self: soloNode,
    clock,
    shards: new Map([[soloRaftGroup, local]]),
    replicasOf: () => [soloNode],
    remote: () => Promise.reject(new Error('there is no other node')),
  })
  const own = { nodeId: soloNode, router, clock }
  const gateway = new WorkerGateway({ ...own, random: () => 0, shardCount: () => 1 })
  t.after(() => gateway.close())
  const request = { workerId: 'w', queues: ['default'], maxTasks: 100 }
  const counts: number[] = []
  for (let left = 20; left > 0; left -= counts.at(-1) ?? 0) {
    const leased = await leaseTasks(gateway, request, { timeoutMs: 5_000 })
    assert.ok(leased.length > 0)
    const response: object = { assignments: leased }
    const answer = apiCodec('LeaseTasksResponse').encode(response)
    assert.ok(answer.length < apiLimits.requestBytesMax, `${answer.length} bytes`)
    counts.push(leased.length)
  }
  assert.ok(counts.length > 1)
})
