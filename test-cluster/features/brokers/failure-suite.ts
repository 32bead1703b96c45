// The suite of failures that every broker's test file runs, on the real executor and driver. A
// failure means that a cause gets another error or retry than with the other brokers (verdicts.ts),
// that a confirmed message is missing, or that one reported as not sent has arrived.
//
// The executor's clock moves only when a case moves it, so a slow machine causes no timeout.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { systemClock } from '#base/clock'
import { publishQueueLimits } from '#engine/delivery/brokers/publish-queue'
import { OpenError } from '#engine/delivery/brokers/publisher'
import { eventually, within } from '#test-cluster/rig/cluster-fixture'
import { type BrokerRelay, type RelayFault, startRelay, type Step } from './broker-relay.ts'
import type { Broker } from './brokers.ts'
import {
  attemptTimeoutMs,
  type PatientConnection,
  patientDeliveryTo,
  testConnection,
  type TestMessage,
} from './delivery.ts'
import { assertVerdict, type Verdict } from './verdicts.ts'

interface Scene {
  readonly t: TestContext
  readonly broker: Broker
  /** The verdict on every message that the suite has sent to the broker's good destination. */
  readonly ledger: Map<string, Verdict>
}

interface Case {
  readonly name: string
  readonly run: (scene: Scene) => Promise<void>
  /** The case is left out for a broker that lacks this. */
  readonly needs?: keyof Broker
}

const faults = ['CLOSE', 'RESET', 'SILENCE'] as const
const cases: readonly Case[] = [
  { name: 'a confirmed message is stored with its headers', run: storeMessage },
  { name: 'a missing or full destination fails alone', run: sendToMissing },
  { name: 'an oversized message fails alone, for good', run: sendOversized, needs: 'narrow' },
  { name: 'a wrong credential is named as the cause', run: useWrongCredential },
  { name: 'so is one that expires while in use', run: expireCredential, needs: 'expiring' },
  { name: 'a refused connection is never sent, also after a success', run: refuseConnections },
  { name: 'the next address takes over from a dead one', run: loseFirstAddress },
  { name: 'a changed address is followed while the old one answers', run: changeAddress },
  { name: 'CLOSE at each step before the message', run: (s) => breakOpening(s, 'CLOSE') },
  { name: 'RESET at each step before the message', run: (s) => breakOpening(s, 'RESET') },
  { name: 'SILENCE at each step of opening (BROKER-11)', run: silenceOpening },
  ...faults.flatMap((fault) =>
    (['message', 'confirmation'] as const).map((lost) => ({
      name: `${fault} in place of the ${lost}`,
      run: (scene: Scene) => breakPublishing(scene, fault, lost),
    })),
  ),
  { name: 'a silent broker delays no other connection', run: silenceOneOfTwo },
  { name: 'a confirmation that came while the process stood still counts', run: stallProcess },
  { name: 'killed amid a burst, and restarted', run: killAmidBurst, needs: 'process' },
  { name: 'the broker has what all these reports say (BROKER-1, BROKER-2)', run: checkLedger },
]

/** Runs the suite as subtests of `parent`. It may restart the broker. */
export async function runFailureSuite(parent: TestContext, broker: Broker): Promise<void> {
  const ledger = new Map<string, Verdict>()
  for (const { name, run, needs } of cases) {
    if (needs !== undefined && broker[needs] === undefined) continue
    await parent.test(name, (t) => run({ t, broker, ledger }))
  }
}

/** The relay recognizes a message by this text. */
const payload = 'the payload of the suite'
let messageCount = 0

/** Creates an executor whose only address is a new relay to the broker. */
async function connect({ t, broker, ledger }: Scene, more: Partial<PatientConnection> = {}) {
  const relay = await startRelay(t, broker)
  const ports = [relay.port]
  const { kind, credential } = broker
  const delivery = patientDeliveryTo(t, { kind, credential, ports, ...more })
  /** Sends a new message, and asserts that it gets one of the allowed verdicts. */
  const send = async (allowed: Verdict | Verdict[], message: Partial<TestMessage> = {}) => {
    const taskId = `suite-${++messageCount}`
    const usual = { taskId, destination: broker.good, body: Buffer.from(payload) }
    const report = await delivery.send({ ...usual, ...message })
    const verdict = assertVerdict(report, ...[allowed].flat())
    if (message.destination === undefined) ledger.set(taskId, verdict)
    return verdict
  }
  return { relay, ports, send, advance: delivery.advance }
}

/** Lets the seconds pass quickly for which the Kafka driver repeats an unconfirmed message. */
function shortenRepeats({ t, broker }: Scene): Partial<PatientConnection> {
  if (broker.kind !== 'KAFKA') return {}
  t.mock.method(systemClock, 'monotonicMs', () => 20 * performance.now())
  return { isInProcess: true }
}

/**
 * Passes everything on up to the next message or its confirmation, and gives that step and all
 * later ones to `handle`. Resolves after the first of them.
 */
