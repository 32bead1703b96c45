// The settings card for connections to message brokers.

import { resources } from '#proto/fields'
import { formatEnum } from '#web/text/format'
import type { Message } from '#web/messages'
import type { Kind } from '#web/resources/kind'
import { type Listing, testButton } from '#web/resources/resource-list'
import { choiceLabel, formSettings, settingAt } from '#web/resources/table-settings'

type Connection = Message<'Connection'>

const kind: Kind<Connection> = {
  ...resources.Connection,
  settings: formSettings('Connection', { titles: { advanced: 'Options of the broker' } }),
}

function describeBroker(one: Connection): string {
  const name = choiceLabel(
    settingAt(kind.settings, 'kind'),
    formatEnum(one.kind, 'CONNECTION_KIND'),
  )
  return one.tls === true ? `${name}, TLS` : name
}

export const connections: Listing<Connection> = {
  kind,
  title: 'Connections',
  initial: { kind: 'rabbitmq' },
  purpose: 'With a connection, tasks are published to RabbitMQ, NATS, Redis, Kafka or SQS.',
  columns: [
    { title: 'Broker', cell: describeBroker },
    { title: 'Addresses', isLong: true, cell: ({ addresses = [] }) => addresses.join(', ') },
    { title: 'Credential', cell: ({ credential }) => credential ?? '–' },
  ],
  moreActions: (one) => testButton(kind, one, 'is reachable'),
  consequence: ({ connectionId }) =>
    `${connectionId} is deleted, unless a task or a schedule still uses it.`,
}
