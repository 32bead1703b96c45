// Publishes to Kafka as one idempotent producer that waits for all in-sync replicas. Each broker
// gets one request at a time for the partitions that it leads, whatever the other brokers do.
// Kafka deduplicates only within one producer, so consumers must deduplicate repeated attempts by
// `idempotency-key`.
//
// The library's own producer cannot do this job. After one failure it restarts the sequence numbers
// of all partitions, and its errors do not say whether a message was written to a socket.
//   BROKER-14. The publishers of one queue share a producer, which sends through the newest of
//       them. A request that we gave up may still arrive, after later messages of its ordering key.
//       Kafka refuses it only if those had the same producer id, and a higher epoch (BROKER-9).

import { setTimeout as delay } from 'node:timers/promises'
import { defined } from '#base/assert'
import { systemClock } from '#base/clock'
import { choosePartition } from '../partitions.ts'
import { asBuffer } from './driver-support.ts'
import type { KafkaCluster } from './kafka-cluster.ts'
import type { KafkaConnection, KafkaLibrary } from './kafka-connection.ts'
import { lookUpErrorCode, toBatchError, toOpenError } from './kafka-errors.ts'
import {
  type Batch,
  batchBytesMax,
  KafkaPartition,
  type ProducerIdentity,
} from './kafka-partition.ts'
import {
  messageOf,
  type OutgoingMessage,
  type Publisher,
  PublishError,
  type Receipt,
} from './publisher.ts'

/** The largest overhead of a record and of each of its headers. */
const recordBytes = 40
const headerBytes = 10
const allReplicas = -1
/** A leader waits this long for its replicas. */
const replicationMsMax = 5_000
/**
 * A repeated batch waits this long for its answer. Its broker was alive a moment ago, so it
 * may be slow rather than dead, and would then never meet the usual limit.
 */
const repeatSilenceMsMax = 30_000
/** A broker that throttles us is left alone for as long as it asks, up to this limit. */
const throttleMsMax = 600_000
const retryDelayMs = 250
/** A batch is tried this often within its attempts, unless Kafka says that this is futile. */
const triesMin = 4
/**
 * A batch that Kafka may have is tried for this long, because a new attempt could store it twice.
 * By default, Kafka replaces a dead leader after nine seconds.
 */
const doubtMsMax = 15_000
/** Epochs end at 32,767. The rest is left for the messages that the producer still holds. */
const epochMax = 16_000

/**
 * Once a broker has kept us waiting for this long, only this many messages wait for it. Otherwise
 * they would take all of the connection's slots, and hold up the messages for healthy brokers.
 */
const slowBroker = { afterMs: 1_000, waitingMax: 100 } as const

const tooLargeCodes: readonly string[] = ['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE']
/** Kafka has forgotten our earlier batches, for example because their records have expired. */
const forgottenCodes: readonly string[] = ['UNKNOWN_PRODUCER_ID', 'OUT_OF_ORDER_SEQUENCE_NUMBER']

/** The connections of one publisher, and its way to ask for a successor. */
interface Route {
  readonly cluster: KafkaCluster
  readonly onLeaving: () => void
}

export class KafkaProducer {
  readonly #library: KafkaLibrary
  readonly #identity: ProducerIdentity
  readonly #clusterId: string | null
  /** The routes of the open publishers, with the newest last. */
  #openRoutes: readonly Route[] = []
  /** The newest open route, or else the last one that was closed. */
  #route: Route | undefined
  readonly #partitions = new Map<string, KafkaPartition>()
  /** The partitions that have something to send and are not busy, in the order of their turns. */
  readonly #ready = new Set<KafkaPartition>()
  readonly #busyBrokers = new Set<string>()
  /** The number of further messages that may wait for each slow broker. */
  readonly #roomAtSlowBrokers = new Map<string | undefined, number>()
  /** When each throttling broker takes requests again, on the monotonic clock. */
  readonly #throttledUntilMs = new Map<string | undefined, number>()
  #isFlushPlanned = false

