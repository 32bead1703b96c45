// Kafka, by an idempotent producer that waits for all replicas in sync.
// Owns: letting itself in, the check of the brokers that the cluster names.  Does not: publish
// (kafka-publisher.ts).
//   EGRESS-2. A broker is named by the cluster, not by the connection: its address is checked when
//       the socket is there, before a byte is sent on it.

import { isIP, type Socket } from 'node:net'
import { codeOf, tlsOptions, unreachable } from './driver-support.ts'
import {
  answerOf,
  type KafkaLibrary,
  type KafkaProducer,
  KafkaPublisher,
  leavesOf,
} from './kafka-publisher.ts'
import {
  type BrokerCredential,
  type Driver,
  messageOf,
  OpenError,
  type Publisher,
  type PublisherOptions,
} from './publisher.ts'

const windowMax = 2_000
/** Tries of the library itself: another leader, a lost connection. It never doubles a message. */
const retries = 4
const retryDelay = 200
const requestTimeout = 10_000

const mechanisms = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const

export function createKafkaDriver(library: KafkaLibrary): Driver {
  return { windowMax, open: (options) => open(library, options) }
}

async function open(library: KafkaLibrary, options: PublisherOptions): Promise<Publisher> {
  const { endpoint, openTimeoutMs } = options
  const sasl = saslOf(options.credential, options.options['mechanism'])
  const producer: KafkaProducer = new library.Producer<Buffer, Buffer, Buffer, Buffer>({
    clientId: 'schedd',
    // By TLS the library checks the name that it connects to; then the guard has the last word.
    bootstrapBrokers: [
      { host: options.tls ? endpoint.host : endpoint.address, port: endpoint.port },
    ],
    idempotent: true,
    autocreateTopics: false,
    connectTimeout: openTimeoutMs,
    requestTimeout,
    retries,
    retryDelay,
    ...(options.tls ? { tls: tlsOptions(options), tlsServerName: isIP(endpoint.host) === 0 } : {}),
    ...(sasl === undefined ? {} : { sasl }),
  })
  const guard = new BrokerGuard(producer, options.isRefused)
  const timer = setTimeout(() => void producer.close().catch(ignore), openTimeoutMs)
  try {
    // -1: a producer id that was never used.
    await producer.initIdempotentProducer({ producerId: -1n, producerEpoch: -1 })
    return new KafkaPublisher(library, producer, guard, options.onLost)
  } catch (error) {
    producer.close().catch(ignore)
    if (guard.refused !== '') throw new OpenError('BLOCKED', guard.refused, error)
    const place = `${endpoint.host}:${endpoint.port}`
    const root = leavesOf(error).at(0)
    const words = `${codeOf(error)} ${codeOf(root)} ${answerOf(root)}`
    // Before Kafka 2.8 a user needs the right to IdempotentWrite on the cluster.
    if (!/AUTHENTICATION|AUTHORIZATION/.test(words)) throw unreachable(root, place)
    const why = answerOf(root) || messageOf(root)
    throw new OpenError('CONFIGURATION', `${place} does not let us in (${why})`, error)
  } finally {
    clearTimeout(timer)
  }
}

function saslOf(credential: BrokerCredential | undefined, mechanism = 'PLAIN') {
  if (credential?.type === 'bearer') {
    return { mechanism: 'OAUTHBEARER' as const, token: credential.token }
  }
  if (credential?.type !== 'basic') return undefined
  const { username, password } = credential
  return { mechanism: mechanism as (typeof mechanisms)[number], username, password }
}

/** Watches every connection that the library makes, and gives up the first time. */
class BrokerGuard {
  /** Why one was cut off; '' : none was. */
  refused = ''

  constructor(producer: KafkaProducer, isRefused: (address: string) => boolean) {
    producer.connections.on('connecting', ({ broker, connection }) => {
      // It has its socket in the next tick, and is not connected before the one after.
      process.nextTick(() => {
        const socket: Socket | undefined = connection.socket
        socket?.prependOnceListener('connect', () => {
          const address = socket.remoteAddress ?? ''
          if (address !== '' && !isRefused(address)) return
          this.refused = `the broker ${broker.host}, ${address}, is not at an allowed address`
          socket.destroy()
          // Partitions that it leads could never be reached: better said at once than found out.
          producer.close().catch(ignore)
        })
      })
    })
  }
}

function ignore(): void {}
