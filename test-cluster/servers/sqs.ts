// A fake Amazon SQS for tests, written from the service's documentation. It supports only sending.
// It keeps queues in memory, deduplicates FIFO messages, and strictly checks signatures and limits.

import { createHash, createHmac } from 'node:crypto'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'

export interface SqsMessage {
  readonly body: string
  readonly attributes: Readonly<Record<string, string>>
  readonly groupId: string
  readonly deduplicationId: string
}

export interface SqsServer {
  readonly port: number
  readonly messages: (queue: string) => readonly SqsMessage[]
  readonly close: () => Promise<void>
}

export const sqsKey = { accessKeyId: 'AKIDTEST', secretAccessKey: 'of-tests', region: 'eu-test-1' }

const requestBytesMax = 262_144

interface Entry {
  readonly Id: string
  readonly MessageBody: string
  readonly MessageGroupId?: string
  readonly MessageDeduplicationId?: string
  readonly MessageAttributes?: Readonly<
    Record<string, { readonly DataType: string; readonly StringValue: string }>
  >
}

class Refused extends Error {
  readonly type: string

  constructor(type: string, message: string) {
    super(message)
    this.type = type
  }
}

interface Queue {
  readonly messages: SqsMessage[]
  readonly ids: Map<string, string>
  readonly takesGroups: boolean
}

