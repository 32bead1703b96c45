// Tests how streams and polls get their tasks from sixteen shards on three nodes, in virtual time.
// A failure means that workers idle while tasks wait, or that leases are lost.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { SchedulerError } from '#engine/kernel/errors'
import { toTimestamp } from '#engine/kernel/wire-time'
import { LineDemand } from '#engine/dispatch/permits/line-demand'
import type { MessageInputs } from '#proto'
import { playScene, type Scene } from '#test-cluster/sim/scene'
import { VirtualStream } from '#test-cluster/sim/virtual-stream'
import { StreamingWorker } from '#test-cluster/sim/workload/streaming-worker'

const inQueue = (queue: string) => ({ queue, target: { worker: { handler: 'job' } } })
const prng = createPrng(1)

async function createQueue(scene: Scene, queueId: string, limits: MessageInputs['Queue'] = {}) {
  const times = { slowStart: { seconds: 0 }, attemptTimeout: { seconds: 600 } }
  await scene.call('CreateQueue', { queue: { queueId, ...times, ...limits } })
}

/** Returns a list that grows by the time of each start. */
function startStream(scene: Scene, queue: string, { node = 1, capacity = 10, seconds = 60 }) {
  const { queue: events, machines } = scene.cluster
  const startsMs: number[] = []
  void new StreamingWorker({
    api: {
      prng,
      sim: { pause: (ms) => scene.pass(ms / 1_000) },
      get nowMs() {
        return scene.nowMs
      },
    },
    workerId: `stream-${prng.next()}`,
    queues: [queue],
    capacity,
    openStream: (listener) =>
      new VirtualStream(events, prng, machines[node - 1]?.process, listener),
    handler: () => {
      startsMs.push(scene.nowMs)
      return scene.pass(seconds)
    },
  }).run()
  return startsMs
}

/** Returns the task id and token of each lease. */
async function poll({ cluster }: Scene, node: number, fields: MessageInputs['LeaseTasksRequest']) {
  const times = { wait: { seconds: 2 }, leaseTtl: { seconds: 600 } }
  const request = { workerId: 'poller', requestId: `poll-${prng.next()}`, ...times, ...fields }
  const nodes = cluster.machines.slice(node - 1, node)
  const reply = await cluster.tryCall('WorkerService/LeaseTasks', request, undefined, nodes)
  if (reply instanceof SchedulerError) throw reply
  return reply.assignments.map((one) => `${one.task?.taskId} ${one.attempt?.leaseToken}`).sort()
}

test('limits leave no worker idle, and starve no queue', () =>
  playScene({}, async (scene) => {
    await createQueue(scene, 'serial', { defaultKeyLimit: { maxConcurrentDispatches: 1 } })
    await createQueue(scene, 'rare', { defaultKeyLimit: { maxDispatchesPerSecond: 1 / 60 } })
    await createQueue(scene, 'mail', { rateLimit: { maxDispatchesPerSecond: 100 } })
    await scene.createTasks('serial', 12, { ...inQueue('serial'), concurrencyKey: 'customer' })
    await scene.createTasks('rare', 4, (at) => ({ ...inQueue('rare'), concurrencyKey: `${at}` }))
    await scene.createTasks('mail', 5, inQueue('mail'))
    await scene.createTasks('report', 12, inQueue('default'))
    const serial = startStream(scene, 'serial', { seconds: 0.05 })
    const rare = startStream(scene, 'rare', { capacity: 1, seconds: 3 })
    const polled: string[] = []
    for (let turn = 0; turn < 4; turn += 1) {
      polled.push(...(await poll(scene, 2, { queues: ['mail', 'default'] })))
      await scene.pass(3)
    }
    const gapsMs = serial.slice(1).map((ms, at) => ms - (serial[at] ?? 0))
    assert.equal(gapsMs.filter((ms) => ms >= 50 && ms < 100).length, 11, `gaps: ${gapsMs.join()}`)
    assert.equal(rare.length, 4, 'a task that waits for a worker keeps its token')
    assert.ok(polled.filter((id) => id.startsWith('mail')).length >= 2, polled.join())
  }))

