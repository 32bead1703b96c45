// The network between nodes. It keeps an outgoing link to every peer, pings them, and serves the
// peer port. Batches of Raft messages ("frames") have their own connections, and snapshots, pings
// and most calls use gRPC.
//
// A peer is identified by its node id and its "incarnation", the random id of its data directory. A
// "tombstone" records that a node was removed or its directory replaced, and such a peer is refused
// for ever.
//   NODE-9. A node finds its cluster even if it knows none of the current members. Members ping
//       every node of the topology and name their own address, and the receiver links to a caller
//       that it does not know. The topology replaces such links as soon as the node has learned it.

import type { Server as SocketServer, Socket } from 'node:net'
import { crc32 } from 'node:zlib'
import {
  type Metadata,
  type sendUnaryData,
  Server,
  ServerCredentials,
  type ServerReadableStream,
  type ServerUnaryCall,
  type ServiceError,
  status,
} from '@grpc/grpc-js'
import { type RaftGroupId, memberId, type NodeId, nodeOf, type Term } from '#base/brand'
import type { Clock } from '#base/clock'
import { hostAndPort, isAddress } from '#engine/kernel/addresses'
import type { PeerMessage } from '#raft/core'
import type {
  NodeBeat,
  SnapshotAnswer,
  SnapshotHead,
  SnapshotRoute,
  SnapshotStream,
  Transport,
  TransportHandler,
} from '#raft/host/ports'
import { commandLevel } from '../metadata/feature-levels.ts'
import { insecurePeers, type PeerSecurity } from '../tls/peer-security.ts'
import { decodeFrame } from './frame-codec.ts'
import { acceptByKind, readFrames, writePiece } from './frame-stream.ts'
import { beatToWire } from './heartbeat-codec.ts'
import { PeerIdentities } from './peer-identities.ts'
import { type LinkTraffic, PeerLink } from './peer-link.ts'
import { messageToWire, snapshotFromWire } from './raft-codec.ts'
import { shutDown } from './shut-down.ts'
import { encodeStreamAnswer } from './stream-calls.ts'
import {
  frameFromWire,
  originKey,
  peerChannelOptions,
  peerService,
  senderKey,
  type WireCall,
  type WireCallAnswer,
  type WireFrame,
  type WirePing,
  type WirePong,
  type WireSnapshotChunk,
  type WireSnapshotResult,
  type WireVitals,
} from './wire.ts'

/** Interval of the pings that sample a peer's liveness and clock. */
export const pingIntervalMs = 500
const pingTimeoutMs = 2_000
/** How long running calls from peers may take to finish when the node stops. */
const shutdownGraceMs = 500
/** Callers get a link only while there are fewer than this. A cluster has at most 101 nodes. */
const linksMax = 256
/** A refused peer reconnects many times a second, so its frames are logged only this often. */
const logRefusalEveryMs = 60_000

export type RemovalTombstone = 'removed' | 'replaced'

/** A peer's response to a first ping, or undefined if it did not respond. */
export type Introduction =
  | 'known'
  | { readonly refusal: string; readonly tombstone?: RemovalTombstone }
  | undefined

export interface PeerAddress {
  readonly node: NodeId
  readonly address: string
}

/** Why a peer does not count as alive. */
export interface PeerFailure {
  readonly reason: string
  /** The peer's version, if that is why it is refused. */
  readonly version?: string
}

