// The fields of a new task: the request and the command that they make, and their values for a copy
// of an existing task.

import { type Field, FieldError, type Values } from '../form.ts'
import { toBase64, word } from '../format.ts'
import type { Message, Task } from '../messages.ts'
import {
  dueHint,
  dueOf,
  dueOptions,
  pairLines,
  pairsIn,
  payloadText,
  withPayload,
} from './input.ts'
import {
  afterwards,
  givenSettings,
  isKind,
  keys,
  ofWebhook,
  request,
  retries,
  settings,
} from './task-settings.ts'

const methods = ['POST', 'PUT', 'PATCH', 'GET', 'DELETE', 'HEAD']
const kinds = [
  ['webhook', 'Webhook'],
  ['worker', 'Worker'],
  ['broker', 'Message broker'],
] as const

const destinationHelp =
  'Connection, then rabbitmq, nats, redis, kafka or sqs, then the topic or queue.'

const targetFields: readonly Field[] = [
  { name: 'kind', label: 'Target', choices: kinds, isHalf: true, api: 'task.target' },
  {
    name: 'method',
    label: 'Method',
    choices: methods,
    api: 'target.webhook.method',
    ...ofWebhook,
  },
  {
    name: 'url',
    label: 'URL',
    hint: 'https://example.com/hook',
    api: 'target.webhook.url',
    isRequired: true,
    isFor: isKind('webhook'),
  },
  {
    name: 'handler',
    label: 'Handler',
    hint: 'optional if the worker has only one',
    api: 'target.worker',
    isFor: isKind('worker'),
  },
  {
    name: 'message',
    label: 'Destination',
    hint: 'orders:kafka:new-orders',
    help: destinationHelp,
    api: 'target.queue',
    isRequired: true,
    isFor: isKind('broker'),
  },
]

export function taskFields(queues: readonly string[]): Field[] {
  const pairs = { isLong: true, isHalf: true, section: keys.section }
  return [
    ...targetFields,
    { name: 'payload', label: 'Payload', isLong: true },
    {
      name: 'at',
      label: 'When',
      hint: 'now',
      help: dueHint,
      api: ['delay', 'scheduleTime'],
      isHalf: true,
    },
    { name: 'queue', label: 'Queue', hint: 'default', suggestions: queues, isHalf: true },
    { name: 'id', label: 'Id', hint: 'generated if empty', api: 'taskId' },
    {
      name: 'headers',
      label: 'Headers',
      hint: 'X-Tenant: shop',
      isLong: true,
      api: ['target.webhook.headers', 'target.queue.headers'],
      section: request.section,
      isFor: (values) => !isKind('worker')(values),
    },
    { name: 'contentType', label: 'Content type', hint: 'detected', section: request.section },
    { name: 'labels', label: 'Labels', hint: 'team=mail', ...pairs },
    { name: 'metadata', label: 'Metadata', hint: 'order=4711', ...pairs },
    ...settings,
    {
      name: 'atMostOnce',
      label: 'Never repeat an attempt that may have arrived',
      type: 'checkbox',
      api: 'deliveryGuarantee',
      section: retries.section,
    },
    {
      name: 'onSuccess',
      label: 'On success, call',
      hint: 'https://…',
      api: 'callbacks',
      ...afterwards,
    },
    { name: 'onFailure', label: 'On failure, call', hint: 'https://…', ...afterwards },
  ]
}

