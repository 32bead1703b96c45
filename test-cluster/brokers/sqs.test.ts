// Tests the SQS driver's message groups, deduplication and batch sizes. A failure means that one
// tenant of a standard queue blocks the others, a task is dropped because another namespace uses
// the same id, or a batch is too large.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test, type TestContext } from 'node:test'
import { sqsKey, type SqsServer, startSqs } from '../servers/sqs.ts'
import { deliveryTo, formatOutcome } from './delivery.ts'

async function started(t: TestContext, options?: { readonly hasFairQueues: boolean }) {
  const server: SqsServer = await startSqs(['orders.fifo', 'orders'], options)
  t.after(() => server.close())
  const credential = { type: 'aws', ...sqsKey } as const
  const delivery = deliveryTo(t, { kind: 'SQS', ports: [server.port], credential })
  return { server, delivery }
}

function to(queue: string, messageGroupId = '') {
  const queueUrl = `https://sqs.eu-test-1.amazonaws.com/123456789012/${queue}`
  return { type: 'SQS', queueUrl, messageGroupId } as const
}

test('two namespaces have a task of one name: each arrives, once', async (t) => {
  const { server, delivery } = await started(t)
  for (const namespace of ['default', 'billing', 'default', 'billing']) {
    const destination = to('orders.fifo')
    const report = await delivery.send({ taskId: 'monthly', namespace, destination })
    assert.equal(formatOutcome(report), 'SUCCEEDED')
  }
  const ids = server.messages('orders.fifo').map(({ deduplicationId }) => deduplicationId)
  assert.deepEqual(ids, ['monthly', 'billing/monthly'])
})

for (const hasFairQueues of [true, false]) {
  const what = hasFairQueues ? 'has the groups that tasks name' : 'that knows no groups gets none'
  test(`a standard queue ${what}`, async (t) => {
    const { server, delivery } = await started(t, { hasFairQueues })
    const groups = ['acme', '', 'globex']
    const reports = await Promise.all(
      groups.map((group, i) => delivery.send({ taskId: `${i}`, destination: to('orders', group) })),
    )
    assert.deepEqual(reports.map(formatOutcome), ['SUCCEEDED', 'SUCCEEDED', 'SUCCEEDED'])
    const found = server.messages('orders').map(({ groupId }) => groupId)
    assert.deepEqual(found.toSorted(), hasFairQueues ? ['', 'acme', 'globex'] : ['', '', ''])
  })
}

test("the machine's settings for AWS are not the connection's", async (t) => {
  const asked: string[] = []
  const metadataService = createServer((request, response) => {
    asked.push(request.url ?? '')
    response.writeHead(404, { connection: 'close' }).end()
  })
  await once(metadataService.listen(0, '127.0.0.1'), 'listening')
  t.after(() => metadataService.close())
  const { port } = metadataService.address() as AddressInfo
  t.mock.property(process, 'env', {
    AWS_EC2_METADATA_SERVICE_ENDPOINT: `http://127.0.0.1:${port}`,
    AWS_DEFAULTS_MODE: 'auto',
    AWS_USE_FIPS_ENDPOINT: 'true',
    AWS_USE_DUALSTACK_ENDPOINT: 'true',
  })
  const { delivery } = await started(t)
  assert.equal(
    formatOutcome(await delivery.send({ taskId: '1', destination: to('orders') })),
    'SUCCEEDED',
  )
  assert.deepEqual(asked, [])
})

test('attributes count by their bytes, so that no batch is too long', async (t) => {
  const { delivery } = await started(t)
  const reports = await Promise.all(
    Array.from({ length: 10 }, (_, i) =>
      delivery.send({
        taskId: `${i}`,
        destination: to('orders'),
        headers: { 'x-note': 'ü'.repeat(10_000) },
        body: Buffer.alloc(10_000, 'a'),
      }),
    ),
  )
  assert.deepEqual(new Set(reports.map(formatOutcome)), new Set(['SUCCEEDED']))
})