export interface PeerTransportOptions {
  readonly self: NodeId
  readonly clusterId: string
  readonly version: string
  /** This process's executor session; peers detect a restart by it. */
  readonly sessionId: number
  readonly listen: string
  readonly peers: readonly PeerAddress[]
  readonly clock: Clock
  /** The TLS setup. If it is absent, peers are not authenticated. */
  readonly security?: PeerSecurity | undefined
  readonly onCall: (call: WireCall) => Promise<WireCallAnswer>
  /** Returns whether this node is giving up its leaderships. */
  readonly isDraining: () => boolean
  /** Returns whether this node's disk is too full for new work. */
  readonly isDiskFull?: () => boolean
  readonly readVitals?: () => WireVitals
  /** Returns the shards that this node leads and that have more due tasks than it can run. */
  readonly backlogged: () => readonly number[]
  /** Identifies this node's data directory. */
  readonly incarnation: number
  /** Returns the reason if the peer's incarnation is refused. */
  readonly admit: (peer: NodeId, incarnation: number) => Promise<string | undefined>
  /** Returns the tombstone of a peer or its data directory, if there is one (NODE-5). */
  readonly tombstoneFor: (peer: NodeId, incarnation: number) => RemovalTombstone | undefined
  /** Called when a peer reports a tombstone for this node. */
  readonly onTombstone: (tombstone: RemovalTombstone) => void
  /** Returns the reason if a peer of this version must not take part. */
  readonly versionRefusal?: (peer: NodeId, version: string) => string | undefined
  /** Returns whether this node is a member of a running cluster, and so invites calls (NODE-9). */
  readonly isMember?: () => boolean
  /** Called when a member that this node did not know has called it and got a link (NODE-9). */
  readonly onCaller?: (peer: NodeId) => void
  readonly onPingFailed?: (peer: NodeId, failure: PeerFailure) => void
  readonly onPong: (
    peer: NodeId,
    pong: WirePong,
    times: { sentMs: number; receivedMs: number },
  ) => void
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

/** The Raft transport, extended by calls to peers and by the first ping at startup. */
export interface PeerNetwork extends Transport {
  /** Replaces the set of peers. */
  setPeers(peers: readonly PeerAddress[]): void
  /** Binds the peer port. It rejects if the port is in use. */
  listen(): Promise<void>
  /**
   * Calls a peer, or returns undefined if there is no usable link to it. `isBrief` marks a
   * latency-sensitive call with a small response, which may use the faster Raft connection.
   */
  call(
    to: NodeId,
    request: WireCall,
    timeoutMs: number,
    isBrief?: boolean,
  ): Promise<WireCallAnswer> | undefined
  introduce(peer: NodeId): Promise<Introduction>
  /** Returns the total traffic sent over all current links. */
  traffic(): Readonly<LinkTraffic>
}

export class PeerTransport implements PeerNetwork {
  private readonly options: PeerTransportOptions
  private readonly links = new Map<NodeId, PeerLink>()
  /** The peer port's listener, which gRPC and frame streams share. */
  private readonly listener: SocketServer
  private readonly server: Server
  private readonly security: PeerSecurity
  private readonly names = new PeerIdentities<number>()
  /** Connections over which peers send their frames. */
  private readonly streams = new Set<Socket>()
  /** The peers whose version is too old, with the reason. Only pings are exchanged with them. */
  private readonly outdated = new Map<number, string>()
  /** When a refused frame of each sender was last logged, by the monotonic clock. */
  private readonly refusalLoggedMs = new Map<number, number>()
  private handler: TransportHandler | undefined
  private pingTimer: NodeJS.Timeout | undefined
  private closed = false

