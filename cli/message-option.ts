// Parses `--message`, a broker destination written as one string.

import type { MessageInput } from '#sdk'
import { UsageError } from './failure.ts'

export const messageHelp =
  'publish to a broker: <connection>:rabbitmq:[exchange/]key, :nats:subject, :redis:stream, ' +
  ':kafka:topic, :sqs:queue-url'

const kinds: Readonly<Record<string, (rest: string) => Partial<MessageInput>>> = {
  rabbitmq(rest) {
    const slash = rest.indexOf('/')
    const routingKey = rest.slice(slash + 1)
    return { rabbitmq: slash < 0 ? { routingKey } : { exchange: rest.slice(0, slash), routingKey } }
  },
  nats: (subject) => ({ nats: { subject } }),
  redis: (key) => ({ redisStream: { key } }),
  kafka: (topic) => ({ kafka: { topic } }),
  sqs: (queueUrl) => ({ sqs: { queueUrl } }),
}

export function messageOf(text: string, headers: Record<string, string> | undefined): MessageInput {
  const [, connection = '', kind = '', rest = ''] = /^([^:]+):([^:]+):(.+)$/s.exec(text) ?? []
  const destinationOf = kinds[kind]
  if (destinationOf === undefined) {
    throw new UsageError(
      `--message: "${text}" is not <connection>:<kind>:<destination>`,
      `the kinds are ${Object.keys(kinds).join(', ')}`,
      'write for example --message orders:rabbitmq:new-orders',
    )
  }
  return { connection, ...destinationOf(rest), ...(headers === undefined ? {} : { headers }) }
}
