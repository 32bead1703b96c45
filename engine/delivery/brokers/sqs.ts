// The driver for Amazon SQS and compatible services. It batches messages and checks their limits.
// Requests always go to the connection's checked address, wherever a queue's URL points (EGRESS-1).

import { createHash } from 'node:crypto'
import type {
  MessageAttributeValue,
  SendMessageBatchRequestEntry,
  SendMessageBatchResult,
  SQSClient,
} from '@aws-sdk/client-sqs'
import { retryWithServerTime } from '#engine/kernel/aws-clock'
import {
  asBuffer,
  type BufferedMessage,
  markSentOrReject,
  ignore,
  limitOpening,
  takeBatch,
} from './driver-support.ts'
import {
  alreadyReportedError,
  type Driver,
  type OutgoingMessage,
  type Publisher,
  type PublisherOptions,
  PublishError,
  type Receipt,
} from './publisher.ts'
import { classifyEntryError, classifyOpenError, classifyRequestError } from './sqs-errors.ts'
import { buildSqsLogin } from './sqs-login.ts'
import { RequestWithdrawn, type SendOptions, SqsTransport } from './sqs-transport.ts'

type Library = typeof import('@aws-sdk/client-sqs')

/**
 * The limits of one request. SQS itself accepts four times as many bytes, but compatible services
 * may not.
 */
const batchEntriesMax = 10
const batchBytesMax = 262_144
const attributesMax = 10
const attributeType = 'String'
const idCharsMax = 128
const connectionsMax = 32
const windowMax = 1_000

export function createSqsDriver(library: Library): Driver {
  return { windowMax, open: (options) => open(library, options) }
}

async function open(library: Library, options: PublisherOptions): Promise<Publisher> {
  const { tls, openTimeoutMs } = options
  const transport = new SqsTransport(options)
  const { place } = transport
  const client = new library.SQSClient({
    endpoint: `${tls ? 'https' : 'http'}://${place}`,
    useQueueUrlAsEndpoint: false,
    ...buildSqsLogin(options),
    maxAttempts: 1,
    // If these are not set, they come from the machine's environment or ~/.aws. The first two would
    // forbid a custom endpoint, and the defaults mode `auto` would query the instance's metadata
    // service for its region.
    useFipsEndpoint: false,
    useDualstackEndpoint: false,
    defaultsMode: 'standard',
    retryMode: 'standard',
    requestHandler: {
      handle: transport.handle.bind(transport),
      destroy: () => transport.destroy(),
      // The library offers its logger and its default timeouts, which the transport does not use.
      updateHttpClientConfig: ignore,
    },
  })
  try {
    const command = new library.ListQueuesCommand({ MaxResults: 1 })
    const listing = retryWithServerTime(() => client.send(command))
    await limitOpening(listing, openTimeoutMs)
  } catch (error) {
    const failure = classifyOpenError(error, place)
    if (failure !== undefined) {
      client.destroy()
      throw failure
    }
  }
  return new SqsPublisher(library, client, place)
}

/**
 * Matches the error with which a server that lacks SQS's fair queues refuses a message group on a
 * standard queue.
 */
const isNoFairQueue = /MessageGroupId.*queue type/

interface Entry extends BufferedMessage {
  readonly request: SendMessageBatchRequestEntry
}

class SqsPublisher implements Publisher {
  readonly serverVersion = ''
  private readonly library: Library
  private readonly client: SQSClient
  private readonly place: string
  private readonly queues = new Map<string, Entry[]>()
  private isFlushing = false
  /** The number of requests that have not been answered yet. */
  private underWay = 0
  /**
   * Whether the server accepts message groups on standard queues. This is assumed until it refuses
   * one.
   */
  private hasFairQueues = true

  constructor(library: Library, client: SQSClient, place: string) {
    this.library = library
    this.client = client
    this.place = place
  }

  publish(message: OutgoingMessage): Promise<Receipt> {
    const { destination } = message
    return new Promise((resolve, reject) => {
      if (destination.type !== 'SQS') throw new PublishError('IMPOSSIBLE', 'not for SQS')
      const { queueUrl } = destination
      const entry = { message, ...buildRequestEntry(message, destination), resolve, reject }
      const waiting = this.queues.get(queueUrl) ?? []
      this.queues.set(queueUrl, waiting)
      waiting.push(entry)
      // The messages of one event loop turn are batched.
      if (!this.isFlushing) {
        this.isFlushing = true
        setImmediate(() => this.flush())
      }
    })
  }

  /** Sends batches while a socket is free. */
  private flush(): void {
    this.isFlushing = false
    for (const [queueUrl, waiting] of this.queues) {
      if (this.underWay === connectionsMax) return
      this.queues.delete(queueUrl)
      const batch = takeBatch(waiting, batchEntriesMax, batchBytesMax)
      // Round robin: the rest of this queue goes to the end of the map.
      if (waiting.length > 0) this.queues.set(queueUrl, waiting)
      this.underWay += 1
      void this.send(queueUrl, batch).then(() => {
        this.underWay -= 1
        this.flush()
      })
    }
  }

