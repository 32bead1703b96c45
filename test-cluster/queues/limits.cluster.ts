// Tests the limits of queues and hosts on real processes. The tasks are spread over all shards and
// nodes, and one node dies during the test.

import assert from 'node:assert/strict'
import test from 'node:test'
import { eventually, startFixture, within } from '../rig/cluster-fixture.ts'

// If this broke, a receiver that can take three calls would get as many as there are shards.
test('concurrency: never more at the receiver than the queue allows', async (t) => {
  const answerMs = 60
  const concurrentMax = 3
  const count = 120
  const fixture = await startFixture(t, {
    cluster: { shards: 8 },
    receiver: { respond: () => ({ delayMs: answerMs }) },
  })
  const { client, receiver, cluster } = fixture
  const rateLimit = { maxConcurrentDispatches: concurrentMax }
  await client.call('CreateQueue', { queue: { queueId: 'narrow', rateLimit } })
  const inputs = Array.from({ length: count }, (_, i) => ({
    taskId: `t-${i}`,
    webhook: receiver.url,
    queue: 'narrow',
  }))
  await client.batchCreateTasks(inputs)
  await within(60_000, 'some came', receiver.waitForCount(count / 4))
  const { stats } = await client.call('GetQueueStats', { queueId: 'narrow' })
  assert.deepEqual(stats?.blockedBy, ['BLOCK_REASON_QUEUE_CONCURRENCY'])
  await cluster.process(2).kill()
  await within(30_000, 'node 2 is ready again', cluster.restart(2))
  await eventually('all came', async () => {
    const came = new Set([...receiver.arrivals].map(({ taskId }) => taskId)).size
    return came === count || `${came} of ${count}`
  })
  // An attempt whose outcome died with its node may run at the receiver beside its repetition.
  const repeated = [...receiver.arrivals].length - count
  const most = mostAtOnce(
    [...receiver.arrivals].map(({ wallMs }) => wallMs),
    answerMs,
  )
  assert.ok(most <= concurrentMax + repeated, `${most} at once, ${repeated} repeated`)
})

// If this broke, a limit of a receiver's provider would be passed.
test('rate: starts keep to the rate of the queue, whoever leads', async (t) => {
  const ratePerSecond = 40
  const burst = 10
  const fixture = await startFixture(t, { cluster: { shards: 8 } })
  const { client, receiver } = fixture
  const rateLimit = { maxDispatchesPerSecond: ratePerSecond, maxBurstSize: burst }
  const slowStart = { seconds: '0' }
  await client.call('CreateQueue', { queue: { queueId: 'slow', rateLimit, slowStart } })
  const count = 400
  const inputs = Array.from({ length: count }, (_, i) => ({
    taskId: `t-${i}`,
    webhook: receiver.url,
    queue: 'slow',
  }))
  const createdMs = Date.now()
  await client.batchCreateTasks(inputs)
  await within(60_000, 'all came', receiver.waitForCount(count))
  const cameMs = [...receiver.arrivals].map(({ wallMs }) => wallMs)
  assertRateSince(createdMs, cameMs, { ratePerSecond, burst })
  assert.equal(cameMs.length, count)
})

// If this broke, a provider would get a queue's whole backlog at once after a busy period.
test('rate: a queue does not save up its rate while the node has no free slot', async (t) => {
  const [ratePerSecond, burst, shards, concurrency, busyMs] = [20, 4, 2, 8, 6_000]
  const { client, receiver } = await startFixture(t, {
    cluster: { nodes: 1, shards, webhook: { concurrency } },
    receiver: { respond: ({ path }) => (path === '/busy' ? { delayMs: busyMs } : undefined) },
  })
  const rateLimit = { maxDispatchesPerSecond: ratePerSecond, maxBurstSize: burst }
  const slowStart = { seconds: '0' }
  await client.call('CreateQueue', { queue: { queueId: 'slow', rateLimit, slowStart } })
  const create = (count: number, input: { webhook: string; queue?: string }) =>
    client.batchCreateTasks(Array.from({ length: count }, () => input))
  const count = 150
  await create(count, { webhook: receiver.url, queue: 'slow' })
  await within(30_000, 'some came', receiver.waitForCount(2 * burst))
  const freeMs = Date.now() + busyMs
  await create(concurrency, { webhook: `${receiver.url}busy` })
  await within(60_000, 'all came', receiver.waitForCount(count + concurrency))
  const cameMs = [...receiver.arrivals].map(({ wallMs }) => wallMs).filter((ms) => ms >= freeMs)
  assert.ok(cameMs.length > count / 3, `only ${cameMs.length} tasks waited for a slot`)
  // The home has a full bucket, and each shard may hold one.
  assertRateSince(freeMs, cameMs, { ratePerSecond, burst: burst * (1 + shards) })
})

