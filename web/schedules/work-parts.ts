// The parts of the schedule form that say what a run does: its target and its payload.

import { FieldError } from '../field-error.ts'
import type { Field, Values } from '../form-fields.ts'
import type { Message } from '../messages.ts'
import { payloadText } from '../tasks/input.ts'
import { choice, linesOf, pairLines, pairsIn, type Part } from './setting-parts.ts'

type Broker = Message<'QueueTarget'>

const section = 'Request'
const isKind = (kind: string) => (values: Values) => values['kind'] === kind
const ofWebhook = { section, isFor: isKind('webhook'), isHalf: true }
const methods = choice('HTTP_METHOD')
const headersField: Field = {
  name: 'header',
  label: 'Headers',
  api: 'headers',
  hint: 'x-team=billing',
  section,
  isLong: true,
  isFor: (values) => values['kind'] !== 'worker',
}

const targetFields: readonly Field[] = [
  {
    name: 'kind',
    label: 'Target',
    api: 'target',
    isHalf: true,
    choices: [
      ['webhook', 'Webhook'],
      ['worker', 'Worker'],
      ['message', 'Message broker'],
    ],
  },
  {
    name: 'url',
    label: 'URL',
    api: 'webhook.url',
    hint: 'https://example.com/hook',
    isRequired: true,
    isFor: isKind('webhook'),
  },
  {
    name: 'worker',
    label: 'Handler',
    api: 'worker.handler',
    isFor: isKind('worker'),
    hint: 'optional if the worker has only one',
  },
  {
    name: 'message',
    label: 'Destination',
    api: 'target.queue',
    hint: 'orders:kafka:jobs',
    help: 'The connection, then rabbitmq, nats, redis, kafka or sqs, then where to.',
    isRequired: true,
    isFor: isKind('message'),
  },
  {
    name: 'method',
    label: 'Method',
    api: 'webhook.method',
    ...ofWebhook,
    choices: ['post', 'put', 'patch', 'get', 'delete', 'head'].map((one) => [
      one,
      one.toUpperCase(),
    ]),
  },
  { name: 'sign-with', label: 'Signing secret', api: 'webhook.signingSecret', ...ofWebhook },
  { name: 'credential', label: 'Credential', api: 'webhook.credential', ...ofWebhook },
  {
    name: 'response-bytes',
    label: 'Bytes kept of a response',
    api: 'webhook.responseBytesMax',
    hint: '4096',
    ...ofWebhook,
  },
  {
    name: 'unsigned',
    label: 'Send unsigned',
    api: 'webhook.unsigned',
    type: 'checkbox',
    ...ofWebhook,
  },
  {
    name: 'template-payload',
    label: 'Fill in {{task_id}} and the like',
    api: 'webhook.templatePayload',
    type: 'checkbox',
    ...ofWebhook,
  },
  headersField,
]

export const targetPart: Part = {
  fields: targetFields,
  read: ({ taskTemplate }) => {
    const { webhook, worker, queue } = taskTemplate?.target ?? {}
    return {
      kind: worker ? 'worker' : queue ? 'message' : 'webhook',
      url: webhook?.url ?? '',
      worker: worker?.handler ?? '',
      message: queue ? destinationText(queue) : '',
      method: methods.read(webhook?.method) || 'post',
      'sign-with': webhook?.signingSecret ?? '',
      credential: webhook?.credential ?? '',
      'response-bytes': String(webhook?.responseBytesMax ?? ''),
      unsigned: webhook?.unsigned ? 'true' : '',
      'template-payload': webhook?.templatePayload ? 'true' : '',
      header: pairLines((webhook ?? queue)?.headers).join('\n'),
    }
  },
  write: (values, { taskTemplate }) => ({
    'taskTemplate.target': targetOf(values, taskTemplate?.target ?? {}),
  }),
  options: (values) => {
    const { kind, url, worker, message, method, credential } = values
    const header =
      linesOf(values['header']).length === 0
        ? ''
        : pairLines(pairsIn(values['header'], headersField))
    if (kind === 'worker') return { worker: worker || true }
    if (kind === 'message') return { message, header }
    return {
      url,
      method: method?.toUpperCase(),
      header,
      credential,
      'sign-with': values['sign-with'],
      'response-bytes': values['response-bytes'],
      // Naming a secret turns signing on by itself.
      unsigned: Boolean(values['unsigned']) || (values['sign-with'] ? undefined : ''),
      'template-payload': Boolean(values['template-payload']) || '',
    }
  },
}