test('idle workers share a burst, on one node and on several', () =>
  playScene({}, async (scene) => {
    for (const nodes of ['1111', '123', '1123']) {
      const queue = `on-${nodes}`
      await createQueue(scene, queue)
      const workers = Array.from(nodes, (node) => startStream(scene, queue, { node: Number(node) }))
      const scheduleTime = toTimestamp(scene.nowMs + 1_000)
      await scene.createTasks(queue, 8, { ...inQueue(queue), scheduleTime })
      await scene.pass(2)
      const counts = workers.map(({ length }) => length)
      assert.equal(workers.flat().length, 8)
      assert.ok(Math.max(...counts) <= (nodes === '1111' ? 2 : 4), `${queue}: ${counts.join()}`)
    }
  }))

test('idle polls cause no calls to shards (WORKER-12)', () =>
  playScene({}, async (scene) => {
    const countMessages = async (length: number): Promise<number> => {
      const before = scene.cluster.network.sentCount
      await Promise.all(Array.from({ length }, () => poll(scene, 1, { queues: ['default'] })))
      return scene.cluster.network.sentCount - before
    }
    await countMessages(1)
    const [ofOne, ofMany] = [await countMessages(1), await countMessages(200)]
    assert.ok(ofMany < ofOne + 50, `${ofOne} messages with one poll, and ${ofMany} with 200`)
  }))

test('a poll that is retried at another node finds its leases, and not the backlog (WORKER-6)', () =>
  playScene({}, async (scene) => {
    await scene.createTasks('job', 100, inQueue('default'))
    await scene.pass(1)
    // A node has no offers from the shards until its first poll.
    for (const requestId of ['cold', 'warm', 'killed']) {
      const request = { queues: ['default'], maxTasks: 10, requestId }
      const leases = await poll(scene, 1, request)
      assert.equal(leases.length, 10)
      if (requestId === 'killed') scene.kill(1)
      const retries = (requestId === 'killed' ? [2, 3] : [2]).map((at) => poll(scene, at, request))
      for (const found of await Promise.all(retries)) assert.deepEqual(found, leases)
    }
  }))

test('while some shards are down, polls and new streams run the tasks of the others', () =>
  playScene({ replicationFactor: 1 }, async (scene) => {
    for (const queue of ['polled', 'streamed']) await createQueue(scene, queue)
    await poll(scene, 1, { queues: ['polled'] })
    for (const queue of ['polled', 'streamed']) await scene.createTasks(queue, 20, inQueue(queue))
    const healthy: string[] = []
    for (const { taskId, shard } of (await scene.call('ListTasks', {})).tasks)
      if ((await scene.leaderOf(shard)) !== 3) healthy.push(taskId)
    assert.ok(healthy.length > 20 && healthy.length < 40)
    scene.kill(3)
    await scene.pass(8)
    // The handlers outlast the stream's TTL, so its leases have to be renewed.
    startStream(scene, 'streamed', { capacity: 20, seconds: 25 })
    const fromMs = scene.nowMs
    await poll(scene, 1, { queues: ['polled'], maxTasks: 20 })
    assert.ok(scene.nowMs - fromMs < 100, `the poll took ${scene.nowMs - fromMs} ms`)
    await scene.pass(30)
    for (const taskId of healthy) {
      const { task } = await scene.call('GetTask', { taskId })
      assert.match(`${taskId} ${task?.state}`, /^polled.*CLAIMED|^streamed.*COMPLETED/)
    }
  }))

test('LIMIT-35: a job that is refused its permit is not reported a second time', (t) =>
  playScene({ nodes: 1, replicationFactor: 1 }, async (scene) => {
    await createQueue(scene, 'q', { defaultKeyLimit: { maxConcurrentDispatches: 1 } })
    await scene.createTasks('t', 400, (at) => ({ ...inQueue('q'), concurrencyKey: `${at % 50}` }))
    const { mock } = t.mock.method(LineDemand.prototype, 'describe')
    const startsMs = startStream(scene, 'q', { capacity: 200, seconds: 0.1 })
    await scene.pass(3)
    assert.equal(startsMs.length, 400)
    assert.ok(mock.callCount() < 500, `${mock.callCount()} lines`)
  }))
