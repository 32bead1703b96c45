// Publishes through one idempotent Kafka producer, and does the partitioning, batching and error
// mapping. Kafka deduplicates only within one producer, so consumers must deduplicate repeated
// attempts by `idempotency-key`.
//   BROKER-9. Each produce call carries the messages of one partition, so that its reply applies to
//       all of them. Calls are made in rounds, and a round ends before the next begins. After a
//       failure the library restarts its sequence numbers, and Kafka would drop an overlapping call
//       as a duplicate.

import {
  asBuffer,
  codeOf,
  type BufferedMessage,
  ignore,
  markSentOrReject,
  takeBatch,
} from './driver-support.ts'
import type { KafkaLibrary, KafkaProducer } from './kafka-producer.ts'
import {
  disconnectedError,
  messageOf,
  type OutgoingMessage,
  type Publisher,
  type PublisherOptions,
  PublishError,
  type Receipt,
} from './publisher.ts'

/** The maximum number of messages in one produce call. */
const batchMax = 500
/**
 * By default a topic accepts batches of 1,048,588 bytes. The difference leaves room for the batch's
 * header.
 */
const batchBytesMax = 1_000_000
/** The largest overhead of a record and of each of its headers. */
const recordBytes = 40
const headerBytes = 10
/**
 * The maximum age of cached metadata, in milliseconds. It is below the library's own limit, so that
 * the library never refreshes metadata between two calls.
 */
const metadataMaxAge = 240_000

interface Entry extends BufferedMessage {
  readonly record: {
    readonly topic: string
    readonly partition: number
    readonly key: Buffer
    readonly value: Buffer
    readonly headers: Map<Buffer, Buffer>
  }
}

type Leaders = readonly { readonly leader: number }[]

export class KafkaPublisher implements Publisher {
  readonly serverVersion = ''
  private readonly library: KafkaLibrary
  private readonly producer: KafkaProducer
  /**
   * `refused` says why the address guard refused one of the brokers, and is '' if it refused none.
   */
  private readonly guard: { readonly refused: string }
  /** Waiting messages, by topic and partition. */
  private readonly topics = new Map<string, Map<number, Entry[]>>()
  /** The batch size of topics that accept less than the default. */
  private readonly bytesMax = new Map<string, number>()
  /** The topic whose calls are under way. */
  private sendingTo = ''
  private isSending = false
  private isClosed = false

  constructor(
    library: KafkaLibrary,
    producer: KafkaProducer,
    guard: { readonly refused: string },
    onLost: PublisherOptions['onLost'],
  ) {
    this.library = library
    this.producer = producer
    this.guard = guard
    producer.once('client:close', () => {
      if (this.isClosed) return
      this.isClosed = true
      onLost(new Error(guard.refused === '' ? 'the producer was closed' : guard.refused))
    })
    // Refresh the metadata before a retry, because the library would send every try to the same
    // leader. Doing so halfway through the retry delay leaves time both for an election and for the
    // reply.
    producer.on('client:performWithRetry:retry', (operation, _attempt, _retries, delayMs) => {
      if (operation !== 'produce') return
      const topic = this.sendingTo
      setTimeout(() => void this.fetchLeaders(topic, 'FRESH').catch(ignore), delayMs / 2).unref()
    })
  }