  constructor(library: KafkaLibrary, identity: ProducerIdentity, clusterId: string | null) {
    this.#library = library
    this.#identity = identity
    this.#clusterId = clusterId
  }

  /** In another cluster, our id could belong to somebody else. */
  canContinueIn(clusterId: string | null): boolean {
    return clusterId === this.#clusterId && this.#identity.epoch <= epochMax
  }

  addPublisher(route: Route): Publisher {
    this.#openRoutes = [...this.#openRoutes, route]
    this.#route = route
    return {
      serverVersion: '',
      publish: (message) => this.#publish(message, route.cluster),
      close: () => {
        this.#openRoutes = this.#openRoutes.filter((each) => each !== route)
        this.#route = this.#openRoutes.at(-1) ?? route
        route.cluster.close()
      },
    }
  }

  get #cluster(): KafkaCluster {
    return defined(this.#route, 'a message comes from a publisher').cluster
  }

  async #publish(message: OutgoingMessage, cluster: KafkaCluster): Promise<Receipt> {
    const { destination, body, contentType, taskId } = message
    if (destination.type !== 'KAFKA') throw new PublishError('IMPOSSIBLE', 'not for Kafka')
    const { topic } = destination
    const sendByMs = systemClock.monotonicMs() + message.timeoutMs / 2
    const leaders = cluster.leadersOf(topic) ?? (await cluster.fetchLeaders(topic))
    const key = Buffer.from(destination.key || taskId)
    const headers = new Map<Buffer, Buffer>()
    let bytes = recordBytes + key.length + body.length
    const type = contentType === '' ? {} : { 'content-type': contentType }
    for (const [name, value] of Object.entries({ ...message.headers, ...type })) {
      const [nameBytes, valueBytes] = [Buffer.from(name), Buffer.from(value)]
      headers.set(nameBytes, valueBytes)
      bytes += headerBytes + nameBytes.length + valueBytes.length
    }
    // Partition as the Java client does, so that equal keys from Java producers land in the same
    // partition and can be joined.
    const index = choosePartition(key, leaders.length)
    if (sendByMs < (this.#throttledUntilMs.get(leaders[index]) ?? 0)) throw createThrottledError()
    if (this.#admit(leaders[index], 1) === 0) throw createNoRoomError()
    const name = formatPartition({ topic, index })
    const partition = this.#partitions.get(name) ?? new KafkaPartition(topic, index, this.#identity)
    this.#partitions.set(name, partition)
    const record = { topic, partition: index, key, value: asBuffer(body), headers }
    return await new Promise((resolve, reject) => {
      partition.waiting.push({ message, record, bytes, sendByMs, resolve, reject })
      if (!partition.isBusy) this.#release(partition)
    })
  }

  #leaderOf({ topic, index }: KafkaPartition): string | undefined {
    return this.#cluster.leadersOf(topic)?.[index]
  }

  /** Lets the partition take part in its leader's next request. */
  #release(partition: KafkaPartition): void {
    partition.isBusy = false
    if (partition.batch === undefined && partition.waiting.length === 0) return
    this.#ready.add(partition)
    this.#planFlush()
  }

  /** The messages of one event loop turn are batched. */
  #planFlush(): void {
    if (!this.#isFlushPlanned) setImmediate(() => this.#flush())
    this.#isFlushPlanned = true
  }

