// Tests the Kafka driver against one real broker. A failure means that a message is lost, stored
// twice or reported wrongly, or that a key goes to another partition than with other clients.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { Connection, protocolErrors } from '@platformatic/kafka'
import { alterUserScramCredentialsV0 } from '@platformatic/kafka/apis'
import type { MessageDestination } from '#engine/delivery/attempt'
import { loadDriver } from '#engine/delivery/brokers/drivers'
import { freePorts } from '#engine/kernel/free-ports'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import {
  createKafkaToken,
  type Kafka,
  kafkaUser,
  replaceAdvertisedPort,
  startKafka,
  type TopicOptions,
} from '#test-cluster/rig/servers/kafka'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { startRelay, type Step } from './broker-relay.ts'
import { type Broker, narrowBytesMax } from './brokers.ts'
import { attemptTimeoutMs, patientDeliveryTo, testConnection } from './delivery.ts'
import { runFailureSuite } from './failure-suite.ts'
import { assertVerdict, type Verdict } from './verdicts.ts'

const credential = { type: 'basic', ...kafkaUser } as const
const settings = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  `super.users=User:ANONYMOUS;User:${kafkaUser.username}`,
  'listener.name.login.scram-sha-512.connections.max.reauth.ms=3000',
]
const to = (topic: string, key = ''): MessageDestination => ({ type: 'KAFKA', topic, key })

const cases: Readonly<Record<string, (t: TestContext, kafka: Kafka) => Promise<void>>> = {
  'a key lands where the client for Java puts it': partitionLikeJava,
  'one request serves all partitions, and each has its own answer': shareRequest,
  'batches are as long as a topic takes them': splitBatches,
  'a repeated batch is stored once (BROKER-9)': repeatBatch,
  'so is one that waits out an outage, and goes on with the next publisher': outlastOutage,
  'a duplicate is a success only if the batch was sent before': acceptDuplicate,
  'a late request does not follow newer messages (BROKER-14)': fenceLateRequest,
  'a quota delays or postpones messages, and costs no attempt': obeyQuota,
  'a silent connection is replaced within the attempt': replaceSilentConnection,
  'the batch after an unconfirmed one is not taken for its duplicate (BROKER-9)': abandonBatch,
  'a refusal does not disprove an earlier unknown outcome (BROKER-2)': keepDoubt,
  'a message is not sent after its attempt has ended (BROKER-10)': giveUpMessages,
  'few messages wait for a silent broker, and the others lose no attempt': crowdSilentBroker,
  'a partition that lacks replicas has not got the message': lackReplicas,
  'the connection test needs a login that may write': testLogins,
  'the connection test needs an advertised address that works': testAdvertisedAddress,
  'an advertised broker at a forbidden address gets no byte (EGRESS-2)': forbidAdvertisedAddress,
}

test('Kafka', withColdCache, async (t) => {
  const kafka = await serverFor(t, () => startKafka({ settings }))
  if (kafka === undefined) return
  for (const [name, run] of Object.entries(cases)) await t.test(name, (each) => run(each, kafka))
  await kafka.createTopic('orders', { partitions: 3 })
  await kafka.createTopic('narrow', { settings: { 'max.message.bytes': `${narrowBytesMax}` } })
  await runFailureSuite(t, describeBroker(kafka))
})

function describeBroker({ server, loginPort, read, stop }: Kafka): Broker {
  const expire = async (): Promise<void> => {
    const connection = new Connection('tests', { connectTimeout: 60_000 })
    await connection.connect('127.0.0.1', server.port)
    const scramSha512 = { name: kafkaUser.username, mechanism: 2 } as const
    await alterUserScramCredentialsV0.api.async(connection, [scramSha512], [])
    await connection.close()
  }
  return {
    kind: 'KAFKA',
    port: loginPort,
    process: server,
    credential,
    expiring: { credential, options: { mechanism: 'SCRAM-SHA-512' }, expire },
    good: to('orders'),
    missing: [to('nowhere')],
    narrow: to('narrow'),
    rewriteAnswer: (chunk, relayPort) => replaceAdvertisedPort(chunk, loginPort, relayPort),
    read: () => read('orders'),
    stop,
  }
}

let topicCount = 0
const payload = 'a payload that the relay recognizes'

