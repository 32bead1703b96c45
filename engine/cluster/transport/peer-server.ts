// Serves the peer port: Raft frames, snapshots, calls and pings. It refuses the nodes of other
// clusters, outdated ones, and those that have a tombstone (peer-network.ts).

import type { Server as SocketServer, Socket } from 'node:net'
import { crc32 } from 'node:zlib'
import {
  type Metadata,
  type sendUnaryData,
  Server,
  type ServerReadableStream,
  type ServerUnaryCall,
  type ServiceError,
  status,
} from '@grpc/grpc-js'
import { type RaftGroupId, memberId, type NodeId, type Term } from '#base/brand'
import { hostAndPort } from '#engine/kernel/addresses'
import { onceClosed, type Recipient } from '#engine/kernel/load/message-budget'
import type { SnapshotAnswer, TransportHandler } from '#raft/host/ports'
import { commandLevel } from '../metadata/feature-levels.ts'
import type { PeerSecurity } from '../tls/peer-security.ts'
import { decodeFrame } from './frame-codec.ts'
import { acceptByKind, readFrames, writePiece } from './frame-stream.ts'
import { createInjector } from './grpc-injector.ts'
import { PeerIdentities } from './peer-identities.ts'
import { snapshotFromWire } from './raft-codec.ts'
import { shutDown } from './shut-down.ts'
import { encodeStreamAnswer, streamAnswerBytesMax } from './stream-calls.ts'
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
} from './wire.ts'
import type { PeerTransportOptions, RemovalTombstone } from './peer-network.ts'

/** How long running calls from peers may take to finish when the node stops. */
const shutdownGraceMs = 500
/** A refused peer reconnects many times a second, so its frames are logged only this often. */
const logRefusalEveryMs = 60_000
/** The times of logged refusals are kept for at most this many senders. */
const refusedSendersMax = 256

/** What the server needs from the transport that owns it. */
interface ServerOwner {
  readonly security: PeerSecurity
  readonly links: ReadonlyMap<NodeId, unknown>
  /** The peers whose version is too old, with the reason. */
  readonly outdated: ReadonlyMap<number, string>
  /** Records a peer's version, and returns the reason if it is too old. */
  readonly noteVersion: (peer: NodeId, version: string) => string | undefined
  /** Called for each ping that has passed all checks. */
  readonly onAdmitted: (ping: WirePing) => void
}

export class PeerServer {
  readonly #options: PeerTransportOptions
  readonly #owner: ServerOwner
  /** The peer port's listener, which gRPC and frame streams share. */
  readonly #listener: SocketServer
  readonly #server: Server
  readonly #names = new PeerIdentities<number>()
  /** Connections over which peers send their frames. */
  readonly #streams = new Set<Socket>()
  /** When a refused frame of each sender was last logged, by the monotonic clock. */
  readonly #refusalLoggedMs = new Map<number, number>()
  #handler: TransportHandler | undefined

  constructor(options: PeerTransportOptions, owner: ServerOwner) {
    this.#options = options
    this.#owner = owner
    this.#server = new Server(peerChannelOptions)
    this.#server.addService(peerService, {
      InstallSnapshot: grpcHandler((stream: SnapshotCall) => this.#serveSnapshot(stream)),
      Call: grpcHandler((call: ServerUnaryCall<WireCall, unknown>) => this.#serveCall(call)),
      Ping: grpcHandler((call: ServerUnaryCall<WirePing, unknown>) => this.#servePing(call)),
    })
    const giveToGrpc = createInjector(this.#server)
    this.#listener = owner.security.createPort((socket, named) => {
      if (!this.#names.register(socket, named)) {
        socket.destroy()
        return
      }
      acceptByKind(socket, {
        frames: () => this.#serveFrames(socket, named),
        others: () => giveToGrpc(socket),
      })
    })
  }

