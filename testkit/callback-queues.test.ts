// Tests callbacks that name their own queue. A failure means that an alarm waits behind the tasks
// that it reports, or is sent to a queue that nobody has created.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { app, startRecordingCluster } from './testing/recorded-cluster.ts'

const cancelled = (queue: string) => ({ events: ['CANCELLED'], webhook: app, queue }) as const
const task = { webhook: app, callbacks: [cancelled('alarms')] }

test('a callback can name its own queue', async (t) => {
  const { client, clock, calls } = await startRecordingCluster(t)
  await client.queues.create({ queueId: 'alarms' })
  await client.queues.pause('default')
  const countCallsAfterCancel = async (taskId: string): Promise<number> => {
    await client.cancelTask(taskId)
    await clock.advance('2s')
    return calls.filter(({ id }) => id.startsWith(`${taskId}@callback`)).length
  }

  await t.test("it does not wait for the task's queue, also after an update", async () => {
    await client.createTask({ ...task, taskId: 'a', callbacks: ['alarms', ''].map(cancelled) })
    await client.updateTask('a', { priority: 1 })
    assert.equal(await countCallsAfterCancel('a'), 1)
  })

  await t.test('the queue must exist, unless its namespace creates queues on use', async () => {
    const callbacks = ['', 'typo'].map(cancelled)
    const missing = /callbacks\[1\]\.queue.*there is no queue typo/
    await assert.rejects(client.createTask({ ...task, callbacks }), missing)
    await client.createTask({ ...task, taskId: 'b' })
    await assert.rejects(client.updateTask('b', { callbacks }), missing)
    await client.namespaces.create({ namespace: 'open', createQueuesOnUse: true })
    await client.createTask({ ...task, namespace: 'open', delayMs: 60_000 })
    await client.call('GetQueue', { namespace: 'open', queueId: 'alarms' })
  })

  await t.test("a schedule's alarm needs its queue, and keeps it from being deleted", async () => {
    const create = (queue: string) => {
      const target = { webhook: { url: app } }
      const events = ['CALLBACK_EVENT_CONSECUTIVE_FAILURES' as const]
      const callbacks = [{ events, consecutiveFailures: 2, target, queue }]
      const runs = { spec: { cron: ['0 9 * * *'] }, taskTemplate: { target } }
      return client.call('CreateSchedule', { schedule: { ...runs, scheduleId: 's', callbacks } })
    }
    await assert.rejects(create('typo'), /schedule\.callbacks\[0\]\.queue/)
    await create('alarms')
    await assert.rejects(client.queues.delete('alarms'), /schedules send their tasks/)
    await client.schedules.delete('s')
  })

  await t.test('it is still sent if its queue has been deleted', async () => {
    await client.createTask({ ...task, taskId: 'c' })
    await client.queues.delete('alarms')
    await client.updateTask('c', { callbacks: task.callbacks })
    assert.equal(await countCallsAfterCancel('c'), 1)
  })
})
