// Broker messages as task targets: their SDK types and wire conversion.

import type { QueueTarget, Task__Output } from '../proto/index.ts'
import { invalidArgument } from './errors.ts'

/** A message to one destination, published through one of `client.connections`. */
export interface MessageInput {
  readonly connection: string
  readonly headers?: Readonly<Record<string, string>>
  /** Without an exchange the routing key names a queue. An unroutable message is a failure. */
  readonly rabbitmq?: {
    readonly exchange?: string
    readonly routingKey?: string
    /** The broker need not write it to disk. */
    readonly transient?: boolean
  }
  /** A subject that a JetStream stream captures. */
  readonly nats?: { readonly subject: string }
  /** Trimmed to about `maxLength` entries; default: never. */
  readonly redisStream?: { readonly key: string; readonly maxLength?: number }
  /** `key` is the record key; default: the task id. */
  readonly kafka?: { readonly topic: string; readonly key?: string }
  /** `messageGroupId` is for FIFO queues; default: the task id. */
  readonly sqs?: { readonly queueUrl: string; readonly messageGroupId?: string }
}

/** A message as the server keeps it. */
export type MessageOfTask = MessageInput & Required<Pick<MessageInput, 'headers'>>

const kinds = ['rabbitmq', 'nats', 'redisStream', 'kafka', 'sqs'] as const

export function wireMessageOf(message: MessageInput): QueueTarget {
  const given = kinds.filter((kind) => message[kind] !== undefined)
  const [kind] = given
  if (kind === undefined || given.length > 1) {
    throw invalidArgument('message', `has ${given.length} destinations; give one`)
  }
  const { connection, headers = {} } = message
  return { connection, headers, [kind]: message[kind] }
}

export function messageOf(target: Task__Output['target'] | undefined): MessageOfTask | undefined {
  const queue = target?.queue
  if (queue === null || queue === undefined) return undefined
  const { connection, headers, rabbitmq, nats, redisStream, kafka, sqs } = queue
  const plain = { connection, headers }
  if (rabbitmq) return { ...plain, rabbitmq }
  if (nats) return { ...plain, nats }
  if (redisStream) {
    const { key, maxLength } = redisStream
    return { ...plain, redisStream: { key, maxLength: Number(maxLength) } }
  }
  if (kafka) return { ...plain, kafka }
  return sqs ? { ...plain, sqs } : plain
}
