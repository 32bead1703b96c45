// The Kafka driver. It opens an idempotent producer that waits for all in-sync replicas. The Kafka
// cluster advertises further brokers, which could be at forbidden addresses. Each one's address is
// checked once its socket is connected, before any byte is sent (EGRESS-2).

import { isIP, type Socket } from 'node:net'
import type { Connection } from '@platformatic/kafka'
import { libraryTimeoutMarginMs, startAnswerTimeout } from './answer-timeout.ts'
import {
  codeOf,
  ignore,
  toAccessDeniedError,
  buildTlsOptions,
  toConnectError,
} from './driver-support.ts'
import { buildSaslOptions } from './kafka-login.ts'
import { createProducer, type KafkaLibrary, type KafkaProducer } from './kafka-producer.ts'
import { getKafkaErrorCode, KafkaPublisher, flattenErrors } from './kafka-publisher.ts'
import {
  type Driver,
  messageOf,
  OpenError,
  type Publisher,
  type PublisherOptions,
} from './publisher.ts'

const windowMax = 2_000
/**
 * The number of the library's own retries after a leader change or a disconnect. The producer is
 * idempotent, so they never duplicate a message.
 */
const retries = 4
const retryDelayMs = 200
/** The error codes after which the retry delay doubles, because a leader election takes seconds. */
const leaderChanges: readonly string[] = ['NOT_LEADER_OR_FOLLOWER', 'LEADER_NOT_AVAILABLE']
/** A broker that owes an answer may be silent for this long. */
const silenceMsMax = 10_000

export function createKafkaDriver(library: KafkaLibrary): Driver {
  return { windowMax, open: (options) => open(library, options) }
}

async function open(library: KafkaLibrary, options: PublisherOptions): Promise<Publisher> {
  const { endpoint, openTimeoutMs } = options
  const sasl = buildSaslOptions(options)
  const producer = createProducer(library, {
    clientId: 'schedd',
    // With TLS, connect by name, because the library verifies the certificate against the host that
    // it is given. BrokerGuard then checks the address.
    bootstrapBrokers: [
      { host: options.tls ? endpoint.host : endpoint.address, port: endpoint.port },
    ],
    idempotent: true,
    autocreateTopics: false,
    connectTimeout: openTimeoutMs,
    requestTimeout: silenceMsMax + libraryTimeoutMarginMs,
    retries,
    // oxlint-disable-next-line max-params -- the library's signature
    retryDelay: (_client, _operation, attempt, _retries, error) => {
      const isElecting = leaderChanges.includes(getKafkaErrorCode(flattenErrors(error).at(-1)))
      return isElecting ? retryDelayMs * 2 ** (attempt - 1) : retryDelayMs
    },
    // The library's second round of tries would hide the errors of the first, which may mean that
    // Kafka has the message. The publisher refreshes the metadata between tries instead.
    repeatOnStaleMetadata: false,
    ...(options.tls
      ? { tls: buildTlsOptions(options), tlsServerName: isIP(endpoint.host) === 0 }
      : {}),
    ...(sasl === undefined ? {} : { sasl }),
  })
  producer.connections.on('connecting', ({ connection }) => {
    // After a reset during the login, the library emits `error` twice but listens only once.
    connection.on('error', ignore)
    closeWhenSilent(connection)
  })
  const guard = new BrokerGuard(producer, options.isRefused)
  const timer = setTimeout(() => void producer.close().catch(ignore), openTimeoutMs)
  try {
    // The id -1 asks Kafka for a new producer id.
    await producer.initIdempotentProducer({ producerId: -1n, producerEpoch: -1 })
    return new KafkaPublisher(library, producer, guard, options.onLost)
  } catch (error) {
    producer.close().catch(ignore)
    if (guard.refused !== '') throw new OpenError('BLOCKED', guard.refused, error)
    const place = `${endpoint.host}:${endpoint.port}`
    const root = flattenErrors(error).at(0)
    const codes = `${codeOf(error)} ${codeOf(root)} ${getKafkaErrorCode(root)}`
    // Authorization can fail here too. Before Kafka 2.8, a user needs the IdempotentWrite
    // permission on the cluster.
    if (!/AUTHENTICATION|AUTHORIZATION/.test(codes)) throw toConnectError(root, place)
    throw toAccessDeniedError(place, getKafkaErrorCode(root) || messageOf(root), error)
  } finally {
    clearTimeout(timer)
  }
}

/** Closes the connection if its broker stops answering. The library then retries its requests. */
function closeWhenSilent(connection: Connection): void {
  let unanswered = 0
  let cancelTimeout: (() => void) | undefined
  const restartTimeout = (): void => {
    cancelTimeout?.()
    if (unanswered === 0) return
    cancelTimeout = startAnswerTimeout(silenceMsMax, () => connection.socket?.destroy())
  }
  const send = connection.send.bind(connection)
  connection.send = (...args) => {
    const callback = args[6]
    args[6] = (error, reply) => {
      unanswered -= 1
      restartTimeout()
      callback(error, reply)
    }
    unanswered += 1
    if (unanswered === 1) restartTimeout()
    send(...args)
  }
}

/** Checks every connection that the library makes, and closes the producer at the first refusal. */
class BrokerGuard {
  /** Why a connection was cut off; '' if none was. */
  refused = ''

  constructor(producer: KafkaProducer, isRefused: (address: string) => boolean) {
    producer.connections.on('connecting', ({ broker, connection }) => {
      // The connection's socket exists in the next tick, and cannot be connected yet at that point.
      process.nextTick(() => {
        const socket: Socket | undefined = connection.socket
        socket?.prependOnceListener('connect', () => {
          const address = socket.remoteAddress ?? ''
          if (address !== '' && !isRefused(address)) return
          this.refused = `the broker ${broker.host}, ${address}, is not at an allowed address`
          socket.destroy()
          // The partitions that this broker leads are unreachable, so fail at once.
          producer.close().catch(ignore)
        })
      })
    })
  }
}
