// Publishes messages through the real `MessageExecutor`, without a node, to a broker that the test
// has started.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { type Clock, systemClock } from '#base/clock'
import type { AttemptReport, MessageAttempt, MessageDestination } from '#engine/delivery/attempt'
import { DriverThreads } from '#engine/delivery/brokers/driver-threads'
import { loadDriver } from '#engine/delivery/brokers/drivers'
import { MessageExecutor } from '#engine/delivery/brokers/message-executor'
import type {
  BrokerCredential,
  Driver,
  Endpoint,
  Publisher,
} from '#engine/delivery/brokers/publisher'

export interface TestConnection {
  readonly kind: MessageDestination['type']
  /** The broker's loopback ports, in the order in which they are tried. They may change. */
  readonly ports: readonly number[]
  readonly credential?: BrokerCredential | undefined
  readonly options?: Readonly<Record<string, string>>
}

export interface PatientConnection extends TestConnection {
  /** Runs the driver on the test's thread, where the test can move its timers. */
  readonly isInProcess?: boolean
}

export interface TestMessage {
  readonly taskId: string
  readonly destination: MessageDestination
  readonly namespace?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: Uint8Array
  readonly contentType?: string
}

export interface Delivery {
  /** Runs one attempt and returns the report that would be stored in the task's history. */
  send(message: TestMessage): Promise<AttemptReport>
}

export const attemptTimeoutMs = 30_000
const patientOpenMs = 120_000

/** All messages share a fencing token, as tasks that are granted together do. */
const token = 7
const threads = new DriverThreads({ clock: systemClock, warn: (message) => assert.fail(message) })

export function deliveryTo(
  t: Pick<TestContext, 'after'>,
  connection: TestConnection,
  clock: Clock = systemClock,
): Delivery {
  // A test that moves the clock also moves the driver's timers, which it can do only here.
  const isInProcess = clock !== systemClock
  return createDelivery(t, connection, clock, () => load({ ...connection, isInProcess }))
}

/** Like `deliveryTo`, but attempts time out only when the test advances the executor's clock. */
export function patientDeliveryTo(
  t: Pick<TestContext, 'after'>,
  connection: PatientConnection,
): Delivery & { readonly advance: (ms: number) => void } {
  let nowMs = 0
  const clock = { ...systemClock, monotonicMs: () => nowMs }
  let driver: Promise<Driver> | undefined
  const delivery = createDelivery(
    t,
    connection,
    clock,
    () => (driver ??= load(connection).then(withPatientOpening)),
  )
  return { ...delivery, advance: (ms) => (nowMs += ms) }
}

export function withPatientOpening(driver: Driver): Driver {
  return { ...driver, open: (given) => driver.open({ ...given, openTimeoutMs: patientOpenMs }) }
}

/** Makes the driver's part of `connection test` at the first port, and rejects if it fails. */
export async function testConnection(
  connection: TestConnection,
  timeoutMs?: number,
): Promise<void> {
  const publisher = await openPublisher(connection, timeoutMs)
  publisher.close()
}

/** Opens a publisher on the test's thread, with the checks of `connection test`. */
export async function openPublisher(
  { kind, ports: [port = 0], credential, options = {} }: TestConnection,
  openTimeoutMs = patientOpenMs,
): Promise<Publisher> {
  const driver = await loadDriver(kind)
  return await driver.open({
    endpoint: toEndpoint(port),
    tls: false,
    credential,
    options,
    openTimeoutMs,
    isTest: true,
    isRefused: () => false,
    onLost: () => {},
    onLeaving: () => {},
    onBlocked: () => {},
  })
}

function load({ kind, isInProcess }: PatientConnection): Promise<Driver> {
  return isInProcess ? loadDriver(kind) : threads.load(kind, ['127.0.0.0/8'])
}

function toEndpoint(port: number): Endpoint {
  return { host: 'localhost', port, address: '127.0.0.1' }
}

export function createDelivery(
  t: Pick<TestContext, 'after'>,
  { ports, credential, options = {} }: TestConnection,
  clock: Clock,
  driver: () => Promise<Driver>,
): Delivery {
  const settings = {
    name: 'connection default/a',
    driver,
    endpoints: { list: async () => ports.map(toEndpoint), isRefused: () => false },
    tls: false,
    credential,
    options,
  }
  const source = { settingsOf: () => settings }
  const executor = new MessageExecutor({ source, clock })
  t.after(() => executor.stop(0))
  return {
    send({ taskId, destination, namespace = 'default', headers = {}, body, contentType = '' }) {
      const content = { headers, body: body ?? Buffer.from('hello'), contentType }
      const attempt: MessageAttempt = {
        namespace,
        taskId,
        attempt: 1,
        maxAttempts: 9,
        token,
        scheduledMs: 1_790_000_000_123,
        scheduleId: '',
        timeoutMs: attemptTimeoutMs,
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