function interceptFrom(
  relay: BrokerRelay,
  first: 'message' | 'confirmation',
  handle: (step: Step) => void,
): Promise<void> {
  let isSent = false
  return new Promise((resolve) => {
    relay.onStep = (step) => {
      isSent ||= step.chunk.includes(payload)
      if (!isSent || (first === 'confirmation' && !step.isAnswer)) return step.forward()
      relay.onStep = handle
      handle(step)
      resolve()
    }
  })
}

/**
 * Breaks one connection at the step with this number, unless a message comes first. A request is
 * dropped, and an answer is still passed on. Returns a function that gives the broken step.
 */
function breakAtStep(relay: BrokerRelay, number: number, fault: RelayFault) {
  let count = 0
  let broken: Step | undefined
  relay.onStep = (step) => {
    if (step.chunk.includes(payload)) relay.onStep = undefined
    else if (count++ === number) broken = step
    if (step !== broken || step.isAnswer) step.forward()
    if (step === broken) step.cut(fault)
  }
  return (): Step | undefined => broken
}

// ------------------------------------------------------------------------------------ the messages

async function storeMessage(scene: Scene): Promise<void> {
  const { broker } = scene
  await testConnection({ ...broker, ports: [broker.port] })
  const { send } = await connect(scene)
  const content = { body: Buffer.from('größe'), contentType: 'text/plain' }
  await send('confirmed', { ...content, headers: { 'x-team': 'ö' } })
  const found = (await broker.read())
    .filter(({ headers }) => scene.ledger.has(headers['idempotency-key'] ?? ''))
    .map(({ body, headers }) => [body, headers['x-team'], headers['content-type']])
  assert.deepEqual(found, [['größe', 'ö', 'text/plain']])
}

async function sendToMissing(scene: Scene): Promise<void> {
  const { missing, small } = scene.broker
  const { send } = await connect(scene)
  if (small !== undefined) await send('confirmed', { destination: small })
  const refused = [...missing, ...missing, ...(small === undefined ? [] : [small])]
  await Promise.all(
    refused.flatMap((destination) => [send('confirmed'), send('refused', { destination })]),
  )
}

async function sendOversized(scene: Scene): Promise<void> {
  const destination = scene.broker.narrow ?? assert.fail()
  const { send } = await connect(scene)
  await Promise.all([
    send('oversized', { destination, body: Buffer.alloc(3_000, 'a') }),
    send('confirmed', { destination }),
    send('confirmed', { destination }),
  ])
}

async function checkLedger({ broker, ledger }: Scene): Promise<void> {
  const stored = Map.groupBy(await broker.read(), ({ headers }) => headers['idempotency-key'])
  for (const [taskId, verdict] of ledger) {
    const count = stored.get(taskId)?.length ?? 0
    const what = `${taskId} was ${verdict}, and is stored ${count} times`
    if (verdict === 'brokenOff' || verdict === 'unanswered') assert.ok(count <= 1, what)
    else assert.equal(count, verdict === 'confirmed' ? 1 : 0, what)
  }
}

// --------------------------------------------------------------------------------- the credentials

async function useWrongCredential(scene: Scene): Promise<void> {
  const { kind, port, credential: right = assert.fail() } = scene.broker
  const credential = { ...right, [right.type === 'aws' ? 'secretAccessKey' : 'password']: 'wrong' }
  const { send } = await connect(scene, { credential })
  await send('denied')
  await assert.rejects(testConnection({ kind, ports: [port], credential }), /denied access/)
}

async function expireCredential(scene: Scene): Promise<void> {
  const { expire, ...login } = scene.broker.expiring ?? assert.fail()
  const { send } = await connect(scene, login)
  await eventually('the broker takes a message', async () => {
    // Kafka's short session can end before the first message, if this process pauses.
    const verdict = await send(['confirmed', ...afterLoss])
    return verdict === 'confirmed' || verdict
  })
  await expire()
  await eventually('the broker denies access', async () => {
    // A broker may notice late, and then close the connection under a message.
    const verdict = await send(['denied', 'confirmed', 'brokenOff', 'unreachable'])
    return verdict === 'denied' || verdict
  })
}

// ------------------------------------------------------------------------------------- the network

/** The driver may write one message before it notices that its connection is gone. */
const afterLoss: Verdict[] = ['unreachable', 'brokenOff']

async function refuseConnections(scene: Scene): Promise<void> {
  const { relay, send } = await connect(scene)
  relay.close()
  await send('unreachable')
  await relay.listen()
  await send('confirmed')
  relay.close()
  await send(afterLoss)
  await send('unreachable')
  await relay.listen()
  await send('confirmed')
}

async function loseFirstAddress(scene: Scene): Promise<void> {
  const { relay, ports, send } = await connect(scene)
  ports.push(scene.broker.port)
  await send('confirmed')
  relay.close()
  await send([...afterLoss, 'confirmed'])
  await send('confirmed')
}

