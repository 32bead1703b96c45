// Starts Moto as an SQS broker that checks signatures and permissions. Its users may only send.

import assert from 'node:assert/strict'
import { type Message, SQS } from '@aws-sdk/client-sqs'
import type { MessageDestination } from '#engine/delivery/attempt'
import { startMoto } from '#test-cluster/rig/servers/moto'
import type { Broker, ReceivedMessage } from './brokers.ts'

type Queue = Extract<MessageDestination, { readonly type: 'SQS' }>

export interface SqsBroker extends Broker {
  readonly createQueue: (name: string, attributes?: Record<string, string>) => Promise<Queue>
  /** Empties a queue, because a FIFO group gives no more while some of its messages are out. */
  readonly receiveAll: (queue: Queue) => Promise<Message[]>
}

const region = 'eu-west-1'

export async function startSqsBroker(): Promise<SqsBroker> {
  const server = await startMoto()
  const endpoint = `http://127.0.0.1:${server.port}`
  const credentials = await createUser(endpoint, 'admin', 'sqs:*')
  const sender = await createUser(endpoint, 'sender', 'sqs:SendMessage*')
  const visitor = await createUser(endpoint, 'visitor', 'sqs:SendMessage*')
  await setKeyChecks(endpoint, true)
  const admin = new SQS({ endpoint, region, credentials, defaultsMode: 'standard' })
  const createQueue: SqsBroker['createQueue'] = async (QueueName, Attributes) => {
    const { QueueUrl = '' } = await admin.createQueue({ QueueName, Attributes })
    return { type: 'SQS', queueUrl: QueueUrl, messageGroupId: '' }
  }
  const good = await createQueue('orders')
  const received: ReceivedMessage[] = []
  return {
    kind: 'SQS',
    port: server.port,
    credential: sender,
    expiring: {
      credential: visitor,
      async expire() {
        await setKeyChecks(endpoint, false)
        const AccessKeyId = visitor.accessKeyId
        await callIam(endpoint, { Action: 'DeleteAccessKey', UserName: 'visitor', AccessKeyId })
        await setKeyChecks(endpoint, true)
      },
    },
    good,
    missing: [{ ...good, queueUrl: `${good.queueUrl}-not` }],
    narrow: await createQueue('narrow', { MaximumMessageSize: '2000' }),
    createQueue,
    receiveAll: (queue) => receiveAll(admin, queue),
    async read() {
      for (const { Body = '', MessageAttributes = {} } of await receiveAll(admin, good)) {
        const pairs = Object.entries(MessageAttributes).map(
          ([name, { StringValue = '' }]) => [name, StringValue] as const,
        )
        received.push({ body: Body, headers: Object.fromEntries(pairs) })
      }
      return received
    },
    stop() {
      admin.destroy()
      return server.stop()
    },
  }
}

async function receiveAll(admin: SQS, { queueUrl }: Queue): Promise<Message[]> {
  const all: Message[] = []
  for (;;) {
    const { Messages = [] } = await admin.receiveMessage({
      QueueUrl: queueUrl,
      MaxNumberOfMessages: 10,
      MessageAttributeNames: ['All'],
      MessageSystemAttributeNames: ['All'],
    })
    if (Messages.length === 0) return all
    all.push(...Messages)
    const Entries = Messages.map(({ ReceiptHandle }, i) => ({ Id: `${i}`, ReceiptHandle }))
    await admin.deleteMessageBatch({ QueueUrl: queueUrl, Entries })
  }
}

async function createUser(endpoint: string, UserName: string, allowed: string) {
  const Statement = [{ Effect: 'Allow', Action: allowed, Resource: '*' }]
  const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement })
  await callIam(endpoint, { Action: 'CreateUser', UserName })
  await callIam(endpoint, { Action: 'PutUserPolicy', UserName, PolicyName: 'own', PolicyDocument })
  const xml = await callIam(endpoint, { Action: 'CreateAccessKey', UserName })
  const find = (tag: string): string => new RegExp(`<${tag}>(.*?)<`).exec(xml)?.[1] ?? ''
  const key = { accessKeyId: find('AccessKeyId'), secretAccessKey: find('SecretAccessKey') }
  return { type: 'aws', region, ...key } as const
}

/** Makes an unsigned call, so the key checks must be off. The header only names the service. */
function callIam(endpoint: string, parameters: Record<string, string>): Promise<string> {
  const authorization = 'AWS4-HMAC-SHA256 Credential=any/20260101/us-east-1/iam/aws4_request'
  return post(endpoint, { headers: { authorization }, body: new URLSearchParams(parameters) })
}

/** Moto's setting is the number of calls that it still lets through unchecked. */
async function setKeyChecks(endpoint: string, isOn: boolean): Promise<void> {
  await post(`${endpoint}/moto-api/reset-auth`, { body: isOn ? '0' : 'inf' })
}

async function post(url: string, request: RequestInit): Promise<string> {
  const response = await fetch(url, { method: 'POST', ...request })
  const text = await response.text()
  assert.ok(response.ok, text)
  return text
}
