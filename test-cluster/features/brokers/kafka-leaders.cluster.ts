// Tests the Kafka driver against three brokers. A failure means that trouble with one broker holds
// up the messages for the others, or that a change of leader stores a message twice.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { type Kafka, replaceAdvertisedPort, startKafka } from '#test-cluster/rig/servers/kafka'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { type BrokerRelay, startRelay, type Step } from './broker-relay.ts'
import { patientDeliveryTo } from './delivery.ts'
import { assertVerdict, type Verdict } from './verdicts.ts'

/** A stall of the machine must not move any leader. */
const settings = ['broker.session.timeout.ms=300000', 'replica.lag.time.max.ms=300000']
/** Among two partitions, these keys go to the first and to the second. */
const [firstKey, secondKey] = ['foobar', 'abc']
const payload = 'a payload that the relay recognizes'

test('three Kafka brokers', withColdCache, async (t) => {
  const kafka = await serverFor(t, () => startKafka({ brokerCount: 3, settings }))
  if (kafka === undefined) return
  await kafka.createTopic('split', { replicas: [[0], [1]] })
  await kafka.createTopic('other', { replicas: [[2]] })
  await kafka.createTopic('replicated', { replicas: [[0, 1, 2]] })
  await t.test('a silent broker delays no other partition or topic', (t) => silenceOne(t, kafka))
  await t.test('the messages for an unreachable broker are never sent', (t) => refuseOne(t, kafka))
  await t.test('a new leader recognizes an unconfirmed batch', (t) => stopLeader(t, kafka))
  await t.test('a partition without a leader holds up no other', (t) => missLeader(t, kafka))
})

/** Puts a relay in front of each broker, and returns that of broker 0. */
async function connect(t: TestContext, { brokers }: Kafka) {
  const relays = new Map<number, BrokerRelay>()
  const rewriteAnswer = (chunk: Buffer): void => {
    for (const [port, relay] of relays) replaceAdvertisedPort(chunk, port, relay.port)
  }
  for (const { server } of brokers) {
    relays.set(server.port, await startRelay(t, { port: server.port, rewriteAnswer }))
  }
  const ports = [...relays.values()].map(({ port }) => port)
  const delivery = patientDeliveryTo(t, { kind: 'KAFKA', ports, isInProcess: true })
  const send = async (topic: string, key: string, ...allowed: Verdict[]): Promise<string> => {
    const destination = { type: 'KAFKA', topic, key } as const
    const report = await delivery.send({ taskId: key, destination, body: Buffer.from(payload) })
    assertVerdict(report, ...allowed)
    return report.error
  }
  return { send, relay: [...relays.values()][0] ?? assert.fail() }
}

async function silenceOne(t: TestContext, kafka: Kafka): Promise<void> {
  const { send, relay } = await connect(t, kafka)
  await send('split', firstKey, 'confirmed')
  const held: Step[] = []
  relay.onStep = (step) => held.push(step)
  const delayed = send('split', firstKey, 'confirmed')
  await eventually(
    'the message is sent',
    async () => held.some(({ chunk }) => chunk.includes(payload)) || 'not yet',
  )
  await send('split', secondKey, 'confirmed')
  // The leader of this topic is not known yet, and the silent broker is the one to be asked first.
  await send('other', firstKey, 'confirmed')
  relay.onStep = undefined
  for (const step of held) step.forward()
  await delayed
}

async function refuseOne(t: TestContext, kafka: Kafka): Promise<void> {
  const { send, relay } = await connect(t, kafka)
  relay.close()
  await send('split', secondKey, 'confirmed')
  assert.match(await send('split', firstKey, 'unreachable'), /refused the connection/)
  await relay.listen()
  await send('split', firstKey, 'confirmed')
}

async function stopLeader(t: TestContext, kafka: Kafka): Promise<void> {
  const { send, relay } = await connect(t, kafka)
  await send('replicated', 'a', 'confirmed')
  const held: Step[] = []
  // The driver waits for the new connections of its retries, however long the broker takes to stop.
  relay.onStep = (step) => (step.isAnswer ? held.push(step) : step.forward())
  const unconfirmed = send('replicated', 'b', 'confirmed')
  const showsBoth = async () => (await kafka.read('replicated')).length === 2 || 'not yet'
  await eventually('it is stored', showsBoth)
  relay.onStep = (step) => step.cut('SILENCE')
  for (const step of held) step.cut('SILENCE')
  await kafka.server.end('SIGTERM')
  // A new leader shows its last record only once the other replica has fetched from it.
  await eventually('the new leader has it', showsBoth)
  relay.close()
  await unconfirmed
  await send('replicated', 'c', 'confirmed')
  const keys = (await kafka.read('replicated')).map(({ key }) => key)
  assert.deepEqual(keys, ['a', 'b', 'c'])
}

async function missLeader(t: TestContext, kafka: Kafka): Promise<void> {
  await kafka.server.end('SIGTERM')
  const { send } = await connect(t, kafka)
  await eventually('the error names the cause', async () => {
    const error = await send('split', firstKey, 'unreachable')
    return error.endsWith('partition 0 of topic split has no leader') || error
  })
  await send('split', secondKey, 'confirmed')
}
