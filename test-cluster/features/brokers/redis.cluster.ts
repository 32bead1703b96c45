// Tests the Redis driver: the failures of every broker, replicas, clusters and restricted users.
// A failure means that tasks fail although a writable server is available.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { Redis } from 'ioredis'
import type { PublisherOptions } from '#engine/delivery/brokers/publisher'
import { openNode } from '#engine/delivery/brokers/redis-node'
import { freePorts } from '#engine/kernel/free-ports'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { startRedis, startSentinel } from '#test-cluster/rig/servers/redis'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { startRedisBroker } from './brokers.ts'
import { formatOutcome, patientDeliveryTo, testConnection } from './delivery.ts'
import { runFailureSuite } from './failure-suite.ts'
import { assertVerdict } from './verdicts.ts'

const to = (key: string) => ({ type: 'REDIS', key, maxLength: 0 }) as const

async function started(t: TestContext, ...args: string[]): Promise<[port: number, admin: Redis]> {
  const server = await serverFor(t, () => startRedis(args))
  if (server === undefined) return [0, undefined as never]
  const admin = new Redis(server.port, '127.0.0.1')
  t.after(() => admin.disconnect())
  return [server.port, admin]
}

test('Redis', async (t) => {
  const broker = await serverFor(t, startRedisBroker)
  if (broker !== undefined) await runFailureSuite(t, broker)
})

test('a server cannot send the node to another address (EGRESS-1)', async (t) => {
  const [port] = await started(t)
  if (port === 0) return
  const endpoint = { host: '127.0.0.1', address: '127.0.0.1', port }
  const options = { endpoint, tls: false, options: {}, openTimeoutMs: 30_000 }
  const { redis } = await openNode({ Redis }, options as PublisherOptions)
  t.after(() => redis.disconnect())
  // Only commercial servers announce such a move, so this checks that the library ignores them.
  assert.equal(redis.options.maintNotifications, 'disabled')
})

test('a Sentinel is named as the mistake, and passed over', async (t) => {
  const sentinel = await serverFor(t, startSentinel)
  if (sentinel === undefined) return
  const [port] = await started(t)
  const connection = { kind: 'REDIS', ports: [sentinel.port, port] } as const
  await assert.rejects(testConnection(connection), /is a Sentinel, .* list the addresses/)
  const delivery = patientDeliveryTo(t, connection)
  assertVerdict(await delivery.send({ taskId: '1', destination: to('orders') }), 'confirmed')
})

