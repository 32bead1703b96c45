// Tests the SQS driver against Moto. Besides the failures of every broker, it checks groups,
// deduplication, batches and HTTP errors. A proxy gives the answers that Moto never would.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, request as requestHttp } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import type { SendMessageBatchRequestEntry } from '@aws-sdk/client-sqs'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { openPublisher, patientDeliveryTo, testConnection } from './delivery.ts'
import { runFailureSuite } from './failure-suite.ts'
import { type SqsBroker, startSqsBroker } from './sqs-broker.ts'
import { assertVerdict, type Verdict } from './verdicts.ts'

const cases: Record<string, (t: TestContext, broker: SqsBroker) => Promise<void>> = {
  'a standard queue has the text, the attributes and the id': checkStandardQueue,
  'a FIFO queue keeps order and groups, and drops duplicates': checkFifoQueue,
  'a standard queue has the groups that tasks name, if it knows groups': checkFairQueues,
  'bodies and attributes count by their bytes, so that no batch is too long': checkBatches,
  'HTTP errors are named for what they are': checkHttpErrors,
  'the first message of an outage was never sent': checkOutage,
  'a batch goes without a message that was given up while it connected': checkWithdrawal,
  "the machine's settings for AWS are not the connection's": checkMachineSettings,
}

test('SQS', withColdCache, async (t) => {
  const broker = await serverFor(t, startSqsBroker)
  if (broker === undefined) return
  await runFailureSuite(t, broker)
  for (const [name, run] of Object.entries(cases)) await t.test(name, (t) => run(t, broker))
})

type Answer = readonly [status: number, body: object | string]

/** Connects through a proxy. A request goes on to Moto unless `intercept` returns an answer. */
async function connect(
  t: TestContext,
  { kind, port, credential }: SqsBroker,
  intercept?: (entries: readonly SendMessageBatchRequestEntry[]) => Answer | undefined,
) {
  const proxy = createServer((request, response) => {
    void buffer(request).then((body) => {
      const asked = JSON.parse(String(body) || '{}') as { Entries?: SendMessageBatchRequestEntry[] }
      const [status, answer] = intercept?.(asked.Entries ?? []) ?? []
      if (status !== undefined) {
        response.writeHead(status).end(typeof answer === 'string' ? answer : JSON.stringify(answer))
        return
      }
      const { method, headers } = request
      requestHttp({ host: '127.0.0.1', port, method, headers }, (from) => {
        from.pipe(response.writeHead(from.statusCode ?? 0, from.headers))
      }).end(body)
    })
  })
  proxy.keepAliveTimeout = 0
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  t.after(() => proxy.close())
  const connection = { kind, credential, ports: [(proxy.address() as AddressInfo).port] }
  return { proxy, connection, delivery: patientDeliveryTo(t, connection) }
}

function refuseEntries(entries: readonly { Id: string | undefined }[], Message: string): Answer {
  const refusal = { SenderFault: true, Code: 'InvalidParameterValue', Message }
  return [200, { Failed: entries.map(({ Id }) => ({ Id, ...refusal })) }]
}

async function checkStandardQueue(t: TestContext, broker: SqsBroker): Promise<void> {
  const { delivery } = await connect(t, broker)
  const destination = await broker.createQueue('plain')
  const text = '<größe> & "😀"\n'
  const report = await delivery.send({ taskId: 'a', destination, body: Buffer.from(text) })
  assertVerdict(report, 'confirmed')
  const [message, ...more] = await broker.receiveAll(destination)
  assert.deepEqual([message?.Body, more], [text, []])
  assert.equal(message?.MessageAttributes?.['idempotency-key']?.StringValue, 'a')
  assert.deepEqual(JSON.parse(Buffer.from(report.response).toString()), { id: message?.MessageId })
}

async function checkFifoQueue(t: TestContext, broker: SqsBroker): Promise<void> {
  const { delivery } = await connect(t, broker)
  const queue = await broker.createQueue('orders.fifo', { FifoQueue: 'true' })
  const destination = { ...queue, messageGroupId: 'acme' }
  for (const namespace of ['default', 'billing', 'default', 'billing']) {
    assertVerdict(await delivery.send({ taskId: 'monthly', namespace, destination }), 'confirmed')
  }
  assertVerdict(await delivery.send({ taskId: 'alone', destination: queue }), 'confirmed')
  const found = (await broker.receiveAll(queue)).map(
    ({ Attributes = {} }) => `${Attributes.MessageGroupId} ${Attributes.MessageDeduplicationId}`,
  )
  assert.deepEqual(found, ['acme monthly', 'acme billing/monthly', 'alone alone'])
}

async function checkFairQueues(t: TestContext, broker: SqsBroker): Promise<void> {
  const queue = await broker.createQueue('fair')
  const groups = ['', 'acme', 'globex']
  for (const hasFairQueues of [true, false]) {
    const { delivery } = await connect(t, broker, (entries) => {
      if (hasFairQueues || !entries.some((entry) => entry.MessageGroupId)) return undefined
      return refuseEntries(entries, 'MessageGroupId is not valid for this queue type.')
    })
    const sending = groups.map((messageGroupId, i) =>
      delivery.send({ taskId: `${i}`, destination: { ...queue, messageGroupId } }),
    )
    for (const report of await Promise.all(sending)) assertVerdict(report, 'confirmed')
    const found = (await broker.receiveAll(queue)).map(({ Attributes = {} }) => Attributes)
    const foundGroups = found.map(({ MessageGroupId = '' }) => MessageGroupId)
    assert.deepEqual(foundGroups.toSorted(), hasFairQueues ? groups : ['', '', ''])
    // SQS refuses this id on a standard queue.
    assert.ok(found.every(({ MessageDeduplicationId }) => MessageDeduplicationId === undefined))
  }
}

