// Tests the service for broker connections. A failure means that a connection is deleted or changes
// its kind while tasks use it, or that two operators overwrite each other's changes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { SchedulerError } from '#engine/kernel/errors'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec, type MessageInputs, type MessageName, type MessageOutputs } from '#proto'
import { bindMethods } from '../testing/bound-methods.ts'
import { connectionMethods } from './connection-service.ts'

const call = { timeoutMs: 1_000 }

function serviceFor() {
  const store = new SoloTable()
  const users: string[] = []
  let answer = 'the broker is away'
  const service = bindMethods(connectionMethods, {
    store,
    view: new ResourceView(store),
    clock: new FrozenClock(),
    random: createPrng(1).range,
    users: async () => users,
    testConnection: async () => {
      if (answer === '') return { serverVersion: '7' }
      throw new Error(answer)
    },
  })
  return {
    service,
    users,
    comesBack: () => {
      answer = ''
    },
  }
}

function wire<Name extends MessageName>(name: Name, message: MessageInputs[Name]) {
  const codec = apiCodec(name)
  return codec.decode(codec.encode(message))
}

const connection = {
  connectionId: 'orders',
  kind: 'CONNECTION_KIND_RABBITMQ',
  addresses: ['mq.internal:5672'],
  options: { vhost: '/billing' },
} satisfies MessageInputs['Connection']

const created = (more: object = {}) =>
  wire('CreateConnectionRequest', { connection: { ...connection, ...more } })

type Answer = { readonly connection: MessageOutputs['Connection'] }

async function problemOf(promise: Promise<unknown>): Promise<readonly string[]> {
  try {
    await promise
    return []
  } catch (error) {
    if (!(error instanceof SchedulerError)) throw error
    return [error.code, ...error.violations.map(({ field }) => field)]
  }
}

test('an invalid connection is reported field by field', async () => {
  const { service } = serviceFor()
  const wrong = { connectionId: 'a b', addresses: ['redis://x'], options: { db: '1' } }
  assert.deepEqual(await problemOf(service.create(created(wrong), call)), [
    'INVALID_ARGUMENT',
    'connection.connection_id',
    'connection.addresses[0]',
    'connection.options["db"]',
  ])
  const kindless = created({ kind: 'CONNECTION_KIND_UNSPECIFIED' })
  assert.deepEqual(await problemOf(service.create(kindless, call)), [
    'INVALID_ARGUMENT',
    'connection.kind',
  ])
})

test('an update changes what it names; the kind stays; an old etag is refused', async () => {
  const { service } = serviceFor()
  const { connection: made } = (await service.create(created(), call)) as Answer
  const update = (more: object, paths: string[]) =>
    service.update(
      wire('UpdateConnectionRequest', {
        connection: { connectionId: 'orders', ...more },
        updateMask: { paths },
      }),
      call,
    )
  const { connection: changed } = (await update({ addresses: ['b:1'] }, ['addresses'])) as Answer
  assert.deepEqual([changed.addresses, changed.options], [['b:1'], { vhost: '/billing' }])
  assert.deepEqual(await problemOf(update({ kind: 'CONNECTION_KIND_NATS' }, ['kind'])), [
    'INVALID_ARGUMENT',
    'connection.kind',
    'connection.options["vhost"]',
  ])
  const late = update({ description: 'x', etag: made.etag }, ['description'])
  assert.deepEqual(await problemOf(late), ['VERSION_MISMATCH'])
})

test('what is used stays (RESOURCE-6)', async () => {
  const { service, users } = serviceFor()
  await service.create(created(), call)
  const remove = () =>
    service.delete(wire('DeleteConnectionRequest', { connectionId: 'orders' }), call)
  users.push('schedule nightly')
  assert.deepEqual(await problemOf(remove()), ['RESOURCE_BUSY'])
  users.length = 0
  assert.deepEqual(await problemOf(remove()), [])
  assert.deepEqual(await problemOf(remove()), ['RESOURCE_NOT_FOUND'])
})

test('a broker that does not answer is an answer', async () => {
  const { service, comesBack } = serviceFor()
  await service.create(created(), call)
  const request = wire('TestConnectionRequest', { connectionId: 'orders' })
  const failed = (await service.test(request, call)) as MessageOutputs['TestConnectionResponse']
  assert.equal(failed.error?.message, 'the broker is away')
  comesBack()
  const good = (await service.test(request, call)) as MessageOutputs['TestConnectionResponse']
  assert.deepEqual([good.error, good.serverVersion], [null, '7'])
  const none = wire('TestConnectionRequest', { connectionId: 'none' })
  assert.deepEqual(await problemOf(service.test(none, call)), ['RESOURCE_NOT_FOUND'])
})
