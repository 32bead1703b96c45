// Amazon SQS, and what speaks its protocol.
// Owns: batches, the limits of a message, what answers mean.  Does not: take credentials from the
// node: a tenant must not act as the machine.
//   EGRESS-1. Requests go to the connection's address that was checked, wherever a queue's URL
//       leads.

import { createHash } from 'node:crypto'
import { Agent as PlainAgent } from 'node:http'
import { Agent as SecureAgent } from 'node:https'
import { isIP, type LookupFunction } from 'node:net'
import type {
  MessageAttributeValue,
  SendMessageBatchRequestEntry,
  SQSClient,
} from '@aws-sdk/client-sqs'
import { type Held, mayLeave, tlsOptions, unreachable } from './driver-support.ts'
import {
  type Driver,
  type Endpoint,
  messageOf,
  OpenError,
  type OutgoingMessage,
  type Publisher,
  type PublisherOptions,
  PublishError,
  type Receipt,
} from './publisher.ts'

type Library = typeof import('@aws-sdk/client-sqs')

/** Of one request. The service takes four times the bytes today, what imitates it may not. */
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
  const { endpoint, credential, tls, openTimeoutMs } = options
  if (credential?.type !== 'aws') {
    throw new OpenError('CONFIGURATION', 'a connection to SQS needs a credential of the kind aws')
  }
  const { accessKeyId, secretAccessKey, region } = credential
  const host = endpoint.host.includes(':') ? `[${endpoint.host}]` : endpoint.host
  const place = `${host}:${endpoint.port}`
  const agent = { keepAlive: true, maxSockets: connectionsMax, lookup: fixedLookup(endpoint) }
  const client = new library.SQSClient({
    endpoint: `${tls ? 'https' : 'http'}://${place}`,
    useQueueUrlAsEndpoint: false,
    region: region === '' ? 'us-east-1' : region,
    credentials: { accessKeyId, secretAccessKey },
    maxAttempts: 1,
    requestHandler: {
      httpAgent: new PlainAgent(agent),
      httpsAgent: new SecureAgent({ ...agent, ...tlsOptions(options) }),
      connectionTimeout: openTimeoutMs,
    },
  })
  try {
    const abortSignal = AbortSignal.timeout(openTimeoutMs)
    await client.send(new library.ListQueuesCommand({ MaxResults: 1 }), { abortSignal })
  } catch (error) {
    // Whoever may send only is known all the same.
    if (!/AccessDenied/.test(nameOf(error))) {
      client.destroy()
      if (statusOf(error) === 0) throw unreachable(error, place)
      const why = `${place} does not let us in (${nameOf(error)}: ${messageOf(error)})`
      throw new OpenError('CONFIGURATION', why, error)
    }
  }
  return new SqsPublisher(library, client)
}

/** Whatever the name is: the address that was checked. */
function fixedLookup({ address }: Endpoint): LookupFunction {
  return (_hostname, { all }, callback) => {
    const family = isIP(address)
    if (all === true) callback(null, [{ address, family }])
    else callback(null, address, family)
  }
}

/** How a server without fair queues refuses the group of a message. */
const isNoFairQueue = /MessageGroupId.*queue type/

interface Entry extends Held {
  readonly request: SendMessageBatchRequestEntry
  readonly bytes: number
  readonly resolve: (receipt: Receipt) => void
}

class SqsPublisher implements Publisher {
  readonly serverVersion = ''
  private readonly library: Library
  private readonly client: SQSClient
  private readonly queues = new Map<string, Entry[]>()
  private isFlushing = false
  /** Requests that are not answered yet. */
  private underWay = 0
  /** Until it says that it has none. */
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
      const entry = { message, ...requestOf(message, destination), resolve, reject }
      const line = this.queues.get(queueUrl) ?? []
      this.queues.set(queueUrl, line)
      line.push(entry)
      // What comes in this turn goes together.
      if (!this.isFlushing) {
        this.isFlushing = true
        setImmediate(() => this.flush())
      }
    })
  }

  /** What finds no connection waits here: within the library it could not be taken back. */
  private flush(): void {
    this.isFlushing = false
    for (const [queueUrl, line] of this.queues) {
      if (this.underWay === connectionsMax) return
      this.queues.delete(queueUrl)
      const batch = line.splice(0, countThatFits(line))
      // The others have their turn before the rest of this one.
      if (line.length > 0) this.queues.set(queueUrl, line)
      this.underWay += 1
      void this.send(queueUrl, batch).then(() => {
        this.underWay -= 1
        this.flush()
      })
    }
  }

  private async send(queueUrl: string, cut: readonly Entry[]): Promise<void> {
    const batch = cut.filter(mayLeave)
    if (batch.length === 0) return
    // Of a standard queue: what imitates the service may refuse it there.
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
      const failure = failureOf(error)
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

/** One that is too long goes alone: the service has the last word. */
function countThatFits(line: readonly Entry[]): number {
  let bytes = 0
  const end = line.findIndex((entry, i) => {
    bytes += entry.bytes
    return i === batchEntriesMax || bytes > batchBytesMax
  })
  return end === -1 ? line.length : Math.max(end, 1)
}

function failureOf(error: unknown): unknown {
  const status = statusOf(error)
  // An answer of the kind 5xx does not say that nothing was done.
  if (status < 400 || status >= 500) return error
  const why = `SQS refused it: ${nameOf(error)}: ${messageOf(error)}`
  return new PublishError('REFUSED', why, { cause: error })
}

type SqsDestination = Extract<OutgoingMessage['destination'], { readonly type: 'SQS' }>

function requestOf(
  message: OutgoingMessage,
  { queueUrl, messageGroupId }: SqsDestination,
): Pick<Entry, 'request' | 'bytes'> {
  const { taskId, deduplicationId, contentType } = message
  const text = textOf(message.body)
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
  // In a standard queue a group is a tenant: it gets its share, and tasks of none are not grouped.
  const group = messageGroupId || (isFifo(queueUrl) ? taskId : '')
  return {
    bytes,
    request: {
      Id: '',
      MessageBody: text.toString(),
      MessageAttributes: attributes,
      ...(group === '' ? {} : { MessageGroupId: idOf(group) }),
      ...(isFifo(queueUrl) ? { MessageDeduplicationId: idOf(deduplicationId) } : {}),
    },
  }
}

function isFifo(queueUrl: string): boolean {
  return queueUrl.endsWith('.fifo')
}

// What XML 1.0 allows.
const isText = /^[\t\n\r\u{20}-\u{D7FF}\u{E000}-\u{FFFD}\u{10000}-\u{10FFFF}]+$/u

function textOf(body: Uint8Array): Buffer {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength)
  if (bytes.length === 0) throw new PublishError('IMPOSSIBLE', 'SQS takes no empty message')
  const text = bytes.toString()
  if (!isText.test(text) || !Buffer.from(text).equals(bytes)) {
    throw new PublishError('IMPOSSIBLE', 'SQS takes text only; encode the payload, as base64 say')
  }
  return bytes
}

/** Ours may be longer than ids of SQS, or in other letters: then it is their SHA-256. */
function idOf(id: string): string {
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
