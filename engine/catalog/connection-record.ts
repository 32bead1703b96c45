// Maps the API's connection kinds to broker kinds.

import { type BrokerKind, brokerKinds } from './broker-kinds.ts'
import type { ConnectionMessage } from './resource-view.ts'

const prefix = 'CONNECTION_KIND_'

/** Returns the broker kind, or undefined if there is no connection or its kind is unknown. */
export function toBrokerKind(connection?: Pick<ConnectionMessage, 'kind'>): BrokerKind | undefined {
  const name = connection?.kind.slice(prefix.length)
  return name !== undefined && name in brokerKinds ? (name as BrokerKind) : undefined
}
