// Starts a gateway in front of a single shard, and calls it as a polling worker would.

import assert from 'node:assert/strict'
import { type TestContext } from 'node:test'
import { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import { Router } from '#engine/cluster/router'
import { soloRaftGroup, soloNode, until } from '#engine/testing/solo-raft-group'
import { propose, startSoloMatcher } from '#engine/testing/solo-matcher'
import { type TaskRecord } from '#machine'
import { type Handler, serve } from '#engine/api/request/methods'
import { WorkerGateway } from '../gateway.ts'
import { workerMethods } from '../worker-service.ts'

export const dayMs = 86_400_000
export const seconds = (count: number): { seconds: string; nanos: number } => ({
  seconds: String(count),
  nanos: 0,
})
export const wanted = { workerId: 'w', queues: ['default'], leaseTtl: seconds(600) }

interface Answer {
  readonly assignments: { task: { taskId: string }; attempt: { leaseToken: string } }[]
  readonly stopReason: string
  readonly leaseTtl: object | null
}

export async function start(t: TestContext, options: Parameters<typeof startSoloMatcher>[1] = {}) {
  const solo = await startSoloMatcher(t, options)
  const { clock, local, replica, scheduler } = solo
  const router = new Router({
    self: soloNode,
    clock,
    shards: new Map([[soloRaftGroup, local]]),
    replicasOf: () => [soloNode],
    remote: () => assert.fail('there is one shard, and it is here'),
  })
  const own = { nodeId: soloNode, router, clock }
  const gateway = new WorkerGateway({
    ...own,
    random: (_, until) => serial++ % until,
    shardCount: () => 1,
  })
  t.after(() => gateway.close())
  const reportTokens = new ReportTokens({ derive: () => undefined, deriveAll: () => [] })
  const handlers = serve('WorkerService', { gateway, reportTokens }, workerMethods)
  const ask = async (method: string, request: object, call = {}): Promise<Answer> => {
    const handler = handlers[`WorkerService/${method}`] as Handler
    return (await handler(request as never, { timeoutMs: 30_000, ...call })) as Answer
  }
  const lease = async (more: object = {}) => {
    const request = { ...wanted, ...more, wait: seconds(20) }
    const [given] = (await ask('LeaseTasks', request)).assignments
    assert.ok(given !== undefined)
    return { taskId: given.task.taskId, leaseToken: given.attempt.leaseToken }
  }
  const task = (id: string) => replica.machine.readTask(`default/${id}`) as TaskRecord
  const pass = async (ms: number): Promise<void> => {
    clock.pass(ms)
    const nowMs = clock.wallMs()
    await until(() => {
      scheduler.runPass()
      return replica.machine.clockMs >= nowMs && scheduler.isSettled
    })
  }
  const cancel = (id: string) =>
    propose(solo, { type: 'CancelTask', key: `default/${id}`, expectedVersion: 0, requestHash: 0 })
  return { ...solo, gateway, ask, lease, task, pass, cancel }
}

/** Gives each poll sessions of its own. */
let serial = 0
