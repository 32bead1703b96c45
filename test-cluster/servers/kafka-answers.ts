// A fake Kafka broker with scriptable errors. A real Kafka is not available to the tests, and
// librdkafka's mock cluster never refuses anything. The fake keeps topics in memory, and checks
// batch sizes and the sequence numbers of idempotent producers. It has no authentication and no
// consumers.
//
// It follows kafka.apache.org/protocol, in the versions before the compact encoding.

import { type AddressInfo, createServer, type Socket } from 'node:net'
import { Reader, readRecordsBatch } from '@platformatic/kafka'

/** The error codes of the Kafka protocol. */
export const kafkaErrors = {
  NONE: 0,
  UNKNOWN_TOPIC_OR_PARTITION: 3,
  LEADER_NOT_AVAILABLE: 5,
  NOT_LEADER_OR_FOLLOWER: 6,
  NOT_ENOUGH_REPLICAS: 19,
  MESSAGE_TOO_LARGE: 10,
  TOPIC_AUTHORIZATION_FAILED: 29,
  CLUSTER_AUTHORIZATION_FAILED: 31,
  INVALID_TIMESTAMP: 32,
  OUT_OF_ORDER_SEQUENCE_NUMBER: 45,
} as const

export type KafkaError = keyof typeof kafkaErrors

export interface KafkaTopic {
  readonly partitions: number
  /** The maximum size of a batch. The default is the same as Kafka's. */
  readonly bytesMax?: number
  /**
   * The error to return for each partition. HANG_UP stores the batch and then disconnects, once.
   */
  readonly answers?: Readonly<Record<number, KafkaError | 'HANG_UP'>>
  /** Partitions without a leader. Read at each request, so a test may change it. */
  readonly offline?: ReadonlySet<number>
  /**
   * Called after a batch is stored. If it returns an error, that replaces the successful response.
   */
  readonly onKept?: () => KafkaError | undefined
}

export interface KafkaRecord {
  readonly partition: number
  readonly key: string
}

export interface KafkaServer {
  readonly port: number
  /** Returns a topic's records in the order of their arrival. */
  readonly records: (topic: string) => readonly KafkaRecord[]
  readonly close: () => Promise<void>
}

const messageMaxBytes = 1_048_588

interface Batch {
  readonly producer: string
  readonly sequence: number
  readonly count: number
  readonly offset: number
}

interface TopicState {
  readonly settings: KafkaTopic
  readonly records: KafkaRecord[]
  /** The last batch of each partition. */
  readonly last: Map<number, Batch>
  readonly hungUp: Set<number>
}