/** Creates a topic, and an executor that reaches it through a relay. */
async function connect(t: TestContext, kafka: Kafka, options?: TopicOptions, isInProcess = true) {
  const topic = `topic-${++topicCount}`
  await kafka.createTopic(topic, options)
  const relay = await startRelay(t, describeBroker(kafka))
  // On the test's own thread, the messages of one turn are sure to reach the driver together.
  const connection = { kind: 'KAFKA', credential, ports: [relay.port], isInProcess } as const
  const delivery = patientDeliveryTo(t, connection)
  return {
    relay,
    delivery,
    advance: delivery.advance,
    read: () => kafka.read(topic),
    readKeys: async () => (await kafka.read(topic)).map(({ key }) => key),
    /** Returns the receipt of a confirmed message. */
    send: async (key: string, allowed: Verdict[] = ['confirmed'], body = Buffer.from(payload)) => {
      const report = await delivery.send({ taskId: key, destination: to(topic, key), body })
      if (assertVerdict(report, ...allowed) !== 'confirmed') return undefined
      const text = Buffer.from(report.response).toString()
      return JSON.parse(text) as { readonly partition: number; readonly offset: string }
    },
    /** Cuts the next confirmations off, or gives the first partition of each an error code. */
    spoilConfirmations: (faults: string[]): void => {
      relay.onStep = ({ chunk, isAnswer, cut, forward }) => {
        const isConfirmation = isAnswer && chunk.includes(topic) && !chunk.includes('127.0.0.1')
        const fault = isConfirmation ? faults.shift() : undefined
        if (fault === 'RESET') return cut(fault)
        // The topic's name is followed by the number of its partitions, an index and the code.
        const position = chunk.indexOf(topic) + topic.length + 1 + 4
        if (fault) chunk.writeInt16BE(protocolErrors[fault]?.code ?? assert.fail(fault), position)
        forward()
      }
    },
  }
}

const countTo = (length: number): string[] => Array.from({ length }, (_, i) => `${i}`)

/** These keys and their murmur2 come from the tests of Kafka's client for Java. */
const hashes: Readonly<Record<string, number>> = {
  '21': -973_932_308,
  foobar: -790_332_482,
  'a-little-bit-long-string': -985_981_536,
  'a-little-bit-longer-string': -1_486_304_829,
  lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8: -58_897_971,
  abc: 479_470_107,
}

async function partitionLikeJava(t: TestContext, kafka: Kafka): Promise<void> {
  const { read, send } = await connect(t, kafka, { partitions: 7 })
  await Promise.all(Object.keys(hashes).map((key) => send(key)))
  const found = (await read()).map(({ key, partition }) => [key, partition])
  const expected = Object.entries(hashes).map(([key, hash]) => [key, (hash & 0x7fff_ffff) % 7])
  assert.deepEqual(Object.fromEntries(found), Object.fromEntries(expected))
}

async function shareRequest(t: TestContext, kafka: Kafka): Promise<void> {
  const { read, send, spoilConfirmations } = await connect(t, kafka, { partitions: 5 })
  // A second request would get the second error.
  spoilConfirmations(['INVALID_TIMESTAMP', 'INVALID_TIMESTAMP'])
  const receipts = await Promise.all(countTo(50).map((key) => send(key, ['confirmed', 'refused'])))
  const refused = new Set<number>()
  for (const { key, partition, offset } of await read()) {
    const receipt = receipts[Number(key)]
    if (receipt === undefined) refused.add(partition)
    else assert.deepEqual([receipt.partition, receipt.offset], [partition, `${offset}`])
  }
  assert.equal(refused.size, 1)
}

async function splitBatches(t: TestContext, kafka: Kafka): Promise<void> {
  const options = { settings: { 'max.message.bytes': '100000' } }
  const { readKeys, send } = await connect(t, kafka, options)
  const keys = countTo(100)
  await Promise.all(keys.map((key) => send(key, ['confirmed'], Buffer.alloc(15_000, 'a'))))
  assert.deepEqual(await readKeys(), keys)
}

async function repeatBatch(t: TestContext, kafka: Kafka): Promise<void> {
  const { readKeys, send, spoilConfirmations } = await connect(t, kafka)
  await send('a')
  spoilConfirmations(['RESET', 'NOT_LEADER_OR_FOLLOWER'])
  assert.equal((await send('b'))?.offset, '1')
  await send('c')
  assert.deepEqual(await readKeys(), ['a', 'b', 'c'])
}

async function outlastOutage(t: TestContext, kafka: Kafka): Promise<void> {
  const { relay, readKeys, send } = await connect(t, kafka)
  await send('a')
  let cutCount = 0
  relay.onStep = ({ chunk, forward }) => {
    forward()
    if (chunk.includes(payload)) relay.onStep = (step) => ++cutCount && step.cut('RESET')
  }
  const outage = eventually('many tries have failed', async () => cutCount > 11 || `${cutCount}`)
  const unconfirmed = send('b')
  await Promise.race([outage, unconfirmed])
  relay.onStep = undefined
  await Promise.all([send('c'), unconfirmed])
  assert.deepEqual(await readKeys(), ['a', 'b', 'c'])
}

