// The one-line form of a broker destination, such as `bus:redis:ticks,max-length=100`, which both
// `schedctl --message` and the dashboard's forms use.

import type { Message } from './message-json.ts'

type Broker = Message<'QueueTarget'>

export const destinationKinds: readonly string[] = ['rabbitmq', 'nats', 'redis', 'kafka', 'sqs']

/** The setting that each kind of destination may have after a comma, and its valid values. */
const settings: Readonly<Record<string, readonly [name: string, values: RegExp]>> = {
  rabbitmq: ['transient', /^(true|false)$/],
  redis: ['max-length', /^\d{1,15}$/],
  kafka: ['key', /^/],
  sqs: ['message-group-id', /^/],
}

/**
 * Parses a destination, or returns undefined if it is malformed. A setting that the text does not
 * name is absent from the result, so that an update can leave it as it is.
 */
export function parseDestinationText(text: string): Broker | undefined {
  const [, connection = '', kind = '', rest = ''] = /^([^:]+):([^:]+):(.+)$/s.exec(text) ?? []
  if (!destinationKinds.includes(kind)) return undefined
  // A name may have commas of its own, so only the kind's own setting ends it.
  const [name, values] = settings[kind] ?? []
  const end = name === undefined ? -1 : rest.indexOf(`,${name}=`)
  const place = end < 0 ? rest : rest.slice(0, end)
  const value = end < 0 ? undefined : rest.slice(end + `,${name}=`.length)
  if (value !== undefined && values?.test(value) !== true) return undefined
  const setting = (field: string, given: unknown = value): object =>
    value === undefined ? {} : { [field]: given }
  if (kind === 'nats') return { connection, nats: { subject: place } }
  if (kind === 'redis') return { connection, redisStream: { key: place, ...setting('maxLength') } }
  if (kind === 'kafka') return { connection, kafka: { topic: place, ...setting('key') } }
  if (kind === 'sqs') return { connection, sqs: { queueUrl: place, ...setting('messageGroupId') } }
  const slash = place.indexOf('/')
  const route = { exchange: place.slice(0, Math.max(0, slash)), routingKey: place.slice(slash + 1) }
  return { connection, rabbitmq: { ...route, ...setting('transient', value === 'true') } }
}

export function formatDestinationText(broker: Broker): string {
  const { connection = '', rabbitmq, nats, redisStream, kafka, sqs } = broker
  const { exchange = '', routingKey = '' } = rabbitmq ?? {}
  const route =
    exchange !== '' || routingKey.includes('/') ? `${exchange}/${routingKey}` : routingKey
  const parts = [
    ['rabbitmq', rabbitmq && route, rabbitmq?.transient],
    ['nats', nats?.subject, undefined],
    ['redis', redisStream?.key, Number(redisStream?.maxLength)],
    ['kafka', kafka?.topic, kafka?.key],
    ['sqs', sqs?.queueUrl, sqs?.messageGroupId],
  ] as const
  const [kind, place, value] = parts.find(([, one]) => one !== undefined) ?? []
  if (kind === undefined) return connection
  return `${connection}:${kind}:${place}${value ? `,${settings[kind]?.[0]}=${value}` : ''}`
}