async function checkBatches(t: TestContext, broker: SqsBroker): Promise<void> {
  const counts: number[] = []
  const { delivery } = await connect(t, broker, ({ length }) => void counts.push(length))
  const destination = await broker.createQueue('large')
  const content = { headers: { 'x-note': 'ü'.repeat(10_000) }, body: Buffer.alloc(10_000, 'a') }
  const sending = Array.from({ length: 10 }, (_, i) =>
    delivery.send({ taskId: `${i}`, destination, ...content }),
  )
  for (const report of await Promise.all(sending)) assertVerdict(report, 'confirmed')
  // Eight messages of 30 kB fit into 256 KiB.
  assert.equal(Math.max(...counts), 8)
  assert.equal((await broker.receiveAll(destination)).length, 10)
}

async function checkHttpErrors(t: TestContext, broker: SqsBroker): Promise<void> {
  const error = (name: string) => ({ __type: `com.amazonaws.sqs#${name}`, message: 'no' })
  const table: [answer: Answer, toMessage: Verdict, toOpening?: Verdict][] = [
    [[503, error('ServiceUnavailable')], 'brokerError', 'unreachable'],
    [[502, '<h1>Bad gateway</h1>'], 'brokerError', 'unreachable'],
    [[400, error('RequestThrottled')], 'refused', 'unreachable'],
    [[400, error('ExpiredTokenException')], 'denied', 'denied'],
    [[403, error('AccessDenied')], 'refused'],
    [[413, '<h1>Too large</h1>'], 'oversized'],
    [refuseEntries([{ Id: '0' }], 'Message must be shorter than 1024 bytes.'), 'oversized'],
    [[200, { Failed: [{ Id: '0', SenderFault: false, Code: 'InternalError' }] }], 'brokerError'],
  ]
  const message = { taskId: 'a', destination: broker.good }
  for (const [answer, toMessage, toOpening] of table) {
    const open = await connect(t, broker, ({ length }) => (length > 0 ? answer : [200, {}]))
    assertVerdict(await open.delivery.send(message), toMessage)
    if (toOpening === undefined) continue
    const closed = await connect(t, broker, () => answer)
    assertVerdict(await closed.delivery.send(message), toOpening)
  }
  const { connection } = await connect(t, broker, () => [404, '<h1>Not found</h1>'])
  await assert.rejects(testConnection(connection), /does not answer like SQS \(HTTP status 404\)/)
}

async function checkOutage(t: TestContext, broker: SqsBroker): Promise<void> {
  const { proxy, delivery } = await connect(t, broker)
  assertVerdict(await delivery.send({ taskId: 'a', destination: broker.good }), 'confirmed')
  // Moto keeps no connection alive, so the open publisher needs a new one.
  proxy.close()
  assertVerdict(await delivery.send({ taskId: 'b', destination: broker.good }), 'unreachable')
}

async function checkWithdrawal(t: TestContext, broker: SqsBroker): Promise<void> {
  const destination = await broker.createQueue('withdrawn')
  const publisher = await openPublisher({ ...broker, ports: [broker.port] })
  t.after(() => publisher.close())
  const publish = (taskId: string, mayLeave: boolean) => {
    let isWanted = true
    const gate = { isWanted: () => isWanted, tryLeave: () => (isWanted = mayLeave) }
    const content = { headers: {}, contentType: 'text/plain', body: Buffer.from(taskId) }
    const attempt = { taskId, deduplicationId: taskId, token: 1, timeoutMs: 30_000 }
    return publisher.publish({ ...attempt, ...content, ...gate, destination })
  }
  const late = assert.rejects(publish('late', false), { outcome: 'UNSENT' })
  await Promise.all([late, publish('patient', true)])
  const found = (await broker.receiveAll(destination)).map(({ Body }) => Body)
  assert.deepEqual(found, ['patient'])
}

async function checkMachineSettings(t: TestContext, broker: SqsBroker): Promise<void> {
  const answerMetadata = t.mock.fn((): Answer => [404, ''])
  const [metadataPort] = (await connect(t, broker, answerMetadata)).connection.ports
  t.mock.property(process, 'env', {
    AWS_EC2_METADATA_SERVICE_ENDPOINT: `http://127.0.0.1:${metadataPort}`,
    AWS_DEFAULTS_MODE: 'auto',
    AWS_USE_FIPS_ENDPOINT: 'true',
    AWS_USE_DUALSTACK_ENDPOINT: 'true',
  })
  // A thread that already runs would not see these variables.
  const delivery = patientDeliveryTo(t, { ...broker, ports: [broker.port], isInProcess: true })
  assertVerdict(await delivery.send({ taskId: 'a', destination: broker.good }), 'confirmed')
  assert.equal(answerMetadata.mock.callCount(), 0)
}
