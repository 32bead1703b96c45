// The driver for Amazon SQS and compatible services. It batches messages, checks their limits and
// maps errors. Requests always go to the connection's checked address, wherever a queue's URL
// points (EGRESS-1).

import { createHash } from 'node:crypto'
import { Agent as PlainAgent } from 'node:http'
import { Agent as SecureAgent } from 'node:https'
import { isIP, type LookupFunction } from 'node:net'
import type {
  MessageAttributeValue,
  SendMessageBatchRequestEntry,
  SQSClient,
} from '@aws-sdk/client-sqs'
import {
  asBuffer,
  type BufferedMessage,
  markSentOrReject,
  toAccessDeniedError,
  takeBatch,
  buildTlsOptions,
  toConnectError,
} from './driver-support.ts'
import {
  type Driver,
  type Endpoint,
  messageOf,
  type OutgoingMessage,
  type Publisher,
  type PublisherOptions,
  PublishError,
  type Receipt,
} from './publisher.ts'
import { buildSqsLogin } from './sqs-login.ts'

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
  const { endpoint, tls, openTimeoutMs } = options
  const host = endpoint.host.includes(':') ? `[${endpoint.host}]` : endpoint.host
  const place = `${host}:${endpoint.port}`
  const agent = { keepAlive: true, maxSockets: connectionsMax, lookup: fixedLookup(endpoint) }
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
      httpAgent: new PlainAgent(agent),
      httpsAgent: new SecureAgent({ ...agent, ...buildTlsOptions(options) }),
      connectionTimeout: openTimeoutMs,
    },
  })
  try {
    const abortSignal = AbortSignal.timeout(openTimeoutMs)
    await client.send(new library.ListQueuesCommand({ MaxResults: 1 }), { abortSignal })
  } catch (error) {
    // AccessDenied still proves that the credential is valid. The user may have permission only to
    // send.
    if (!/AccessDenied/.test(nameOf(error))) {
      client.destroy()
      if (statusOf(error) === 0) throw toConnectError(error, place)
      throw toAccessDeniedError(place, `${nameOf(error)}: ${messageOf(error)}`, error)
    }
  }
  return new SqsPublisher(library, client)
}

/** Resolves every name to the checked address. */
function fixedLookup({ address }: Endpoint): LookupFunction {
  return (_hostname, { all }, callback) => {
    const family = isIP(address)
    if (all === true) callback(null, [{ address, family }])
    else callback(null, address, family)
  }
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
  private readonly queues = new Map<string, Entry[]>()
  private isFlushing = false
  /** The number of requests that have not been answered yet. */
  private underWay = 0
  /**
   * Whether the server accepts message groups on standard queues. This is assumed until it refuses
   * one.
   */
  private hasFairQueues = true

  constructor(library: Library, client: SQSClient) {
    this.library = library
    this.client = client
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

  /**
   * Sends batches while a socket is free. The remaining messages wait here, because they could not
   * be withdrawn from the library's own queue.
   */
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

  private async send(queueUrl: string, cut: readonly Entry[]): Promise<void> {
    const batch = cut.filter(markSentOrReject)
    if (batch.length === 0) return
    // Compatible services may refuse a message group on a standard queue.
    const hasTenants = this.hasFairQueues && !isFifo(queueUrl)
    const ungrouped: Entry[] = []
    try {
      const Entries = batch.map(({ request }, position) => ({
        ...(hasTenants || isFifo(queueUrl) ? request : { ...request, MessageGroupId: undefined }),
        Id: `${position}`,
      }))
      const command = new this.library.SendMessageBatchCommand({ QueueUrl: queueUrl, Entries })
      const { Successful = [], Failed = [] } = await this.client.send(command)
      for (const { Id, MessageId, SequenceNumber } of Successful) {
        const sequence = SequenceNumber === undefined ? {} : { sequence: SequenceNumber }
        batch[Number(Id)]?.resolve({ id: MessageId ?? '', ...sequence })
      }
      for (const { Id, Code, Message = '', SenderFault } of Failed) {
        const entry = batch[Number(Id)]
        const why = `SQS refused it: ${Code ?? ''} ${Message}`.trim()
        if (entry !== undefined && hasTenants && isNoFairQueue.test(Message)) ungrouped.push(entry)
        else entry?.reject(new PublishError(SenderFault ? 'REFUSED' : 'UNKNOWN', why))
      }
    } catch (error) {
      const failure = classifyError(error)
      if (hasTenants && isNoFairQueue.test(messageOf(error))) ungrouped.push(...batch)
      else for (const { reject } of batch) reject(failure)
    }
    if (ungrouped.length === 0) return
    this.hasFairQueues = false
    await this.send(queueUrl, ungrouped)
  }

  close(): void {
    this.client.destroy()
  }
}

function classifyError(error: unknown): unknown {
  const status = statusOf(error)
  // After a 5xx status the message may have been accepted.
  if (status < 400 || status >= 500) return error
  const why = `SQS refused it: ${nameOf(error)}: ${messageOf(error)}`
  return new PublishError('REFUSED', why, { cause: error })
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
  const raftGroup = messageGroupId || (isFifo(queueUrl) ? taskId : '')
  return {
    bytes,
    request: {
      Id: '',
      MessageBody: text.toString(),
      MessageAttributes: attributes,
      ...(raftGroup === '' ? {} : { MessageGroupId: toSqsId(raftGroup) }),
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

function nameOf(error: unknown): string {
  return error instanceof Error ? error.name : ''
}

function statusOf(error: unknown): number {
  const answer = (error as { $metadata?: { httpStatusCode?: number } }).$metadata
  return answer?.httpStatusCode ?? 0
}
