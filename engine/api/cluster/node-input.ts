// Validates the description of a node in AddNode and UpdateNode.

import type { ClusterNode } from '#engine/cluster/metadata/topology'
import { addressAdvice, isAddress } from '#engine/kernel/addresses'
import type { Violations } from '#engine/kernel/violations'
import { type MessageOutputs, snakeCase } from '#proto'
import type { RequestOf } from '../request/methods.ts'
import { checkText } from '../request/policy-input.ts'

/** The largest node id that fits into a Raft member id. */
const nodeIdMax = 8_191
const nameCharsMax = 128
const zoneCharsMax = 63
/** The longest DNS name. */
const hostCharsMax = 253

type NodeMessage = NonNullable<MessageOutputs['AddNodeRequest']['node']>

type NodeFields = Pick<NodeMessage, (typeof updatable)[keyof typeof updatable]>

export function checkNode(v: Violations, given: NodeFields | null, id: number): ClusterNode {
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
    if (!isAddress(address)) v.add(`node.${snakeCase(field)}`, addressAdvice)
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

/** Applies an update to a node. An empty mask means every field that is set. */
export function mergeNodeUpdate(
  v: Violations,
  current: ClusterNode,
  request: RequestOf<'UpdateNode'>,
): NodeFields {
  const { node: given, updateMask } = request
  const fields = {
    name: current.name ?? '',
    zone: current.zone,
    host: current.host ?? '',
    labels: { ...current.labels },
    clientAddress: current.client,
    peerAddress: current.peer,
    adminAddress: current.admin,
  }
  const isSet = (name: keyof typeof fields): boolean => Object.keys(given?.[name] ?? {}).length > 0
  const all = Object.entries(updatable).filter(([, name]) => isSet(name))
  const named = updateMask?.paths.length ? updateMask.paths : all.map(([path]) => path)
  for (const path of named) {
    const name = updatable[path as keyof typeof updatable]
    if (name === undefined) v.add('update_mask', `${path} can not be changed`)
    else if (given !== null) Object.assign(fields, { [name]: given[name] })
  }
  return fields
}