async function acceptDuplicate(t: TestContext, kafka: Kafka): Promise<void> {
  const { readKeys, send, spoilConfirmations } = await connect(t, kafka)
  spoilConfirmations(['RESET', 'DUPLICATE_SEQUENCE_NUMBER', 'DUPLICATE_SEQUENCE_NUMBER'])
  assert.equal((await send('a'))?.offset, undefined)
  await send('b', ['brokerError'])
  assert.deepEqual(await readKeys(), ['a', 'b'])
}

async function fenceLateRequest(t: TestContext, kafka: Kafka): Promise<void> {
  const { relay, advance, readKeys, send } = await connect(t, kafka, {}, false)
  const held = Promise.withResolvers<Step>()
  relay.onStep = (step) => (step.chunk.includes(payload) ? held.resolve(step) : step.forward())
  const first = send('opened', ['unanswered'])
  const late = await held.promise
  late.cut('SILENCE')
  relay.onStep = undefined
  advance(attemptTimeoutMs)
  await first
  await send('opened')
  await send('closed')
  late.forward()
  await late.waitForAnswer()
  assert.deepEqual(await readKeys(), ['opened', 'closed'])
}

async function obeyQuota(t: TestContext, kafka: Kafka): Promise<void> {
  const { relay, delivery, readKeys, send } = await connect(t, kafka)
  /** Sends one message whose answer asks for a pause, and another while that is unanswered. */
  const throttle = async (throttleMs: number, verdict: Verdict): Promise<number> => {
    const held = Promise.withResolvers<Step>()
    relay.onStep = (step) =>
      step.isAnswer && !step.chunk.includes('127.0.0.1') ? held.resolve(step) : step.forward()
    const first = send('first')
    const { chunk, forward } = await held.promise
    relay.onStep = undefined
    const second = send('second', [verdict])
    // The time is the last field of the answer, before an empty list of tags.
    chunk.writeInt32BE(throttleMs, chunk.length - 5)
    const answeredAtMs = performance.now()
    forward()
    await Promise.all([first, second])
    return performance.now() - answeredAtMs
  }
  await send('warm')
  assert.ok((await throttle(300, 'confirmed')) > 250)
  await throttle(10 * attemptTimeoutMs, 'postponed')
  await send('third', ['postponed'])
  assertVerdict(await delivery.send({ taskId: 'a', destination: to('nowhere') }), 'refused')
  assert.deepEqual(await readKeys(), ['warm', 'first', 'second', 'first'])
}

async function replaceSilentConnection(t: TestContext, kafka: Kafka): Promise<void> {
  const { relay, send } = await connect(t, kafka)
  // Timers run at their usual pace, but can jump.
  const { timers } = t.mock
  timers.enable({ apis: ['setTimeout'] })
  const ticker = setInterval(() => timers.tick(10), 10)
  t.after(() => clearInterval(ticker))
  let requestCount = 0
  relay.onStep = ({ chunk, cut, forward }) => {
    if (!chunk.includes(payload)) return forward()
    // The first request is lost, and the second is only slow.
    if (++requestCount === 1) cut('SILENCE')
    else forward()
    timers.tick(11_000)
  }
  assert.equal((await send('a'))?.offset, '0')
  assert.equal(requestCount, 2)
}

async function abandonBatch(t: TestContext, kafka: Kafka): Promise<void> {
  const { readKeys, send, spoilConfirmations } = await connect(t, kafka)
  await send('a')
  spoilConfirmations(['UNKNOWN_SERVER_ERROR'])
  await send('b', ['brokerError'])
  await send('c')
  assert.deepEqual(await readKeys(), ['a', 'b', 'c'])
}

async function keepDoubt(t: TestContext, kafka: Kafka): Promise<void> {
  const { readKeys, send, spoilConfirmations } = await connect(t, kafka)
  await send('a')
  spoilConfirmations(['RESET', 'UNKNOWN_PRODUCER_ID'])
  await send('b', ['brokenOff'])
  spoilConfirmations(['NOT_LEADER_OR_FOLLOWER', 'TOPIC_AUTHORIZATION_FAILED'])
  await send('c', ['brokerError'])
  assert.deepEqual(await readKeys(), ['a', 'b', 'c'])
}