/** `toProducers` is the error code with which InitProducerId requests are answered. */
export async function startKafkaAnswers(
  topics: Readonly<Record<string, KafkaTopic>>,
  { toProducers }: { readonly toProducers: KafkaError } = { toProducers: 'NONE' },
): Promise<KafkaServer> {
  const kept = new Map(
    Object.entries(topics).map(([name, settings]): [string, TopicState] => {
      return [name, { settings, records: [], last: new Map(), hungUp: new Set() }]
    }),
  )
  const sockets = new Set<Socket>()
  let producers = 0n
  const server = createServer((socket) => {
    sockets.add(socket)
    socket.on('close', () => sockets.delete(socket))
    socket.on('error', () => socket.destroy())
    let buffer = Buffer.alloc(0)
    socket.on('data', (chunk: Buffer) => {
      buffer = Buffer.concat([buffer, chunk])
      while (buffer.length >= 4 && buffer.length >= 4 + buffer.readInt32BE(0)) {
        const end = 4 + buffer.readInt32BE(0)
        const answer = handleRequest(new Request(buffer.subarray(4, end)))
        buffer = buffer.subarray(end)
        if (answer === undefined) socket.destroy()
        else socket.write(Buffer.concat([int32(answer.length), answer]))
      }
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo

  function handleRequest(request: Request): Buffer | undefined {
    const api = request.int16()
    request.int16()
    const correlation = int32(request.int32())
    request.string()
    if (api === 18) return Buffer.concat([correlation, apiVersions])
    if (api === 3) return Buffer.concat([correlation, metadata(request, kept, port)])
    if (api === 22) {
      producers += 1n
      const error = int16(kafkaErrors[toProducers])
      return Buffer.concat([correlation, int32(0), error, int64(producers), int16(0)])
    }
    const answer = produce(request, kept)
    return answer && Buffer.concat([correlation, answer])
  }

  return {
    port,
    records: (topic) => kept.get(topic)?.records ?? [],
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        for (const socket of sockets) socket.destroy()
      }),
  }
}

function metadata(request: Request, kept: ReadonlyMap<string, TopicState>, port: number): Buffer {
  const names = request.array(() => request.string())
  const node = int32(1)
  const encodePartition = (index: number): Buffer =>
    // The fields are the error, index, leader, replicas, in-sync replicas and offline replicas.
    Buffer.concat([int16(0), int32(index), node, int32(1), node, int32(1), node, int32(0)])
  const encodeOfflinePartition = (index: number): Buffer => {
    const error = int16(kafkaErrors.LEADER_NOT_AVAILABLE)
    return Buffer.concat([error, int32(index), int32(-1), array([node]), array([]), array([node])])
  }
  const topics = names.map((name) => {
    const { partitions: count = 0, offline } = kept.get(name)?.settings ?? {}
    const error = count === 0 ? kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION : 0
    const partitions = Array.from({ length: count }, (_, index) =>
      offline?.has(index) ? encodeOfflinePartition(index) : encodePartition(index),
    )
    return Buffer.concat([int16(error), string(name), Buffer.of(0), array(partitions)])
  })
  const broker = Buffer.concat([node, string('127.0.0.1'), int32(port), int16(-1)])
  return Buffer.concat([int32(0), array([broker]), string('test'), node, array(topics)])
}

/** Handles a Produce request. Returns undefined if the connection is to be closed instead. */
function produce(request: Request, kept: ReadonlyMap<string, TopicState>): Buffer | undefined {
  request.string()
  request.int16()
  request.int32()
  let isCutOff = false
  const topics = request.array(() => {
    const name = request.string()
    const partitions = request.array(() => {
      const partition = request.int32()
      const batch = request.bytes(request.int32())
      const answer = appendBatch(kept.get(name), partition, batch)
      if (answer === undefined) isCutOff = true
      const { error = 'NONE', offset = 0 } = answer ?? {}
      const times = Buffer.concat([int64(-1n), int64(0n)])
      return Buffer.concat([
        int32(partition),
        int16(kafkaErrors[error]),
        int64(BigInt(offset)),
        times,
      ])
    })
    return Buffer.concat([string(name), array(partitions)])
  })
  return isCutOff ? undefined : Buffer.concat([array(topics), int32(0)])
}

function appendBatch(
  topic: TopicState | undefined,
  partition: number,
  bytes: Buffer,
): { readonly error?: KafkaError; readonly offset?: number } | undefined {
  if (topic === undefined) return { error: 'UNKNOWN_TOPIC_OR_PARTITION' }
  const { answers = {}, bytesMax = messageMaxBytes, offline, onKept } = topic.settings
  if (offline?.has(partition)) return { error: 'NOT_LEADER_OR_FOLLOWER' }
  const told = answers[partition]
  if (told !== undefined && told !== 'HANG_UP') return { error: told }
  if (bytes.length > bytesMax) return { error: 'MESSAGE_TOO_LARGE' }
  const { producerId, firstSequence, records } = readRecordsBatch(Reader.from(bytes))
  const producer = String(producerId)
  const last = topic.last.get(partition)
  const isSame = last?.producer === producer
  // A repeated batch gets its original offset.
  if (isSame && last.sequence === firstSequence && last.count === records.length) {
    return { offset: last.offset }
  }
  const expected = isSame ? last.sequence + last.count : 0
  if (firstSequence !== expected) return { error: 'OUT_OF_ORDER_SEQUENCE_NUMBER' }
  const offset = topic.records.filter((record) => record.partition === partition).length
  const keys = records.map(({ key }) => ({ partition, key: String(key) }))
  topic.records.push(...keys)
  topic.last.set(partition, { producer, sequence: firstSequence, count: records.length, offset })
  const error = onKept?.()
  if (error !== undefined) return { error }
  if (told !== 'HANG_UP' || topic.hungUp.has(partition)) return { offset }
  topic.hungUp.add(partition)
  return undefined
}

class Request {
  private readonly buffer: Buffer
  private offset = 0

  constructor(buffer: Buffer) {
    this.buffer = buffer
  }

  bytes(count: number): Buffer {
    this.offset += count
    return this.buffer.subarray(this.offset - count, this.offset)
  }

  int16(): number {
    return this.bytes(2).readInt16BE()
  }

  int32(): number {
    return this.bytes(4).readInt32BE()
  }

  string(): string {
    return this.bytes(Math.max(this.int16(), 0)).toString()
  }

  array<Item>(read: () => Item): Item[] {
    return Array.from({ length: this.int32() }, read)
  }
}

function int16(value: number): Buffer {
  const bytes = Buffer.alloc(2)
  bytes.writeInt16BE(value)
  return bytes
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}

function int64(value: bigint): Buffer {
  const bytes = Buffer.alloc(8)
  bytes.writeBigInt64BE(value)
  return bytes
}

function string(text: string): Buffer {
  return Buffer.concat([int16(Buffer.byteLength(text)), Buffer.from(text)])
}

function array(items: readonly Buffer[]): Buffer {
  return Buffer.concat([int32(items.length), ...items])
}

/**
 * The ApiVersions response, in the compact version 3. It lists Produce, Metadata, ApiVersions and
 * InitProducerId.
 */
const apiVersions = Buffer.concat([
  int16(0),
  Buffer.of(5),
  ...[
    [0, 5],
    [3, 5],
    [18, 3],
    [22, 1],
  ].map(([key = 0, version = 0]) =>
    Buffer.concat([int16(key), int16(key === 18 ? 0 : version), int16(version), Buffer.of(0)]),
  ),
  int32(0),
  Buffer.of(0),
])
