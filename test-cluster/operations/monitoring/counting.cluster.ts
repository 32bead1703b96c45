// Tests the task counters and their history on a real node. A failure means that they disagree with
// the tasks, that missing data looks like a quiet period, or that Prometheus's increase() misses a
// queue's first dead letter.

import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import { Snooze, Worker } from '#sdk'
import { eventually, type Fixture, startFixture } from '#test-cluster/rig/cluster-fixture'
import { setUpSchedctl } from '../../../cli/testing/schedctl-process.ts'
import { clusterSamples } from './scrape.ts'

const { run } = setUpSchedctl()
const hourMs = 3_600_000

/** The counters of a queue that are not 0, without buckets and sums. */
function countsOf(samples: ReadonlyMap<string, number>, queue: string): Record<string, number> {
  const labels = `namespace="default",queue="${queue}"`
  const counted = [...samples].filter(([series, value]) => {
    return value !== 0 && /_(total|count)\{/.test(series) && series.includes(labels)
  })
  const short = (series: string): string =>
    series.replace(labels, '').replaceAll(/^schedd_|_total|_seconds|\{\}?|,\w+=|"\}/g, '')
  return Object.fromEntries(counted.map(([name, value]) => [short(name).replace('"', ' '), value]))
}

test('everything that happens to a task is counted under its queue', async (t) => {
  const fixture = await startFixture(t, {
    cluster: { nodes: 1 },
    client: { deadlineMs: 60_000 },
    receiver: {
      respond: ({ head }) => {
        if (head.includes('/hang')) return { hang: 'all' }
        if (head.includes('/slow')) return { delayMs: 300 }
        return head.includes('/broken') ? { status: 500 } : undefined
      },
    },
  })
  await t.test('the history outlives a restart, and shows a gap if its file is lost', () =>
    checkHistory(fixture),
  )

  const { cluster, client } = fixture
  for (const queueId of ['hooks', 'ends', 'pulled']) {
    await client.call('CreateQueue', { queue: { queueId } })
  }
  const before = await clusterSamples(cluster)
  assert.deepEqual(countsOf(before, 'hooks'), {})

  await t.test('successes, retries and dead letters are counted', () => countsResults(fixture))

  await t.test('cancelled attempts and expired tasks are counted', () => countsOtherEnds(fixture))

  await t.test("a worker's snooze is an outcome, but no retry", () => countsSnoozes(fixture))

  await t.test('every series that has counted was there at 0 before', async () => {
    const after = [...(await clusterSamples(cluster)).keys()]
    const counters = after.filter((series) => /_(total|count|sum|bucket)\{/.test(series))
    assert.deepEqual(
      counters.filter((series) => !before.has(series)),
      [],
    )
  })
})

async function countsResults({ cluster, client, receiver }: Fixture): Promise<void> {
  const queue = 'hooks'
  const retry = { maxAttempts: 3, minBackoffMs: 100, maxBackoffMs: 100 }
  const at = Date.now() - hourMs
  await client.createTask({
    taskId: 'overdue',
    queue,
    webhook: new URL('/slow', receiver.url).href,
    at,
  })
  await client.createTask({
    taskId: 'broken',
    queue,
    webhook: new URL('/broken', receiver.url).href,
    retry,
  })
  await Promise.all(['overdue', 'broken'].map((id) => client.waitTask(id)))
  assert.deepEqual(countsOf(await clusterSamples(cluster), queue), {
    tasks_created: 2,
    'tasks_finished COMPLETED': 1,
    'tasks_finished FAILED': 1,
    'attempts SUCCEEDED': 1,
    'attempts FAILED_RETRYABLE': 3,
    retries: 2,
    dead_letters: 1,
    dispatch_delay_count: 4,
    attempt_duration_count: 4,
  })
  const samples = await clusterSamples(cluster)
  const of = (name: string, more = ''): number =>
    samples.get(`schedd_${name}{namespace="default",queue="hooks"${more}}`) ?? Number.NaN
  const attempts = [await client.listAttempts('overdue'), await client.listAttempts('broken')]
  const tookMs = attempts.flat().map((one) => Number(one.endTime) - Number(one.startTime))
  const sumMs = tookMs.reduce((sum, ms) => sum + ms)
  assert.equal(of('attempt_duration_seconds_sum'), sumMs / 1_000)
  assert.ok(of('dispatch_delay_seconds_sum') < 3_600, 'it did not wait before its creation')
  assert.equal(of('queue_tasks', ',state="FAILED"'), 1)
}

async function countsOtherEnds({ cluster, client, receiver }: Fixture): Promise<void> {
  const queue = 'ends'
  await client.createTask({ taskId: 'hangs', queue, webhook: new URL('/hang', receiver.url).href })
  await eventually('it runs', async () => {
    const { state } = await client.getTask('hangs')
    return state === 'RUNNING' || state
  })
  await client.cancelTask('hangs')
  const late = { at: Date.now() - hourMs, startDeadlineMs: 1_000 }
  await client.createTask({ taskId: 'late', queue, webhook: receiver.url, ...late })
  await client.waitTask('late')
  assert.deepEqual(countsOf(await clusterSamples(cluster), queue), {
    tasks_created: 2,
    'tasks_finished CANCELLED': 1,
    'tasks_finished EXPIRED': 1,
    'attempts CANCELLED': 1,
    dispatch_delay_count: 1,
    attempt_duration_count: 1,
  })
}

async function countsSnoozes({ cluster, client }: Fixture): Promise<void> {
  let calls = 0
  const handler = (): void => {
    calls += 1
    if (calls === 1) throw new Snooze(1_000)
  }
  const worker = new Worker({ client, queues: ['pulled'], handlers: { '*': handler } })
  await worker.start()
  await client.createTask({ taskId: 'pulled', queue: 'pulled', worker: {} })
  try {
    await client.waitTask('pulled')
  } finally {
    await worker.stop()
  }
  assert.deepEqual(countsOf(await clusterSamples(cluster), 'pulled'), {
    tasks_created: 1,
    'tasks_finished COMPLETED': 1,
    'attempts SNOOZED': 1,
    'attempts SUCCEEDED': 1,
    dispatch_delay_count: 2,
    attempt_duration_count: 1,
  })
}

async function checkHistory({ cluster, client, receiver }: Fixture): Promise<void> {
  const printHistory = async (...args: string[]): Promise<string> =>
    (await run(['history', '-e', cluster.endpoints.join(), ...args])).stdout
  await client.call('CreateQueue', { queue: { queueId: 'mail' } })
  const work = async (): Promise<void> => {
    const good = { webhook: receiver.url }
    const bad = { webhook: `${receiver.url}broken`, queue: 'mail', retry: { maxAttempts: 1 } }
    const tasks = await Promise.all([good, good, good, bad].map((one) => client.createTask(one)))
    await Promise.all(tasks.map(({ taskId }) => client.waitTask(taskId)))
  }
  const expect = (expected: readonly number[], request: object = {}) =>
    eventually(`a complete history of ${expected.join()}`, async () => {
      const { steps, total } = await client.call('GetHistory', request)
      if (steps.some(({ incomplete }) => incomplete)) return 'it has a gap'
      const found = [total?.createdCount, total?.succeededCount, total?.deadLetterCount].join()
      return found === expected.join() || `it has ${found}`
    })
  const node = cluster.process(1)

  await work()
  await expect([4, 3, 1])
  await node.stop()
  await cluster.start()
  await work()
  await expect([8, 6, 2])
  await expect([2, 0, 2], { queue: 'mail' })
  await expect([0, 6, 0], { receiver: receiver.url })
  await assert.rejects(client.call('GetHistory', { queue: 'mial' }), /mial/)
  const text = await printHistory('--from', '7d ago')
  assert.match(text, /^dead letters +2 {2}·+[▁-█]+$/m)
  assert.match(text, /^mail +2 +0 +2 +2 +0 +0 .*\ndefault +6 +6 +0 /m)
  assert.match(text, /^http:\S+ +6 +2 /m)

  await node.stop()
  rmSync(join(node.directory, 'data', 'history'))
  await cluster.start()
  const { steps, total } = await client.call('GetHistory', {})
  assert.deepEqual(
    [steps.slice(0, -1).every((one) => one.incomplete), total?.createdCount],
    [true, '0'],
  )
  // The last bar is complete if it began after the restart.
  assert.match(await printHistory(), /^created +0 {2}\?{48,}·?$/m)
}