/** With `hasFairQueues`, standard queues accept a message group id. Some SQS emulators do not. */
export async function startSqs(
  names: readonly string[],
  { hasFairQueues } = { hasFairQueues: true },
): Promise<SqsServer> {
  const queues = new Map(
    names.map((name): [string, Queue] => {
      const takesGroups = hasFairQueues || name.endsWith('.fifo')
      return [name, { messages: [], ids: new Map(), takesGroups }]
    }),
  )
  const server = createServer((request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      const answer = handleRequest(queues, request, Buffer.concat(chunks))
      response.writeHead(answer.status, { 'content-type': 'application/x-amz-json-1.0' })
      response.end(JSON.stringify(answer.body))
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return {
    port: (server.address() as AddressInfo).port,
    messages: (name) => queues.get(name)?.messages ?? [],
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}

function handleRequest(
  queues: ReadonlyMap<string, Queue>,
  request: IncomingMessage,
  body: Buffer,
): { readonly status: number; readonly body: object } {
  try {
    checkSignature(request, body)
    const asked = JSON.parse(body.toString()) as { QueueUrl: string; Entries: Entry[] }
    switch (request.headers['x-amz-target']) {
      case 'AmazonSQS.ListQueues':
        return { status: 200, body: { QueueUrls: [] } }
      case 'AmazonSQS.SendMessageBatch':
        return { status: 200, body: sendBatch(queues, asked) }
      default:
        throw new Refused('com.amazonaws.sqs#UnsupportedOperation', 'no such action here')
    }
  } catch (error) {
    if (!(error instanceof Refused)) throw error
    return { status: 400, body: { __type: error.type, message: error.message } }
  }
}

function sendBatch(
  queues: ReadonlyMap<string, Queue>,
  { QueueUrl, Entries }: { readonly QueueUrl: string; readonly Entries: readonly Entry[] },
): object {
  const name = QueueUrl.slice(QueueUrl.lastIndexOf('/') + 1)
  const queue = queues.get(name)
  if (queue === undefined) {
    throw new Refused('com.amazonaws.sqs#QueueDoesNotExist', 'The specified queue does not exist.')
  }
  const messageBytes = Entries.reduce((sum, entry) => sum + computeMessageSize(entry), 0)
  if (Entries.length > 10 || messageBytes > requestBytesMax) {
    throw new Refused('com.amazonaws.sqs#BatchRequestTooLong', 'more than a request may have')
  }
  const Successful: object[] = []
  const Failed: object[] = []
  for (const entry of Entries) {
    const { Id } = entry
    const wrong = validateEntry(entry, queue, name)
    if (wrong !== '') {
      Failed.push({ Id, SenderFault: true, Code: 'InvalidParameterValue', Message: wrong })
      continue
    }
    const MD5OfMessageBody = createHash('md5').update(entry.MessageBody).digest('hex')
    Successful.push({ Id, MD5OfMessageBody, MessageId: storeMessage(queue, entry) })
  }
  return { Successful, Failed }
}

/** Computes a message's size, including the name, type and value of each attribute. */
function computeMessageSize({ MessageBody, MessageAttributes = {} }: Entry): number {
  const attributes = Object.entries(MessageAttributes).map(
    ([name, { DataType, StringValue }]) => name + DataType + StringValue,
  )
  return Buffer.byteLength([MessageBody, ...attributes].join(''))
}

function validateEntry(entry: Entry, { takesGroups }: Queue, queue: string): string {
  const { MessageBody, MessageAttributes = {}, MessageGroupId, MessageDeduplicationId } = entry
  if (MessageBody === '') return 'The request must contain the parameter MessageBody.'
  const attributes = Object.entries(MessageAttributes)
  if (attributes.length > 10) return 'Number of message attributes exceeds 10.'
  if (attributes.some(([, { StringValue }]) => StringValue === '')) return 'an attribute is empty'
  if (MessageGroupId !== undefined && !takesGroups) {
    const why = 'The request include parameter that is not valid for this queue type.'
    return `Value ${MessageGroupId} for parameter MessageGroupId is invalid. Reason: ${why}`
  }
  if (!queue.endsWith('.fifo')) {
    return MessageDeduplicationId === undefined ? '' : 'MessageDeduplicationId is of FIFO queues'
  }
  if (!MessageGroupId || !MessageDeduplicationId) return 'a FIFO queue needs both ids'
  const isId = (id: string): boolean => /^[\x21-\x7e]{1,128}$/.test(id)
  return isId(MessageGroupId) && isId(MessageDeduplicationId) ? '' : 'an id is not valid'
}

/** Stores a message and returns its id. A repeated deduplication id returns the original id. */
function storeMessage(queue: Queue, entry: Entry): string {
  const { MessageDeduplicationId: deduplicationId = '', MessageGroupId: groupId = '' } = entry
  const known = queue.ids.get(deduplicationId)
  if (known !== undefined && deduplicationId !== '') return known
  const id = `message-${queue.messages.length}`
  const attributes = Object.entries(entry.MessageAttributes ?? {}).map(
    ([name, { StringValue }]) => [name, StringValue] as const,
  )
  const message = { body: entry.MessageBody, groupId, deduplicationId }
  queue.messages.push({ ...message, attributes: Object.fromEntries(attributes) })
  queue.ids.set(deduplicationId, id)
  return id
}

/** Verifies AWS Signature Version 4 over the signed headers and the whole body. */
function checkSignature(request: IncomingMessage, body: Buffer): void {
  const pattern =
    /^AWS4-HMAC-SHA256 Credential=([^/]+)\/([^,]+), ?SignedHeaders=([^,]+), ?Signature=(\w+)$/
  const given = pattern.exec(request.headers.authorization ?? '')
  const [, keyId = '', scope = '', names = '', signature = ''] = given ?? []
  if (keyId !== sqsKey.accessKeyId) {
    throw new Refused('com.amazon.coral.service#InvalidClientTokenId', 'The token is invalid.')
  }
  const sha = (text: string | Buffer): string => createHash('sha256').update(text).digest('hex')
  const headers = names
    .split(';')
    .map((name) => `${name}:${String(request.headers[name]).trim()}\n`)
  const canonical = [request.method, request.url, '', headers.join(''), names, sha(body)].join('\n')
  const date = String(request.headers['x-amz-date'])
  const text = ['AWS4-HMAC-SHA256', date, scope, sha(canonical)].join('\n')
  const hmac = (key: string | Buffer, part: string): Buffer =>
    createHmac('sha256', key).update(part).digest()
  const key = scope.split('/').reduce<string | Buffer>(hmac, `AWS4${sqsKey.secretAccessKey}`)
  if (createHmac('sha256', key).update(text).digest('hex') === signature) return
  throw new Refused('com.amazon.coral.service#SignatureDoesNotMatch', 'the signature is another')
}
