// What is published through one idempotent producer of Kafka.
// Owns: partitions and batches, what answers mean.  Does not: deduplicate attempts: Kafka does so
// for one producer only; a consumer does it by `idempotency-key`.
//   BROKER-9. A call has messages of one partition, so that its answer is theirs. Calls that begin
//       together end before others begin: after a failure the library counts from 0 again, and a
//       call in between would be taken for a repetition, and dropped.

import type { Producer } from '@platformatic/kafka'
import { asBuffer, codeOf, type Held, mayLeave } from './driver-support.ts'
import {
  messageOf,
  type OutgoingMessage,
  type Publisher,
  type PublisherOptions,
  PublishError,
  type Receipt,
} from './publisher.ts'

export type KafkaLibrary = typeof import('@platformatic/kafka')
export type KafkaProducer = Producer<Buffer, Buffer, Buffer, Buffer>

/** Messages of one call. */
const batchMax = 500
/** A topic takes 1,048,588 by default; the rest is for what a batch says of itself. */
const batchBytesMax = 1_000_000
/** What a record and each of its headers say of themselves, at most. */
const recordBytes = 40
const headerBytes = 10
/** Younger than the library's own limit, so that it has no reason to ask between two calls. */
const metadataMaxAge = 240_000

interface Entry extends Held {
  readonly record: {
    readonly topic: string
    readonly partition: number
    readonly key: Buffer
    readonly value: Buffer
    readonly headers: Map<Buffer, Buffer>
  }
  readonly bytes: number
  readonly resolve: (receipt: Receipt) => void
}

