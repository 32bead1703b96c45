// Reads and extends the cluster's list of nodes for `schedd init` and `schedd join`, through the
// public API and with the root key. To "invite" a node is to register it and get its join token.

import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { setupTools } from '#engine'
import type { MessageOutputs } from '#proto'
import { SchedulerClient } from '#sdk'
import { readDamagedText } from '#proto/text'
import { UsageError } from '../process/failure.ts'
import type { Member, NodeLocation } from './own-node.ts'
import { loadRootKey } from './tokens.ts'

export type Status = MessageOutputs['GetClusterStatusResponse']
type Node = Status['nodes'][number]

interface Keys {
  readonly tls?: { readonly authorityFile: string } | undefined
  readonly access?: { readonly rootKeyFile: string } | undefined
}

export interface Invitation {
  readonly id: number
  readonly joinToken: string
  /** The value for the new node's `cluster.nodes`, which includes that node. */
  readonly nodes: readonly Member[]
}

const callMs = 20_000
const pollMs = 200

export const isInvited = ({ state }: Node): boolean => state === 'NODE_STATE_JOINING'

export class Registry implements Disposable {
  readonly #client: SchedulerClient

  constructor({ tls, access }: Keys, endpoints: readonly string[]) {
    const authority = readDamagedText(readFileSync(tls?.authorityFile ?? ''))
    const apiKey = loadRootKey(access?.rootKeyFile)
    this.#client = new SchedulerClient({
      endpoints,
      apiKey,
      tls: { authority },
      deadlineMs: callMs,
    })
  }

  /**
   * A node that is itself joining lists no nodes until it has received the topology, so such an
   * answer is returned only if no better one comes within the deadline.
   */
  async status(deadlineMs = callMs): Promise<Status> {
    const request = { omitShards: true }
    for (const untilMs = performance.now() + deadlineMs; ; await sleep(pollMs)) {
      const status = await this.#client.call('GetClusterStatus', request, { deadlineMs })
      if (status.nodes.length > 0 || performance.now() > untilMs) return status
    }
  }

  async #listNodes(): Promise<readonly Node[]> {
    const { nodes } = await this.status()
    if (nodes.length > 0) return nodes
    throw new UsageError(
      'the cluster lists no nodes',
      'the nodes that answer have not joined it themselves yet',
      'run this again once "schedctl cluster status" lists them',
    )
  }

  /**
   * Registers a new node. If an interrupted run has registered one at this address, its id is
   * reused.
   */
  async invite(place: NodeLocation): Promise<Invitation> {
    const { peer } = place
    const nodes = await this.#listNodes()
    const earlier = nodes.find(({ peerAddress }) => peerAddress === peer)
    if (earlier !== undefined && !isInvited(earlier)) {
      throw new UsageError(
        `node ${earlier.nodeId} has the address ${peer} already`,
        'it was on this machine before, or an address is used twice',
        `if it is gone, run "schedctl node remove ${earlier.nodeId} --force --wait" elsewhere`,
      )
    }
    const { node, joinToken } = await this.#add({ id: earlier?.nodeId ?? 0, ...place })
    const id = node?.nodeId ?? 0
    const others = nodes.filter((other) => !isInvited(other)).map(toMember)
    return { id, joinToken, nodes: [...others, { id, ...place }] }
  }

  /**
   * Returns a new `node.joinToken` for an invited node, or undefined if it has joined meanwhile.
   */
  async inviteAgain(member: Member): Promise<string | undefined> {
    try {
      return (await this.#add(member)).joinToken
    } catch (error) {
      if ((error as { code?: unknown }).code === 'RESOURCE_EXISTS') return undefined
      throw error
    }
  }

  #add({ id: nodeId, zone, host = '', client, peer, admin }: Member) {
    const addresses = { clientAddress: client, peerAddress: peer, adminAddress: admin }
    return this.#client.call('AddNode', { node: { nodeId, zone, host, ...addresses } })
  }

  /**
   * Refuses a machine name that a node at another address already has. Machines cloned from one
   * image may share a host name, and the cluster would treat them as one machine.
   */
  async assertUniqueHost({ host, peer }: NodeLocation): Promise<void> {
    const addressOf = (address: string): string => setupTools.hostAndPort(address).host
    const twin = (await this.#listNodes()).find(
      (node) => node.host === host && addressOf(node.peerAddress) !== addressOf(peer),
    )
    if (twin === undefined) return
    throw new UsageError(
      `node ${twin.nodeId}, at ${twin.peerAddress}, is on a machine named ${host} too`,
      'nodes with the same machine name never hold the same shard',
      'give this machine its own name with --host',
    )
  }

  [Symbol.dispose](): void {
    this.#client.close()
  }
}

export function toMember(node: Node): Member {
  const {
    nodeId: id,
    zone,
    host,
    clientAddress: client,
    peerAddress: peer,
    adminAddress: admin,
  } = node
  return { id, zone, ...(host !== '' && { host }), client, peer, admin }
}
