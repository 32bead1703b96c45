// Tests draining queues. A failure means that a draining queue accepts new tasks, or rejects the
// retry of a create that had already succeeded.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { MessageOutputs } from '#proto'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

const target = { webhook: { url: 'http://127.0.0.1:9/hook' } }
const soon = { delay: { seconds: '60' } }
const queue = 'mail'

interface Drained {
  readonly queue: MessageOutputs['Queue']
  readonly scheduleIds: readonly string[]
}

async function start(t: TestContext): Promise<ScheduleFixture> {
  const fixture = await ScheduleFixture.start(t)
  await fixture.ask('QueueService/CreateQueue', { queue: { queueId: queue } })
  return fixture
}

const drain = (fixture: ScheduleFixture): Promise<Drained> =>
  fixture.ask<Drained>('QueueService/DrainQueue', { queueId: queue, reason: 'moves to mail-2' })

test('new tasks are refused by name, those there run, and repetitions pass', async (t) => {
  const fixture = await start(t)
  const first = { task: { taskId: 'first', queue, target, ...soon }, requestId: 'r1' }
  await fixture.ask('TaskService/CreateTask', first)
  const drained = await drain(fixture)
  assert.equal(drained.queue.state, 'QUEUE_STATE_DRAINING')
  assert.equal(drained.queue.drain?.reason, 'moves to mail-2')
  const second = { task: { taskId: 'second', queue, target } }
  await assert.rejects(fixture.ask('TaskService/CreateTask', second), {
    code: 'QUEUE_DRAINING',
    message: /queue mail is draining \(moves to mail-2\).*UndrainQueue/,
  })
  const again = await fixture.ask<{ existing: boolean }>('TaskService/CreateTask', first)
  assert.equal(again.existing, true)
  await fixture.pass(61_000)
  await fixture.run('first', 'SUCCEEDED')
  assert.equal(fixture.shard.replica.machine.readTask('default/first')?.state, 'COMPLETED')
  await fixture.ask('QueueService/UndrainQueue', { queueId: queue })
  await fixture.ask('TaskService/CreateTask', second)
})

test('a task is changed where it is, and none is moved in', async (t) => {
  const fixture = await start(t)
  await fixture.ask('TaskService/CreateTask', { task: { taskId: 'in', queue, target, ...soon } })
  await fixture.ask('TaskService/CreateTask', { task: { taskId: 'out', target, ...soon } })
  await drain(fixture)
  const move = (taskId: string): Promise<unknown> =>
    fixture.ask('TaskService/UpdateTask', { task: { taskId, queue, priority: 3 } })
  await move('in')
  await assert.rejects(move('out'), { code: 'QUEUE_DRAINING' })
})

test('runs of schedules still come; the answer names the schedules', async (t) => {
  const fixture = await start(t)
  const schedule = {
    scheduleId: 'hourly',
    spec: { intervals: [{ every: { seconds: '3600' } }] },
    taskTemplate: { queue, target },
  }
  await fixture.schedules('CreateSchedule', { schedule })
  assert.deepEqual((await drain(fixture)).scheduleIds, ['hourly'])
  await fixture.pass(3_600_000)
  const stats = await fixture.ask<{ stats: MessageOutputs['QueueStats'] }>(
    'QueueService/GetQueueStats',
    { queueId: queue },
  )
  assert.equal(Number(stats.stats.readyCount), 1)
})

test('a pause and a drain are apart; a queue that is made has neither', async (t) => {
  const fixture = await start(t)
  await drain(fixture)
  await fixture.ask('QueueService/PauseQueue', { queueId: queue })
  const state = async (method: string): Promise<string> =>
    (await fixture.ask<Drained>(`QueueService/${method}`, { queueId: queue })).queue.state
  assert.equal(await state('GetQueue'), 'QUEUE_STATE_PAUSED')
  assert.equal(await state('ResumeQueue'), 'QUEUE_STATE_DRAINING')
  assert.equal(await state('UndrainQueue'), 'QUEUE_STATE_RUNNING')
  const given = { queueId: 'other', state: 'QUEUE_STATE_PAUSED', drain: { reason: 'no' } }
  await fixture.ask('QueueService/CreateQueue', { queue: given })
  const other = await fixture.ask<Drained>('QueueService/GetQueue', { queueId: 'other' })
  assert.deepEqual([other.queue.state, other.queue.drain], ['QUEUE_STATE_RUNNING', null])
})
