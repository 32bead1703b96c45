// Tests tasks whose messages a broker would drop or refuse. A failure means that a task completes
// without its message, or that its author learns of a mistake only when the task is due.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shareCluster } from '#test-cluster/rig/reused-cluster'
import { brokerFor, startNatsBroker } from './brokers.ts'

const joinCluster = shareCluster({ nodes: 1 })
const allowedHosts = ['127.0.0.1']

test('JetStream takes a new task that has the id of a deleted one', async (t) => {
  const broker = await brokerFor(t, startNatsBroker)
  if (broker === undefined) return
  const { client } = await joinCluster(t)
  const basic = { username: 'guest', password: 'guest' }
  await client.credentials.create({ credentialId: 'a', basic, allowedHosts })
  const addresses = [`127.0.0.1:${broker.port}`]
  await client.connections.create({ connectionId: 'a', kind: 'NATS', addresses, credential: 'a' })
  const payloads = ['paid', 'refunded', 'paid']
  for (const payload of payloads) {
    const message = { connection: 'a', nats: { subject: 'orders.new' } }
    await client.createTask({ taskId: 'order', message, payload })
    assert.equal((await client.waitTask('order')).state, 'COMPLETED')
    await client.deleteTask('order')
  }
  assert.deepEqual(
    (await broker.read()).map(({ body }) => String(body)),
    payloads,
  )
})

test('a payload that SQS would refuse is refused in a task, an update and a schedule', async (t) => {
  const { client, namespace } = await joinCluster(t)
  const aws = { accessKeyId: 'example', secretAccessKey: 'example', region: 'us-east-1' }
  await client.credentials.create({ credentialId: 'a', aws, allowedHosts })
  const addresses = ['127.0.0.1:1']
  await client.connections.create({ connectionId: 'a', kind: 'SQS', addresses, credential: 'a' })
  const target = { queue: { connection: 'a', sqs: { queueUrl: 'http://127.0.0.1:1/0/orders' } } }
  const later = { target, delay: { seconds: '86400' } }
  await client.call('CreateTask', {
    task: { namespace, ...later, taskId: 'a', payload: Buffer.from('{}') },
  })
  const cases: [Buffer, RegExp][] = [
    [Buffer.of(), /^\S*payload: is empty/],
    [Buffer.of(0xff), /^\S*payload: is not plain text/],
    [Buffer.from('a\0'), /^\S*payload: is not plain text/],
    [Buffer.from('Grüße 🎉\r\n'), /^$/],
  ]
  for (const [payload, expected] of cases) {
    const updateMask = { paths: ['payload'] }
    const taskTemplate = { target, payload }
    const schedule = { namespace, scheduleId: 's', spec: { cron: ['@yearly'] }, taskTemplate }
    const answers = await Promise.allSettled([
      client.call('CreateTask', { task: { namespace, ...later, payload } }),
      client.call('UpdateTask', { task: { namespace, taskId: 'a', payload }, updateMask }),
      client.call('CreateSchedule', { schedule, validateOnly: true }),
    ])
    for (const answer of answers) {
      const refusal = answer.status === 'rejected' ? (answer.reason as Error).message : ''
      assert.match(refusal, expected)
    }
  }
})
