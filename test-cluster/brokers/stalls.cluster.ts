// Tests the broker drivers in a process that stalls. A failure means that a node that stalled
// publishes a message again, although the broker's confirmation was waiting in its socket. Or it
// waits forever for a broker that hangs.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { after, mock, test, type TestContext } from 'node:test'
import { systemClock } from '#base/clock'
import { replaceAdvertisedPort } from '../servers/kafka.ts'
import { withColdCache } from '../servers/tool-cache.ts'
import {
  type Broker,
  brokerFor,
  startKafkaBroker,
  startNatsBroker,
  startRedisBroker,
  startSqsBroker,
} from './brokers.ts'
import { deliveryTo, formatOutcome } from './delivery.ts'

// Timers run at their usual pace, but can jump. All tests share them, because a library may clear
// a timer after its test has ended.
mock.timers.enable({ apis: ['setTimeout'] })
const ticker = setInterval(() => mock.timers.tick(10), 10)
after(() => {
  clearInterval(ticker)
  mock.timers.reset()
})

/** Opens a connection through a relay, with timers and a clock that the test can move. */
async function connectThroughRelay(t: TestContext, { kind, port, credential, good }: Broker) {
  let intercept: ((forward: () => void) => void) | undefined
  const sockets: Socket[] = []
  const relay = createServer({ noDelay: true }, (client) => {
    const broker = connect(port, '127.0.0.1')
    for (const socket of [client, broker]) sockets.push(socket.on('error', () => {}))
    client.pipe(broker)
    broker.on('data', (chunk: Buffer) => {
      if (kind === 'KAFKA') replaceAdvertisedPort(chunk, port, client.localPort ?? 0)
      if (intercept === undefined) client.write(chunk)
      else setImmediate(intercept, () => client.write(chunk))
      intercept = undefined
    })
  })
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  let stalledMs = 0
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + stalledMs }
  const ports = [(relay.address() as AddressInfo).port]
  const delivery = deliveryTo(t, { kind, ports, ...(credential && { credential }) }, clock)
  t.after(() => {
    relay.close()
    for (const socket of sockets) socket.destroy()
  })
  const send = async (taskId: string) =>
    formatOutcome(await delivery.send({ taskId, destination: good }))
  assert.equal(await send('opens-the-connection'), 'SUCCEEDED')
  return {
    /** Publishes a message. When its answer is due, all timers run before any socket is read. */
    async sendAndStall(stallMs: number, answer: 'ARRIVES' | 'IS_LOST'): Promise<string> {
      intercept = (forward) => {
        if (answer === 'ARRIVES') forward()
        stalledMs += stallMs
        mock.timers.tick(stallMs)
      }
      const outcome = await send(answer)
      assert.equal(intercept, undefined, 'the answer went through the relay')
      return outcome
    },
  }
}

// RabbitMQ is slow to start, and its library has no timeout for confirmations.
const kinds = {
  NATS: startNatsBroker,
  Kafka: startKafkaBroker,
  Redis: startRedisBroker,
  SQS: startSqsBroker,
}

for (const [name, start] of Object.entries(kinds)) {
  test(name, withColdCache, async (t) => {
    const broker = await brokerFor(t, start)
    if (broker === undefined) return
    await t.test('a confirmation that came while the process stood still counts', async (t) => {
      const relayed = await connectThroughRelay(t, broker)
      assert.equal(await relayed.sendAndStall(60_000, 'ARRIVES'), 'SUCCEEDED')
      // The Kafka driver gives up a silent connection early, and tries again within the attempt.
      if (name === 'Kafka') assert.equal(await relayed.sendAndStall(11_000, 'IS_LOST'), 'SUCCEEDED')
      else assert.match(await relayed.sendAndStall(60_000, 'IS_LOST'), /outcome unknown/)
    })
  })
}
