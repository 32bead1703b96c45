// Tests TLS connections to brokers. A failure means that messages and passwords could go to an
// impostor, a private CA cannot be used, or a failed attempt does not say why.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test, type TestContext } from 'node:test'
import { SQS } from '@aws-sdk/client-sqs'
import { systemClock } from '#base/clock'
import type { AttemptReport, MessageDestination } from '#engine/delivery/attempt'
import { loadDriver } from '#engine/delivery/brokers/drivers'
import { MessageExecutor } from '#engine/delivery/brokers/message-executor'
import type { BrokerCredential } from '#engine/delivery/brokers/publisher'
import { freePorts } from '#engine/kernel/free-ports'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { type Kafka, replaceAdvertisedPort, startKafka } from '#test-cluster/rig/servers/kafka'
import { startMoto } from '#test-cluster/rig/servers/moto'
import { startNats } from '#test-cluster/rig/servers/nats'
import { startRedis } from '#test-cluster/rig/servers/redis'
import { startTlsGateway } from '#test-cluster/rig/servers/tls-gateway'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { startRabbitmqBroker } from './brokers.ts'
import { withPatientOpening } from './delivery.ts'

const pathOf = (name: string): string =>
  join(import.meta.dirname, '../../rig/testdata', `${name}.pem`)
const read = (name: string): string => readFileSync(pathOf(name), 'utf8')

const key = pathOf('key')
/** The CA that signed all certificates whose names begin with `issued`. */
const authority = pathOf('authority')

interface ServerSettings {
  /** The server's certificate, issued for `localhost`. */
  readonly certificate: 'issued' | 'issued-expired'
  /** A client needs a certificate too, which the same authority signed. */
  readonly asksForCertificate: boolean
}

interface SecureBroker {
  readonly port: number
  readonly stop: () => Promise<void>
}

interface Kind {
  readonly destination: MessageDestination
  readonly start: (settings: ServerSettings) => Promise<SecureBroker>
  /** The login that is needed in addition to TLS, or undefined if the broker needs none. */
  readonly credential: BrokerCredential | undefined
}

const guest = { type: 'basic', username: 'guest', password: 'guest' } as const

function nodeTls({ certificate, asksForCertificate }: ServerSettings) {
  const ask = asksForCertificate ? { requestCert: true, ca: read('authority') } : {}
  return { cert: read(certificate), key: read('key'), ...ask }
}

/**
 * RabbitMQ is slow to start, so its tests share one server. Its own TLS port asks for a client's
 * certificate, and the other cases put a gateway in front of its plaintext port.
 */
let rabbitmq: ReturnType<typeof startSecureRabbitmq> | undefined
after(async () => (await rabbitmq?.catch(() => undefined))?.server.stop())

async function startSecureRabbitmq(): Promise<{ server: SecureBroker; securePort: number }> {
  const [securePort = 0] = await freePorts(1)
  const server = await startRabbitmqBroker([
    `listeners.ssl.1 = 127.0.0.1:${securePort}`,
    `ssl_options.cacertfile = ${authority}`,
    `ssl_options.certfile = ${pathOf('issued')}`,
    `ssl_options.keyfile = ${key}`,
    'ssl_options.verify = verify_peer',
    'ssl_options.fail_if_no_peer_cert = true',
  ])
  return { server, securePort }
}

const sqsKey = { accessKeyId: 'any', secretAccessKey: 'any', region: 'eu-west-1' }
let moto: ReturnType<typeof startMoto> | undefined
after(async () => (await moto?.catch(() => undefined))?.stop())

