// Checks the webhooks that keep their place while they ask for their key's permit (LIMIT-34). A
// failure means that such a task starts against a change, or that its wait holds up other tasks.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { Coordinator } from '#engine/dispatch/coordinator/coordinator'
import { WorkStealingSource } from '#engine/dispatch/executors/work-stealing'
import { AskingTasks } from '#engine/dispatch/limits/asking-tasks'
import { permitLimits } from '#engine/dispatch/coordinator/permit-calls'
import { WaitingTasks } from '#engine/dispatch/lines/waiting-tasks'
import { toTimestamp } from '#engine/kernel/wire-time'
import { countMostOpen, playScene, type Scene, webhookTo } from '#test-cluster/sim/scene'
import { duration } from '#test-cluster/sim/workload/wire'

const oneNode = { nodes: 1, replicationFactor: 1, shards: 2 }

async function createQueue(scene: Scene, maxConcurrentDispatches: number): Promise<void> {
  const queue = { queueId: 'q', defaultKeyLimit: { maxConcurrentDispatches } }
  await scene.call('CreateQueue', { queue })
  // A new coordinator first waits for a report of every shard.
  await scene.pass(3)
}

const ofCustomer = (number: number) => ({
  ...webhookTo(`host-${number % 50}`),
  queue: 'q',
  concurrencyKey: `customer-${number}`,
})

/** From now on, each answer of a coordinator is on its way for this long. */
function delayAnswers(t: TestContext, scene: Scene, seconds: number): void {
  const answer: Coordinator['answer'] = Reflect.get(Coordinator.prototype, 'answer')
  t.mock.method(Coordinator.prototype, 'answer', async function (this: Coordinator, report: never) {
    const reply = await answer.call(this, report)
    await scene.pass(seconds)
    return reply
  })
}

test('a limit that does not bind sends no task to a line, even if other nodes steal it', (t) => {
  const options = { shards: 1, webhook: { concurrency: 20 }, answer: () => ({ delayMs: 1_000 }) }
  return playScene(options, async (scene) => {
    await createQueue(scene, 5)
    const { mock } = t.mock.method(WaitingTasks.prototype, 'park')
    await scene.createTasks('t', 300, (at) => ofCustomer(at % 100))
    const requests = await scene.awaitArrivals('t', 300)
    assert.equal(mock.callCount(), 0)
    assert.ok(countMostOpen(requests) > 50, `${countMostOpen(requests)} ran at once`)
  })
})

test('a limit that binds holds for the tasks that other nodes steal', () => {
  const options = { shards: 1, webhook: { concurrency: 10 }, answer: () => ({ delayMs: 1_000 }) }
  return playScene(options, async (scene) => {
    await createQueue(scene, 2)
    await scene.createTasks('t', 240, (at) => ofCustomer(at % 12))
    const requests = await scene.awaitArrivals('t', 240)
    for (const ofKey of Map.groupBy(requests, ({ url }) => url).values())
      assert.equal(countMostOpen(ofKey), 2)
    assert.equal(new Set(requests.map(({ node }) => node)).size, 3)
  })
})

test('a request to steal is answered after one round of refusals', (t) => {
  const answer = (url: string) => ({ delayMs: url.includes('app') ? 20_000 : 10 })
  return playScene({ shards: 1, webhook: { concurrency: 8 }, answer }, async (scene) => {
    const defaultKeyLimit = { maxDispatchesPerSecond: 0.001 }
    await scene.call('CreateQueue', { queue: { queueId: 'q', defaultKeyLimit } })
    await scene.createTasks('first', 100, ofCustomer)
    await scene.awaitArrivals('first', 100)
    await scene.pass(2)
    await scene.createTasks('slow', 8)
    await scene.awaitArrivals('slow', 8)
    delayAnswers(t, scene, 0.1)
    const { mock } = t.mock.method(WorkStealingSource.prototype, 'enqueueRequest')
    await scene.createTasks('blocked', 100, ofCustomer)
    await scene.waitUntil(() => mock.callCount() > 0)
    // The other node's slots stay reserved for as long as its request is open.
    const fromMs = scene.nowMs
    await mock.calls[0]?.result
    assert.ok(scene.nowMs - fromMs < 300, `it stayed open for ${scene.nowMs - fromMs} ms`)
  })
})

