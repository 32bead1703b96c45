// Tests the refusal of a missing queue on the wire. A failure means that clients no longer create
// their application's queues, so that producers fail if they start before their workers.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { app, startRecordingCluster } from './testing/recorded-cluster.ts'

/** Clients of 0.12.0 match the first words of the description. */
const assertWords = (description = ''): void =>
  assert.match(description, /^there is no queue mail in namespace default: /)

const violation = { reason: 'QUEUE_NOT_FOUND' }
const metadata = { missing_queues: 'mail' }

test('a missing queue has a reason code', async (t) => {
  const { client, schedd } = await startRecordingCluster(t)
  const task = { webhook: app, queue: 'mail' }
  const refusal = { code: 'INVALID_ARGUMENT', violations: [violation], metadata }

  await t.test('over gRPC, also for the items of batches', async () => {
    const schedule = { scheduleId: 's', cron: '0 9 * * *', task }
    const errors = [
      await client
        .call('CreateTask', { task: { queue: 'mail', target: { worker: {} } } })
        .catch((error) => error),
      await client.createTask(task).catch((error) => error),
      (await client.batchCreateTasks([{ webhook: app }, task]))[1]?.error,
      await client.schedules.create(schedule).catch((error) => error),
    ]
    for (const error of errors) {
      assert.partialDeepStrictEqual({ ...error }, refusal)
      assertWords(error.violations[0]?.description)
    }
  })

  await t.test('over REST, also for the items of batches', async () => {
    const post = async (path: string, body: object) => {
      const headers = { 'content-type': 'application/json' }
      const request = { method: 'POST', headers, body: JSON.stringify(body) }
      const response = await fetch(`${schedd.url}/v1/namespaces/default/${path}`, request)
      return JSON.parse(await response.text())
    }
    const wireTask = { queue: 'mail', target: { webhook: { url: app } } }
    const schedule = { scheduleId: 's', spec: { cron: ['0 9 * * *'] }, taskTemplate: wireTask }
    const answers = [
      await post('tasks', { task: wireTask }),
      (await post('tasks:batchCreate', { tasks: [wireTask] })).results[0],
      (await post('schedules:batchCreate', { schedules: [schedule] })).results[0],
    ]
    for (const { error } of answers) {
      assert.partialDeepStrictEqual(error.details, [{ metadata }, { fieldViolations: [violation] }])
      assertWords(error.details[1].fieldViolations[0].description)
    }
  })

  await t.test('and the error names every such queue once', async () => {
    const callbacks = ['alarms', 'mail', 'not,valid'].map(
      (queue) => ({ events: ['CANCELLED'], webhook: app, queue }) as const,
    )
    const error = await client.createTask({ ...task, callbacks }).catch((error) => error)
    assert.equal(error.metadata.missing_queues, 'mail,alarms')
  })
})
