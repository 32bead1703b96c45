// Connections to message brokers, and testing one.

import { word } from '../format.ts'
import type { Message } from '../messages.ts'
import type { Kind } from '../resources/kind.ts'
import { type Listing, testButton } from '../resources/resource-list.ts'
import { type Codec, codecs, enumOf } from '../resources/setting.ts'

type Connection = Message<'Connection'>

const brokers = { rabbitmq: 'RabbitMQ', nats: 'NATS', redis: 'Redis', kafka: 'Kafka', sqs: 'SQS' }

/** `name=value`, one a line. A line that does not begin so continues a value, such as a PEM. */
const pairsIn = (text: string): string[] => text.split(/\n+(?=[a-z]{1,16}=)/)
const pairs: Codec = {
  show: (all: Record<string, string>) =>
    Object.entries(all)
      .map(([name, value]) => `${name}=${value}`)
      .join('\n'),
  read: (text) =>
    Object.fromEntries(
      pairsIn(text).map((pair) => {
        const [name = '', ...value] = pair.split('=')
        return [name, value.join('=')]
      }),
    ),
  words: pairsIn,
}

const kind: Kind<Connection> = {
  noun: 'connection',
  command: 'connection',
  field: 'connection',
  idField: 'connectionId',
  collection: 'connections',
  changedBy: 'ConnectionService/UpdateConnection',
  settings: [
    {
      name: 'kind',
      label: 'Broker',
      option: 'kind',
      codec: enumOf('CONNECTION_KIND'),
      choices: Object.entries(brokers),
      isFixed: true,
    },
    {
      name: 'addresses',
      label: 'Addresses',
      option: 'address',
      codec: codecs.list,
      hint: 'mq.internal:5672',
      isRequired: true,
    },
    { name: 'credential', label: 'Credential', option: 'credential', hint: 'none' },
    { name: 'tls', label: 'Connect with TLS', option: 'tls', type: 'checkbox', codec: codecs.flag },
    { name: 'description', label: 'Description', option: 'description' },
    {
      name: 'options',
      label: 'Options',
      option: 'option',
      codec: pairs,
      isLong: true,
      hint: 'vhost=/billing',
      section: 'Options of the broker',
      help: 'One a line: vhost (RabbitMQ), domain (NATS), db (Redis), mechanism (Kafka), ca.',
    },
  ],
}

function brokerOf(one: Connection): string {
  const name = word(one.kind, 'CONNECTION_KIND') as keyof typeof brokers
  return `${brokers[name] ?? name}${one.tls === true ? ', TLS' : ''}`
}

export const connections: Listing<Connection> = {
  kind,
  title: 'Connections',
  initial: { kind: 'rabbitmq' },
  purpose: 'With a connection, tasks are published to RabbitMQ, NATS, Redis, Kafka or SQS.',
  columns: [
    { title: 'Broker', cell: brokerOf },
    { title: 'Addresses', isLong: true, cell: ({ addresses = [] }) => addresses.join(', ') },
    { title: 'Credential', cell: ({ credential }) => credential ?? '–' },
  ],
  moreActions: (one) => testButton(kind, one, 'is reachable'),
  consequence: ({ connectionId }) =>
    `${connectionId} is deleted, unless a task or a schedule still uses it.`,
}
