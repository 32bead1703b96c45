// Tests when a broker connection counts as in use. A failure means that it can be deleted while
// unfinished tasks need it, or that finished tasks block its deletion. The tests use the real
// services, router, state machine and LevelDB, with a manual clock.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerError } from '#engine/kernel/errors'
import type { MessageOutputs } from '#proto'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

const connection = {
  connectionId: 'mq',
  kind: 'CONNECTION_KIND_NATS',
  addresses: ['127.0.0.1:9'],
} as const
const target = { queue: { connection: 'mq', nats: { subject: 'a.b' } } }
const webhook = { webhook: { url: 'http://127.0.0.1:9/' } }

async function refusalOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise
    return ''
  } catch (error) {
    if (error instanceof SchedulerError) return `${error.code}: ${error.message}`
    throw error
  }
}

test('a connection stays while a task, a callback or a schedule uses it (RESOURCE-6)', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const remove = () =>
    refusalOf(fixture.ask('ConnectionService/DeleteConnection', { connectionId: 'mq' }))
  const delay = { seconds: '3600' }
  const create = (taskId: string, more: object) =>
    fixture.ask('TaskService/CreateTask', { task: { taskId, delay, ...more } })

  assert.match(await refusalOf(create('early', { target })), /there is no connection mq/)
  await fixture.ask('ConnectionService/CreateConnection', { connection })
  await create('own', { target })
  const callbacks = [{ events: ['CALLBACK_EVENT_SUCCESS'], target }]
  await create('callback', { target: webhook, callbacks })
  const spec = { cron: ['0 3 * * *'] }
  const schedule = { scheduleId: 'nightly', spec, taskTemplate: { target } }
  await fixture.schedules('CreateSchedule', { schedule })

  assert.match(await remove(), /^RESOURCE_BUSY: .*schedule nightly/)
  await fixture.schedules('DeleteSchedule', { scheduleId: 'nightly' })
  assert.match(await remove(), /task own, task callback|task callback, task own/)
  await fixture.ask('TaskService/CancelTask', { taskId: 'own' })
  assert.match(await remove(), /is used by task callback;/)
  await fixture.ask('TaskService/CancelTask', { taskId: 'callback' })
  assert.equal(await remove(), '')
})

test('messages are found by their connection, and returned as given', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  await fixture.ask('ConnectionService/CreateConnection', { connection })
  const headers = { 'x-team': 'billing' }
  const task = { taskId: 'a', target: { queue: { ...target.queue, headers } } }
  await fixture.ask('TaskService/CreateTask', { task })
  await fixture.ask('TaskService/CreateTask', { task: { taskId: 'b', target: webhook } })
  const filter = { target: 'mq', targetKinds: ['queue'] }
  type Page = MessageOutputs['ListTasksResponse']
  const { tasks } = await fixture.ask<Page>('TaskService/ListTasks', { filter })
  assert.deepEqual(
    tasks.map(({ taskId, target: told }) => [
      taskId,
      told?.queue?.connection,
      told?.queue?.headers,
    ]),
    [['a', 'mq', {}]],
    'a list leaves headers out',
  )
  type Got = MessageOutputs['GetTaskResponse']
  const got = await fixture.ask<Got>('TaskService/GetTask', { taskId: 'a', view: 'VIEW_FULL' })
  assert.deepEqual(got.task?.target?.queue?.headers, headers)
  assert.equal(got.task?.target?.queue?.nats?.subject, 'a.b')
})

test('a connection is kept as text, made before what uses it', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const spec = { cron: ['0 3 * * *'] }
  const schedule = { scheduleId: 'nightly', spec, taskTemplate: { target } }
  const resources = [{ schedule }, { connection: { ...connection, options: { domain: 'x' } } }]
  type Applied = MessageOutputs['ApplyResourcesResponse']
  const apply = async (): Promise<string[]> => {
    const request = { resources }
    const { changes } = await fixture.ask<Applied>('ConfigService/ApplyResources', request)
    return changes.map(({ action }) => action.replace('CHANGE_ACTION_', ''))
  }
  assert.deepEqual(await apply(), ['CREATE', 'CREATE'])
  assert.deepEqual(await apply(), ['NONE', 'NONE'])
})

test('a dead letter can go on as a message, through a connection that there is', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const task = { taskId: 'a', target: webhook }
  await fixture.ask('TaskService/CreateTask', { task })
  const redrive = () =>
    refusalOf(fixture.ask('QueueService/RedriveDeadLetter', { taskId: 'a', overrides: { target } }))
  assert.match(await redrive(), /overrides\.target\.queue\.connection: there is no connection mq/)
  await fixture.ask('ConnectionService/CreateConnection', { connection })
  // The only remaining error is that the task has not failed.
  assert.match(await redrive(), /^TASK_NOT_FAILED/)
})