  async publish(message: OutgoingMessage): Promise<Receipt> {
    const { destination, body, contentType, taskId } = message
    if (destination.type !== 'KAFKA') throw new PublishError('IMPOSSIBLE', 'not for Kafka')
    const { topic } = destination
    const headers = new Map<Buffer, Buffer>()
    let bytes = recordBytes + body.length
    const all = contentType === '' ? {} : { 'content-type': contentType }
    for (const [name, value] of Object.entries({ ...message.headers, ...all })) {
      const [nameBytes, valueBytes] = [Buffer.from(name), Buffer.from(value)]
      headers.set(nameBytes, valueBytes)
      bytes += headerBytes + nameBytes.length + valueBytes.length
    }
    const key = Buffer.from(destination.key || taskId)
    // Partition as the Java client does, so that equal keys from Java producers land in the same
    // partition and can be joined.
    const partition =
      (this.library.murmur2(key) & 0x7fff_ffff) % (await this.fetchLeaders(topic)).length
    const record = { topic, partition, key, value: asBuffer(body), headers }
    return await new Promise((resolve, reject) => {
      const entry = { message, record, bytes: bytes + key.length, resolve, reject }
      this.queueOf(topic, partition).push(entry)
      // The messages of one event loop turn are batched.
      if (!this.isSending) {
        this.isSending = true
        setImmediate(() => void this.send())
      }
    })
  }

  /** Returns the topic's partitions. `leader` is negative for a partition that has no leader. */
  private async fetchLeaders(topic: string, age: 'CACHED' | 'FRESH' = 'CACHED'): Promise<Leaders> {
    if (this.isClosed) throw disconnectedError()
    try {
      const forceUpdate = age === 'FRESH'
      const known = await this.producer.metadata({ topics: [topic], metadataMaxAge, forceUpdate })
      const partitions = known.topics.get(topic)?.partitions ?? []
      if (partitions.length > 0) return partitions
    } catch (cause) {
      throw this.classifyMetadataError(cause, topic)
    }
    throw new PublishError('REFUSED', `Kafka names no partition of topic ${topic}`)
  }

  private queueOf(topic: string, partition: number): Entry[] {
    const queues = this.topics.get(topic) ?? new Map<number, Entry[]>()
    this.topics.set(topic, queues)
    const queue = queues.get(partition) ?? []
    queues.set(partition, queue)
    return queue
  }

  /**
   * Sends the waiting messages in rounds. A round has one batch for each partition of one topic,
   * and rounds never overlap (BROKER-9).
   */
  private async send(): Promise<void> {
    for (const [topic, queues] of this.topics) {
      // Round robin: the rest of this topic goes to the end of the map.
      this.topics.delete(topic)
      const batches = [...queues].map(([partition, queue]) => {
        const batch = takeBatch(queue, batchMax, this.bytesMax.get(topic) ?? batchBytesMax)
        if (queue.length === 0) queues.delete(partition)
        return batch
      })
      if (queues.size > 0) this.topics.set(topic, queues)
      this.sendingTo = topic
      const led = await this.rejectLeaderlessBatches(topic, batches)
      await Promise.all(led.map((batch) => this.sendBatch(topic, batch)))
    }
    this.isSending = false
  }

  /**
   * Returns the batches whose partition has a leader. The others fail at once, because their
   * retries would hold up the next round (BROKER-9).
   */
  private async rejectLeaderlessBatches(
    topic: string,
    batches: readonly Entry[][],
  ): Promise<Entry[][]> {
    const isLed = (leaders: Leaders, [first]: readonly Entry[]): boolean =>
      (leaders[first?.record.partition ?? 0]?.leader ?? -1) >= 0
    try {
      const cached = await this.fetchLeaders(topic)
      const isWhole = batches.every((batch) => isLed(cached, batch))
      const leaders = isWhole ? cached : await this.fetchLeaders(topic, 'FRESH')
      for (const { record, reject } of batches.filter((batch) => !isLed(leaders, batch)).flat()) {
        const why = `partition ${record.partition} of topic ${topic} has no leader`
        reject(new PublishError('UNSENT', why))
      }
      return batches.filter((batch) => isLed(leaders, batch))
    } catch (error) {
      for (const { reject } of batches.flat()) reject(error)
      return []
    }
  }

