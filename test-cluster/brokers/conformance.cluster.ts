// Runs the same checks for every driver against its real broker. A failure means that a message
// that was reported as published is missing, or that one reported as not sent has arrived.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MessageDestination } from '#engine/delivery/attempt'
import { loadDriver } from '#engine/delivery/brokers/drivers'
import {
  OpenError,
  type OutgoingMessage,
  type Publisher,
  type PublisherOptions,
  PublishError,
  type PublishOutcome,
} from '#engine/delivery/brokers/publisher'
import { freePorts } from '#engine/kernel/free-ports'
import { within } from '../rig/cluster-fixture.ts'
import type { ServerProcess } from '../servers/server-process.ts'
import { withColdCache } from '../servers/tool-cache.ts'
import {
  type Broker,
  brokerFor,
  startKafkaBroker,
  startNatsBroker,
  startRabbitmqBroker,
  startRedisBroker,
  startSqsBroker,
} from './brokers.ts'
import { type RelayFault, startFaultyRelay } from './faulty-relay.ts'

const kinds: Readonly<Record<string, () => Promise<Broker>>> = {
  RabbitMQ: startRabbitmqBroker,
  'NATS JetStream': startNatsBroker,
  'Redis Streams': startRedisBroker,
  Kafka: startKafkaBroker,
  'the protocol of SQS': startSqsBroker,
}

const sendersCount = 50
const killedAfter = 300
/** The timeout for each step of opening a connection. */
const silenceMs = 300
/**
 * This is shorter than the libraries' own timeouts and heartbeats, which would mask a missing
 * timeout in our code.
 */
const stepMsMax = 8_000

/** All messages share a fencing token, as tasks that are granted together do. */
const token = 7

function messageFor(destination: MessageDestination, id: number): OutgoingMessage {
  return {
    taskId: `task-${id}`,
    deduplicationId: `task-${id}`,
    token,
    destination,
    headers: { 'idempotency-key': `task-${id}`, 'task-fencing-token': `${token}`, 'x-team': 'ö' },
    contentType: 'text/plain',
    body: Buffer.from(`payload ${id} ü`),
    timeoutMs: 30_000,
    isWanted: () => true,
    tryLeave: () => true,
  }
}

async function open(broker: Broker, more: Partial<PublisherOptions> = {}): Promise<Publisher> {
  const driver = await loadDriver(broker.kind)
  return await driver.open({
    endpoint: { host: 'localhost', port: broker.port, address: '127.0.0.1' },
    tls: false,
    credential: broker.credential,
    options: {},
    openTimeoutMs: 10_000,
    isRefused: () => false,
    onLost: () => {},
    onLeaving: () => {},
    onBlocked: () => {},
    ...more,
  })
}

for (const [name, start] of Object.entries(kinds)) {
  test(name, withColdCache, async (t) => {
    const broker = await brokerFor(t, start)
    if (broker === undefined) return
    await t.test('a confirmed message is stored with its headers', () => isThere(broker))
    await t.test('a message to a missing or full destination fails alone', () => isRefused(broker))
    await t.test('a wrong password and a closed port are told apart', () => isNotLetIn(broker))
    for (const fault of ['CLOSE', 'RESET', 'SILENCE'] as const) {
      await t.test(`${fault} at each step of opening: no dead publisher (BROKER-11)`, () =>
        opensOrFails(broker, fault),
      )
    }
    const { process } = broker
    // Kafka's publisher outlives the loss of a broker.
    if (process === undefined || broker.kind === 'KAFKA') return
    await t.test('killed amid a burst: no confirmed message is lost', () =>
      survives(broker, process),
    )
  })
}

async function isThere(broker: Broker): Promise<void> {
  const publisher = await open(broker)
  await publisher.publish(messageFor(broker.good, 1))
  publisher.close()
  const [first, ...more] = await broker.read()
  assert.equal(more.length, 0)
  assert.equal(first?.body, 'payload 1 ü')
  const { 'idempotency-key': key, 'x-team': team, 'content-type': type } = first?.headers ?? {}
  assert.deepEqual([key, team, type], ['task-1', 'ö', 'text/plain'])
}

async function isRefused(broker: Broker): Promise<void> {
  const publisher = await open(broker)
  const { small } = broker
  if (small !== undefined) await publisher.publish(messageFor(small, 2))
  const refused = [...broker.missing, ...broker.missing, ...(small === undefined ? [] : [small])]
  const others = refused.map((_, i) => publisher.publish(messageFor(broker.good, 10 + i)))
  const isTold = (error: unknown): boolean =>
    error instanceof PublishError && error.outcome === 'REFUSED' && error.kind === 'BROKER'
  await Promise.all(
    refused.map((destination, i) =>
      assert.rejects(publisher.publish(messageFor(destination, 20 + i)), isTold),
    ),
  )
  await Promise.all(others)
  publisher.close()
}

