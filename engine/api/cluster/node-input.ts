// What an operator says of a node, checked.

import type { ClusterNode } from '#engine/cluster/metadata/topology'
import { addressAdvice, isAddress } from '#engine/kernel/addresses'
import type { Violations } from '#engine/kernel/violations'
import type { MessageOutputs } from '#proto'
import { checkText } from '../request/policy-input.ts'

/** Ids of members have room for nodes up to this one. */
const nodeIdMax = 8_191
const nameCharsMax = 128
const zoneCharsMax = 63
/** Of a host name. */
const hostCharsMax = 253

type NodeMessage = NonNullable<MessageOutputs['AddNodeRequest']['node']>

type NodeWords = Pick<
  NodeMessage,
  'name' | 'zone' | 'host' | 'clientAddress' | 'peerAddress' | 'adminAddress' | 'labels'
>

export function checkNode(v: Violations, given: NodeWords | null, id: number): ClusterNode {
  if (!Number.isInteger(id) || id < 1 || id > nodeIdMax) {
    v.add('node.node_id', `must be 1 to ${nodeIdMax}, or 0 for the next free one`)
  }
  const { name = '', zone = '', host = '', labels = {} } = given ?? {}
  checkText({ v, field: 'node.name' }, name, nameCharsMax)
  checkText({ v, field: 'node.zone' }, zone, zoneCharsMax)
  checkText({ v, field: 'node.host' }, host, hostCharsMax)
  const { clientAddress = '', peerAddress = '', adminAddress = '' } = given ?? {}
  const addresses = { clientAddress, peerAddress, adminAddress }
  for (const [field, address] of Object.entries(addresses)) {
    const path = field.replace('Address', '_address')
    if (!isAddress(address)) v.add(`node.${path}`, addressAdvice)
  }
  return {
    id,
    zone: zone === '' ? 'default' : zone,
    client: clientAddress,
    peer: peerAddress,
    admin: adminAddress,
    ...(name === '' ? {} : { name }),
    ...(host === '' ? {} : { host }),
    ...(Object.keys(labels).length === 0 ? {} : { labels }),
  }
}

const updatable = {
  name: 'name',
  zone: 'zone',
  host: 'host',
  labels: 'labels',
  client_address: 'clientAddress',
  peer_address: 'peerAddress',
  admin_address: 'adminAddress',
} as const

/** The node as it is, with what an update names. */
export function merged(
  v: Violations,
  update: {
    readonly current: ClusterNode
    readonly given: NodeMessage | null
    readonly paths: readonly string[]
  },
): NodeWords {
  const { current, given, paths } = update
  const words = {
    name: current.name ?? '',
    zone: current.zone,
    host: current.host ?? '',
    labels: { ...current.labels },
    clientAddress: current.client,
    peerAddress: current.peer,
    adminAddress: current.admin,
  }
  const isSet = (name: keyof typeof words): boolean => Object.keys(given?.[name] ?? {}).length > 0
  const all = Object.entries(updatable).filter(([, name]) => isSet(name))
  const named = paths.length === 0 ? all.map(([path]) => path) : paths
  for (const path of named) {
    const name = updatable[path as keyof typeof updatable]
    if (name === undefined) v.add('update_mask', `${path} can not be changed`)
    else if (given !== null) Object.assign(words, { [name]: given[name] })
  }
  return words
}