export class KafkaPublisher implements Publisher {
  readonly serverVersion = ''
  private readonly library: KafkaLibrary
  private readonly producer: KafkaProducer
  /** Why a broker was not connected to; '' : none was refused. */
  private readonly guard: { readonly refused: string }
  /** What waits, by topic and partition. */
  private readonly topics = new Map<string, Map<number, Entry[]>>()
  /** Of a batch, for topics that take less than others. */
  private readonly bytesMax = new Map<string, number>()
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
    const partition = await this.partitionOf(topic, key)
    const record = { topic, partition, key, value: asBuffer(body), headers }
    return await new Promise((resolve, reject) => {
      const entry = { message, record, bytes: bytes + key.length, resolve, reject }
      this.lineOf(topic, partition).push(entry)
      // What comes in this turn goes together.
      if (!this.isSending) {
        this.isSending = true
        setImmediate(() => void this.send())
      }
    })
  }

  /** As the clients for Java choose it: what they join by key meets in one partition. */
  private async partitionOf(topic: string, key: Buffer): Promise<number> {
    const count = await this.partitionsIn(topic)
    return (this.library.murmur2(key) & 0x7fff_ffff) % count
  }

  private async partitionsIn(topic: string): Promise<number> {
    if (this.isClosed) throw new PublishError('UNSENT', 'the connection was closed')
    try {
      const { topics } = await this.producer.metadata({ topics: [topic], metadataMaxAge })
      const count = topics.get(topic)?.partitionsCount ?? 0
      if (count > 0) return count
    } catch (cause) {
      throw this.unsent(cause, topic)
    }
    throw new PublishError('REFUSED', `Kafka names no partition of topic ${topic}`)
  }

  private lineOf(topic: string, partition: number): Entry[] {
    const lines = this.topics.get(topic) ?? new Map<number, Entry[]>()
    this.topics.set(topic, lines)
    const line = lines.get(partition) ?? []
    lines.set(partition, line)
    return line
  }

  /** One topic after the other, all of its partitions together (BROKER-9). */
  private async send(): Promise<void> {
    for (let next = this.topics.entries().next().value; next !== undefined; ) {
      const [topic, lines] = next
      // The others have their turn before the rest of this one.
      this.topics.delete(topic)
      const batches = [...lines].map(([partition, line]) => {
        const batch = line.splice(0, this.countThatFits(topic, line))
        if (line.length === 0) lines.delete(partition)
        return batch
      })
      if (lines.size > 0) this.topics.set(topic, lines)
      // What fails here fails again below, and is told there.
      await this.partitionsIn(topic).catch(ignore)
      await Promise.all(batches.map((batch) => this.sendBatch(topic, batch)))
      next = this.topics.entries().next().value
    }
    this.isSending = false
  }

  private countThatFits(topic: string, line: readonly Entry[]): number {
    const bytesMax = this.bytesMax.get(topic) ?? batchBytesMax
    let bytes = 0
    const end = line.findIndex((entry, i) => {
      bytes += entry.bytes
      return i === batchMax || bytes > bytesMax
    })
    // One that is too long goes alone: the topic may take more than others.
    return end === -1 ? line.length : Math.max(end, 1)
  }

  private async sendBatch(topic: string, cut: readonly Entry[]): Promise<void> {
    // Another topic may have held them up for longer than they had.
    const batch = cut.filter(mayLeave)
    if (batch.length === 0) return
    const partition = batch[0]?.record.partition ?? 0
    try {
      if (this.isClosed) throw new PublishError('UNSENT', 'the connection was closed')
      const messages = batch.map(({ record }) => record)
      const { offsets = [] } = await this.producer.send({ messages })
      const first = offsets[0]?.offset ?? 0n
      for (const [i, { resolve }] of batch.entries()) {
        resolve({ topic, partition, offset: String(first + BigInt(i)) })
      }
    } catch (error) {
      const isTooLong = tooLong.includes(answerOf(leavesOf(error).at(-1)))
      if (isTooLong && batch.length > 1) {
        const bytes = batch.reduce((sum, entry) => sum + entry.bytes, 0)
        this.bytesMax.set(topic, Math.floor(bytes / 2))
        this.lineOf(topic, partition).unshift(...batch)
        return
      }
      const failure = isTooLong ? tooLongFor(topic, batch[0], error) : this.failureOf(error, topic)
      for (const { reject } of batch) reject(failure)
    }
  }

  /** The library could not even ask for the topic's partitions. */
  private unsent(cause: unknown, topic: string): PublishError {
    const { refused } = this.guard
    if (refused !== '') return new PublishError('UNSENT', refused, { cause, kind: 'BLOCKED' })
    const last = leavesOf(cause).at(-1)
    if (codeOf(last) === 'PLT_KFK_USER') {
      return new PublishError('REFUSED', `there is no topic ${topic}`, { cause })
    }
    const answer = answerOf(last)
    if (answer !== '') return refusal(topic, answer, cause)
    return new PublishError('UNSENT', `no answer from Kafka: ${messageOf(last)}`, {
      cause,
      kind: 'CONNECT',
    })
  }

  private failureOf(error: unknown, topic: string): unknown {
    if (error instanceof PublishError) return error
    const { refused } = this.guard
    if (refused !== '') {
      return new PublishError('UNKNOWN', refused, { cause: error, kind: 'BLOCKED' })
    }
    const answers = leavesOf(error).map(answerOf)
    if (answers.some((answer) => answer === '' || unknownAnswers.includes(answer))) return error
    return refusal(topic, answers.at(-1) ?? '', error)
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.producer.close().catch(ignore)
  }
}

/** Answers after which the message may be there all the same. */
const unknownAnswers: readonly string[] = [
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

function tooLongFor(topic: string, entry: Entry | undefined, cause: unknown): PublishError {
  const why = `the message has about ${entry?.bytes} bytes, topic ${topic} takes fewer`
  return new PublishError('IMPOSSIBLE', why, { cause })
}

/** What went wrong, without the errors that only hold others. */
export function leavesOf(error: unknown): unknown[] {
  if (!(error instanceof AggregateError) || error.errors.length === 0) return [error]
  return error.errors.flatMap(leavesOf)
}

/** What a broker answered; '' : it did not answer. */
export function answerOf(error: unknown): string {
  if (codeOf(error) !== 'PLT_KFK_PROTOCOL') return ''
  return String((error as { apiId?: unknown }).apiId)
}

function ignore(): void {}
