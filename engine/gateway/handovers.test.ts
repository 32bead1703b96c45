// Tests what a gateway does while leaders change and nodes stop. A failure means that a planned
// handover repeats a job or uses up an attempt, or that a poll becomes a busy loop.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { NodeId } from '#base/brand'
import { nextTurn } from '#base/clock'
import { answerLocally, Router, type ShardRequest } from '#engine/cluster/router'
import type { Output } from '#engine/kernel/wire-types'
import { Violations } from '#engine/kernel/violations'
import { createWork, propose, startSoloMatcher } from '#engine/testing/solo-matcher'
import { soloRaftGroup, soloNode, until } from '#engine/testing/solo-raft-group'
import { ConnectedWorker } from './connected-worker.ts'
import { WorkerGateway } from './gateway.ts'
import { leaseTasks } from './lease-tasks.ts'
import { checkHello } from './worker-hello.ts'
import { buildFailureReport } from './worker-reports.ts'
import { formatVersion } from '#engine/api/workers/worker-versions'

const key = 'default/a'
const hello = { workerId: 'w', queues: ['default'], leaseTtl: { seconds: '600', nanos: 0 } }

/** Starts a gateway on another node than the leader. `onCall` sees each of its calls. */
async function start(t: TestContext, onCall?: (call: ShardRequest) => void) {
  const shard = await startSoloMatcher(t)
  const { clock, local, replica } = shard
  const router = new Router({
    self: 2 as NodeId,
    clock,
    shards: new Map(),
    replicasOf: () => [soloNode],
    remote: async (_node, _shard, call, ms) => {
      onCall?.(call)
      return await answerLocally(local, call, ms)
    },
  })
  const gateway = new WorkerGateway({
    nodeId: 2,
    router,
    clock,
    random: () => 0,
    shardCount: () => 1,
  })
  t.after(() => gateway.close())
  const sent: Output<'PollTasksResponse'>[] = []
  const { info } = checkHello({ ...hello, capacity: 2 }, '', clock.wallMs())
  const send = (message: (typeof sent)[number]): void => void sent.push(message)
  const stream = { send, end() {}, isBacklogged: () => false, nowMs: clock.monotonicMs() }
  const connect = (): ConnectedWorker => new ConnectedWorker(info, stream)
  const assign = async (): Promise<ConnectedWorker> => {
    const worker = connect()
    gateway.add(worker)
    worker.addCredits(2)
    await createWork(shard, 'a')
    await until(() => sent.length > 0)
    return worker
  }
  const listSent = (): string[] => sent.flatMap((message) => Object.keys(message))
  const readToken = (): number => replica.machine.readTask(key)?.lease?.token ?? 0
  return { shard, gateway, connect, assign, listSent, readToken }
}

test('WORKER-9: a leader does not judge a lease whose grant it has not applied', async (t) => {
  const { shard } = await start(t)
  await createWork(shard, 'a')
  const leases = [1, shard.replica.appliedIndex + 1].map((token) => ({ key, token }))
  const poll = { nodeId: 2, interests: [], leases, after: undefined, waitMs: 1 }
  const { gone } = await shard.matcher.await(poll)
  assert.deepEqual(
    gone.map(({ token }) => token),
    [1],
  )
})

test('WORKER-9: a lease that the leader has ended is revoked', async (t) => {
  const { shard, assign, listSent } = await start(t)
  const worker = await assign()
  const { sessionId } = worker.info
  worker.isDraining = true
  await propose(shard, { type: 'CloseSession', sessionId })
  shard.matcher.notifyRevoked([sessionId])
  await until(() => listSent().includes('revocation'))
})

test("WORKER-10: a closed stream does not end the leases of the worker's next one", async (t) => {
  const { gateway, connect, assign, readToken } = await start(t)
  const worker = await assign()
  const token = readToken()
  const earlier = connect()
  earlier.doubts.raise(soloRaftGroup, 'answerLost')
  const calls = [
    gateway.sessions.resume(earlier, []),
    gateway.sessions.renew(earlier),
    gateway.sessions.renew(earlier),
  ]
  gateway.remove(earlier)
  await Promise.all(calls)
  await gateway.sessions.renew(worker)
  assert.equal(readToken(), token)
})

test('a stopping node hands out the grant in flight, and then sends its workers away', async (t) => {
  const { gateway, assign, listSent } = await start(t, ({ name }): void => {
    if (name === 'leaseWork') gateway.stop(1_000)
  })
  await assign()
  assert.deepEqual(listSent(), ['assignment', 'goAway'])
  await assert.rejects(leaseTasks(gateway, hello, { timeoutMs: 30_000 }), { code: 'STOPPING' })
})

test('WORKER-11: a poll rests while the only task is kept for another version', async (t) => {
  let callCount = 0
  const { shard, gateway, readToken } = await start(t, () => void (callCount += 1))
  const poll = () =>
    leaseTasks(gateway, { ...hello, wait: { seconds: '20', nanos: 0 } }, { timeoutMs: 30_000 })
  await createWork(shard, 'a')
  await poll()
  const report = buildFailureReport({ unreadable: true }, new Violations(), shard.clock.wallMs())
  const unreadable = { own: formatVersion({}), others: ['newer'] }
  const results = [{ key, token: readToken(), report, unreadable }]
  await shard.matcher.touch({ sessions: [], touches: [], results }, 30_000)
  shard.clock.pass(1_010)
  callCount = 0
  const polling = poll()
  for (let turn = 0; turn < 200; turn += 1) await nextTurn(shard.clock)
  gateway.stop(0)
  shard.matcher.follow()
  assert.deepEqual(await polling, [])
  assert.ok(callCount < 12, `it made ${callCount} calls`)
})

for (const kind of ['stream', 'poll']) {
  test(`a stopping node waits for the grant in flight to a ${kind}`, async (t) => {
    let tokenAtClose: Promise<number> | undefined
    const { shard, gateway, assign, readToken } = await start(t, ({ name }): void => {
      if (name !== 'leaseWork') return
      gateway.stop(1_000)
      tokenAtClose = gateway.waitForGrants().then(readToken)
    })
    if (kind === 'stream') await assign()
    else {
      await createWork(shard, 'a')
      await leaseTasks(gateway, hello, { timeoutMs: 30_000 })
    }
    assert.ok(await tokenAtClose)
  })
}