const changes: Record<string, (scene: Scene) => Promise<unknown>> = {
  'is cancelled': (scene) => scene.call('CancelTask', { taskId: 't-0' }),
  'is paused': (scene) => scene.call('PauseQueue', { queueId: 'q' }),
  'has its key paused': (scene) => scene.call('PauseKey', { queueId: 'q', key: 'customer-0' }),
  'moves to a key that is full': (scene) =>
    scene.call('UpdateTask', {
      task: { taskId: 't-0', concurrencyKey: 'customer-1' },
      updateMask: { paths: ['concurrency_key'] },
    }),
  'gets a limit that is full': (scene) =>
    scene.call('UpdateQueue', {
      queue: { queueId: 'q', rateLimit: { maxConcurrentDispatches: 1 } },
      updateMask: { paths: ['rate_limit'] },
    }),
}

for (const [name, change] of Object.entries(changes)) {
  test(`a task that ${name} while it asks does not start, and frees its slot`, (t) => {
    const answer = (url: string) => ({ delayMs: url.includes('host-1.') ? 20_000 : 10 })
    return playScene({ ...oneNode, webhook: { concurrency: 2 }, answer }, async (scene) => {
      await createQueue(scene, 1)
      await scene.createTasks('running', 1, ofCustomer(1))
      await scene.awaitArrivals('running', 1)
      delayAnswers(t, scene, 0.2)
      await scene.createTasks('t', 1, ofCustomer(0))
      await scene.pass(0.05)
      await change(scene)
      await scene.pass(3)
      await scene.createTasks('other', 1, {})
      await scene.pass(0.1)
      assert.deepEqual([scene.requests('t').length, scene.requests('other').length], [0, 1])
    })
  })
}

test("a task that is cancelled while it asks does not keep its key's slot", (t) =>
  playScene({ ...oneNode, shards: 1 }, async (scene) => {
    await createQueue(scene, 1)
    delayAnswers(t, scene, 0.2)
    await scene.createTasks('cancelled', 1, ofCustomer(0))
    await scene.pass(0.05)
    await scene.call('CancelTask', { taskId: 'cancelled-0' })
    await scene.createTasks('next', 1, ofCustomer(0))
    const [{ fromMs, scheduledMs } = assert.fail()] = await scene.awaitArrivals('next', 1)
    assert.ok(fromMs - scheduledMs < permitLimits.validMs / 2, `${fromMs - scheduledMs} ms late`)
  }))

test('tasks without limits wait only once for a coordinator that has gone silent', (t) =>
  playScene({ ...oneNode, shards: 4, webhook: { concurrency: 16 } }, async (scene) => {
    await createQueue(scene, 1)
    delayAnswers(t, scene, 60)
    await scene.createTasks('t', 400, ofCustomer)
    await scene.createTasks('free', 100, (at) => ({ delay: duration(50 * at) }))
    const requests = await scene.awaitArrivals('free', 100)
    const lateMs = Math.max(...requests.map(({ fromMs, scheduledMs }) => fromMs - scheduledMs))
    assert.ok(lateMs < 1.5 * permitLimits.askMs, `one was ${lateMs} ms late`)
    t.mock.restoreAll()
    await scene.awaitArrivals('t', 400)
  }))

test('a task does not pass an earlier one of its key that has a permit and waits for a slot', (t) => {
  const keyCount = 20
  const answer = (url: string) => ({ delayMs: url.includes('slow') ? 20_000 : 50 })
  const options = { ...oneNode, shards: 1, webhook: { concurrency: keyCount + 2 }, answer }
  return playScene(options, async (scene) => {
    await createQueue(scene, 1)
    await scene.createTasks('slow', keyCount, (at) => ({
      ...ofCustomer(at),
      ...webhookTo(`slow-${at}`),
    }))
    await scene.createTasks('t-early', keyCount, ofCustomer)
    await scene.pass(1)
    await scene.call('UpdateQueue', {
      queue: { queueId: 'q', defaultKeyLimit: { maxConcurrentDispatches: 5 } },
      updateMask: { paths: ['default_key_limit'] },
    })
    await scene.pass(0.02)
    const { mock: added } = t.mock.method(AskingTasks.prototype, 'add')
    await scene.createTasks('t-late', keyCount, (at) => ofCustomer(keyCount - 1 - at))
    const requests = await scene.awaitArrivals('t', 2 * keyCount)
    for (const [first] of Map.groupBy(requests, ({ url }) => url).values())
      assert.match(first?.taskId ?? '', /early/)
    // Nor does the later task take a slot and ask, only to be sent to its line.
    const keys = added.calls.flatMap(({ arguments: [tasks] }) => tasks.map(({ key }) => key))
    assert.ok(keys.length > 0)
    assert.deepEqual(keys, [...new Set(keys)])
  })
})