  private async sendBatch(topic: string, cut: readonly Entry[]): Promise<void> {
    // Drop the messages whose deadline passed while they waited for other topics.
    const batch = cut.filter(markSentOrReject)
    if (batch.length === 0) return
    const partition = batch[0]?.record.partition ?? 0
    try {
      if (this.isClosed) throw disconnectedError()
      const messages = batch.map(({ record }) => record)
      const { offsets = [] } = await this.producer.send({ messages })
      const first = offsets[0]?.offset ?? 0n
      for (const [i, { resolve }] of batch.entries()) {
        resolve({ topic, partition, offset: String(first + BigInt(i)) })
      }
    } catch (error) {
      const isTooLong = tooLong.includes(getKafkaErrorCode(flattenErrors(error).at(-1)))
      if (isTooLong && batch.length > 1) {
        const bytes = batch.reduce((sum, entry) => sum + entry.bytes, 0)
        this.bytesMax.set(topic, Math.floor(bytes / 2))
        this.queueOf(topic, partition).unshift(...batch)
        return
      }
      const failure = isTooLong
        ? messageTooLargeError(topic, batch[0], error)
        : this.classifySendError(error, topic)
      for (const { reject } of batch) reject(failure)
    }
  }

  /** Converts a failure to fetch the topic's partitions. The message was not sent. */
  private classifyMetadataError(cause: unknown, topic: string): PublishError {
    const { refused } = this.guard
    if (refused !== '') return new PublishError('UNSENT', refused, { cause, kind: 'BLOCKED' })
    const last = flattenErrors(cause).at(-1)
    if (codeOf(last) === 'PLT_KFK_USER') {
      return new PublishError('REFUSED', `there is no topic ${topic}`, { cause })
    }
    const answer = getKafkaErrorCode(last)
    if (answer !== '') return refusal(topic, answer, cause)
    return disconnectedError(`no answer from Kafka: ${messageOf(last)}`, cause)
  }

  private classifySendError(error: unknown, topic: string): unknown {
    if (error instanceof PublishError) return error
    const { refused } = this.guard
    if (refused !== '') {
      return new PublishError('UNKNOWN', refused, { cause: error, kind: 'BLOCKED' })
    }
    const answers = flattenErrors(error).map(getKafkaErrorCode)
    const ambiguousCode = answers.find((answer) => ambiguousErrorCodes.includes(answer))
    if (ambiguousCode !== undefined) {
      const why = `Kafka answered ${ambiguousCode} for topic ${topic}`
      return new PublishError('UNKNOWN', why, { cause: error })
    }
    return answers.includes('') ? error : refusal(topic, answers.at(-1) ?? '', error)
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.producer.close().catch(ignore)
  }
}

/** The error codes after which Kafka may nevertheless have stored the message. */
const ambiguousErrorCodes: readonly string[] = [
  // A leader also returns this if it appended the message but lost its leadership before the
  // replicas confirmed.
  'NOT_LEADER_OR_FOLLOWER',
  'REQUEST_TIMED_OUT',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'NETWORK_EXCEPTION',
  'UNKNOWN_SERVER_ERROR',
  'KAFKA_STORAGE_ERROR',
  'DUPLICATE_SEQUENCE_NUMBER',
]
const tooLong: readonly string[] = ['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE']

function refusal(topic: string, answer: string, cause: unknown): PublishError {
  return new PublishError('REFUSED', `Kafka refused it for topic ${topic}: ${answer}`, { cause })
}

function messageTooLargeError(
  topic: string,
  entry: Entry | undefined,
  cause: unknown,
): PublishError {
  const why = `the message has about ${entry?.bytes} bytes, topic ${topic} takes fewer`
  return new PublishError('IMPOSSIBLE', why, { cause })
}

/** Flattens nested AggregateErrors. */
export function flattenErrors(error: unknown): unknown[] {
  if (!(error instanceof AggregateError) || error.errors.length === 0) return [error]
  return error.errors.flatMap(flattenErrors)
}

/** Returns the broker's error code, or '' if the error is not a reply from the broker. */
export function getKafkaErrorCode(error: unknown): string {
  if (codeOf(error) !== 'PLT_KFK_PROTOCOL') return ''
  return String((error as { apiId?: unknown }).apiId)
}
