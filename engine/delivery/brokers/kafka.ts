// The Kafka driver. The configured address only names the brokers, and messages go to the addresses
// that those advertise. So a publisher is open only once an advertised broker has let it in and
// given it a producer id.

import { setTimeout as delay } from 'node:timers/promises'
import { codeOf, limitOpening, toAccessDeniedError, toNotReadyError } from './driver-support.ts'
import { KafkaCluster } from './kafka-cluster.ts'
import type { KafkaConnection, KafkaLibrary } from './kafka-connection.ts'
import { lookUpErrorCode, toOpenError } from './kafka-errors.ts'
import type { ProducerIdentity } from './kafka-partition.ts'
import { KafkaProducer } from './kafka-producer.ts'
import { type Driver, OpenError, type Publisher, type PublisherOptions } from './publisher.ts'

const windowMax = 2_000
/** A broker that has just started must first get producer ids from its controller. */
const producerIdRetryMs = 100
/** The producers of this many queues are kept. The one that was opened longest ago goes first. */
const producersMax = 1_024

/** The producer of each publish queue (BROKER-14). */
type Producers = Map<number | undefined, KafkaProducer>

export function createKafkaDriver(library: KafkaLibrary): Driver {
  const producers: Producers = new Map()
  return { windowMax, open: (options) => open(library, producers, options) }
}

async function open(
  library: KafkaLibrary,
  producers: Producers,
  options: PublisherOptions,
): Promise<Publisher> {
  const cluster = new KafkaCluster(library, options)
  const configured = cluster.places.join()
  try {
    // Asking for an id also checks the permission to write, so we ask even if we keep the old one.
    const registering = cluster.fetchMetadata([]).then(async ({ clusterId = null }) => ({
      clusterId,
      identity: await cluster.askAnyBroker((broker) => fetchProducerId(library, broker)),
    }))
    const { clusterId, identity } = await limitOpening(registering, options.openTimeoutMs)
    const { queueId, onLeaving } = options
    const known = producers.get(queueId)
    const producer = known?.canContinueIn(clusterId)
      ? known
      : new KafkaProducer(library, identity, clusterId)
    producers.delete(queueId)
    if (queueId !== undefined) producers.set(queueId, producer)
    if (producers.size > producersMax) producers.delete(producers.keys().next().value)
    return producer.addPublisher({ cluster, onLeaving })
  } catch (error) {
    cluster.close()
    const { places } = cluster
    const failure = toOpenError(error, places.join(', '))
    if (failure.kind === 'CONFIGURATION') throw failure
    const addHint = (hint: string): OpenError =>
      new OpenError(failure.kind, `${failure.message}; ${hint}`, error)
    if (!places.includes(configured)) {
      throw addHint(`${configured} advertises that address (advertised.listeners)`)
    }
    // Kafka hangs up without a word on a client that does not log in.
    const mayLackLogin = !options.credential && codeOf(failure.cause) === 'PLT_KFK_NETWORK'
    throw mayLackLogin ? addHint('it may require a credential') : failure
  }
}

/** Asks until the broker gives a final answer, or the connection is closed. */
async function fetchProducerId(
  library: KafkaLibrary,
  broker: KafkaConnection,
): Promise<ProducerIdentity> {
  for (;;) {
    // The id -1 asks for a new id. Without a transaction, the timeout has no effect.
    const answer = await broker.call('initProducerId', [null, 60_000, -1n, -1])
    if (answer.errorCode === 0) return { id: answer.producerId, epoch: answer.producerEpoch }
    const { id, canRetry } = lookUpErrorCode(library, answer.errorCode)
    // Kafka denies this to a user who may write to no topic. Before Kafka 2.8, a user needs the
    // IdempotentWrite permission on the cluster.
    if (id.endsWith('AUTHORIZATION_FAILED')) throw toAccessDeniedError(broker.place, id, undefined)
    if (!canRetry) throw toNotReadyError(broker.place, id, undefined)
    await delay(producerIdRetryMs)
  }
}
