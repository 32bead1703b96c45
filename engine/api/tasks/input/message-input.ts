// Validation of message broker targets: RabbitMQ, NATS, Redis Streams, Kafka and SQS.

import type { BrokerKind } from '#engine/catalog/broker-kinds'
import type { Violations } from '#engine/kernel/violations'
import type { WireMessage, WireTask } from '#engine/kernel/wire-types'
import type { SpecMessage } from '#engine/shard/codec/task-spec'
import { apiLimits, namePatterns } from '#proto'
import type { InputContext } from '#engine/api/request/validate'
import { checkHeaders } from './webhook-input.ts'

/** An SQS message may have ten attributes, and schedd itself uses up to seven. */
const sqsHeadersMax = 3
const exchangeBytesMax = 255
const subjectCharsMax = 1_024
const keyCharsMax = 1_024
const groupCharsMax = 128

const destinations = {
  rabbitmq: 'RABBITMQ',
  nats: 'NATS',
  redisStream: 'REDIS',
  kafka: 'KAFKA',
  sqs: 'SQS',
} as const satisfies Partial<Record<keyof WireMessage, BrokerKind>>

type Field = keyof typeof destinations

const fields = Object.keys(destinations) as Field[]

/** Validates one kind of destination and fills in its defaults. */
type Parser<F extends Field> = (
  destination: NonNullable<WireMessage[F]>,
  v: Violations,
  at: string,
) => NonNullable<SpecMessage[F]>

/** Lists the broker connections that a task's target and its callbacks use. */
export function connectionsOf(task: WireTask): string[] {
  if (!task.target?.queue && !task.callbacks?.length) return []
  const targets = [task.target, ...(task.callbacks ?? []).map(({ target }) => target)]
  return targets.flatMap((target) => target?.queue?.connection ?? [])
}

export function checkMessage(message: WireMessage, context: InputContext): SpecMessage {
  const { violations: v, path } = context
  const at = `${path}target.queue`
  const { connection = '', headers = {} } = message
  const field = fields.find((name) => message[name])
  if (!namePatterns.resourceId.test(connection)) {
    v.add(`${at}.connection`, 'is required: 1 to 100 of [A-Za-z0-9_.-]')
  } else if (field !== undefined) checkConnection(connection, destinations[field], context)
  checkHeaders(v, `${at}.headers`, headers)
  const plain = { connection, headers }
  switch (field) {
    case 'rabbitmq':
      return { ...plain, rabbitmq: checkRabbitmq(message.rabbitmq ?? {}, v, at) }
    case 'nats':
      return { ...plain, nats: checkNats(message.nats ?? {}, v, at) }
    case 'redisStream':
      return { ...plain, redisStream: checkRedis(message.redisStream ?? {}, v, at) }
    case 'kafka':
      return { ...plain, kafka: checkKafka(message.kafka ?? {}, v, at) }
    case 'sqs':
      checkAttributes(headers, v, at)
      return { ...plain, sqs: checkSqs(message.sqs ?? {}, v, at) }
    case undefined:
      v.add(at, 'names no destination: give rabbitmq, nats, redis_stream, kafka or sqs')
      return plain
  }
}

function checkConnection(id: string, kind: BrokerKind, context: InputContext): void {
  const { violations: v, path, connections } = context
  if (connections === undefined) return
  const found = connections(id)
  const field = `${path}target.queue.connection`
  if (found === undefined) v.add(field, `there is no connection ${id}; create it first`)
  else if (found !== kind) v.add(field, `${id} is a connection to ${found}, not to ${kind}`)
}

const checkRabbitmq: Parser<'rabbitmq'> = (destination, v, at) => {
  const { exchange = '', routingKey = '', transient = false } = destination
  if (Buffer.byteLength(exchange) > exchangeBytesMax) {
    v.add(`${at}.rabbitmq.exchange`, `must be at most ${exchangeBytesMax} bytes`)
  }
  if (Buffer.byteLength(routingKey) > exchangeBytesMax) {
    v.add(`${at}.rabbitmq.routing_key`, `must be at most ${exchangeBytesMax} bytes`)
  }
  if (exchange === '' && routingKey === '') {
    v.add(`${at}.rabbitmq.routing_key`, 'is required without an exchange: the name of a queue')
  }
  return { exchange, routingKey, transient }
}

const checkNats: Parser<'nats'> = ({ subject = '' }, v, at) => {
  const field = `${at}.nats.subject`
  const isSubject = /^[^\s.*>]+(\.[^\s.*>]+)*$/.test(subject) && subject.length <= subjectCharsMax
  if (!isSubject) v.add(field, 'is required: words joined by dots, without wildcards')
  // NATS reserves subjects that start with $ or _ for its own use, such as server commands.
  if (/^[$_]/.test(subject)) v.add(field, 'must not begin with $ or _: those are the server’s own')
  return { subject }
}

const checkRedis: Parser<'redisStream'> = ({ key = '', maxLength = '0' }, v, at) => {
  if (key === '' || key.length > keyCharsMax) {
    v.add(`${at}.redis_stream.key`, `is required: 1 to ${keyCharsMax} characters`)
  }
  const length = Number(maxLength)
  if (!Number.isSafeInteger(length) || length < 0) {
    v.add(`${at}.redis_stream.max_length`, 'must be a number of entries, or 0 for no bound')
  }
  return { key, maxLength: length }
}

const checkKafka: Parser<'kafka'> = ({ topic = '', key = '' }, v, at) => {
  if (!/^[A-Za-z0-9._-]{1,249}$/.test(topic) || /^\.{1,2}$/.test(topic)) {
    v.add(`${at}.kafka.topic`, 'is required: 1 to 249 of [A-Za-z0-9._-]')
  }
  if (key.length > keyCharsMax)
    v.add(`${at}.kafka.key`, `must be at most ${keyCharsMax} characters`)
  return { topic, key }
}

const checkSqs: Parser<'sqs'> = ({ queueUrl = '', messageGroupId = '' }, v, at) => {
  const protocol = URL.parse(queueUrl)?.protocol
  const isUrl = protocol === 'https:' || protocol === 'http:'
  if (!isUrl || queueUrl.length > apiLimits.urlCharsMax) {
    v.add(`${at}.sqs.queue_url`, 'is required: the address of the queue, https://…')
  }
  if (messageGroupId.length > groupCharsMax || !/^[\x21-\x7e]*$/.test(messageGroupId)) {
    const what = `must be at most ${groupCharsMax} visible ASCII characters`
    v.add(`${at}.sqs.message_group_id`, what)
  }
  return { queueUrl, messageGroupId }
}

function checkAttributes(headers: Readonly<Record<string, string>>, v: Violations, at: string) {
  const names = Object.keys(headers)
  if (names.length > sqsHeadersMax) {
    v.add(`${at}.headers`, `has ${names.length} entries; SQS leaves room for ${sqsHeadersMax}`)
  }
  for (const name of names) {
    const field = `${at}.headers[${JSON.stringify(name)}]`
    const isName = /^(?!aws\.|amazon\.)[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$/i.test(name)
    if (!isName) v.add(field, 'is not the name of an attribute of SQS')
    if (headers[name] === '') v.add(field, 'must not be empty for SQS')
  }
}