async function giveUpMessages(t: TestContext, kafka: Kafka): Promise<void> {
  const { relay, advance, readKeys, send } = await connect(t, kafka)
  const held: Step[] = []
  const sent = Promise.withResolvers<void>()
  relay.onStep = (step) => {
    if (!step.chunk.includes(payload)) return step.forward()
    held.push(step)
    sent.resolve()
  }
  const first = send('sent once', ['unanswered'])
  await Promise.race([sent.promise, first])
  const second = send('never sent', ['unreachable'])
  advance(attemptTimeoutMs - 1)
  const patient = send('patient')
  advance(1)
  await Promise.all([first, second])
  relay.onStep = undefined
  for (const step of held) step.cut('RESET')
  await patient
  assert.deepEqual(await readKeys(), ['patient'])
}

async function crowdSilentBroker(t: TestContext, kafka: Kafka): Promise<void> {
  const { relay, readKeys, send } = await connect(t, kafka)
  const held = Promise.withResolvers<Step>()
  relay.onStep = (step) => (step.chunk.includes(payload) ? held.resolve(step) : step.forward())
  const first = send('first')
  const step = await held.promise
  relay.onStep = undefined
  const waiting = countTo(100).map((key) => send(key))
  await send('queued before the broker counts as slow', ['postponed'])
  await send('offered after that', ['postponed'])
  step.forward()
  await Promise.all([first, ...waiting])
  await send('last')
  assert.deepEqual(await readKeys(), ['first', ...countTo(100), 'last'])
}

async function lackReplicas(t: TestContext, kafka: Kafka): Promise<void> {
  const { send, spoilConfirmations } = await connect(t, kafka)
  spoilConfirmations(countTo(10).map(() => 'NOT_ENOUGH_REPLICAS'))
  await send('a', ['unreachable'])
}

async function testLogins(_t: TestContext, { loginPort, server }: Kafka): Promise<void> {
  const login = { kind: 'KAFKA', ports: [loginPort] } as const
  const options = { mechanism: 'SCRAM-SHA-256' }
  const withToken = (validMs: number, user?: string): Promise<void> => {
    const token = createKafkaToken(Date.now() + validMs, user)
    return testConnection({ ...login, credential: { type: 'bearer', token } })
  }
  const isDenied = (opening: Promise<void>, message: RegExp): Promise<void> =>
    assert.rejects(opening, { kind: 'CONFIGURATION', message })
  await testConnection({ ...login, credential, options })
  await withToken(3_600_000)
  const wrong = { ...credential, password: 'wrong' }
  await isDenied(testConnection({ ...login, credential: wrong, options }), /denied access/)
  await isDenied(withToken(-3_600_000), /denied access \(invalid_token/)
  await isDenied(withToken(3_600_000, 'reader'), /denied access \(CLUSTER_AUTHORIZATION_FAILED/)
  await isDenied(testConnection({ ...login, ports: [server.port], credential }), /SASL/)
  await assert.rejects(testConnection(login), /may require a credential/)
}

async function testAdvertisedAddress(t: TestContext, { server: { port } }: Kafka): Promise<void> {
  const [closedPort = 0] = await freePorts(1)
  const rewriteAnswer = (chunk: Buffer): Buffer => replaceAdvertisedPort(chunk, port, closedPort)
  const relay = await startRelay(t, { port, rewriteAnswer })
  const message = new RegExp(`:${closedPort} refused the connection .*advertised.listeners`)
  const testing = testConnection({ kind: 'KAFKA', ports: [relay.port] })
  await assert.rejects(testing, { kind: 'CONNECT', message })
}

async function forbidAdvertisedAddress(t: TestContext, { loginPort: port }: Kafka): Promise<void> {
  const advertised = await startRelay(t, { port })
  advertised.onStep = () => assert.fail('the forbidden broker was sent a request')
  const rewriteAnswer = (chunk: Buffer): Buffer =>
    replaceAdvertisedPort(chunk, port, advertised.port)
  const configured = await startRelay(t, { port, rewriteAnswer })
  let checkCount = 0
  const opening = (await loadDriver('KAFKA')).open({
    endpoint: { host: 'localhost', port: configured.port, address: '127.0.0.1' },
    tls: false,
    credential,
    options: {},
    openTimeoutMs: 60_000,
    // Both relays have the same IP address, so only the first connection is allowed.
    isRefused: () => ++checkCount > 1,
    onLost: () => {},
    onLeaving: () => {},
    onBlocked: () => {},
  })
  await assert.rejects(opening, { kind: 'BLOCKED' })
}
