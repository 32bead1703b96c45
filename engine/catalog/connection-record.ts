// A connection as its record says it.
// Owns: the kind by its name in the API.

import { type BrokerKind, brokerKinds } from './broker-kinds.ts'
import type { ConnectionMessage } from './resource-view.ts'

const prefix = 'CONNECTION_KIND_'

/** Undefined: there is no connection, or none of a kind that there is. */
export function kindOf(
  connection: Pick<ConnectionMessage, 'kind'> | undefined,
): BrokerKind | undefined {
  const name = connection?.kind.slice(prefix.length)
  return name !== undefined && name in brokerKinds ? (name as BrokerKind) : undefined
}
