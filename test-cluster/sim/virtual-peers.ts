// Replaces a node's peer transport in the simulation. It carries Raft frames, calls, pings and
// snapshots over the virtual network, and turns lost messages into the timeouts and connection
// errors that a real sender would see. Some frames pass through the real codecs.

import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import type { Timer } from '#base/clock'
import type { Prng } from '#base/prng'
import type { Introduction } from '#engine/cluster/membership/removal-tombstone'
import { commandLevel } from '#engine/cluster/metadata/feature-levels'
import { decodeRequest } from '#engine/cluster/peer-calls'
import { beatToWire } from '#engine/cluster/transport/heartbeat-codec'
import {
  type PeerAddress,
  type PeerNetwork,
  type PeerTransportOptions,
  pingIntervalMs,
} from '#engine/cluster/transport/peer-network'
import {
  messageToWire,
  snapshotFromWire,
  snapshotToWire,
  type WireSnapshotMeta,
} from '#engine/cluster/transport/raft-codec'
import { StreamProgress } from '#engine/cluster/transport/stream-progress'
import {
  frameFromWire,
  peerChannelOptions,
  peerService,
  type WireCall,
  type WireCallAnswer,
  type WireFrame,
} from '#engine/cluster/transport/wire'
import type { WriteRequest } from '#engine/leader/shard-calls'
import { isReport } from '#engine/shard/codec/command-codec'
import type { PeerMessage } from '#raft/core'
import type {
  RaftGroupMessage,
  NodeBeat,
  SnapshotAnswer,
  SnapshotHead,
  SnapshotRoute,
  SnapshotStream,
  TransportHandler,
} from '#raft/host/ports'
import { createSnapshotPipe, type SnapshotPipe } from './snapshot-pipe.ts'
import type { VirtualNetwork } from './virtual-network.ts'

/** The messages that are sent to one node at the end of a Raft host round. */
interface Frame {
  readonly beats: NodeBeat[]
  readonly messages: RaftGroupMessage[]
}

type Refusal = Exclude<Introduction, 'known' | undefined>

const pingTimeoutMs = 2_000
/** A sender learns after this much time that its connection broke. */
const brokenAfterMs = 300
/** A machine whose process is dead refuses connections almost immediately. */
const refusedAfterMs = 1
/** A connection that was lost is tried again this often. */
const reconnectMs = 100
/** The time that a sender waits for the answer to a snapshot. */
const keepaliveMs = 5_000
/** gRPC replaces a silent connection after this long. */
const deadChannelMs =
  peerChannelOptions['grpc.keepalive_time_ms'] + peerChannelOptions['grpc.keepalive_timeout_ms']

/** What the network needs of its process. */
export interface PeerProcess {
  readonly self: NodeId
  /** Runs `act` in the process after a delay in true time, unless it has died by then. */
  schedule(delayMs: number, act: () => void): Timer
  /** Runs `act` in the process now, or when it resumes after a pause. */
  enter(act: () => void): void
}

export interface PeerContext {
  readonly network: VirtualNetwork
  readonly prng: Prng
  /** The process that answers on a node's peer port now. */
  readonly listening: Map<NodeId, VirtualPeers>
  /** Returns true if the node's machine has power, so that it can refuse connections. */
  readonly isOn: (node: NodeId) => boolean
  /** One in this many frames passes through the real codecs. */
  readonly codecEvery: number
  /** Called for every Raft message that is sent. */
  readonly onRaft: (from: NodeId, group: RaftGroupId, message: PeerMessage) => void
  /** Counts snapshot transfers. A `resumed` transfer continues one that was interrupted. */
  readonly snapshots: { sent: number; resumed: number; broken: number; staged: number }
}

export class VirtualPeers implements PeerNetwork {
  private readonly sim: PeerContext
  private readonly process: PeerProcess
  private readonly options: PeerTransportOptions
  private handler: TransportHandler | undefined
  private queued = new Map<NodeId, Frame>()
  private isClosed = false
  private peers: readonly PeerAddress[]
  /** The peers that did not listen at the last try. */
  private readonly refusing = new Set<NodeId>()
  /** Functions that abort the outgoing snapshot transfers, for when the process dies. */
  private readonly streams = new Set<() => void>()
  /** The streams of frames that have lost a write in a stall. All others get their receipts. */
  private readonly stalled = new Map<NodeId, StreamProgress>()

  constructor(sim: PeerContext, process: PeerProcess, options: PeerTransportOptions) {
    this.sim = sim
    this.process = process
    this.options = options
    this.peers = options.peers
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.peers = peers.filter(({ node }) => node !== this.options.self)
  }

  async listen(): Promise<void> {
    this.sim.listening.set(this.options.self, this)
  }