export function taskOf(values: Values): object {
  const { id = '', queue = '', payload = '', contentType = '' } = values
  const task: Record<string, unknown> = {
    taskId: id.trim(),
    queue: queue.trim(),
    ...dueOf(values['at']),
    target: targetOf(values),
    payload: toBase64(payload),
    contentType: contentType || contentTypeOf(payload),
    labels: pairsIn('labels', values['labels']),
    metadata: pairsIn('metadata', values['metadata']),
    callbacks: callbacksOf(values),
    ...(values['atMostOnce'] && { deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE' }),
  }
  for (const [{ api, read }, text] of givenSettings(values)) {
    const parents = api.split('.')
    const last = parents.pop() ?? ''
    const holder = parents.reduce((part, key) => (part[key] ??= {}) as typeof task, task)
    holder[last] = read(text)
  }
  return task
}

export function contentTypeOf(text: string): string {
  if (text === '') return ''
  try {
    JSON.parse(text)
    return 'application/json'
  } catch {
    return 'text/plain; charset=utf-8'
  }
}

function targetOf(values: Values): object {
  const { kind, url = '', method = 'POST', handler = '', message = '' } = values
  if (kind === 'worker') return { worker: { handler: handler.trim() } }
  const headers = pairsIn('headers', values['headers'], ':')
  if (kind === 'broker') return { queue: { ...destinationIn(message.trim()), headers } }
  return { webhook: { url: url.trim(), method: `HTTP_METHOD_${method}`, headers } }
}

/** The syntax of schedctl's `--message`. */
function destinationIn(text: string): Message<'QueueTarget'> {
  const [, connection = '', kind, place = ''] = /^([^:]+):([^:]+):(.+)$/.exec(text) ?? []
  const slash = place.indexOf('/')
  switch (kind) {
    case 'rabbitmq': {
      const exchange = place.slice(0, Math.max(0, slash))
      return { connection, rabbitmq: { exchange, routingKey: place.slice(slash + 1) } }
    }
    case 'nats':
      return { connection, nats: { subject: place } }
    case 'redis':
      return { connection, redisStream: { key: place } }
    case 'kafka':
      return { connection, kafka: { topic: place } }
    case 'sqs':
      return { connection, sqs: { queueUrl: place } }
    default:
      throw new FieldError('message', 'Write it as in orders:kafka:new-orders.')
  }
}

function destinationText(target: Message<'QueueTarget'> = {}): string {
  const { connection, rabbitmq, nats, redisStream, kafka, sqs } = target
  const places = {
    rabbitmq: rabbitmq && `${rabbitmq.exchange ?? ''}/${rabbitmq.routingKey ?? ''}`,
    nats: nats?.subject,
    redis: redisStream?.key,
    kafka: kafka?.topic,
    sqs: sqs?.queueUrl,
  }
  const found = Object.entries(places).find(([, place]) => place !== undefined)
  return found === undefined ? '' : [connection, ...found].join(':')
}

const callbackEvents = {
  onSuccess: ['CALLBACK_EVENT_SUCCESS'],
  onFailure: ['CALLBACK_EVENT_DEAD_LETTER', 'CALLBACK_EVENT_MISSED'],
}

function callbacksOf(values: Values): object[] {
  return Object.entries(callbackEvents).flatMap(([name, events]) => {
    const url = values[name]?.trim() ?? ''
    return url === '' ? [] : [{ events, target: { webhook: { url } } }]
  })
}

export function createCommand(namespace: string, values: Values): string {
  const { kind, id, queue, url, method, handler, message, contentType, payload } = values
  const header = pairLines(pairsIn('headers', values['headers'], ':'))
  const targets = {
    webhook: { url, method: method === 'POST' ? '' : method, header },
    worker: { worker: handler || true },
    broker: { message, header },
  }
  return withPayload(payload || undefined, 'task create', [], {
    namespace,
    id,
    queue,
    ...dueOptions(values['at']),
    ...targets[kind as keyof typeof targets],
    contentType,
    label: pairLines(pairsIn('labels', values['labels'])),
    metadata: pairLines(pairsIn('metadata', values['metadata'])),
    ...Object.fromEntries(
      givenSettings(values).map(([{ name, type }, text]) => [name, type === 'checkbox' || text]),
    ),
    atMostOnce: Boolean(values['atMostOnce']),
    onSuccess: values['onSuccess'],
    onFailure: values['onFailure'],
  })
}

/** The id, the time and the dedupe key stay empty: with them the copy would be the same task. */
export function valuesOf(task: Task): Values {
  const { webhook, worker, queue: broker } = task.target ?? {}
  const own = settings.map(({ name, api, show }) => {
    const value = api.split('.').reduce<unknown>((part, key) => Object(part)[key], task)
    return [name, value === undefined ? '' : show(value as never)]
  })
  const callbacks = Object.entries(callbackEvents).map(([name, events]) => {
    const found = task.callbacks?.find((callback) => callback.events?.join() === events.join())
    return [name, found?.target?.webhook?.url ?? '']
  })
  return {
    ...Object.fromEntries([...own, ...callbacks]),
    dedupeKey: '',
    kind: worker ? 'worker' : broker ? 'broker' : 'webhook',
    url: webhook?.url ?? '',
    method: word(webhook?.method, 'HTTP_METHOD').toUpperCase() || 'POST',
    handler: worker?.handler ?? '',
    message: destinationText(broker),
    headers: pairLines((webhook ?? broker)?.headers, ': ').join('\n'),
    payload: payloadText(task.payload) ?? '',
    contentType: task.contentType ?? '',
    queue: task.queue ?? '',
    labels: pairLines(task.labels).join('\n'),
    metadata: pairLines(task.metadata).join('\n'),
    atMostOnce: task.deliveryGuarantee === 'DELIVERY_GUARANTEE_AT_MOST_ONCE' ? 'true' : '',
  }
}

/** The parts of a task that the form has no field for. */
export function uncopiedOf(task: Task): string[] {
  const { kafka, sqs, redisStream, rabbitmq } = task.target?.queue ?? {}
  const { onSuccess, onFailure } = valuesOf(task)
  const parts = {
    'its binary payload': payloadText(task.payload) === undefined,
    'its retry rules': task.retryPolicy?.rules?.length,
    'the options of its destination':
      kafka?.key ?? sqs?.messageGroupId ?? redisStream?.maxLength ?? rabbitmq?.transient,
    'its other callbacks':
      (task.callbacks?.length ?? 0) > [onSuccess, onFailure].filter(Boolean).length,
  }
  return Object.entries(parts).flatMap(([name, isThere]) => (isThere ? [name] : []))
}
