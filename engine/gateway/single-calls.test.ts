// Tests workers that use single calls instead of a stream. A failure means that a worker could
// continue a task that has passed to another worker.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import { Router } from '#engine/cluster/router'
import { soloRaftGroup, soloNode } from '#engine/testing/solo-raft-group'
import { createWork, startSoloMatcher } from '#engine/testing/solo-matcher'
import type { MessageOutputs } from '#proto'
import { type Handler, serve } from '#engine/api/request/methods'
import { WorkerGateway } from './gateway.ts'
import { prepareNextLease } from './lease-tasks.ts'
import { workerMethods } from './worker-service.ts'

const noKeys = { derive: () => undefined, deriveAll: () => [] }
const tenMinutes = { seconds: '600', nanos: 0 }

async function startService(t: TestContext) {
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
  const handlers = serve(
    'WorkerService',
    { gateway, reportTokens: new ReportTokens(noKeys) },
    workerMethods,
  )
  const ask = async <Answer>(method: string, request: object): Promise<Answer> => {
    const handler = handlers[`WorkerService/${method}`] as Handler
    return (await handler(request as never, { timeoutMs: 5_000 })) as Answer
  }
  return { solo, gateway, ask }
}

test('a heartbeat says how long the lease lasts, which is never beyond its attempt', async (t) => {
  const { solo, ask } = await startService(t)
  const leftOf = async (taskId: string, attemptTimeoutMs: number): Promise<number> => {
    await createWork(solo, taskId, { attemptTimeoutMs })
    const wanted = { workerId: 'w', queues: ['default'], leaseTtl: tenMinutes }
    const { assignments } = await ask<{
      assignments: { attempt: { leaseToken: string; deadlineTime: { seconds: string } } }[]
    }>('LeaseTasks', wanted)
    const [given] = assignments
    assert.ok(given !== undefined)
    const report = { taskId, leaseToken: given.attempt.leaseToken }
    const beat = await ask<{ leaseTtl: { seconds: string } }>('HeartbeatTask', { report })
    return Number(beat.leaseTtl.seconds)
  }
  assert.equal(await leftOf('long', 3_600_000), 600)
  const left = await leftOf('short', 30_000)
  assert.ok(left >= 30, `${left} s`)
  assert.ok(left <= 40, `${left} s: its attempt ends before`)
})

test('a result leases the next task, and its retry finds the same lease', async (t) => {
  const { solo, gateway, ask } = await startService(t)
  const lease = async (method: string, request: object) =>
    (await ask<MessageOutputs['LeaseTasksResponse']>(method, request)).assignments[0]
  await createWork(solo, 'a', { priority: 9 })
  const plain = { jitterMs: 0, callbacks: [], basicSpec: new Uint8Array(0), handler: '' }
  const extra = { ...plain, concurrencyKey: 'k' }
  for (const id of ['b', 'c']) await createWork(solo, id, { extra })
  const wanted = { workerId: 'w', queues: ['default'] }
  const first = await lease('LeaseTasks', wanted)
  const report = { taskId: 'a', leaseToken: first?.attempt?.leaseToken }
  const next = { ...wanted, requestId: 'once' }
  const second = await lease('CompleteTask', { report, next })
  assert.deepEqual([first?.mayLeaseNext, second?.mayLeaseNext], [true, false])
  assert.deepEqual((await lease('CompleteTask', { report, next }))?.attempt, second?.attempt)
  await assert.rejects(lease('CompleteTask', { report, next: wanted }), /next\.request_id/)
  const receiver = { key: 'default/a', token: 1, byReceiver: true } as const
  assert.throws(() => prepareNextLease(gateway, receiver, next, { timeoutMs: 1 }), /report_token/)
})