  start(handler: TransportHandler): void {
    this.handler = handler
    this.pingAll()
  }

  async close(): Promise<void> {
    this.isClosed = true
    if (this.sim.listening.get(this.options.self) === this)
      this.sim.listening.delete(this.options.self)
  }

  /** Breaks the connections of a dead process. If its machine is on, peers notice immediately. */
  die(): void {
    const { listening, isOn } = this.sim
    const { self } = this.options
    this.breakStreams()
    if (listening.get(self) !== this) return
    listening.delete(self)
    if (isOn(self)) for (const peer of listening.values()) peer.refusedBy(self)
  }

  /** Keeps reporting `node` as unreachable until it listens again. */
  private refusedBy(node: NodeId): void {
    if (this.refusing.has(node)) return
    this.refusing.add(node)
    const tryAgain = (): void => {
      const { network, isOn } = this.sim
      const { self } = this.options
      if (this.isClosed || this.target(node) !== undefined) {
        this.refusing.delete(node)
        return
      }
      const isHeard = !network.isCut(self, node) && !network.isCut(node, self)
      if (isHeard && isOn(node)) this.handler?.onUnreachable(node, true)
      this.process.schedule(reconnectMs, tryAgain)
    }
    this.process.schedule(refusedAfterMs, tryAgain)
  }

  /** Aborts all outgoing snapshot transfers and returns their number. */
  breakStreams(): number {
    const count = this.streams.size
    for (const breakOff of this.streams) breakOff()
    return count
  }

  private target(to: NodeId): VirtualPeers | undefined {
    return this.sim.listening.get(to)
  }

  // ---------------------------------------------------------------------------------------- frames

  send(to: NodeId, group: RaftGroupId, message: PeerMessage): void {
    const { silencedGroups, losingEntries, losingAllEntries } = this.sim.network
    const hasEntries = message.type === 'AppendEntries' && message.entries.length > 0
    const node = nodeOf(to)
    const losesEntries = losingAllEntries.has(node) || (group !== 0 && losingEntries.has(node))
    if (silencedGroups.has(group) || (hasEntries && losesEntries)) return
    this.sim.onRaft(this.options.self, group, message)
    this.frameTo(nodeOf(to)).messages.push({ group, message })
  }

  sendBeat(to: NodeId, beat: NodeBeat): void {
    for (const { group, message } of beat.messages) {
      this.sim.onRaft(this.options.self, group, message)
    }
    const { silencedGroups } = this.sim.network
    const messages = beat.messages.filter(({ group }) => !silencedGroups.has(group))
    this.frameTo(to).beats.push({ ...beat, messages })
  }

  private frameTo(node: NodeId): Frame {
    const waiting = this.queued.get(node)
    if (waiting !== undefined) return waiting
    const frame: Frame = { beats: [], messages: [] }
    this.queued.set(node, frame)
    return frame
  }

  flush(): void {
    if (this.queued.size === 0) return
    const { queued } = this
    this.queued = new Map()
    for (const [to, frame] of queued) this.sendFrame(to, frame)
  }

  private losesFrame(to: NodeId): boolean {
    const { stalls } = this.sim.network
    if (stalls.size === 0 || !stalls.has(`${this.options.self} ${to} frames`)) return false
    if (!this.stalled.has(to)) this.stalled.set(to, new StreamProgress())
    this.stalled.get(to)?.recordWrite()
    return true
  }

  /** Counts a pong as a real link does, and returns whether the stream has stalled. */
  private checkStream(to: NodeId): boolean {
    const progress = this.stalled.get(to)
    if (progress === undefined) return false
    const name = `${this.options.self} ${to} frames`
    if (!this.sim.network.stalls.has(name)) progress.recordReceipt()
    if (progress.recordPong()) {
      this.sim.network.replaceConnection(name)
      this.handler?.onUnreachable(to)
    }
    return progress.isStalled
  }

  private sendFrame(to: NodeId, frame: Frame): void {
    if (this.losesFrame(to)) return
    const { network, prng, codecEvery } = this.sim
    const arriving =
      prng.range(0, codecEvery) === 0 ? throughCodec(this.options.self, to, frame) : frame
    const isDown = this.target(to) === undefined
    const left = network.send(this.options.self, to, () => {
      const peer = this.target(to)
      if (peer?.options.tombstoneFor(this.options.self, this.options.incarnation) !== undefined)
        return
      peer?.process.enter(() => {
        for (const beat of arriving.beats) peer.handler?.onBeat(this.options.self, beat)
        if (arriving.messages.length > 0)
          peer.handler?.onMessages(this.options.self, arriving.messages)
      })
    })
    if (left && !isDown) return
    if (left && this.sim.isOn(to)) {
      this.refusedBy(to)
      return
    }
    // TCP would resend a lost packet, so a loss only sometimes breaks the connection.
    if (!isDown && prng.range(0, 4) !== 0) return
    this.process.schedule(brokenAfterMs, () => {
      if (!this.isClosed) this.handler?.onUnreachable(to)
    })
  }