  #flush(): void {
    this.#isFlushPlanned = false
    if (this.#identity.epoch > epochMax) this.#route?.onLeaving()
    for (const [leader, partitions] of Map.groupBy(this.#ready, (each) => this.#leaderOf(each))) {
      if (leader !== undefined && this.#busyBrokers.has(leader)) continue
      for (const partition of partitions) {
        this.#ready.delete(partition)
        partition.isBusy = true
        if (leader !== undefined) continue
        const why = `partition ${partition.index} of topic ${partition.topic} has no leader`
        void this.#recover(partition, new PublishError('UNSENT', why))
      }
      if (leader !== undefined) void this.#serveBroker(leader, partitions)
    }
  }

  async #serveBroker(leader: string, partitions: readonly KafkaPartition[]): Promise<void> {
    this.#busyBrokers.add(leader)
    const timer = setTimeout(() => this.#markSlow(leader), slowBroker.afterMs)
    // No message is marked as sent until its broker has accepted the connection and the login.
    const cluster = this.#cluster
    const throttleMs = await cluster.connect(leader, 'MESSAGES').then(
      (connection) => this.#sendRequest(connection, this.#startBatches(partitions)),
      (cause: unknown) => {
        const { message, kind } = toOpenError(cause, leader)
        const failure = new PublishError('UNSENT', message, { cause, kind })
        for (const partition of partitions) void this.#recover(partition, failure, cluster, leader)
        return 0
      },
    )
    if (throttleMs > 0) await this.#obeyThrottle(leader, Math.min(throttleMs, throttleMsMax))
    clearTimeout(timer)
    this.#roomAtSlowBrokers.delete(leader)
    this.#busyBrokers.delete(leader)
    this.#planFlush()
  }

  /**
   * Waits while a broker enforces a quota. It reads no request meanwhile, so one that we sent would
   * look lost. The messages that could time out behind this wait are postponed instead.
   */
  async #obeyThrottle(leader: string, throttleMs: number): Promise<void> {
    const untilMs = systemClock.monotonicMs() + throttleMs
    this.#throttledUntilMs.set(leader, untilMs)
    const failure = createThrottledError()
    for (const partition of this.#partitions.values()) {
      if (partition.waiting.length === 0 || this.#leaderOf(partition) !== leader) continue
      partition.failUnableToWait(failure, untilMs)
    }
    await delay(throttleMs, undefined, { ref: false })
    this.#throttledUntilMs.delete(leader)
  }

  #markSlow(leader: string): void {
    this.#roomAtSlowBrokers.set(leader, slowBroker.waitingMax)
    for (const partition of this.#partitions.values()) {
      const { length } = partition.waiting
      if (length === 0 || this.#leaderOf(partition) !== leader) continue
      partition.failWaiting(createNoRoomError(), this.#admit(leader, length))
    }
  }

  /** Returns how many of `count` further messages may wait for this broker. */
  #admit(leader: string | undefined, count: number): number {
    const room = this.#roomAtSlowBrokers.get(leader)
    if (room === undefined) return count
    this.#roomAtSlowBrokers.set(leader, Math.max(0, room - count))
    return Math.min(room, count)
  }

  /**
   * Fills a request up to the size of one full batch. The library gives all its batches the same
   * epoch. The partitions that are left out go first in the next request.
   */
  #startBatches(partitions: readonly KafkaPartition[]): Map<KafkaPartition, Batch> {
    const batches = new Map<KafkaPartition, Batch>()
    let roomBytes = batchBytesMax
    let epoch: number | undefined
    for (const partition of partitions) {
      const fits = partition.epoch === epoch && partition.bytesMin <= roomBytes
      const batch = batches.size === 0 || fits ? partition.startBatch(roomBytes) : undefined
      if (batch === undefined) this.#release(partition)
      else {
        batches.set(partition, batch)
        roomBytes -= batch.bytes
        epoch = batch.epoch
      }
    }
    return batches
  }

  /** Returns the milliseconds for which the broker wants no further request. */
  async #sendRequest(
    connection: KafkaConnection,
    batches: ReadonlyMap<KafkaPartition, Batch>,
  ): Promise<number> {
    const [first] = batches.values()
    if (first === undefined) return 0
    const sequences = new this.#library.NumericMap()
    for (const [partition, batch] of batches) {
      sequences.set(formatPartition(partition), batch.sequence)
    }
    const records = [...batches.values()].flatMap(({ entries }) => entries.map((e) => e.record))
    const numbers = { producerId: this.#identity.id, producerEpoch: first.epoch, sequences }
    const isRepeat = [...batches.values()].some(({ doubt }) => doubt !== undefined)
    const answering = connection.call(
      'produce',
      [allReplicas, replicationMsMax, records, numbers],
      isRepeat ? repeatSilenceMsMax : undefined,
    )
    return await answering.then(
      ({ responses, throttleTimeMs }) => {
        const topics = new Map(responses.map((each) => [each.name, each.partitionResponses]))
        for (const [partition, batch] of batches) {
          const answer = topics.get(partition.topic)?.find(({ index }) => index === partition.index)
          if (answer?.errorCode === 0) {
            partition.confirmBatch(answer.baseOffset)
            this.#release(partition)
          } else this.#handleErrorCode(partition, batch, answer?.errorCode)
        }
        return throttleTimeMs
      },
      (cause: unknown) => {
        const why = `the connection to ${connection.place} broke off: ${messageOf(cause)}`
        const failure = new PublishError('UNKNOWN', why, { cause, kind: 'CONNECT' })
        for (const partition of batches.keys()) void this.#recover(partition, failure)
        return 0
      },
    )
  }

  #handleErrorCode(partition: KafkaPartition, batch: Batch, code: number | undefined): void {
    const { id, canRetry } = lookUpErrorCode(this.#library, code)
    const failure = toBatchError(partition.topic, id)
    // Kafka has a batch with these numbers. That can be ours only if it may have arrived before.
    if (id === 'DUPLICATE_SEQUENCE_NUMBER' && batch.doubt !== undefined) partition.confirmBatch()
    else if (tooLargeCodes.includes(id)) partition.splitBatch()
    else if (forgottenCodes.includes(id) && batch.sequence > 0) partition.requeueBatch()
    else if (canRetry) return void this.#recover(partition, failure)
    else partition.failBatch(failure)
    this.#release(partition)
  }

  /**
   * Pauses a partition after a failure, asks who leads it now, and fails the messages that should
   * not be tried again. `unreachable` is the leader to which nothing could be sent.
   */
  async #recover(
    partition: KafkaPartition,
    failure: PublishError,
    cluster: KafkaCluster = this.#cluster,
    unreachable?: string,
  ): Promise<void> {
    await delay(retryDelayMs)
    const found = await this.#cluster.fetchLeaders(partition.topic).then(
      (leaders) => {
        const isStuck = failure.outcome === 'UNSENT' && leaders[partition.index] === unreachable
        return isStuck ? failure : undefined
      },
      (error: PublishError) => error,
    )
    // The failure of a replaced publisher says nothing about its successor.
    const obstacle = cluster === this.#cluster ? found : undefined
    if (obstacle?.isLost) this.#route?.onLeaving()
    // These messages are safe to retry, and would take the room of those for healthy partitions.
    if (obstacle !== undefined) partition.failWaiting(obstacle)
    const { batch } = partition
    if (batch !== undefined) {
      batch.failureCount += 1
      const nowMs = systemClock.monotonicMs()
      if (failure.outcome === 'UNKNOWN') batch.doubt ??= { failure, sinceMs: nowMs }
      const isRecent = batch.doubt !== undefined && nowMs < batch.doubt.sinceMs + doubtMsMax
      const awaitsLeader = isRecent && batch.entries.every(({ message }) => message.isWanted())
      if (batch.failureCount >= triesMin && !awaitsLeader) partition.failBatch(obstacle ?? failure)
    }
    this.#release(partition)
  }
}

/** The library looks up a batch's sequence number by this name. */
function formatPartition({ topic, index }: Pick<KafkaPartition, 'topic' | 'index'>): string {
  return `${topic}:${index}`
}

function createNoRoomError(): PublishError {
  return new PublishError('POSTPONED', 'too many messages wait for the leader of its partition')
}

function createThrottledError(): PublishError {
  return new PublishError('POSTPONED', 'the leader of its partition enforces a quota')
}
