// Tests workers that use single calls instead of a stream. A failure means that a worker could
// continue a task that has passed to another worker.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import { Router } from '#engine/cluster/router'
import { soloRaftGroup, soloNode } from '#engine/testing/solo-raft-group'
import { createWork, startSoloMatcher } from '#engine/testing/solo-matcher'
import { type Handler, serve } from '../request/methods.ts'
import { WorkerGateway } from './gateway.ts'
import { workerMethods } from './worker-service.ts'

const noKeys = { derive: () => undefined, deriveAll: () => [] }
const tenMinutes = { seconds: '600', nanos: 0 }

test('a heartbeat says how long the lease lasts, which is never beyond its attempt', async (t) => {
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