  constructor(options: PeerTransportOptions) {
    this.options = options
    this.security = options.security ?? insecurePeers
    this.setPeers(options.peers)
    this.server = new Server(peerChannelOptions)
    this.server.addService(peerService, {
      InstallSnapshot: grpcHandler((stream: SnapshotCall) => this.serveSnapshot(stream)),
      Call: grpcHandler((call: ServerUnaryCall<WireCall, unknown>) => this.serveCall(call)),
      Ping: grpcHandler((call: ServerUnaryCall<WirePing, unknown>) => this.servePing(call)),
    })
    const byGrpc = this.server.createConnectionInjector(ServerCredentials.createInsecure())
    this.listener = this.security.createPort((socket, named) => {
      if (!this.names.register(socket, named)) {
        socket.destroy()
        return
      }
      acceptByKind(socket, {
        frames: () => this.serveFrames(socket, named),
        others: () => byGrpc.injectConnection(socket),
      })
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
    return new Promise((resolve, reject) => {
      this.listener.once('error', reject)
      this.listener.listen(hostAndPort(this.options.listen), resolve)
    })
  }

  start(handler: TransportHandler): void {
    this.handler = handler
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
    this.listener.close()
    for (const socket of this.streams) socket.destroy()
    await shutDown(this.server, shutdownGraceMs)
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
    const { clock, onPong, onPingFailed } = this.options
    const { node } = link.options
    const sentMs = clock.monotonicMs()
    link.ping(this.pingRequest(), pingTimeoutMs).then(
      (pong) => {
        if (this.closed) return
        // After a change of addresses, a different node may answer at this peer's old address.
        if (pong.node !== node) return onPingFailed?.(node, { reason: `it is node ${pong.node}` })
        link.recordResponse()
        if (this.noteVersion(node, pong.version) !== undefined) return
        onPong(node, pong, { sentMs, receivedMs: clock.monotonicMs() })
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

  // ---------------------------------------------------------------------------------------- server

  private serveFrames(socket: Socket, named: NodeId | undefined): void {
    this.streams.add(socket.setNoDelay())
    socket.on('close', () => this.streams.delete(socket))
    const { warn } = this.options
    readFrames(socket, {
      hello: ({ clusterId, node, incarnation }) => {
        const isOurs = clusterId === this.options.clusterId && (named ?? node) === node
        const tombstone = this.options.tombstoneFor(node as NodeId, incarnation)
        if (!isOurs || tombstone !== undefined) return undefined
        return (bytes) => {
          const frame = decodeFrame(bytes)
          this.handleFrame(frame, node, () => socket.destroy())
          if (!socket.destroyed) this.handleStreamCall(frame, incarnation, socket)
        }
      },
      broken: (error) => warn('a stream of Raft frames was ended', { error: String(error) }),
    })
  }

  private handleFrame(frame: WireFrame, sender: number, refuse: () => void): void {
    const from = frame.from as NodeId
    if (frame.to !== this.options.self || from !== sender || !this.links.has(from)) {
      this.logRefusedFrame(frame, sender)
      refuse()
      return
    }
    if (this.outdated.has(from)) return
    try {
      const { messages, beat } = frameFromWire(frame, from, this.options.self)
      if (beat !== undefined) this.handler?.onBeat(from, beat)
      if (messages.length > 0) this.handler?.onMessages(from, messages)
    } catch (error) {
      this.options.warn('a Raft frame was dropped', { from, error: String(error) })
    }
  }

  private logRefusedFrame({ from, to }: WireFrame, sender: number): void {
    const { clock, self, warn } = this.options
    const nowMs = clock.monotonicMs()
    if (nowMs - (this.refusalLoggedMs.get(sender) ?? -Infinity) < logRefusalEveryMs) return
    if (this.refusalLoggedMs.size >= linksMax) this.refusalLoggedMs.clear()
    this.refusalLoggedMs.set(sender, nowMs)
    const whose = to === self && from === sender ? 'from an unknown node' : 'for someone else'
    warn(`a Raft frame ${whose} was refused`, { from, to })
  }

  /**
   * Serves a call that arrived in a frame. A refusal throws and so ends the stream. The sender's
   * next try then uses gRPC, which can return the reason.
   */
  private handleStreamCall(
    { call, from, sequence }: WireFrame,
    incarnation: number,
    socket: Socket,
  ): void {
    if (call === undefined || call.length === 0) return
    this.checkNotGone(from, incarnation)
    refuseIf(this.outdated.get(from))
    this.options.onCall({ ...peerService.Call.requestDeserialize(call), from }).then(
      (answer) => writePiece(socket, encodeStreamAnswer(sequence, answer)),
      () => socket.destroy(),
    )
  }

  /** Refuses nodes of other clusters, outdated ones, and those that are gone for good (NODE-5). */
  private checkSender(metadata: Metadata): void {
    this.checkCluster(decodeURIComponent(String(metadata.get(originKey)[0] ?? '')))
    const [node = 0, incarnation = 0] = String(metadata.get(senderKey)[0]).split('.').map(Number)
    this.checkNotGone(node, incarnation)
    refuseIf(this.outdated.get(node))
  }

  private checkCluster(theirs: string): void {
    const ours = this.options.clusterId
    if (theirs !== ours)
      throw new Refusal(`this node belongs to cluster "${ours}", not "${theirs}"`)
  }

  private checkNotGone(node: number, incarnation: number): void {
    const tombstone = this.options.tombstoneFor(node as NodeId, incarnation)
    if (tombstone) throw new Refusal(`node ${node} was ${tombstone}`, tombstoneCodes[tombstone])
  }

  private async serveSnapshot(stream: SnapshotCall): Promise<WireSnapshotResult> {
    this.checkSender(stream.metadata)
    const answer = await this.receiveSnapshot(stream).catch((error: unknown) => {
      throw new Refusal(String(error), status.ABORTED)
    })
    if (answer === undefined) throw new Refusal('another snapshot', status.UNAVAILABLE)
    return { staged: answer.staged, message: '', resumeIndex: answer.chunks }
  }

  private async receiveSnapshot(stream: SnapshotCall): Promise<SnapshotAnswer | undefined> {
    const nothing = { staged: false, chunks: 0 }
    const chunks = stream[Symbol.asyncIterator]() as AsyncIterator<WireSnapshotChunk>
    const opening = await chunks.next()
    const header = opening.done === true ? undefined : opening.value.header
    if (header === undefined || header === null || header.to !== this.options.self) return nothing
    if (this.names.checkClaimedIdentity(stream, header.from) !== undefined) return nothing
    const { name, first, asks } = header
    const head = { meta: snapshotFromWire(header.meta), term: header.term as Term, name }
    const route = {
      group: header.group as RaftGroupId,
      from: memberId(header.from as NodeId, header.fromNumber ?? 0),
      to: memberId(header.to as NodeId, header.toNumber ?? 0),
    }
    const { handler } = this
    if (handler === undefined) return undefined
    if (asks) {
      const there = handler.onSnapshotAsked(route, head)
      return there === undefined ? undefined : { staged: false, chunks: there }
    }
    const source = { ...head, first, chunks: verifyChunks(chunks, first) }
    return await handler.onSnapshot(route, source)
  }

  private async serveCall(call: ServerUnaryCall<WireCall, unknown>): Promise<WireCallAnswer> {
    this.checkSender(call.metadata)
    refuseIf(this.names.checkClaimedIdentity(call, call.request.from))
    this.checkNotGone(call.request.from, 0)
    return await this.options.onCall(call.request)
  }

  private async servePing(call: ServerUnaryCall<WirePing, unknown>): Promise<WirePong> {
    const ping = call.request
    this.checkCluster(ping.clusterId)
    refuseIf(this.names.checkClaimedIdentity(call, ping.from))
    this.checkNotGone(ping.from, ping.incarnation)
    refuseIf(this.noteVersion(ping.from as NodeId, ping.version))
    refuseIf(await this.options.admit(ping.from as NodeId, ping.incarnation))
    this.linkToCaller(ping)
    return {
      node: this.options.self,
      wallMs: this.options.clock.wallMs(),
      monotonicUs: ping.monotonicUs,
      version: this.options.version,
      clockErrorMs: 0,
      draining: this.options.isDraining(),
      diskFull: this.options.isDiskFull?.() === true,
      vitals: this.options.readVitals?.() ?? null,
      surplusShards: this.options.backlogged(), // released name
      sessionId: this.options.sessionId,
      commandLevel,
    }
  }
}

type SnapshotCall = ServerReadableStream<WireSnapshotChunk, WireSnapshotResult>

class Refusal extends Error {
  readonly code: status

  constructor(message: string, code = status.FAILED_PRECONDITION) {
    super(message)
    this.code = code
  }
}

function refuseIf(reason: string | undefined): void {
  if (reason !== undefined) throw new Refusal(reason)
}

/** Adapts an async function to gRPC's callback. */
function grpcHandler<Call, Answer>(serve: (call: Call) => Promise<Answer>) {
  return (call: Call, done: sendUnaryData<Answer>): void => {
    serve(call).then(
      (answer) => done(null, answer),
      (error: unknown) =>
        done(error instanceof Refusal ? error : { code: status.INTERNAL, details: String(error) }),
    )
  }
}

/** The gRPC status with which a node that is gone for good is refused. */
const tombstoneCodes: Readonly<Record<RemovalTombstone, status>> = {
  removed: status.PERMISSION_DENIED,
  replaced: status.UNAUTHENTICATED,
}

function parseTombstone(error: unknown): RemovalTombstone | undefined {
  const { code } = error as ServiceError
  if (code === tombstoneCodes.removed) return 'removed'
  return code === tombstoneCodes.replaced ? 'replaced' : undefined
}

/** Yields a snapshot's data chunks in order. Throws if one is missing or fails its checksum. */
async function* verifyChunks(
  frames: AsyncIterator<WireSnapshotChunk>,
  first: number,
): AsyncGenerator<Uint8Array> {
  for (let expected = first; ; expected += 1) {
    const next = await frames.next()
    if (next.done === true) throw new Error('the snapshot stream broke off')
    const { index, last, data } = next.value
    if (last) return
    if (index !== expected) throw new Error(`snapshot chunk ${index} came instead of ${expected}`)
    if (crc32(data) !== next.value.crc32) throw new Error(`snapshot chunk ${index} was altered`)
    yield data
  }
}