async function changeAddress(scene: Scene): Promise<void> {
  const { ports, send, advance } = await connect(scene)
  await send('confirmed')
  // While the name has no address at all, the connection stays in use.
  ports.pop()
  advance(publishQueueLimits.resolveMs)
  await send('confirmed')
  await send('confirmed')
  const next = await startRelay(scene.t, scene.broker)
  let isUsed = false
  void interceptFrom(next, 'message', (step) => step.forward()).then(() => (isUsed = true))
  ports.push(next.port)
  advance(publishQueueLimits.resolveMs)
  await send('confirmed')
  await send('confirmed')
  assert.ok(isUsed, 'the messages still go to the old address')
}

async function breakOpening(scene: Scene, fault: RelayFault): Promise<void> {
  for (let number = 0; ; number += 1) {
    const { relay, send } = await connect(scene)
    const findBroken = breakAtStep(relay, number, fault)
    const verdict = await send([...afterLoss, 'confirmed'])
    if (findBroken() === undefined) return assert.ok(verdict === 'confirmed' && number >= 2)
    // After the last answer, the driver may have written the message. At the start it cannot have.
    if (number === 0) assert.notEqual(verdict, 'brokenOff')
    await send('confirmed')
  }
}

async function silenceOpening({ t, broker }: Scene): Promise<void> {
  const counting = await startRelay(t, broker)
  const steps: Step[] = []
  counting.onStep = (step) => steps.push(step) && step.forward()
  await testConnection({ ...broker, ports: [counting.port] })
  const openings = [undefined, ...steps.keys()].map(async (number) => {
    const relay = await startRelay(t, broker)
    // One relay drops even the greeting of a server that speaks first.
    if (number === undefined) relay.onStep = (step) => step.cut('SILENCE')
    else breakAtStep(relay, number, 'SILENCE')
    await testConnection({ ...broker, ports: [relay.port] }, 1_000).catch((error: unknown) =>
      assert.ok(error instanceof OpenError && error.kind === 'CONNECT', String(error)),
    )
    return relay
  })
  // The libraries' heartbeats take longer. They would mask a missing timeout in our code.
  for (const relay of await within(18_000, 'the end of every opening', Promise.all(openings))) {
    await eventually(
      'no socket is left',
      async () => (await relay.countClients()) === 0 || 'one is',
    )
  }
}

async function breakPublishing(
  scene: Scene,
  fault: RelayFault,
  lost: 'message' | 'confirmation',
): Promise<void> {
  const { relay, send, advance } = await connect(scene, shortenRepeats(scene))
  await send('confirmed')
  const breaking = interceptFrom(relay, lost, (step) => step.cut(fault))
  if (fault === 'SILENCE') void breaking.then(() => advance(attemptTimeoutMs))
  await send(fault === 'SILENCE' ? 'unanswered' : 'brokenOff')
  relay.onStep = undefined
  await send('confirmed')
}

async function silenceOneOfTwo(scene: Scene): Promise<void> {
  const { relay, ports, send, advance } = await connect(scene)
  const silence = interceptFrom(relay, 'message', (step) => step.cut('SILENCE'))
  const silent = send('unanswered')
  await Promise.race([silence, silent])
  // Another namespace has a connection of its own, in the same executor and driver's thread.
  ports[0] = scene.broker.port
  await send('confirmed', { namespace: 'other' })
  advance(attemptTimeoutMs)
  await silent
}

// ----------------------------------------------------------------------------------- the processes

async function stallProcess(scene: Scene): Promise<void> {
  // Timers run at their usual pace, but can jump.
  const { timers } = scene.t.mock
  timers.enable({ apis: ['setTimeout'] })
  const ticker = setInterval(() => timers.tick(10), 10)
  scene.t.after(() => clearInterval(ticker))
  const { relay, send, advance } = await connect(scene, { isInProcess: true })
  await send('confirmed')
  const stall = interceptFrom(relay, 'confirmation', (step) => {
    relay.onStep = undefined
    step.forward()
    // All timers run before the driver's socket is read, as they do after a real stall.
    setImmediate(() => {
      advance(2 * attemptTimeoutMs)
      timers.tick(2 * attemptTimeoutMs)
    })
  })
  await Promise.all([send('confirmed'), stall])
}

async function killAmidBurst(scene: Scene): Promise<void> {
  const { port, process = assert.fail() } = scene.broker
  const { send } = await connect(scene, { ports: [port], ...shortenRepeats(scene) })
  let confirmedCount = 0
  let killing: Promise<void> | undefined
  // Each sender publishes until it fails, so that some messages are always unconfirmed.
  const senders = Array.from({ length: 50 }, async () => {
    while ((await send([...afterLoss, 'confirmed'])) === 'confirmed') {
      if (++confirmedCount === 250) killing = process.end('SIGKILL')
    }
  })
  await Promise.all(senders)
  await (killing ?? assert.fail('the burst ended before the kill'))
  await send('unreachable')
  await process.start()
  await eventually('the same executor publishes again', async () => {
    // A broker may listen before it has loaded its data.
    const verdict = await send(['confirmed', 'unreachable', 'refused'])
    return verdict === 'confirmed' || verdict
  })
}