test('a task that is asking does not pass an earlier one of its key whose permit came late', (t) => {
  const answer = (url: string) => ({ delayMs: url.includes('slow') ? 20_000 : 10 })
  const options = { ...oneNode, shards: 1, webhook: { concurrency: 3 }, answer }
  return playScene(options, async (scene) => {
    await createQueue(scene, 5)
    // A host that has not answered yet would admit only one task.
    await scene.createTasks('known', 1, webhookTo('host-0'))
    await scene.pass(0.1)
    delayAnswers(t, scene, 0.3)
    await scene.createTasks('ahead', 1, ofCustomer(1))
    // The first task waits for that answer and then for its own, and so loses its slot.
    await scene.createTasks('t', 2, (at) => ({ ...ofCustomer(0), delay: duration(20 + 430 * at) }))
    await scene.createTasks('slow', 2, (at) => ({
      ...webhookTo(`slow-${at}`),
      delay: duration(480),
    }))
    const [first] = await scene.awaitArrivals('t', 2)
    assert.equal(first?.taskId, 't-0')
  })
})

test('a task that is asking keeps its permit if a later one finds the coordinator away', (t) =>
  playScene({ ...oneNode, shards: 1 }, async (scene) => {
    await createQueue(scene, 5)
    await scene.createTasks('known', 1, webhookTo('host-0'))
    await scene.pass(0.1)
    delayAnswers(t, scene, 0.6)
    await scene.createTasks('ahead', 1, ofCustomer(1))
    // The first task waits for that answer. The second joins the line, and shares the next report.
    await scene.createTasks('t', 2, (at) => ({ ...ofCustomer(0), delay: duration(400 + 150 * at) }))
    await scene.pass(0.1)
    t.mock.restoreAll()
    const [first] = await scene.awaitArrivals('t', 2)
    assert.equal(first?.taskId, 't-0')
  }))

test('tasks whose permits come late do not ask again', (t) =>
  playScene({ ...oneNode, shards: 1 }, async (scene) => {
    await createQueue(scene, 10)
    delayAnswers(t, scene, 1)
    await scene.createTasks('t', 10, ofCustomer(0))
    const requests = await scene.awaitArrivals('t', 10)
    const delaysMs = requests.map(({ fromMs, scheduledMs }) => fromMs - scheduledMs)
    assert.ok(Math.max(...delaysMs) < 1_500, `they were ${delaysMs.join(', ')} ms late`)
  }))

test('a task starts on a busy node while the limits of other keys keep changing', () =>
  playScene(oneNode, async (scene) => {
    for (const machine of scene.cluster.machines) machine.utilization = 0.7
    await createQueue(scene, 1)
    await scene.createTasks('t', 10, (at) => ({ ...ofCustomer(at), delay: duration(300) }))
    for (let at = 0; at < 40; at += 1) {
      const limit = { maxConcurrentDispatches: 2 }
      await scene.call('SetKeyLimit', { queueId: 'q', key: `new-${at}`, limit })
      await scene.pass(0.03)
    }
    assert.equal(scene.requests('t').length, 10)
  }))

test('LIMIT-38: blocked keys do not keep a host with two connections from other queues', () =>
  playScene({ ...oneNode, webhook: { connectionsPerOrigin: 2 } }, async (scene) => {
    const keyCount = 600
    const defaultKeyLimit = { maxDispatchesPerSecond: 0.001 }
    await scene.call('CreateQueue', { queue: { queueId: 'q', defaultKeyLimit } })
    await scene.createTasks('first', keyCount, ofCustomer)
    await scene.awaitArrivals('first', keyCount)
    const dueMs = scene.nowMs + 2_000
    const blocked = { ...webhookTo('app'), priority: 5, scheduleTime: toTimestamp(dueMs) }
    await scene.createTasks('blocked', keyCount, (at) => ({ ...ofCustomer(at), ...blocked }))
    await scene.createTasks('other', 1, { scheduleTime: toTimestamp(dueMs + 20) })
    const [other] = await scene.awaitArrivals('other', 1)
    const lateMs = (other?.fromMs ?? Infinity) - dueMs
    assert.ok(lateMs < 200, `it was ${lateMs} ms late`)
    assert.equal(scene.requests('blocked').length, 0)
  }))
