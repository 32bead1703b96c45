// Tests the task counters on real nodes. A failure means that they disagree with the tasks, a
// failover or restart looks like a burst of work, or Prometheus's increase() misses a queue's first
// dead letter.

import assert from 'node:assert/strict'
import test from 'node:test'
import { type SchedulerClient, Snooze, Worker } from '#sdk'
import { eventually, type Fixture, startFixture } from '../rig/cluster-fixture.ts'
import type { ProcessCluster } from '#cli/local-cluster'
import { faultHooks, moveLeader, withClockAhead } from './faults.ts'
import { clusterSamples, parseSamples, scrape } from './scrape.ts'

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
    cluster: { nodes: 1, shards: 2, execArguments: faultHooks },
    receiver: {
      respond: ({ head }) => {
        if (head.includes('/hang')) return { hang: 'all' }
        if (head.includes('/slow')) return { delayMs: 300 }
        return head.includes('/broken') ? { status: 500 } : undefined
      },
    },
  })
  const { cluster, client } = fixture
  for (const queueId of ['hooks', 'ends', 'pulled', 'planned']) {
    await client.call('CreateQueue', { queue: { queueId } })
  }
  const before = await clusterSamples(cluster)
  assert.deepEqual(countsOf(before, 'hooks'), {})

  await t.test('successes, retries and dead letters', () => countsResults(fixture))

  await t.test('a cancelled attempt, and a task that misses its start deadline', () =>
    countsOtherEnds(fixture),
  )

  await t.test("a worker's snooze is an outcome, but no retry", () => countsSnoozes(fixture))

  await t.test('every series that has counted was there at 0 before', async () => {
    const after = [...(await clusterSamples(cluster)).keys()]
    const counters = after.filter((series) => /_(total|count|sum|bucket)\{/.test(series))
    assert.deepEqual(
      counters.filter((series) => !before.has(series)),
      [],
    )
  })

  await t.test('a range of skipped occurrences counts as many as it holds', () =>
    countsSkips(fixture),
  )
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

async function countsSkips({ cluster, client, receiver }: Fixture): Promise<void> {
  const firstMs = Date.now() + hourMs
  const { scheduleId } = await client.createSchedule({
    times: [0, 1, 2, 3, 4].map((minutes) => firstMs + minutes * 60_000),
    catchup: { mode: 'SKIP' },
    task: { queue: 'planned', webhook: receiver.url },
  })
  await cluster.process(1).kill()
  await withClockAhead(2 * hourMs, () => cluster.restart(1))
  await eventually('the schedule is over', async () => {
    const { state } = await client.getSchedule(scheduleId)
    return state === 'COMPLETED' || state
  })
  assert.deepEqual(countsOf(await clusterSamples(cluster), 'planned'), {
    'occurrences_skipped CATCHUP_POLICY': 5,
  })
}

/** Creates tasks that do not run during the test, so that each causes exactly one event. */
async function create(client: SchedulerClient, count: number): Promise<void> {
  const inputs = Array.from({ length: count }, () => ({ worker: {}, delayMs: hourMs }))
  for (const { error } of await client.batchCreateTasks(inputs)) assert.equal(error, undefined)
}

/** Returns the cluster's count of created tasks, once `stored` tasks have been applied. */
async function countedAt(cluster: ProcessCluster, stored: number): Promise<number | undefined> {
  const labels = 'namespace="default",queue="default"'
  await eventually(`the leaders hold ${stored} tasks`, async () => {
    const found = (await clusterSamples(cluster)).get(
      `schedd_queue_tasks{${labels},state="PENDING"}`,
    )
    return found === stored || `${found}`
  })
  for (const shard of [1, 2]) {
    const applied = async (): Promise<number[]> => {
      const pages = await Promise.all(cluster.nodes.map(({ admin }) => scrape(admin)))
      return pages.map(
        (page) => parseSamples(page).get(`schedd_raft_applied_index{shard="${shard}"}`) ?? 0,
      )
    }
    const newest = Math.max(...(await applied()))
    await eventually(
      'followers catch up',
      async () => Math.min(...(await applied())) >= newest || 'behind',
    )
  }
  return (await clusterSamples(cluster)).get(`schedd_tasks_created_total{${labels}}`)
}

test('three replicas count a task once, over moving leaders and restarts (METRICS-1)', async (t) => {
  const options = { cluster: { shards: 2 }, client: { deadlineMs: 60_000 } }
  const { cluster, client } = await startFixture(t, options)
  let total = 0
  for (const shardId of [1, 2, 1, 2, 1, 2]) {
    const move = { isDone: false }
    const writing = async (): Promise<void> => {
      for (; !move.isDone; total += 20) await create(client, 20)
    }
    const moving = moveLeader(client, shardId).finally(() => (move.isDone = true))
    await Promise.all([moving, writing()])
  }
  assert.equal(await countedAt(cluster, total), total)

  // Killed before the next flush, so that every node applies these entries again.
  await create(client, 50)
  await cluster.killAll()
  await cluster.start()
  assert.equal(await countedAt(cluster, total + 50), 0)
  await create(client, 7)
  assert.equal(await countedAt(cluster, total + 57), 7)
})