  /** Settles every message of a batch. */
  private async send(queueUrl: string, cut: readonly Entry[]): Promise<void> {
    const batch = cut.filter(({ message, reject }) => {
      const isWanted = message.isWanted()
      if (!isWanted) reject(alreadyReportedError())
      return isWanted
    })
    if (batch.length === 0) return
    // Compatible services may refuse a message group on a standard queue.
    const hasTenants = this.hasFairQueues && !isFifo(queueUrl)
    const ungrouped: Entry[] = []
    const fail = (entry: Entry, failure: PublishError): void => {
      if (hasTenants && isNoFairQueue.test(failure.message)) ungrouped.push(entry)
      else entry.reject(failure)
    }
    try {
      const { Successful = [], Failed = [] } = await this.request(queueUrl, batch)
      for (const { Id, MessageId, SequenceNumber } of Successful) {
        const sequence = SequenceNumber === undefined ? {} : { sequence: SequenceNumber }
        batch[Number(Id)]?.resolve({ id: MessageId ?? '', ...sequence })
      }
      for (const failed of Failed) {
        const entry = batch[Number(failed.Id)]
        if (entry !== undefined) fail(entry, classifyEntryError(failed))
      }
    } catch (error) {
      // An attempt ended while the request waited for its connection. The others go without it.
      if (error instanceof RequestWithdrawn) return await this.send(queueUrl, batch)
      const failure = classifyRequestError(error, this.place)
      if (failure.outcome === 'IMPOSSIBLE' && batch.length > 1) {
        // The server refused the whole request, and does not say which message is too large.
        for (const entry of batch) await this.send(queueUrl, [entry])
      } else for (const entry of batch) fail(entry, failure)
    }
    if (ungrouped.length === 0) return
    this.hasFairQueues = false
    await this.send(queueUrl, ungrouped)
  }

  private request(queueUrl: string, batch: readonly Entry[]): Promise<SendMessageBatchResult> {
    const hasGroups = this.hasFairQueues || isFifo(queueUrl)
    const Entries = batch.map(({ request }, position) => ({
      ...(hasGroups ? request : { ...request, MessageGroupId: undefined }),
      Id: `${position}`,
    }))
    const command = new this.library.SendMessageBatchCommand({ QueueUrl: queueUrl, Entries })
    const options: SendOptions = {
      // No message is marked as sent if it is already clear that the request will be withdrawn.
      tryLeave: () =>
        batch.every(({ message }) => message.isWanted()) && batch.every(markSentOrReject),
    }
    return retryWithServerTime(() => this.client.send(command, options as object))
  }

  close(): void {
    this.client.destroy()
  }
}

type SqsDestination = Extract<OutgoingMessage['destination'], { readonly type: 'SQS' }>

function buildRequestEntry(
  message: OutgoingMessage,
  { queueUrl, messageGroupId }: SqsDestination,
): Pick<Entry, 'request' | 'bytes'> {
  const { taskId, deduplicationId, contentType } = message
  const text = checkTextBody(message.body)
  const headers = contentType === '' ? [] : [['content-type', contentType] as const]
  const attributes: Record<string, MessageAttributeValue> = {}
  let bytes = text.length
  for (const [name, value] of [...Object.entries(message.headers), ...headers]) {
    if (value === '') throw new PublishError('IMPOSSIBLE', `SQS takes no empty attribute ${name}`)
    attributes[name] = { DataType: attributeType, StringValue: value }
    bytes += Buffer.byteLength(name) + Buffer.byteLength(value) + attributeType.length
  }
  const count = Object.keys(attributes).length
  if (count > attributesMax) {
    const why = `SQS takes ${attributesMax} attributes, the message has ${count}; leave headers out`
    throw new PublishError('IMPOSSIBLE', why)
  }
  // A FIFO queue requires a message group. In a standard queue a group is a tenant that gets a fair
  // share, so a message has one only if its task names it.
  const group = messageGroupId || (isFifo(queueUrl) ? taskId : '')
  return {
    bytes,
    request: {
      Id: '',
      MessageBody: text.toString(),
      MessageAttributes: attributes,
      ...(group === '' ? {} : { MessageGroupId: toSqsId(group) }),
      ...(isFifo(queueUrl) ? { MessageDeduplicationId: toSqsId(deduplicationId) } : {}),
    },
  }
}

function isFifo(queueUrl: string): boolean {
  return queueUrl.endsWith('.fifo')
}

// The characters that XML 1.0 allows.
const isText = /^[\t\n\r\u{20}-\u{D7FF}\u{E000}-\u{FFFD}\u{10000}-\u{10FFFF}]+$/u

function checkTextBody(body: Uint8Array): Buffer {
  const bytes = asBuffer(body)
  if (bytes.length === 0) throw new PublishError('IMPOSSIBLE', 'SQS takes no empty message')
  const text = bytes.toString()
  if (!isText.test(text) || !Buffer.from(text).equals(bytes)) {
    throw new PublishError(
      'IMPOSSIBLE',
      'SQS takes text only; encode the payload, for example as base64',
    )
  }
  return bytes
}

/** An id that is too long for SQS, or has other characters, is replaced by its SHA-256. */
function toSqsId(id: string): string {
  const isId = id.length <= idCharsMax && /^[\x21-\x7e]+$/.test(id)
  return isId ? id : createHash('sha256').update(id).digest('hex')
}
