// The part of the field table (fields.ts) that covers the messages of target.proto. Each row
// defines a field's option in schedctl and its place in the dashboard's forms.

import type { FieldTable } from './field-row.ts'

type TargetMessage = keyof FieldTable & `${string}${'Target' | 'Destination'}`

const inMessage = { byHand: '--message' }

// biome-ignore format: a row has a line for its option and one for its form
export const targetRows: Pick<FieldTable, TargetMessage> = {
  Target: {
    webhook: {},
    queue: {
      flag: '--message <destination>',
      help: 'publish to a broker: <connection>:rabbitmq:[exchange/]key, :nats:subject, ' +
        ':redis:stream[,max-length=N], :kafka:topic, :sqs:queue-url',
      label: 'Destination', hint: 'orders:kafka:new-orders',
    },
    worker: {
      flag: '--worker [handler]', help: 'deliver to a worker that pulls from the queue',
      label: 'Handler', hint: 'optional if the worker has only one',
    },
  },
  WebhookTarget: {
    url: {
      flag: '--url <url>', help: 'webhook to call',
      label: 'URL', hint: 'https://example.com/hook',
    },
    method: {
      flag: '--method <method>', help: 'HTTP method: POST, PUT, PATCH, GET, DELETE, HEAD',
      label: 'Method', section: 'request',
      choices: {
        POST: 'POST', PUT: 'PUT', PATCH: 'PATCH', GET: 'GET', DELETE: 'DELETE', HEAD: 'HEAD',
      },
    },
    headers: {
      flag: '--header <name=value>', help: 'request header, also as "Name: value"',
      label: 'Headers', hint: 'X-Tenant: shop', section: 'request',
    },
    signingSecret: {
      flag: '--sign-with <secret>', empty: 'in update',
      help: 'secret that signs the request (see "schedctl secret")',
      label: 'Signing secret', hint: 'default', section: 'request',
    },
    unsigned: {
      flag: '--unsigned', help: 'send the request unsigned, even if the namespace has a secret',
      label: 'Send unsigned', section: 'request',
    },
    credential: {
      flag: '--credential <name>', empty: 'in update',
      help: 'credential for the request (see "schedctl credential")',
      label: 'Credential', hint: 'none', section: 'request',
    },
    templatePayload: {
      flag: '--template-payload',
      help: 'replace {{task_id}}, {{attempt}}, {{schedule_id}} and {{scheduled_time}}',
      label: 'Fill in {{task_id}} and the like', section: 'request',
    },
    responseBytesMax: {
      flag: '--response-bytes <count>', range: { min: -1 },
      help: 'how much of a response to keep (default: 4096); -1: nothing',
      label: 'Bytes kept of a response', hint: '4096', section: 'request',
    },
  },
  WorkerTarget: { handler: { byHand: '--worker' } },
  QueueTarget: {
    connection: inMessage, headers: { byHand: '--header' },
    rabbitmq: inMessage, nats: inMessage, redisStream: inMessage, kafka: inMessage, sqs: inMessage,
  },
  RabbitmqDestination: { exchange: inMessage, routingKey: inMessage, transient: inMessage },
  NatsDestination: { subject: inMessage },
  RedisStreamDestination: { key: inMessage, maxLength: inMessage },
  KafkaDestination: { topic: inMessage, key: inMessage },
  SqsDestination: { queueUrl: inMessage, messageGroupId: inMessage },
}
