// Loses a grant on its way to a streaming worker that answers no inquiries. A failure means that
// the job waits until its attempt has timed out and overrun, which takes more than five minutes.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { NodeId } from '#base/brand'
import { answerLocally, Router, type ShardRequest } from '#engine/cluster/router'
import { SchedulerError } from '#engine/kernel/errors'
import { createWork, leaseOffered, startSoloMatcher } from '#engine/testing/solo-matcher'
import { soloNode, soloRaftGroup, until } from '#engine/testing/solo-raft-group'
import { ConnectedWorker } from './connected-worker.ts'
import { WorkerGateway } from './gateway.ts'
import { checkHello } from './worker-hello.ts'
import { buildRenewal } from './worker-sessions.ts'

const hello = { workerId: 'w', queues: ['default'], capacity: 2, reconnects: true }
const noAnswer = new SchedulerError('OUTCOME_UNKNOWN', 'the leader did not answer')

/** Starts a gateway, and a shard with one job. `network.carry` may delay or fail their calls. */
async function start(t: TestContext) {
  const shard = await startSoloMatcher(t)
  const { clock, local, replica } = shard
  const network = { carry: (_call: ShardRequest): Promise<void> | void => {} }
  const router = new Router({
    self: 2 as NodeId,
    clock,
    shards: new Map(),
    replicasOf: () => [soloNode],
    remote: async (_node, _shard, call, timeoutMs) => {
      await network.carry(call)
      return await answerLocally(local, call, timeoutMs)
    },
  })
  const options = { nodeId: 2, router, clock, random: () => 0, shardCount: () => 1 }
  const gateway = new WorkerGateway(options)
  t.after(() => gateway.close())
  const { info } = checkHello(hello, '', clock.wallMs())
  const stream = { send() {}, end() {}, isBacklogged: () => false, nowMs: clock.monotonicMs() }
  const worker = new ConnectedWorker(info, stream)
  const link = gateway.link(soloRaftGroup)
  gateway.add(worker)
  await createWork(shard, 'a')

  const grantUnseen = async (): Promise<void> => {
    const session = { sessionId: info.sessionId, nodeId: 2, ttlMs: info.ttlMs }
    assert.equal((await leaseOffered(shard, { ...session, worker: 'w' })).length, 1)
  }
  const keepAlive = async (count: number): Promise<void> => {
    for (let done = 0; done < count; done += 1) await gateway.sessions.renew(worker)
  }
  const expectReleased = async (): Promise<void> => {
    // Touches keep their order, so this one is answered after any release.
    await link.touch(buildRenewal(worker))
    const task = replica.machine.readTask('default/a')
    assert.deepEqual([task?.lease, task?.attempts], [undefined, []])
    assert.equal(task?.extra?.released?.outcome, 'NOT_SENT')
  }
  return { shard, gateway, worker, link, network, grantUnseen, keepAlive, expectReleased }
}

test('WORKER-2: a grant is released although a renewal has overtaken it', async (t) => {
  const { worker, gateway, network, grantUnseen, keepAlive, expectReleased } = await start(t)
  network.carry = ({ name }) => {
    if (name !== 'leaseWork') return
    worker.isDraining = true
    throw noAnswer
  }
  worker.addCredits(1)
  gateway.dispatcher.dispatch()
  await until(() => worker.isDraining && worker.reservedCredits === 0)
  await keepAlive(1)
  await grantUnseen()
  await keepAlive(2)
  await expectReleased()
})

test('WORKER-2: a grant is released although its first release has failed', async (t) => {
  const { worker, gateway, network, keepAlive, expectReleased } = await start(t)
  let hasFailed = false
  network.carry = ({ name }) => {
    if (name === 'leaseWork') worker.isDraining = true
    if (name !== 'touchWork' || hasFailed) return
    hasFailed = true
    throw new SchedulerError('STOPPING', 'the node stops')
  }
  worker.addCredits(1)
  gateway.dispatcher.dispatch()
  await until(() => hasFailed)
  await keepAlive(2)
  await expectReleased()
})

test("WORKER-2: a grant that the worker's last node got after the hello is released", async (t) => {
  const { worker, gateway, grantUnseen, keepAlive, expectReleased } = await start(t)
  await gateway.sessions.resume(worker, [])
  await grantUnseen()
  await keepAlive(2)
  await expectReleased()
})

test('WORKER-2: a grant that a renewal has found by chance is released', async (t) => {
  const { shard, worker, gateway, grantUnseen, keepAlive, expectReleased } = await start(t)
  await grantUnseen()
  await createWork(shard, 'b')
  worker.addCredits(1)
  gateway.dispatcher.dispatch()
  await until(() => worker.leases.size === 1)
  await keepAlive(1)
  worker.leases.clear()
  await keepAlive(1)
  await expectReleased()
})

test('WORKER-2: a grant is released although each renewal meets a lease call', async (t) => {
  const { shard, worker, gateway, link, network, ...steps } = await start(t)
  await steps.grantUnseen()
  worker.doubts.raise(soloRaftGroup, 'answerLost')
  for (const taskId of ['b', 'c']) {
    const { promise, resolve } = Promise.withResolvers<void>()
    network.carry = ({ name }) => (name === 'leaseWork' ? promise : undefined)
    await createWork(shard, taskId)
    worker.addCredits(1)
    gateway.dispatcher.dispatch()
    await until(() => link.isLeasing)
    await steps.keepAlive(1)
    resolve()
    await link.grantsDelivered
  }
  await steps.expectReleased()
})