const kinds: Readonly<Record<string, Kind>> = {
  RabbitMQ: {
    destination: { type: 'RABBITMQ', exchange: '', routingKey: 'orders', transient: false },
    credential: guest,
    async start(settings) {
      rabbitmq ??= startSecureRabbitmq()
      const { server, securePort } = await rabbitmq
      if (settings.asksForCertificate) return { port: securePort, stop: async () => {} }
      const { port, close } = await startTlsGateway({ tls: nodeTls(settings), toPort: server.port })
      return { port, stop: close }
    },
  },
  'NATS JetStream': {
    destination: { type: 'NATS', subject: 'orders.new' },
    credential: guest,
    async start({ certificate, asksForCertificate }) {
      const files = ['--tlscert', pathOf(certificate), '--tlskey', key, '--tlscacert', authority]
      const server = await startNats([asksForCertificate ? '--tlsverify' : '--tls', ...files])
      const { connect } = await import('@nats-io/transport-node')
      const { jetstreamManager } = await import('@nats-io/jetstream')
      const own = { cert: read('issued-client'), key: read('key'), rejectUnauthorized: false }
      const admin = await connect({ servers: `127.0.0.1:${server.port}`, tls: own })
      const manager = await jetstreamManager(admin, { timeout: 60_000 })
      await manager.streams.add({ name: 'ORDERS', subjects: ['orders.>'] })
      await admin.close()
      return { port: server.port, stop: () => server.stop() }
    },
  },
  'Redis Streams': {
    destination: { type: 'REDIS', key: 'orders', maxLength: 0 },
    credential: guest,
    async start({ certificate, asksForCertificate }) {
      const [port = 0] = await freePorts(1)
      const ask = asksForCertificate ? 'yes' : 'no'
      const files = ['--tls-cert-file', pathOf(certificate), '--tls-key-file', key]
      const more = ['--tls-ca-cert-file', authority, '--tls-auth-clients', ask]
      const users = '--user guest on >guest ~* +@all'.split(' ')
      const server = await startRedis(['--tls-port', `${port}`, ...files, ...more, ...users])
      return { port, stop: () => server.stop() }
    },
  },
  Kafka: {
    destination: { type: 'KAFKA', topic: 'orders', key: '' },
    credential: undefined,
    start: async (settings) => await startSecureKafka(settings),
  },
  SQS: {
    destination: {
      type: 'SQS',
      queueUrl: 'https://localhost/123456789012/plain',
      messageGroupId: '',
    },
    credential: { type: 'aws', ...sqsKey },
    async start(settings) {
      moto ??= startMoto()
      const toPort = (await moto).port
      const { region, ...credentials } = sqsKey
      const endpoint = `http://127.0.0.1:${toPort}`
      const admin = new SQS({ endpoint, region, credentials, defaultsMode: 'standard' })
      await admin.createQueue({ QueueName: 'plain' })
      admin.destroy()
      const { port, close } = await startTlsGateway({ tls: nodeTls(settings), toPort })
      return { port, stop: close }
    },
  },
}

/** Kafka is slow to start too, so each test puts its own gateway in front of one broker. */
let kafka: Promise<Kafka> | undefined
after(async () => (await kafka?.catch(() => undefined))?.stop())

async function startSecureKafka(
  settings: ServerSettings,
  advertised: 'localhost' | '127.0.0.1' = 'localhost',
): Promise<SecureBroker> {
  kafka ??= startKafka().then(async (started) => {
    await started.createTopic('orders')
    return started
  })
  const toPort = (await kafka).server.port
  const answers = (bytes: Buffer): Buffer => replaceAdvertisedPort(bytes, toPort, port, advertised)
  const { port, close } = await startTlsGateway({ tls: nodeTls(settings), toPort, answers })
  return { port, stop: close }
}

// ------------------------------------------------------------------------------------------- tests