  // ----------------------------------------------------------------------------------------- calls

  call(
    to: NodeId,
    request: WireCall,
    timeoutMs: number,
    isBrief = false,
  ): Promise<WireCallAnswer> | undefined {
    if (!this.peers.some(({ node }) => node === to)) return undefined
    if (isBrief && this.losesFrame(to)) return this.ask(to, timeoutMs, () => new Promise(() => {}))
    const codec = peerService.Call
    const sent = codec.requestDeserialize(codec.requestSerialize(request))
    const { self, incarnation } = this.options
    const serve = async (peer: VirtualPeers): Promise<WireCallAnswer> => {
      const tombstone =
        peer.options.tombstoneFor(self, incarnation) ??
        peer.options.tombstoneFor(sent.from as NodeId, 0)
      if (tombstone !== undefined) throw new Error(`node ${self} was ${tombstone}`)
      const answer = await peer.options.onCall(sent)
      return codec.responseDeserialize(codec.responseSerialize(answer))
    }
    return this.ask(to, timeoutMs, serve, (part) => {
      const isReport = part === 'request' && carriesReport(sent)
      this.sim.network.recordLostCall({ from: self, shard: sent.shard, isReport })
    })
  }

  /** Sends a request and awaits its response. Rejects if either is lost or too late. */
  private ask<T>(
    to: NodeId,
    timeoutMs: number,
    answer: (peer: VirtualPeers) => Promise<T>,
    onLost?: (part: 'request' | 'answer') => void,
  ): Promise<T> {
    const { network } = this.sim
    const { self } = this.options
    return new Promise((resolve, reject) => {
      this.process.schedule(timeoutMs, () => reject(new Error('DEADLINE_EXCEEDED')))
      if (network.stalls.size > 0 && network.stalls.has(`${self} ${to} calls`)) {
        this.process.schedule(deadChannelMs, () => network.replaceConnection(`${self} ${to} calls`))
        return
      }
      const arrive = (): void => {
        const peer = this.target(to)
        if (peer === undefined) {
          network.sendOnce(to, self, () =>
            this.process.enter(() => reject(new Error('UNAVAILABLE'))),
          )
          return
        }
        const back = (settle: () => void): void => {
          network.sendOnce(
            to,
            self,
            () => this.process.enter(settle),
            () => onLost?.('answer'),
          )
        }
        peer.process.enter(() => {
          answer(peer).then(
            (value) => back(() => resolve(value)),
            (error: unknown) => back(() => reject(error)),
          )
        })
      }
      network.sendOnce(self, to, arrive, () => onLost?.('request'))
    })
  }

  // ----------------------------------------------------------------------------------------- pings

  private pingAll(): void {
    if (this.isClosed) return
    for (const { node } of this.peers) this.ping(node)
    const trueMs = pingIntervalMs
    this.process.schedule(trueMs, () => this.pingAll())
  }

  private ping(node: NodeId): void {
    const { clock } = this.options
    const sentMs = clock.monotonicMs()
    this.exchange(node).then(
      (answer) => {
        if (this.isClosed) return
        if ('refusal' in answer) {
          if (answer.tombstone !== undefined) this.options.onTombstone(answer.tombstone)
          return
        }
        this.options.onPong(
          node,
          answer,
          { sentMs, receivedMs: clock.monotonicMs() },
          this.checkStream(node),
        )
      },
      () => this.options.onPingFailed?.(node, { reason: 'no answer' }),
    )
  }

  /** Pings a peer, and returns its pong or the reason why it refuses this node. */
  private exchange(node: NodeId): Promise<ReturnType<VirtualPeers['pong']> | Refusal> {
    const { self, incarnation } = this.options
    return this.ask(node, pingTimeoutMs, async (peer) => {
      const tombstone = peer.options.tombstoneFor(self, incarnation)
      if (tombstone !== undefined) return { refusal: `it was ${tombstone}`, tombstone }
      const refusal = await peer.options.admit(self, incarnation)
      return refusal === undefined ? peer.pong() : { refusal }
    })
  }

  // oxlint-disable-next-line no-unused-private-class-members -- Another instance calls it.
  private pong() {
    const { self, clock, version, sessionId } = this.options
    return {
      node: self,
      wallMs: clock.wallMs(),
      monotonicUs: 0,
      version,
      clockErrorMs: 0,
      draining: this.options.isDraining(),
      diskFull: this.options.isDiskFull?.() === true,
      vitals: this.options.readVitals?.() ?? null,
      surplusShards: this.options.backlogged(),
      sessionId,
      commandLevel,
    }
  }

