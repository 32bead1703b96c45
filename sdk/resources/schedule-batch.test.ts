// Tests creating schedules in batches. A failure means that a retry creates a schedule twice or not
// at all, or that the fallback for nodes without the batch call fails.
// testkit/schedule-batch.test.ts uses a real node.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { SchedulerClient } from '../index.ts'
import {
  itemRefused,
  notLeader,
  outcomeUnknown,
  ScriptedCluster,
} from '../testing/scripted-cluster.ts'

const inputs = ['a', 'b'].map((scheduleId) => ({
  scheduleId,
  cron: '@daily',
  task: { worker: { handler: 'h' } },
}))

async function start(t: TestContext) {
  const cluster = await ScriptedCluster.start(1)
  const client = new SchedulerClient({ endpoints: cluster.endpoints })
  t.after(() => {
    client.close()
    cluster.stop()
  })
  await client.connect()
  cluster.on('CreateSchedule', ({ schedule }) => ({ schedule }))
  const singles = () => cluster.of('CreateSchedule').map(({ request }) => request.requestId)
  return { cluster, schedules: client.schedules, singles }
}

test('a node without the batch call gets single calls, under the same request ids', async (t) => {
  const { cluster, schedules, singles } = await start(t)
  const created = await Promise.all(inputs.map((input) => schedules.create(input)))
  assert.deepEqual(
    created.map(({ scheduleId }) => scheduleId),
    ['a', 'b'],
  )
  const [batch] = cluster.of('BatchCreateSchedules')
  assert.deepEqual(new Set(singles()), new Set(batch?.request.requestIds))
})

test('only the schedule whose shard failed is repeated', async (t) => {
  const { cluster, schedules, singles } = await start(t)
  const results = [{ scheduleId: 'a' }, itemRefused('', outcomeUnknown())]
  cluster.on('BatchCreateSchedules', () => ({ results }))
  const created = await schedules.batchCreate(inputs, { requestId: 'r' })
  assert.deepEqual(
    created.map(({ scheduleId, error }) => error ?? scheduleId),
    ['a', 'b'],
  )
  assert.deepEqual(singles(), ['r/1'])
})

test('a batch that may have been written stays in doubt if its repetition is refused', async (t) => {
  const { cluster, schedules } = await start(t)
  cluster.on('BatchCreateSchedules', () => Promise.reject(outcomeUnknown()))
  cluster.on('CreateSchedule', () => Promise.reject(notLeader(0)))
  const [, second] = await schedules.batchCreate(inputs, { requestId: 'r', deadlineMs: 1_500 })
  assert.deepEqual([second?.error?.code, second?.error?.requestId], ['OUTCOME_UNKNOWN', 'r/1'])
})

test('calls behind a slow batch share the next one, which does not wait for ever', async (t) => {
  const { cluster, schedules } = await start(t)
  const slow = Promise.withResolvers<void>()
  cluster.on('BatchCreateSchedules', async ({ requestIds = [] }) => {
    if (cluster.of('BatchCreateSchedules').length === 1) await slow.promise
    return { results: requestIds.map(() => ({ schedule: {} })) }
  })
  const createTwo = () => Promise.all(inputs.map((input) => schedules.create(input)))
  const first = createTwo()
  await nextTurn()
  const second: Promise<unknown>[] = []
  t.mock.timers.enable({ apis: ['setTimeout'] })
  for (let i = 0; i < 2; i += 1) {
    second.push(createTwo())
    t.mock.timers.tick(25)
  }
  t.mock.timers.reset()
  await Promise.all(second)
  slow.resolve()
  await first
  const sizes = cluster.of('BatchCreateSchedules').map(({ request }) => request.requestIds?.length)
  assert.deepEqual(sizes, [2, 4])
})
