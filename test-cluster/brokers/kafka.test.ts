// Tests the Kafka driver's handling of partitions. A failure means that one rejected message makes
// stored ones count as failed, or that a key goes to a different partition than with other clients.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { type KafkaTopic, startKafkaAnswers } from '../servers/kafka-answers.ts'
import { deliveryTo, formatOutcome } from './delivery.ts'

async function started(t: TestContext, topics: Readonly<Record<string, KafkaTopic>>) {
  const server = await startKafkaAnswers(topics)
  t.after(() => server.close())
  const delivery = deliveryTo(t, { kind: 'KAFKA', ports: [server.port] })
  const send = async (topic: string, key: string, body = Buffer.from('hello')) => {
    const report = await delivery.send({
      taskId: key,
      destination: { type: 'KAFKA', topic, key },
      body,
    })
    return report.outcome === 'SUCCEEDED'
      ? Buffer.from(report.response).toString()
      : formatOutcome(report)
  }
  return { records: server.records, send }
}

/** From the tests of Kafka's client for Java: keys and their murmur2. */
const hashes: Readonly<Record<string, number>> = {
  '21': -973_932_308,
  foobar: -790_332_482,
  'a-little-bit-long-string': -985_981_536,
  'a-little-bit-longer-string': -1_486_304_829,
  lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8: -58_897_971,
  abc: 479_470_107,
}

test('a key lands where the client for Java puts it', async (t) => {
  const { records, send } = await started(t, { orders: { partitions: 7 } })
  await Promise.all(Object.keys(hashes).map((key) => send('orders', key)))
  const found = Object.fromEntries(records('orders').map(({ key, partition }) => [key, partition]))
  const expected = Object.entries(hashes).map(([key, hash]) => [key, (hash & 0x7fff_ffff) % 7])
  assert.deepEqual(found, Object.fromEntries(expected))
})

test('each message has the answer of its partition', async (t) => {
  const answers = { 1: 'INVALID_TIMESTAMP', 2: 'NOT_ENOUGH_REPLICAS', 3: 'HANG_UP' } as const
  const { records, send } = await started(t, { orders: { partitions: 5, answers } })
  const keys = Array.from({ length: 100 }, (_, i) => `key-${i}`)
  for (const round of [1, 2]) {
    const reports = await Promise.all(keys.map((key) => send('orders', key)))
    const there = records('orders')
    for (const [i, key] of keys.entries()) {
      const report = reports[i] ?? ''
      const copies = there.filter((record) => record.key === key)
      if (copies.length === 0) assert.match(report, /not taken: Kafka refused it for topic orders/)
      else assert.match(report, new RegExp(`"partition":${copies[0]?.partition},"offset":"\\d+"`))
      assert.equal(copies.length, copies.length === 0 ? 0 : round, `${key}: ${report}`)
    }
    assert.deepEqual(new Set(there.map(({ partition }) => partition)), new Set([0, 3, 4]))
  }
})

test('a leader that loses its partition after the append: one record, and no denial', async (t) => {
  const offline = new Set<number>()
  const { records, send } = await started(t, {
    moved: { partitions: 1, onKept: () => 'NOT_LEADER_OR_FOLLOWER' },
    lost: {
      partitions: 1,
      offline,
      onKept: () => {
        offline.add(0)
        return 'NOT_LEADER_OR_FOLLOWER'
      },
    },
  })
  assert.equal(await send('moved', 'a'), '{"topic":"moved","partition":0,"offset":"0"}')
  assert.match(await send('lost', 'a'), /^BROKEN_OFF outcome unknown: .*NOT_LEADER_OR_FOLLOWER/)
  assert.deepEqual([records('moved').length, records('lost').length], [1, 1])
})

test('a partition without a leader holds up no other, and is used when it has one', async (t) => {
  const offline = new Set([3])
  const { records, send } = await started(t, { orders: { partitions: 4, offline } })
  const keys = Array.from({ length: 40 }, (_, i) => `key-${i}`)
  const reports = await Promise.all(keys.map((key) => send('orders', key)))
  assert.deepEqual(new Set(records('orders').map(({ partition }) => partition)), new Set([0, 1, 2]))
  const unsent = 'FAILED_RETRYABLE never sent: partition 3 of topic orders has no leader'
  const left = keys.filter((_, i) => reports[i] === unsent)
  assert.equal(records('orders').length + left.length, keys.length)
  offline.clear()
  assert.match(await send('orders', left[0] ?? ''), /"partition":3,/)
})

test('batches are as long as a topic takes them', async (t) => {
  const { records, send } = await started(t, {
    orders: { partitions: 1 },
    small: { partitions: 1, bytesMax: 10_000 },
  })
  const sendAll = (topic: string) =>
    Promise.all(Array.from({ length: 500 }, (_, i) => send(topic, `${i}`, Buffer.alloc(3_072))))
  const offsets = (await sendAll('orders')).map((report) => /"offset":"(\d+)"/.exec(report)?.[1])
  assert.deepEqual(
    offsets,
    Array.from({ length: 500 }, (_, i) => `${i}`),
  )
  await sendAll('small')
  assert.deepEqual(
    records('small').map(({ key }) => key),
    Array.from({ length: 500 }, (_, i) => `${i}`),
  )
  const long = await send('small', 'long', Buffer.alloc(10_000))
  assert.match(long, /^FAILED_PERMANENT never sent: the message has about 10\d+ bytes, topic small/)
})

test('a topic that is not there', async (t) => {
  const { send } = await started(t, {})
  assert.equal(await send('nowhere', 'a'), 'FAILED_RETRYABLE not taken: there is no topic nowhere')
})

test('a user who may not begin is told so', async (t) => {
  const server = await startKafkaAnswers({}, { toProducers: 'CLUSTER_AUTHORIZATION_FAILED' })
  t.after(() => server.close())
  const delivery = deliveryTo(t, { kind: 'KAFKA', ports: [server.port] })
  const destination = { type: 'KAFKA', topic: 'orders', key: '' } as const
  const report = await delivery.send({ taskId: 'a', destination })
  assert.equal(report.details?.kind, 'CONFIGURATION')
  assert.match(
    formatOutcome(report),
    /^FAILED_RETRYABLE never sent: .*\(CLUSTER_AUTHORIZATION_FAILED\)$/,
  )
})
