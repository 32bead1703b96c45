// Tests the SQS driver against Moto, an independent emulator. This catches protocol mistakes that
// the driver shares with our own fake server.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Message, SQS } from '@aws-sdk/client-sqs'
import { startMoto } from '../servers/moto.ts'
import { serverFor } from '../servers/server-for.ts'
import { type Delivery, deliveryTo, formatOutcome } from './delivery.ts'

interface Moto {
  readonly admin: SQS
  readonly delivery: Delivery
}

test('messages to Moto', async (t) => {
  const server = await serverFor(t, startMoto)
  if (server === undefined) return
  const credentials = { accessKeyId: 'any', secretAccessKey: 'any' }
  const endpoint = `http://127.0.0.1:${server.port}`
  const admin = new SQS({ endpoint, region: 'eu-west-1', credentials, defaultsMode: 'standard' })
  t.after(() => admin.destroy())
  const credential = { type: 'aws', ...credentials, region: 'eu-west-1' } as const
  const delivery = deliveryTo(t, { kind: 'SQS', ports: [server.port], credential })
  const moto = { admin, delivery }
  await t.test('a standard queue has the text, the attributes and the id', () => standard(moto))
  await t.test('a FIFO queue keeps order and groups, and drops duplicates', () => fifo(moto))
  await t.test('large messages are cut into batches that it takes', () => large(moto))
  await t.test('a queue that is not there is refused, and harms no other', () => missing(moto))
})

async function createQueue(admin: SQS, name: string, messageGroupId = '') {
  const Attributes = name.endsWith('.fifo') ? { FifoQueue: 'true' } : {}
  const { QueueUrl = '' } = await admin.createQueue({ QueueName: name, Attributes })
  return { type: 'SQS', queueUrl: QueueUrl, messageGroupId } as const
}

/** Empties the queue: a FIFO group gives no more while some of its messages are out. */
async function receiveAll(admin: SQS, { queueUrl }: { queueUrl: string }): Promise<Message[]> {
  const all: Message[] = []
  for (;;) {
    const { Messages = [] } = await admin.receiveMessage({
      QueueUrl: queueUrl,
      MaxNumberOfMessages: 10,
      MessageAttributeNames: ['All'],
      MessageSystemAttributeNames: ['All'],
    })
    if (Messages.length === 0) return all
    all.push(...Messages)
    const Entries = Messages.map(({ ReceiptHandle }, i) => ({ Id: `${i}`, ReceiptHandle }))
    await admin.deleteMessageBatch({ QueueUrl: queueUrl, Entries })
  }
}

async function standard({ admin, delivery }: Moto): Promise<void> {
  const destination = await createQueue(admin, 'plain')
  const text = '<größe> & "😀"\n'
  const headers = { 'x-team': 'ö' }
  const report = await delivery.send({ taskId: 'a', destination, headers, body: Buffer.from(text) })
  assert.equal(formatOutcome(report), 'SUCCEEDED')
  const [message, ...more] = await receiveAll(admin, destination)
  assert.deepEqual([message?.Body, more], [text, []])
  const { 'x-team': team, 'idempotency-key': key } = message?.MessageAttributes ?? {}
  assert.deepEqual([team?.StringValue, key?.StringValue], ['ö', 'a'])
  assert.deepEqual(JSON.parse(Buffer.from(report.response).toString()), { id: message?.MessageId })
}

async function fifo({ admin, delivery }: Moto): Promise<void> {
  const destination = await createQueue(admin, 'orders.fifo', 'acme')
  for (const namespace of ['default', 'billing', 'default', 'billing']) {
    const report = await delivery.send({ taskId: 'monthly', namespace, destination })
    assert.equal(formatOutcome(report), 'SUCCEEDED')
  }
  const found = (await receiveAll(admin, destination)).map(
    ({ Attributes = {} }) => `${Attributes.MessageGroupId} ${Attributes.MessageDeduplicationId}`,
  )
  assert.deepEqual(found, ['acme monthly', 'acme billing/monthly'])
}

async function large({ admin, delivery }: Moto): Promise<void> {
  const destination = await createQueue(admin, 'large')
  const bodies = Array.from({ length: 12 }, (_, i) => `${i}`.padEnd(100_000, '.'))
  const reports = await Promise.all(
    bodies.map((body, i) =>
      delivery.send({ taskId: `${i}`, destination, body: Buffer.from(body) }),
    ),
  )
  assert.deepEqual(new Set(reports.map(formatOutcome)), new Set(['SUCCEEDED']))
  const found = (await receiveAll(admin, destination)).map(({ Body = '' }) => Body)
  assert.deepEqual(found.toSorted(), bodies.toSorted())
}

async function missing({ admin, delivery }: Moto): Promise<void> {
  const destination = await createQueue(admin, 'there')
  const nowhere = { ...destination, queueUrl: `${destination.queueUrl}-not` }
  const [refused, taken] = await Promise.all([
    delivery.send({ taskId: 'a', destination: nowhere }),
    delivery.send({ taskId: 'b', destination }),
  ])
  assert.match(formatOutcome(refused), /^FAILED_RETRYABLE not taken: SQS refused it: .*not exist/)
  assert.equal(formatOutcome(taken), 'SUCCEEDED')
}
