// The addresses and directories of this machine's nodes, from the options or the configuration.

import { once } from 'node:events'
import { createServer, isIP } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { defined } from '#base/assert'
import { type NodeConfig, setupTools } from '#engine'
import { resolveLocation } from './backup-location.ts'
import { chooseNodeCount } from './machine-size.ts'
import type { InitOptions, MachineOptions } from './options.ts'
import { errorMessage, UsageError } from '../process/failure.ts'

const { hostAndPort } = setupTools

export type Member = NodeConfig['cluster']['nodes'][number]
export type NodeLocation = Omit<Member, 'id'>

const portDefault = 7_400
/** The distance between the client ports of consecutive nodes on one machine. */
const portStep = 10
/** `cluster.nodes` holds at most 101 nodes, which should be spread over at least three machines. */
export const nodesPerMachineMax = 32

export const resolveDataDirectory = ({
  dataDirectory = '/var/lib/schedd',
}: MachineOptions): string => resolve(dataDirectory)

export const parseNodeCount = ({ nodes = '1' }: MachineOptions): number =>
  nodes === 'auto' ? chooseNodeCount() : parsePositiveInteger(nodes, '--nodes', nodesPerMachineMax)

export const parseShardCount = (text: string): number =>
  parsePositiveInteger(text, '--shards', 1_024)

/** Returns the part of the section `node` that `--memory` stands for. */
export function buildMemorySetting({ memory }: Pick<MachineOptions, 'memory'>): {
  memory?: string
} {
  if (memory === undefined) return {}
  const fault = setupTools.findMemoryFault(memory)
  if (fault === undefined) return { memory }
  throw new UsageError('--memory is not valid', fault.cause, fault.fix)
}

function parsePositiveInteger(text: string, flag: string, max: number): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text)
  throw new UsageError(`${flag}: "${text}" is not valid`, `it must be 1 to ${max}`, 'correct it')
}

export function buildFirstLocation(options: MachineOptions, address: string): NodeLocation {
  const { zone = 'default', host = hostname(), port = String(portDefault) } = options
  const isName = /^[A-Za-z0-9][A-Za-z0-9.-]*$/.test(address)
  if ((isIP(address) === 0 && !isName) || ['0.0.0.0', '::'].includes(address)) {
    const why = 'it must be the one address or name at which others reach this machine'
    throw new UsageError(`--address: "${address}" is not valid`, why, 'give the port with --port')
  }
  const first = parsePositiveInteger(
    port,
    '--port',
    65_533 - portStep * (parseNodeCount(options) - 1),
  )
  const at = (offset: number): string => formatAddress(address, first + offset)
  return { zone, host, client: at(0), peer: at(1), admin: at(2) }
}

export function ownMember({ node, cluster }: NodeConfig): Member {
  return defined(
    cluster.nodes.find(({ id }) => id === node.id),
    'a configuration lists its node',
  )
}

/** Derives the zone and addresses of a further node from those of the machine's first node. */
export function buildNextLocation(first: NodeConfig, ordinal: number): NodeLocation {
  const { zone, host, client, peer, admin } = ownMember(first)
  if (host === undefined) {
    const remedy = 'set its host in cluster.nodes and with "schedctl node update --host"'
    throw new UsageError('no node can be added here', 'the first one names no machine', remedy)
  }
  const moved = (address: string): string => {
    const parts = hostAndPort(address)
    return formatAddress(parts.host, parts.port + portStep * (ordinal - 1))
  }
  return { zone, host, client: moved(client), peer: moved(peer), admin: moved(admin) }
}

const formatAddress = (host: string, port: number): string =>
  isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`

/**
 * Returns this machine's only non-loopback IPv4 address. If there are several, the user has to
 * choose, because a wrong guess would be stored in the cluster.
 */
export function findOnlyAddress(): string {
  const addresses = Object.values(networkInterfaces())
    .flatMap((each) => each ?? [])
    .filter(({ internal, family }) => !internal && family === 'IPv4')
    .map(({ address }) => address)
  const [only] = addresses
  if (only !== undefined && addresses.length === 1) return only
  const why = `it has ${addresses.join(', ') || 'no IPv4 address but loopback'}`
  throw new UsageError("this machine's address is not clear", why, 'choose one with --address')
}

export async function assertCanListen({ client, peer, admin }: NodeLocation): Promise<void> {
  for (const address of [client, peer, admin]) {
    const server = createServer()
    await once(server.listen(hostAndPort(address)), 'listening').catch((error: unknown) => {
      const remedy = 'give an --address of this machine, and a --port that is free'
      throw new UsageError(`no node can listen at ${address}`, errorMessage(error), remedy)
    })
    await once(server.close(), 'close')
  }
}

/**
 * Refuses options that contradict the existing configuration, instead of silently ignoring them.
 */
export function assertOptionsMatchConfig(
  config: NodeConfig,
  options: InitOptions,
  file: string,
): void {
  const own = ownMember(config)
  const { host: address, port } = hostAndPort(own.client)
  const { parseMemory } = setupTools
  const isSameMemory = parseMemory(options.memory ?? '') === parseMemory(config.node.memory ?? '')
  const pairs = {
    name: [options.name, config.cluster.name],
    shards: [options.shards, String(config.cluster.shards)],
    'allow-network': [options.allowNetwork, config.webhook.allowNetworks],
    backup: [options.backup && resolveLocation(options.backup), config.backup.location],
    'backup-every': [options.backupEvery, config.backup.every],
    'encrypt-backups': [options.encryptBackups, config.backup.encryptTo.length > 0],
    's3-endpoint': [options.s3Endpoint, config.backup.s3.endpoint],
    's3-region': [options.s3Region, config.backup.s3.region],
    's3-access-key-id': [options.s3AccessKeyId, config.backup.s3.accessKeyId],
    's3-node-role': [options.s3NodeRole, config.backup.s3.nodeRole],
    's3-role-arn': [options.s3RoleArn, config.backup.s3.roleArn],
    's3-external-id': [options.s3ExternalId, config.backup.s3.externalId],
    address: [options.address, address],
    zone: [options.zone, own.zone],
    host: [options.host, own.host],
    port: [options.port, String(port)],
    memory: [isSameMemory ? undefined : options.memory, config.node.memory],
    'tls-name': [options.tlsName, config.tls?.names],
    'data-directory': [
      options.dataDirectory && resolveDataDirectory(options),
      config.node.dataDirectory,
    ],
  }
  for (const [flag, [given, there]] of Object.entries(pairs)) {
    if (given === undefined || isDeepStrictEqual(given, there)) continue
    throw new UsageError(
      `--${flag} differs from ${file}, which has ${JSON.stringify(there ?? null)}`,
      `this machine is node ${own.id} of the cluster ${config.cluster.name} already`,
      'leave the option out; to change a setting, edit that file',
    )
  }
}
