// The messages for one Kafka partition, and the numbers by which Kafka recognizes a repeated batch.
//   BROKER-9. A partition has at most one unsettled batch, which is repeated only with the same
//       records and numbers. After a batch that was not confirmed, the next has a higher epoch.
//       With the same numbers, Kafka could confirm it as a duplicate without storing it.

import type { MessageRecord } from '@platformatic/kafka'
import { defined } from '#base/assert'
import { type BufferedMessage, markSentOrReject, takeBatch } from './driver-support.ts'
import { PublishError } from './publisher.ts'

/** By default a topic accepts batches of 1,048,588 bytes, which includes the batch's header. */
export const batchBytesMax = 1_000_000
const batchMax = 500
/** Sequence numbers start again at 0 when they reach this. */
const sequenceUntil = 2 ** 31

/** Like the Java client, a producer raises its epoch without asking Kafka (KIP-360). */
export interface ProducerIdentity {
  readonly id: bigint
  epoch: number
}

export interface Entry extends BufferedMessage {
  readonly record: MessageRecord
  /** The message waits for a quota until then, which leaves its attempt time for the answer. */
  readonly sendByMs: number
}

export interface Batch {
  readonly entries: readonly Entry[]
  readonly bytes: number
  readonly epoch: number
  readonly sequence: number
  failureCount: number
  /** The first failure after which Kafka may have the batch. No later refusal disproves that. */
  doubt: { readonly failure: PublishError; readonly sinceMs: number } | undefined
}

export class KafkaPartition {
  readonly topic: string
  readonly index: number
  readonly waiting: Entry[] = []
  /** True while the partition is part of a request, or waits to be tried again. */
  isBusy = false
  readonly #producer: ProducerIdentity
  #batch: Batch | undefined
  /** The numbers that follow those of the last confirmed batch. */
  #next = { epoch: -1, sequence: 0 }
  #bytesMax = batchBytesMax

  constructor(topic: string, index: number, producer: ProducerIdentity) {
    this.topic = topic
    this.index = index
    this.#producer = producer
  }

  /** The batch that has been sent, and is not settled yet. */
  get batch(): Batch | undefined {
    return this.#batch
  }

  /** The epoch of the batch that would be sent next. */
  get epoch(): number {
    return (this.#batch ?? this.#producer).epoch
  }

  /** The least room that the next batch needs in a request. */
  get bytesMin(): number {
    return (this.#batch ?? this.waiting[0])?.bytes ?? 0
  }

  /** Returns the unsettled batch or a new one, which must be sent in this turn (BROKER-10). */
  startBatch(roomBytes: number): Batch | undefined {
    if (this.#batch !== undefined) {
      // A message whose attempt has ended must not follow a later task of its ordering key.
      if (!this.#batch.entries.every(({ message }) => message.tryLeave())) this.requeueBatch()
      return this.#batch
    }
    const bytesMax = Math.min(roomBytes, this.#bytesMax)
    const entries = takeBatch(this.waiting, batchMax, bytesMax).filter(markSentOrReject)
    if (entries.length === 0) return undefined
    const { epoch } = this.#producer
    this.#batch = {
      entries,
      bytes: entries.reduce((sum, { bytes }) => sum + bytes, 0),
      epoch,
      sequence: epoch === this.#next.epoch ? this.#next.sequence : 0,
      failureCount: 0,
      doubt: undefined,
    }
    return this.#batch
  }

  /** Kafka may no longer know the offset of a batch that it recognizes as a duplicate. */
  confirmBatch(firstOffset?: bigint): void {
    const { entries, epoch, sequence } = defined(this.#batch, 'a batch was sent')
    this.#batch = undefined
    this.#next = { epoch, sequence: (sequence + entries.length) % sequenceUntil }
    for (const [i, { resolve }] of entries.entries()) {
      const offset = firstOffset === undefined ? {} : { offset: `${firstOffset + BigInt(i)}` }
      resolve({ topic: this.topic, partition: this.index, ...offset })
    }
  }

  failBatch(failure: PublishError): void {
    const { entries, doubt } = this.#abandonBatch()
    for (const { reject } of entries) reject(doubt?.failure ?? failure)
  }

  /** Lets the batch's messages wait for a new batch. If Kafka may have them, they fail instead. */
  requeueBatch(): void {
    const doubt = this.#batch?.doubt
    if (doubt === undefined) this.waiting.unshift(...this.#abandonBatch().entries)
    else this.failBatch(doubt.failure)
  }

  /** Handles a batch that is too large for its topic. Only a single message fails for that. */
  splitBatch(): void {
    const { entries, bytes } = defined(this.#batch, 'a batch was sent')
    if (entries.length > 1) {
      this.#bytesMax = Math.floor(bytes / 2)
      this.requeueBatch()
    } else {
      const why = `the message has about ${bytes} bytes, topic ${this.topic} takes fewer`
      this.failBatch(new PublishError('IMPOSSIBLE', why))
    }
  }

  failWaiting(failure: PublishError, keptCount = 0): void {
    for (const { reject } of this.waiting.splice(keptCount)) reject(failure)
  }

  failUnableToWait(failure: PublishError, untilMs: number): void {
    for (const entry of this.waiting.splice(0)) {
      if (entry.sendByMs < untilMs) entry.reject(failure)
      else this.waiting.push(entry)
    }
  }

  #abandonBatch(): Batch {
    const batch = defined(this.#batch, 'a batch was sent')
    this.#batch = undefined
    if (batch.epoch === this.#producer.epoch) this.#producer.epoch += 1
    return batch
  }
}