  async introduce(peer: NodeId): Promise<Introduction> {
    try {
      const answer = await this.exchange(peer)
      return 'refusal' in answer ? answer : 'known'
    } catch {
      return undefined
    }
  }

  traffic(): ReturnType<PeerNetwork['traffic']> {
    return { frames: 0, messages: 0, bytes: 0, dropped: 0 }
  }

  // ------------------------------------------------------------------------------------- snapshots

  async askSnapshot(route: SnapshotRoute, head: SnapshotHead): Promise<number | undefined> {
    try {
      return await this.ask(nodeOf(route.to), pingTimeoutMs, async (peer) => {
        return peer.handler?.onSnapshotAsked(route, head)
      })
    } catch {
      return undefined
    }
  }

  async sendSnapshot(
    route: SnapshotRoute,
    stream: SnapshotStream,
  ): Promise<SnapshotAnswer | undefined> {
    const to = nodeOf(route.to)
    const { network, snapshots, prng } = this.sim
    const { self } = this.options
    const { promise, resolve } = Promise.withResolvers<SnapshotAnswer | undefined>()
    const pipe = createSnapshotPipe()
    snapshots.sent += 1
    if (stream.first > 0) snapshots.resumed += 1
    let isBroken = false
    const breakOff = (): void => {
      if (!isBroken) snapshots.broken += 1
      isBroken = true
      pipe.breakOff()
      this.process.schedule(brokenAfterMs, () => resolve(undefined))
    }
    this.streams.add(breakOff)
    const header = snapshotToWire(stream.meta)
    network.sendOnce(
      self,
      to,
      () => {
        const peer = this.target(to)
        if (peer === undefined) breakOff()
        else this.receiveSnapshot(peer, { route, header, stream, pipe, resolve })
      },
      breakOff,
    )
    try {
      for await (const chunk of stream.chunks) {
        const copy = chunk.slice()
        network.sendOnce(self, to, () => pipe.push(copy), breakOff)
        await new Promise<void>((sent) =>
          this.process.schedule(network.delayMs() + network.chunkMs, sent),
        )
        if (network.breaksStreams && prng.range(0, 2) === 0) breakOff()
        if (isBroken) return await promise
      }
      network.sendOnce(self, to, () => pipe.end(), breakOff)
      // If the receiver dies or its answer is lost, the connection's keepalive ends the wait.
      this.process.schedule(keepaliveMs, () => resolve(undefined))
      return await promise
    } catch (error) {
      // The sender failed to read its snapshot.
      breakOff()
      throw error
    } finally {
      this.streams.delete(breakOff)
      if (isBroken) pipe.breakOff()
    }
  }

  private receiveSnapshot(
    peer: VirtualPeers,
    sent: {
      readonly route: SnapshotRoute
      readonly header: WireSnapshotMeta
      readonly stream: SnapshotStream
      readonly pipe: SnapshotPipe
      readonly resolve: (answer: SnapshotAnswer | undefined) => void
    },
  ): void {
    const { network } = this.sim
    const { self } = this.options
    const answer = (came: SnapshotAnswer | undefined): void => {
      if (came?.staged === true) this.sim.snapshots.staged += 1
      network.sendOnce(peer.options.self, self, () => this.process.enter(() => sent.resolve(came)))
    }
    const source: SnapshotStream = {
      meta: snapshotFromWire(sent.header),
      term: sent.stream.term,
      name: sent.stream.name,
      first: sent.stream.first,
      chunks: sent.pipe.chunks((act) => peer.process.enter(act)),
    }
    peer.process.enter(() => {
      const staging = peer.handler?.onSnapshot(sent.route, source)
      if (staging === undefined) answer(undefined)
      else staging.then(answer, () => answer(undefined))
    })
  }
}

function carriesReport({ kind, body }: WireCall): boolean {
  return kind === 'write' && isReport((decodeRequest(body).request as WriteRequest).commands)
}

/** Encodes and decodes a frame with the real codec. */
function throughCodec(from: NodeId, to: NodeId, { beats, messages }: Frame): Frame {
  const codec = peerService.Raft
  const carried = (wire: WireFrame): ReturnType<typeof frameFromWire> =>
    frameFromWire(codec.requestDeserialize(codec.requestSerialize(wire)), from, to)
  const head = { from, to, sequence: 1 }
  const read = carried({
    ...head,
    messages: messages.map(({ group, message }) => messageToWire(group, message)),
  })
  return {
    beats: beats.flatMap((beat) => {
      return carried({ ...head, messages: [], beat: beatToWire(beat) }).beat ?? []
    }),
    messages: [...read.messages],
  }
}