async function isNotLetIn(broker: Broker): Promise<void> {
  const kindOf = async (more: Partial<PublisherOptions>): Promise<string> => {
    try {
      const publisher = await open(broker, more)
      publisher.close()
      return 'it is let in'
    } catch (error) {
      return error instanceof OpenError ? error.kind : String(error)
    }
  }
  const { credential } = broker
  // Kafka's driver still reports a wrong password as a failure to connect.
  if (credential?.type === 'basic' && broker.kind !== 'KAFKA') {
    const wrong = { ...credential, password: 'wrong' }
    assert.equal(await kindOf({ credential: wrong }), 'CONFIGURATION')
  } else if (credential?.type === 'aws') {
    const wrong = { ...credential, secretAccessKey: 'wrong' }
    assert.equal(await kindOf({ credential: wrong }), 'CONFIGURATION')
  }
  const [port = 0] = await freePorts(1)
  assert.equal(await kindOf({ endpoint: { host: 'x', port, address: '127.0.0.1' } }), 'CONNECT')
}

async function opensOrFails(broker: Broker, fault: RelayFault): Promise<void> {
  for (let step = 0; ; step += 1) {
    const relay = await startFaultyRelay({ brokerPort: broker.port, step, fault })
    const lost = Promise.withResolvers<Error>()
    const opening = open(broker, {
      endpoint: { host: 'localhost', port: relay.port, address: '127.0.0.1' },
      onLost: lost.resolve,
      ...(fault === 'SILENCE' && { openTimeoutMs: silenceMs }),
    }).catch((error: unknown) => assert.ok(error instanceof OpenError, String(error)))
    try {
      const publisher = await within(stepMsMax, `the end of opening at step ${step}`, opening)
      // Silence after the opening is left to the messages' deadlines (BROKER-6).
      if (publisher && relay.isBroken && fault !== 'SILENCE') {
        // The first message may meet the broken socket of a driver that has a pool of them.
        const publish = () => publisher.publish(messageFor(broker.good, 100 + step))
        const works = publish().catch(publish)
        const either = Promise.any([works, lost.promise])
        await within(stepMsMax, `a confirmation or a report of the loss at step ${step}`, either)
      }
      publisher?.close()
      if (publisher && !relay.isBroken) return assert.ok(step >= 2, 'no step was broken')
    } finally {
      relay.close()
    }
  }
}

async function survives(broker: Broker, process: ServerProcess): Promise<void> {
  const lost = Promise.withResolvers<Error>()
  const publisher = await open(broker, { onLost: lost.resolve })
  const outcomes = new Map<string, PublishOutcome | 'CONFIRMED'>()
  const enough = Promise.withResolvers<void>()
  // Each sender publishes until it fails, so that some messages are always unconfirmed.
  const senders = Array.from({ length: sendersCount }, async () => {
    for (;;) {
      const id = 1_000 + outcomes.size
      outcomes.set(`task-${id}`, 'UNKNOWN')
      if (outcomes.size === killedAfter) enough.resolve()
      try {
        await publisher.publish(messageFor(broker.good, id))
        outcomes.set(`task-${id}`, 'CONFIRMED')
      } catch (error) {
        if (error instanceof PublishError) outcomes.set(`task-${id}`, error.outcome)
        return
      }
    }
  })
  await enough.promise
  await process.end('SIGKILL')
  await Promise.all(senders)
  await lost.promise
  publisher.close()
  const told = [...outcomes.values()]
  assert.ok(told.includes('UNKNOWN'), 'nothing was under way')
  assert.ok(told.filter((outcome) => outcome === 'CONFIRMED').length > killedAfter / 2)
  await process.start()
  const there = new Set((await broker.read()).map(({ headers }) => headers['idempotency-key']))
  for (const [id, outcome] of outcomes) {
    if (outcome === 'CONFIRMED')
      assert.ok(there.has(id), `${id} was confirmed and is lost (BROKER-1)`)
    else if (outcome !== 'UNKNOWN')
      assert.ok(!there.has(id), `${id} is there, told ${outcome} (BROKER-2)`)
  }
  const next = await open(broker)
  await next.publish(messageFor(broker.good, 9_999))
  next.close()
}
