// The network between nodes. It keeps an outgoing link to every peer and pings it, while
// peer-server.ts serves what comes in. Batches of Raft messages ("frames") have their own
// connections, and snapshots, pings and most calls use gRPC.
//   NODE-9. A node finds its cluster even if it knows none of the current members. Members ping
//       every node of the topology and name their own address, and the receiver links to a caller
//       that it does not know. The topology replaces such links as soon as the node has learned it.

import { type ServiceError, status } from '@grpc/grpc-js'
import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import { isAddress } from '#engine/kernel/addresses'
import type { PeerMessage } from '#raft/core'
import type {
  NodeBeat,
  SnapshotAnswer,
  SnapshotHead,
  SnapshotRoute,
  SnapshotStream,
  TransportHandler,
} from '#raft/host/ports'
import { insecurePeers, type PeerSecurity } from '../tls/peer-security.ts'
import { beatToWire } from './heartbeat-codec.ts'
import { type LinkTraffic, PeerLink } from './peer-link.ts'
import { messageToWire } from './raft-codec.ts'
import type { WireCall, WireCallAnswer, WirePing } from './wire.ts'
import {
  type Introduction,
  type PeerAddress,
  type PeerNetwork,
  type PeerTransportOptions,
  pingIntervalMs,
} from './peer-network.ts'
import { parseTombstone, PeerServer } from './peer-server.ts'

const pingTimeoutMs = 2_000
/** Callers get a link only while there are fewer than this. A cluster has at most 101 nodes. */
const linksMax = 256

export class PeerTransport implements PeerNetwork {
  private readonly options: PeerTransportOptions
  private readonly links = new Map<NodeId, PeerLink>()
  private readonly server: PeerServer
  private readonly security: PeerSecurity
  /** The peers whose version is too old, with the reason. Only pings are exchanged with them. */
  private readonly outdated = new Map<number, string>()
  private handler: TransportHandler | undefined
  private pingTimer: NodeJS.Timeout | undefined
  private closed = false

  constructor(options: PeerTransportOptions) {
    this.options = options
    this.security = options.security ?? insecurePeers
    this.setPeers(options.peers)
    this.server = new PeerServer(options, {
      security: this.security,
      links: this.links,
      outdated: this.outdated,
      noteVersion: (peer, version) => this.noteVersion(peer, version),
      onAdmitted: (ping) => this.linkToCaller(ping),
    })
  }

  setPeers(peers: readonly PeerAddress[]): void {
    const isCurrent = ({ options: { node, address } }: PeerLink): boolean =>
      peers.some((peer) => peer.node === node && peer.address === address)
    for (const [node, link] of this.links) {
      if (isCurrent(link)) continue
      this.links.delete(node)
      link.close()
    }
    for (const peer of peers) this.addLink(peer)
  }

  private addLink({ node, address }: PeerAddress): void {
    if (node === this.options.self || this.links.has(node)) return
    const onLost = (isRefused: boolean): void => this.handler?.onUnreachable(node, isRefused)
    const link = new PeerLink({ ...this.options, security: this.security, node, address, onLost })
    this.links.set(node, link)
    if (this.handler !== undefined) link.open()
  }

  /**
   * Links to a member that has joined since this node's list of peers was made (NODE-9). Without
   * the link, this node would refuse the very frames that bring its topology up to date.
   */
  private linkToCaller({ from, address }: WirePing): void {
    const node = from as NodeId
    if (this.closed || node === this.options.self || this.links.has(node)) return
    if (!isAddress(address) || this.links.size >= linksMax) return
    this.addLink({ node, address })
    this.options.onCaller?.(node)
  }

  listen(): Promise<void> {
    return this.server.listen()
  }

  start(handler: TransportHandler): void {
    this.handler = handler
    this.server.start(handler)
    for (const link of this.links.values()) link.open()
    this.pingAll()
  }

  send(to: NodeId, raftGroup: RaftGroupId, message: PeerMessage): void {
    this.linkTo(nodeOf(to))?.queue(messageToWire(raftGroup, message))
  }