/** Sends one message, and returns what its attempt would record. */
async function send(
  kind: Kind,
  port: number,
  more: {
    readonly credential?: BrokerCredential | undefined
    readonly ca?: string
    readonly host?: string
  },
): Promise<string> {
  const { host = 'localhost', ca, credential } = more
  const settings = {
    name: 'connection default/a',
    driver: async () => withPatientOpening(await loadDriver(kind.destination.type)),
    endpoints: {
      list: async () => [{ host, port, address: '127.0.0.1' }],
      isRefused: () => false,
    },
    tls: true,
    credential,
    options: ca === undefined ? {} : { ca: read(ca) },
  }
  const source = { settingsOf: () => settings }
  // The clock stands still, so that a slow machine causes no timeout.
  const executor = new MessageExecutor({ source, clock: { ...systemClock, monotonicMs: () => 0 } })
  const body = Buffer.from('hello')
  const { destination } = kind
  const message = { connection: 'a', destination, headers: {}, body, contentType: '' }
  const report = await new Promise<AttemptReport>((resolve) => {
    const facts = { namespace: 'default', taskId: 'task-1', attempt: 1, maxAttempts: 9, token: 7 }
    const times = { scheduledMs: 1_790_000_000_123, scheduleId: '', timeoutMs: 30_000 }
    executor.start({ ...facts, ...times, message }, resolve)
  })
  await executor.stop(0)
  return `${report.outcome} ${report.details?.kind ?? 'NONE'} ${report.error}`
}

async function started(
  t: TestContext,
  kind: Kind,
  settings: ServerSettings,
): Promise<number | undefined> {
  return (await serverFor(t, () => kind.start(settings)))?.port
}

for (const [name, kind] of Object.entries(kinds)) {
  const { credential } = kind
  const refused = /^FAILED_RETRYABLE TLS never sent: .*the TLS handshake with .* failed/

  test(`${name}: only the right CA and host name are accepted`, withColdCache, async (t) => {
    const settings = { certificate: 'issued', asksForCertificate: false } as const
    const port = await started(t, kind, settings)
    if (port === undefined) return
    assert.match(await send(kind, port, { credential, ca: 'authority' }), /^SUCCEEDED/)
    // Try untrusted CAs first, and then the right CA with the wrong host name.
    assert.match(await send(kind, port, { credential }), refused)
    assert.match(await send(kind, port, { credential, ca: 'localhost' }), refused)
    const host = '127.0.0.1'
    const misnamed = await send(kind, port, { credential, ca: 'authority', host })
    assert.match(misnamed, refused)
    assert.match(misnamed, /ALTNAME/)
  })

  test(`${name}: an expired certificate is refused`, async (t) => {
    const settings = { certificate: 'issued-expired', asksForCertificate: false } as const
    const port = await started(t, kind, settings)
    if (port === undefined) return
    const report = await send(kind, port, { credential, ca: 'authority' })
    assert.match(report, refused)
    assert.match(report, /CERT_HAS_EXPIRED/)
  })

  // SQS does not use client certificates.
  if (credential?.type === 'aws') continue
  test(`${name}: a client certificate is sent to a broker that asks for it`, async (t) => {
    const settings = { certificate: 'issued', asksForCertificate: true } as const
    const port = await started(t, kind, settings)
    if (port === undefined) return
    const own = { certificatePem: read('issued-client'), privateKeyPem: read('key') }
    const certificate = { type: 'tls', ...own, caPem: read('authority') } as const
    assert.match(await send(kind, port, { credential: certificate }), /^SUCCEEDED/)
    // A server rejects a missing certificate with a TLS alert, or by closing the connection.
    const unproved = await send(kind, port, { credential, ca: 'authority' })
    assert.match(unproved, /^FAILED_RETRYABLE (TLS|CONNECT) never sent: /)
  })
}

test('Kafka: an advertised broker is checked against its own name', withColdCache, async (t) => {
  const settings = { certificate: 'issued', asksForCertificate: false } as const
  const broker = await serverFor(t, () => startSecureKafka(settings, '127.0.0.1'))
  if (broker === undefined) return
  assert.match(await send(kinds['Kafka'] as Kind, broker.port, { ca: 'authority' }), /ALTNAME/)
})