test('a connection test fails if no message would be stored, and stores nothing', async (t) => {
  const [port, admin] = await started(t)
  if (port === 0) return
  const connection = { kind: 'REDIS', ports: [port] } as const
  const table = [
    ['CONFIG SET maxmemory', '1', '0', /is not ready \(OOM /],
    ['CONFIG SET min-replicas-to-write', '1', '0', /is not ready \(NOREPLICAS /],
    ['ACL SETUSER default', '-xadd', '+xadd', /denied access \(NOPERM /],
  ] as const
  for (const [setting, broken, mended, why] of table) {
    const [command = '', ...args] = setting.split(' ')
    await admin.call(command, ...args, broken)
    await assert.rejects(testConnection(connection), why)
    await admin.call(command, ...args, mended)
    await testConnection(connection)
  }
  assert.equal(await admin.dbsize(), 0)
})

test('a replica is passed over, also once it becomes one', async (t) => {
  // By default a primary waits five seconds for further replicas before it sends its data.
  const [firstPort, first] = await started(t, '--repl-diskless-sync-delay', '0')
  if (firstPort === 0) return
  const [secondPort, second] = await started(t, '--replicaof', '127.0.0.1', `${firstPort}`)
  await eventually('the replica follows', async () =>
    /master_link_status:up/.test(await second.info('replication')) ? true : 'it does not yet',
  )
  const delivery = patientDeliveryTo(t, { kind: 'REDIS', ports: [secondPort, firstPort] })
  assert.equal(
    formatOutcome(await delivery.send({ taskId: '1', destination: to('orders') })),
    'SUCCEEDED',
  )
  assert.equal(await first.xlen('orders'), 1)
  await eventually('the replica has it', async () => (await second.xlen('orders')) || 'not yet')

  await second.replicaof('NO', 'ONE')
  await first.replicaof('127.0.0.1', secondPort)
  const refused = await delivery.send({ taskId: '2', destination: to('orders') })
  assertVerdict(refused, 'unreachable')
  assert.match(refused.error, /is not ready \(READONLY /)
  assert.equal(
    formatOutcome(await delivery.send({ taskId: '2', destination: to('orders') })),
    'SUCCEEDED',
  )
  assert.equal(await second.xlen('orders'), 2)
})

test('replicas only: it is said so', async (t) => {
  const [port, admin] = await started(t)
  if (port === 0) return
  await admin.replicaof('127.0.0.1', 1)
  const delivery = patientDeliveryTo(t, { kind: 'REDIS', ports: [port] })
  const report = await delivery.send({ taskId: '1', destination: to('orders') })
  assert.match(formatOutcome(report), /^FAILED_RETRYABLE never sent: localhost:\d+ is a replica, /)
  await assert.rejects(testConnection({ kind: 'REDIS', ports: [port] }), /is a replica, /)
})

test('a database that the server lacks is refused, not replaced by database 0', async (t) => {
  const [port, admin] = await started(t, '--databases', '2')
  if (port === 0) return
  const sendTo = async (db: string) => {
    const delivery = patientDeliveryTo(t, { kind: 'REDIS', ports: [port], options: { db } })
    return formatOutcome(await delivery.send({ taskId: db, destination: to('orders') }))
  }
  assert.match(await sendTo('2'), /^FAILED_RETRYABLE never sent: .*DB index is out of range/)
  assert.equal(await sendTo('1'), 'SUCCEEDED')
  assert.equal(await admin.xlen('orders'), 0)
})

test('a user that may add to its stream and nothing else', async (t) => {
  const [port, admin] = await started(t, ...'--user sender on >secret ~orders +xadd'.split(' '))
  if (port === 0) return
  const credential = { type: 'basic', username: 'sender', password: 'secret' } as const
  await testConnection({ kind: 'REDIS', ports: [port], credential })
  const delivery = patientDeliveryTo(t, { kind: 'REDIS', ports: [port], credential })
  assert.equal(
    formatOutcome(await delivery.send({ taskId: '1', destination: to('orders') })),
    'SUCCEEDED',
  )
  const refused = await delivery.send({ taskId: '2', destination: to('invoices') })
  assert.match(formatOutcome(refused), /^FAILED_RETRYABLE not taken: Redis refused it: NOPERM /)
  assert.equal(await admin.xlen('orders'), 1)
})

test('a cluster: each message goes to the server that has its stream', async (t) => {
  const buses = await freePorts(2)
  const inCluster = (bus = 0) => ['--cluster-enabled', 'yes', '--cluster-port', `${bus}`]
  const [port, first] = await started(t, ...inCluster(buses[0]))
  if (port === 0) return
  const [otherPort, other] = await started(t, ...inCluster(buses[1]))
  await first.call('CLUSTER', 'ADDSLOTSRANGE', 0, 8_191)
  await other.call('CLUSTER', 'ADDSLOTSRANGE', 8_192, 16_383)
  await first.call('CLUSTER', 'MEET', '127.0.0.1', otherPort, buses[1] ?? 0)
  for (const admin of [first, other]) {
    await eventually('the cluster is whole', async () => {
      const info = String(await admin.call('CLUSTER', 'INFO'))
      return /cluster_state:ok/.test(info) ? true : info
    })
  }
  const delivery = patientDeliveryTo(t, { kind: 'REDIS', ports: [port] })
  for (const each of [port, otherPort]) await testConnection({ kind: 'REDIS', ports: [each] })
  const streams = Array.from({ length: 20 }, (_, i) => `orders-${i}`)
  const send = async (key: string) =>
    formatOutcome(await delivery.send({ taskId: key, destination: to(key) }))
  const all = await Promise.all(streams.map(send))
  assert.deepEqual(new Set(all), new Set(['SUCCEEDED']))
  const counts = [await first.dbsize(), await other.dbsize()]
  assert.equal((counts[0] ?? 0) + (counts[1] ?? 0), streams.length)
  assert.ok(!counts.includes(0), 'all streams were on one server')

  // A migrating slot: its owner redirects new keys to the other node.
  const slot = Number(await first.call('CLUSTER', 'KEYSLOT', 'orders-new'))
  const [from, into] = slot < 8_192 ? [first, other] : [other, first]
  await into.call(
    'CLUSTER',
    'SETSLOT',
    slot,
    'IMPORTING',
    String(await from.call('CLUSTER', 'MYID')),
  )
  await from.call(
    'CLUSTER',
    'SETSLOT',
    slot,
    'MIGRATING',
    String(await into.call('CLUSTER', 'MYID')),
  )
  assert.equal(await send('orders-new'), 'SUCCEEDED')
  assert.equal(await into.call('CLUSTER', 'COUNTKEYSINSLOT', slot), 1)
})