// If this broke, a provider's limit would be passed as soon as two queues, or two nodes, send
// there.
test('a host: its limit holds over queues, nodes and leaders', async (t) => {
  const answerMs = 60
  const concurrentMax = 4
  const count = 160
  const taken = 2
  const { client, receiver, cluster } = await startFixture(t, {
    cluster: { shards: 8 },
    receiver: {
      respond: ({ path }) =>
        path === '/later'
          ? { status: 202, headers: { 'task-report-within': '600' } }
          : { delayMs: answerMs },
    },
  })
  const limit = { maxConcurrentDispatches: concurrentMax }
  await client.call('SetHostLimit', { host: `${receiver.url}some/path`, limit })
  const later = Array.from({ length: taken }, () => ({ webhook: `${receiver.url}later` }))
  await client.batchCreateTasks(later)
  await within(30_000, 'some were taken over', receiver.waitForCount(taken))
  const queues = ['one', 'two']
  for (const queueId of queues) await client.call('CreateQueue', { queue: { queueId } })
  const inputs = Array.from({ length: count }, (_, i) => ({
    taskId: `t-${i}`,
    webhook: receiver.url,
    queue: queues[i % 2] ?? '',
  }))
  await client.batchCreateTasks(inputs)
  await within(60_000, 'some came', receiver.waitForCount(count / 4))
  const { stats } = await client.call('GetQueueStats', { queueId: 'one' })
  assert.deepEqual(stats?.blockedBy, ['BLOCK_REASON_HOST_CONCURRENCY'])
  await cluster.process(2).kill()
  await within(30_000, 'node 2 is ready again', cluster.restart(2))
  const arrivals = () => [...receiver.arrivals].filter(({ taskId }) => taskId.startsWith('t-'))
  await eventually('all came', async () => {
    const came = new Set(arrivals().map(({ taskId }) => taskId)).size
    return came === count || `${came} of ${count}`
  })
  const repeated = arrivals().length - count
  const cameMs = arrivals().map(({ wallMs }) => wallMs)
  const most = mostAtOnce(cameMs, answerMs)
  const allowed = concurrentMax - taken + repeated
  assert.ok(most <= allowed, `${most} at once, ${repeated} repeated`)
})

/**
 * Asserts that no arrival is earlier than a token bucket allows that was full at `sinceMs`. A
 * sliding window would not do here, because a slow commit or a busy receiver bunches arrivals. The
 * simulation in grant-limits.test.ts checks such windows.
 */
function assertRateSince(
  sinceMs: number,
  cameMs: readonly number[],
  { ratePerSecond, burst }: { ratePerSecond: number; burst: number },
): void {
  for (const [before, ms] of cameMs.toSorted((a, b) => a - b).entries()) {
    const allowed = burst + Math.ceil((ratePerSecond * (ms - sinceMs)) / 1_000)
    assert.ok(before < allowed, `${before + 1} within ${ms - sinceMs} ms`)
  }
}

/** Returns the largest number of times within any window of `spanMs`. */
function mostAtOnce(timesMs: readonly number[], spanMs: number): number {
  const sorted = [...timesMs].sort((a, b) => a - b)
  let most = 0
  let first = 0
  for (const [last, ms] of sorted.entries()) {
    while (ms - (sorted[first] ?? ms) >= spanMs) first += 1
    most = Math.max(most, last - first + 1)
  }
  return most
}