/** What the form has no field for stays as it was. */
function targetOf(values: Values, before: Message<'Target'>): object {
  const { kind, url = '', worker = '', message = '', method = 'post', credential } = values
  if (kind === 'worker') return { worker: { handler: worker.trim() } }
  const headers = pairsIn(values['header'], headersField)
  if (kind === 'message') {
    const isSame = before.queue !== undefined && destinationText(before.queue) === message
    return { queue: { ...(isSame ? before.queue : destinationOf(message.trim())), headers } }
  }
  const own = { url: url.trim(), method: methods.write(method), signingSecret: values['sign-with'] }
  const more = {
    responseBytesMax: values['response-bytes']?.trim() || undefined,
    unsigned: Boolean(values['unsigned']),
    templatePayload: Boolean(values['template-payload']),
  }
  return { webhook: { ...before.webhook, ...own, ...more, credential, headers } }
}

function destinationText({ connection, rabbitmq, nats, redisStream, kafka, sqs }: Broker): string {
  const { exchange, routingKey = '' } = rabbitmq ?? {}
  const all = {
    rabbitmq: rabbitmq && (exchange ? `${exchange}/${routingKey}` : routingKey),
    nats: nats?.subject,
    redis: redisStream?.key,
    kafka: kafka?.topic,
    sqs: sqs?.queueUrl,
  }
  const found = Object.entries(all).find(([, destination]) => destination !== undefined) ?? []
  return [connection, ...found].join(':')
}

function destinationOf(text: string): Broker {
  const [, connection = '', kind = '', rest = ''] = /^([^:]+):([^:]+):(.+)$/.exec(text) ?? []
  const slash = rest.indexOf('/')
  const exchange = rest.slice(0, Math.max(0, slash))
  const kinds = new Map<string, Broker>([
    ['rabbitmq', { rabbitmq: { exchange, routingKey: rest.slice(slash + 1) } }],
    ['nats', { nats: { subject: rest } }],
    ['redis', { redisStream: { key: rest } }],
    ['kafka', { kafka: { topic: rest } }],
    ['sqs', { sqs: { queueUrl: rest } }],
  ])
  if (kinds.has(kind)) return { connection, ...kinds.get(kind) }
  throw new FieldError('message', `Destination: "${text}" is not like orders:kafka:jobs.`)
}

export const payloadPart: Part = {
  fields: [{ name: 'data', label: 'Payload', api: 'payload', isLong: true }],
  // A binary payload would not survive the way through a text field.
  read: ({ taskTemplate }) => ({ data: payloadText(taskTemplate?.payload) ?? '' }),
  write: ({ data = '', 'content-type': given = '' }) => ({
    'taskTemplate.payload': btoa(
      Array.from(new TextEncoder().encode(data), (byte) => String.fromCharCode(byte)).join(''),
    ),
    'taskTemplate.contentType': given.trim() || contentTypeOf(data),
  }),
  options: ({ data = '', 'content-type': given = '' }) => ({
    data,
    'content-type': given.trim() || contentTypeOf(data),
  }),
}

function contentTypeOf(text: string): string {
  if (text === '') return ''
  try {
    JSON.parse(text)
    return 'application/json'
  } catch {
    return 'text/plain; charset=utf-8'
  }
}
