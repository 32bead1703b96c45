// What a publisher knows of a Kafka cluster: its brokers, the connections to them, and the
// leaders of the partitions. A broker is named by its place, which is `host:port`.

import { systemClock } from '#base/clock'
import type { PartitionLeaders } from '../partitions.ts'
import { ignore } from './driver-support.ts'
import { type Answer, KafkaConnection, type KafkaLibrary } from './kafka-connection.ts'
import { lookUpErrorCode, toOpenError, toRefusal } from './kafka-errors.ts'
import { OpenError, type PublisherOptions, PublishError } from './publisher.ts'

/** If a broker has not answered a question after this long, the next one is asked too. */
const askNextAfterMs = 250
/** Older leaders are still used, but fetched again, so that added partitions are noticed. */
const leadersAgeMsMax = 5_000

export class KafkaCluster {
  readonly #library: KafkaLibrary
  readonly #options: PublisherOptions
  readonly #connections = new Map<string, KafkaConnection>()
  readonly #topics = new Map<string, { readonly leaders: PartitionLeaders; askedAtMs: number }>()
  readonly #fetches = new Map<string, Promise<PartitionLeaders>>()
  /** The advertised brokers, or the configured address until that has named them. */
  #places: readonly string[]
  #lastAnswered = ''
  #isClosed = false

  constructor(library: KafkaLibrary, options: PublisherOptions) {
    const { host, address, port } = options.endpoint
    this.#library = library
    this.#options = options
    // With TLS, connect by name, because the library verifies the certificate against the host that
    // it is given. The connection then checks the address.
    this.#places = [`${options.tls ? host : address}:${port}`]
  }

  get places(): readonly string[] {
    return this.#places
  }

  /**
   * Returns an open connection to the broker, or rejects with an OpenError. Questions have their
   * own, because a broker stops reading from a connection whose messages exceed a quota.
   */
  async connect(place: string, use: 'MESSAGES' | 'QUESTIONS'): Promise<KafkaConnection> {
    if (this.#isClosed) throw new OpenError('CONNECT', 'the connection was closed')
    const key = `${use} ${place}`
    let connection = this.#connections.get(key)
    if (!connection?.isUsable) {
      connection?.closeWhenAnswered()
      connection = new KafkaConnection(this.#library, this.#options, place)
      this.#connections.set(key, connection)
    }
    await connection.opened
    return connection
  }

  /**
   * Asks one broker after another, without waiting for a silent one, and returns the first answer.
   * If all fail, it rejects with the OpenError of the first.
   */
  async askAnyBroker<T>(ask: (connection: KafkaConnection) => Promise<T>): Promise<T> {
    const rank = (place: string): number => (place === this.#lastAnswered ? 0 : 1)
    const answers: Promise<T>[] = []
    const first = Promise.withResolvers<true>()
    for (const place of this.#places.toSorted((a, b) => rank(a) - rank(b))) {
      const next = Promise.withResolvers<false>()
      const timer = setTimeout(next.resolve, askNextAfterMs, false)
      const answer = this.#askBroker(place, ask)
      answers.push(answer)
      answer.then(
        () => first.resolve(true),
        () => next.resolve(false),
      )
      const isAnswered = await Promise.race([first.promise, next.promise])
      clearTimeout(timer)
      if (isAnswered) break
    }
    return await Promise.any(answers).catch(({ errors }: AggregateError) => {
      throw errors[0]
    })
  }

  /** Asks about these topics, and learns the brokers. Rejects with an OpenError. */
  async fetchMetadata(topics: string[]): Promise<Answer<'metadata'>> {
    const answer = await this.askAnyBroker((broker) => broker.call('metadata', [topics, false]))
    if (answer.brokers.length > 0) this.#places = answer.brokers.map(formatPlace)
    return answer
  }

  /** Returns the last known leaders of a topic, without waiting for any broker. */
  leadersOf(topic: string): PartitionLeaders | undefined {
    const known = this.#topics.get(topic)
    const nowMs = systemClock.monotonicMs()
    if (known !== undefined && nowMs > known.askedAtMs + leadersAgeMsMax) {
      known.askedAtMs = nowMs
      this.fetchLeaders(topic).catch(ignore)
    }
    return known?.leaders
  }

  /** Rejects with a PublishError for the messages that have not been sent. */
  fetchLeaders(topic: string): Promise<PartitionLeaders> {
    const fetching =
      this.#fetches.get(topic) ??
      this.#askForLeaders(topic).finally(() => this.#fetches.delete(topic))
    this.#fetches.set(topic, fetching)
    return fetching
  }

  close(): void {
    this.#isClosed = true
    for (const connection of this.#connections.values()) connection.close()
  }

  async #askBroker<T>(place: string, ask: (connection: KafkaConnection) => Promise<T>): Promise<T> {
    try {
      const answer = await ask(await this.connect(place, 'QUESTIONS'))
      this.#lastAnswered = place
      return answer
    } catch (error) {
      throw toOpenError(error, place)
    }
  }

  async #askForLeaders(topic: string): Promise<PartitionLeaders> {
    const { brokers, topics } = await this.fetchMetadata([topic]).catch((cause: OpenError) => {
      // No broker answers, so the cluster may have moved. A new publisher starts again from the
      // configured addresses.
      throw new PublishError('UNSENT', cause.message, { cause, kind: cause.kind, isLost: true })
    })
    const { errorCode, partitions = [] } = topics[0] ?? {}
    if (partitions.length === 0) {
      this.#topics.delete(topic)
      const { id } = lookUpErrorCode(this.#library, errorCode)
      if (id !== 'LEADER_NOT_AVAILABLE' && id !== 'NONE') throw toRefusal(topic, id)
      throw new PublishError('UNSENT', `topic ${topic} has no leader yet`)
    }
    const places = new Map(brokers.map((broker) => [broker.nodeId, formatPlace(broker)]))
    const leaders = partitions
      .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
      .map(({ leaderId }) => places.get(leaderId))
    this.#topics.set(topic, { leaders, askedAtMs: systemClock.monotonicMs() })
    this.#options.onLeaders?.(topic, leaders)
    return leaders
  }
}

function formatPlace({ host, port }: { readonly host: string; readonly port: number }): string {
  return `${host}:${port}`
}