  listen(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#listener.once('error', reject)
      this.#listener.listen(hostAndPort(this.#options.listen), resolve)
    })
  }

  start(handler: TransportHandler): void {
    this.#handler = handler
  }

  async close(): Promise<void> {
    this.#listener.close()
    for (const socket of this.#streams) socket.destroy()
    await shutDown(this.#server, shutdownGraceMs)
  }

  #serveFrames(socket: Socket, named: NodeId | undefined): void {
    this.#streams.add(socket.setNoDelay())
    socket.on('close', () => this.#streams.delete(socket))
    const { warn } = this.#options
    readFrames(socket, {
      hello: ({ clusterId, node, incarnation }) => {
        const isOurs = clusterId === this.#options.clusterId && (named ?? node) === node
        const tombstone = this.#options.tombstoneFor(node as NodeId, incarnation)
        if (!isOurs || tombstone !== undefined) return undefined
        return (bytes) => {
          const frame = decodeFrame(bytes)
          this.#handleFrame(frame, node, () => socket.destroy())
          if (!socket.destroyed) this.#handleStreamCall(frame, incarnation, socket)
        }
      },
      broken: (error) => warn('a stream of Raft frames was ended', { error: String(error) }),
    })
  }

  #handleFrame(frame: WireFrame, sender: number, refuse: () => void): void {
    const from = frame.from as NodeId
    if (frame.to !== this.#options.self || from !== sender || !this.#owner.links.has(from)) {
      this.#logRefusedFrame(frame, sender)
      refuse()
      return
    }
    if (this.#owner.outdated.has(from)) return
    try {
      const { messages, beat } = frameFromWire(frame, from, this.#options.self)
      if (beat !== undefined) this.#handler?.onBeat(from, beat)
      if (messages.length > 0) this.#handler?.onMessages(from, messages)
    } catch (error) {
      this.#options.warn('a Raft frame was dropped', { from, error: String(error) })
    }
  }

  #logRefusedFrame({ from, to }: WireFrame, sender: number): void {
    const { clock, self, warn } = this.#options
    const nowMs = clock.monotonicMs()
    if (nowMs - (this.#refusalLoggedMs.get(sender) ?? -Infinity) < logRefusalEveryMs) return
    if (this.#refusalLoggedMs.size >= refusedSendersMax) this.#refusalLoggedMs.clear()
    this.#refusalLoggedMs.set(sender, nowMs)
    const whose = to === self && from === sender ? 'from an unknown node' : 'for someone else'
    warn(`a Raft frame ${whose} was refused`, { from, to })
  }

  /**
   * Serves a call that arrived in a frame. A refusal throws and so ends the stream. The sender's
   * next try then uses gRPC, which can return the reason.
   */
  #handleStreamCall(
    { call, from, sequence }: WireFrame,
    incarnation: number,
    socket: Socket,
  ): void {
    if (call === undefined || call.length === 0) return
    this.#checkNotGone(from, incarnation)
    refuseIf(this.#owner.outdated.get(from))
    const sent = Promise.withResolvers<void>()
    const recipient: Recipient = {
      // A connection that the peer has replaced may stay open here, with answers that never leave.
      peer: `frames of node ${from} from port ${socket.remotePort}`,
      onSent: (act) => void sent.promise.then(act),
      sendingBytesMax: streamAnswerBytesMax,
    }
    this.#options.onCall({ ...peerService.Call.requestDeserialize(call), from }, recipient).then(
      (answer) => writePiece(socket, encodeStreamAnswer(sequence, answer), () => sent.resolve()),
      () => {
        socket.destroy()
        sent.resolve()
      },
    )
  }

  /** Refuses nodes of other clusters, outdated ones, and those that are gone for good (NODE-5). */
  #checkSender(metadata: Metadata): void {
    this.#checkCluster(decodeURIComponent(String(metadata.get(originKey)[0] ?? '')))
    const [node = 0, incarnation = 0] = String(metadata.get(senderKey)[0]).split('.').map(Number)
    this.#checkNotGone(node, incarnation)
    refuseIf(this.#owner.outdated.get(node))
  }

  #checkCluster(theirs: string): void {
    const ours = this.#options.clusterId
    if (theirs !== ours)
      throw new Refusal(`this node belongs to cluster "${ours}", not "${theirs}"`)
  }

  #checkNotGone(node: number, incarnation: number): void {
    const tombstone = this.#options.tombstoneFor(node as NodeId, incarnation)
    if (tombstone) throw new Refusal(`node ${node} was ${tombstone}`, tombstoneCodes[tombstone])
  }

  async #serveSnapshot(stream: SnapshotCall): Promise<WireSnapshotResult> {
    this.#checkSender(stream.metadata)
    const answer = await this.#receiveSnapshot(stream).catch((error: unknown) => {
      throw new Refusal(String(error), status.ABORTED)
    })
    if (answer === undefined) throw new Refusal('another snapshot', status.UNAVAILABLE)
    return { staged: answer.staged, message: '', resumeIndex: answer.chunks }
  }

  async #receiveSnapshot(stream: SnapshotCall): Promise<SnapshotAnswer | undefined> {
    const nothing = { staged: false, chunks: 0 }
    const chunks = stream[Symbol.asyncIterator]() as AsyncIterator<WireSnapshotChunk>
    const opening = await chunks.next()
    const header = opening.done === true ? undefined : opening.value.header
    if (header === undefined || header === null || header.to !== this.#options.self) return nothing
    if (this.#names.checkClaimedIdentity(stream, header.from) !== undefined) return nothing
    const { name, first, asks } = header
    const head = { meta: snapshotFromWire(header.meta), term: header.term as Term, name }
    const route = {
      group: header.group as RaftGroupId,
      from: memberId(header.from as NodeId, header.fromNumber ?? 0),
      to: memberId(header.to as NodeId, header.toNumber ?? 0),
    }
    const handler = this.#handler
    if (handler === undefined) return undefined
    if (asks) {
      const there = handler.onSnapshotAsked(route, head)
      return there === undefined ? undefined : { staged: false, chunks: there }
    }
    const source = { ...head, first, chunks: verifyChunks(chunks, first) }
    return await handler.onSnapshot(route, source)
  }

  async #serveCall(call: ServerUnaryCall<WireCall, unknown>): Promise<WireCallAnswer> {
    this.#checkSender(call.metadata)
    refuseIf(this.#names.checkClaimedIdentity(call, call.request.from))
    this.#checkNotGone(call.request.from, 0)
    const onSent = (act: () => void): void => onceClosed(call, act)
    return await this.#options.onCall(call.request, { peer: `node ${call.request.from}`, onSent })
  }

  async #servePing(call: ServerUnaryCall<WirePing, unknown>): Promise<WirePong> {
    const ping = call.request
    this.#checkCluster(ping.clusterId)
    refuseIf(this.#names.checkClaimedIdentity(call, ping.from))
    this.#checkNotGone(ping.from, ping.incarnation)
    refuseIf(this.#owner.noteVersion(ping.from as NodeId, ping.version))
    refuseIf(await this.#options.admit(ping.from as NodeId, ping.incarnation))
    this.#owner.onAdmitted(ping)
    return {
      node: this.#options.self,
      wallMs: this.#options.clock.wallMs(),
      monotonicUs: ping.monotonicUs,
      version: this.#options.version,
      clockErrorMs: 0,
      draining: this.#options.isDraining(),
      diskFull: this.#options.isDiskFull?.() === true,
      vitals: this.#options.readVitals?.() ?? null,
      surplusShards: this.#options.backlogged(), // released name
      sessionId: this.#options.sessionId,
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

export function parseTombstone(error: unknown): RemovalTombstone | undefined {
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
