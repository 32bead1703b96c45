// Publishes messages through the real `MessageExecutor`, without a node, to a broker that the test
// has started.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { type Clock, systemClock } from '#base/clock'
import type { AttemptReport, MessageAttempt, MessageDestination } from '#engine/delivery/attempt'
import { DriverThreads } from '#engine/delivery/brokers/driver-threads'
import { loadDriver } from '#engine/delivery/brokers/drivers'
import { MessageExecutor } from '#engine/delivery/brokers/message-executor'
import type { BrokerCredential } from '#engine/delivery/brokers/publisher'

export interface TestConnection {
  readonly kind: MessageDestination['type']
  /** The broker's loopback ports, in the order in which they are tried. */
  readonly ports: readonly number[]
  readonly credential?: BrokerCredential
  readonly options?: Readonly<Record<string, string>>
}

export interface TestMessage {
  readonly taskId: string
  readonly destination: MessageDestination
  readonly namespace?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: Uint8Array
}

export interface Delivery {
  /** Runs one attempt and returns the report that would be stored in the task's history. */
  send(message: TestMessage): Promise<AttemptReport>
}

let token = 0
const threads = new DriverThreads({ clock: systemClock, warn: (message) => assert.fail(message) })

export function deliveryTo(
  t: Pick<TestContext, 'after'>,
  { kind, ports, credential, options = {} }: TestConnection,
  clock: Clock = systemClock,
): Delivery {
  const endpoints = ports.map((port) => ({ host: 'localhost', port, address: '127.0.0.1' }))
  const settings = {
    name: 'connection default/a',
    // A test that moves the clock also moves the driver's timers, which it can do only here.
    driver: () => (clock === systemClock ? threads.load(kind, ['127.0.0.0/8']) : loadDriver(kind)),
    endpoints: { list: async () => endpoints, isRefused: () => false },
    tls: false,
    credential,
    options,
  }
  const source = { settingsOf: () => settings }
  const executor = new MessageExecutor({ source, clock })
  t.after(() => executor.stop(0))
  return {
    send({ taskId, destination, namespace = 'default', headers = {}, body }) {
      token += 1
      const content = { headers, body: body ?? Buffer.from('hello'), contentType: '' }
      const attempt: MessageAttempt = {
        namespace,
        taskId,
        attempt: 1,
        maxAttempts: 9,
        token,
        scheduledMs: 1_790_000_000_123,
        scheduleId: '',
        timeoutMs: 30_000,
        message: { connection: 'a', destination, ...content },
      }
      return new Promise((resolve) => {
        executor.start(attempt, resolve)
      })
    },
  }
}

/** Joins the outcome and the error, so that a test can compare both at once. */
export function formatOutcome({ outcome, error }: AttemptReport): string {
  return `${outcome} ${error}`.trim()
}