  sendBeat(to: NodeId, beat: NodeBeat): void {
    this.linkTo(to)?.queueBeat(beatToWire(beat))
  }

  private linkTo(node: NodeId): PeerLink | undefined {
    return this.outdated.has(node) ? undefined : this.links.get(node)
  }

  flush(): void {
    for (const link of this.links.values()) link.flush()
  }

  async sendSnapshot(
    route: SnapshotRoute,
    stream: SnapshotStream,
  ): Promise<SnapshotAnswer | undefined> {
    return await this.linkTo(nodeOf(route.to))?.sendSnapshot(route, stream)
  }

  async askSnapshot(route: SnapshotRoute, head: SnapshotHead): Promise<number | undefined> {
    return await this.linkTo(nodeOf(route.to))?.askSnapshot(route, head)
  }

  call(
    to: NodeId,
    request: WireCall,
    timeoutMs: number,
    isBrief = false,
  ): Promise<WireCallAnswer> | undefined {
    return this.linkTo(to)?.call(request, timeoutMs, isBrief)
  }

  traffic(): Readonly<LinkTraffic> {
    const sum: LinkTraffic = { frames: 0, messages: 0, bytes: 0, dropped: 0 }
    for (const { sent } of this.links.values()) {
      sum.frames += sent.frames
      sum.messages += sent.messages
      sum.bytes += sent.bytes
      sum.dropped += sent.dropped
    }
    return sum
  }

  async close(): Promise<void> {
    this.closed = true
    clearTimeout(this.pingTimer)
    for (const link of this.links.values()) link.close()
    await this.server.close()
  }

  private pingAll(): void {
    if (this.closed) return
    for (const link of this.links.values()) {
      link.reconnectIfSilent()
      this.ping(link)
    }
    this.pingTimer = setTimeout(() => this.pingAll(), pingIntervalMs)
  }

  async introduce(peer: NodeId): Promise<Introduction> {
    const link = this.links.get(peer)
    if (link === undefined) return undefined
    try {
      await link.ping(this.pingRequest(), pingTimeoutMs)
      return 'known'
    } catch (error) {
      const { code, details } = error as ServiceError
      const tombstone = parseTombstone(error)
      if (tombstone !== undefined) return { refusal: details, tombstone }
      this.options.onPingFailed?.(peer, { reason: details })
      return code === status.FAILED_PRECONDITION ? { refusal: details } : undefined
    }
  }

  private ping(link: PeerLink): void {
    const { clock, onPong, onPingFailed, warn } = this.options
    const { node } = link.options
    const sentMs = clock.monotonicMs()
    link.ping(this.pingRequest(), pingTimeoutMs).then(
      (pong) => {
        if (this.closed) return
        // After a change of addresses, a different node may answer at this peer's old address.
        if (pong.node !== node) return onPingFailed?.(node, { reason: `it is node ${pong.node}` })
        if (link.recordResponse()) warn('a stalled connection was replaced', { stalledPeer: node })
        if (this.noteVersion(node, pong.version) !== undefined) return
        onPong(node, pong, { sentMs, receivedMs: clock.monotonicMs() }, link.progress.isStalled)
      },
      (error: unknown) => {
        onPingFailed?.(node, { reason: (error as ServiceError).details ?? String(error) })
        const tombstone = parseTombstone(error)
        if (tombstone !== undefined && !this.closed) this.options.onTombstone(tombstone)
      },
    )
  }

  /** Records whether a peer's version is too old, and returns the reason if it is. */
  private noteVersion(peer: NodeId, version: string): string | undefined {
    const reason = this.options.versionRefusal?.(peer, version)
    if (reason === undefined) return void this.outdated.delete(peer)
    this.outdated.set(peer, reason)
    this.options.onPingFailed?.(peer, { reason, version })
    return reason
  }

  private pingRequest(): WirePing {
    const { clock, self, clusterId, version, sessionId, incarnation, listen } = this.options
    return {
      from: self,
      wallMs: clock.wallMs(),
      clusterId,
      version,
      sessionId,
      incarnation,
      address: this.options.isMember?.() === true ? listen : '',
      monotonicUs: 0,
      clockErrorMs: 0,
    }
  }
}
