// Patches the Kafka library's producer to tolerate partitions without a leader. Unpatched, it
// discards a topic's metadata if one partition has an error, which stops the whole topic. Like the
// Java client, the patched producer keeps using the other partitions.

import type { API, Broker, Callback, Connection, Producer } from '@platformatic/kafka'

export type KafkaLibrary = typeof import('@platformatic/kafka')
export type KafkaProducer = Producer
type ProducerOptions = ConstructorParameters<typeof Producer<Buffer, Buffer, Buffer, Buffer>>[0]

const partitionErrorPath = /^\/topics\/\d+\/partitions\/\d+$/

export function createProducer(library: KafkaLibrary, options: ProducerOptions): KafkaProducer {
  const producer: KafkaProducer = new library.Producer(options)
  const getApi = producer[library.kGetApi].bind(producer)
  producer[library.kGetApi] = <Arguments extends unknown[], Reply>(
    name: string,
    callback: Callback<API<Arguments, Reply>>,
  ): void =>
    getApi<Arguments, Reply>(name, (error, api) => {
      callback(
        error,
        name === 'Metadata' && api !== undefined ? toleratePartitionErrors(library, api) : api,
      )
    })
  const getConnection = producer[library.kGetConnection].bind(producer)
  // A partition may lose its leader between two tries. The library then looks up broker -1 and
  // passes undefined here.
  producer[library.kGetConnection] = (broker: Broker | undefined, done: Callback<Connection>) => {
    if (broker === undefined) done(new library.ProtocolError('LEADER_NOT_AVAILABLE'))
    else getConnection(broker, done)
  }
  return producer
}

/**
 * Wraps the Metadata call so that a reply counts as a success if all its errors concern single
 * partitions.
 */
function toleratePartitionErrors<Call extends object>(library: KafkaLibrary, call: Call): Call {
  return new Proxy(call, {
    apply(target, self, args: unknown[]) {
      const callback = args.at(-1) as Callback<unknown>
      const forgiving: Callback<unknown> = (error, reply) => {
        const isPartial =
          error instanceof library.ResponseError &&
          error.errors.every(({ path }: { path: string }) => partitionErrorPath.test(path))
        if (isPartial) callback(null, error['response'])
        else callback(error, reply)
      }
      return Reflect.apply(target as () => void, self, args.with(-1, forgiving))
    },
  })
}
