// One peer as this node sees it: a stream of Raft frames, snapshots, calls, pings.
// Owns: the outgoing connection.  Does not: resend; what is lost is lost, Raft repairs.

import { crc32 } from 'node:zlib'
import {
  Client,
  type ClientWritableStream,
  Metadata,
  type MethodDefinition,
  type ServiceError,
} from '@grpc/grpc-js'
import { type NodeId, numberOf } from '#base/brand'
import type { Clock } from '#base/clock'
import { hostAndPort } from '#engine/kernel/addresses'
import type { SnapshotAnswer, SnapshotHead, SnapshotRoute, SnapshotStream } from '#raft/host/ports'
import type { PeerSecurity } from '../tls/peer-security.ts'
import { encodeFrame } from './frame-codec.ts'
import { type FrameWriter, openFrames, type StreamEnd } from './frame-stream.ts'
import type { WireBeat } from './heartbeat-codec.ts'
import { snapshotToWire, type WireMessage } from './raft-codec.ts'
import {
  originKey,
  peerChannelOptions,
  peerService,
  senderKey,
  type WireCall,
  type WireCallAnswer,
  type WirePing,
  type WirePong,
  type WireSnapshotChunk,
} from './wire.ts'

/**
 * Frames on their way to one peer that the network has not taken yet; beyond it frames are dropped.
 */
export const framesQueuedMax = 1_024
/** The same by bytes of their entries; a frame is let through when nothing else is on its way. */
export const bytesQueuedMax: number = 64 << 20
/** Messages to one peer that wait for the next flush; beyond it they are dropped. */
export const messagesQueuedMax = 65_536
/** Beats to one peer that wait for the next flush; beyond it they are dropped. */
export const beatsQueuedMax = 64
/** Wait before a broken stream is opened again. */
const reopenDelayMs = 100
/**
 * A peer that answers no ping for so long gets a new stream: the connection may be dead, and a
 * network that is whole again would repeat on it what was lost only minutes later.
 */
export const silentMsMax = 8_000
/** A peer that ends so many streams without a word is of a build that wants them over gRPC. */
const unknownEndsMax = 2
/** A frame is cut before it exceeds this, by the sizes of its entries. */
const frameBytesMax = 8 << 20
/** A snapshot that makes no progress for this long is given up. */
const snapshotTimeoutMs = 10 * 60_000
/** Chunks of a snapshot that are sent before the first of them has left, 256 KiB each. */
export const chunksAheadMax = 8
/** The question how far a snapshot has come is asked again after this. */
const askTimeoutMs = 2_000

/** What left over a link, and what its bound kept back. */
export interface LinkTraffic {
  frames: number
  messages: number
  bytes: number
  /** Frames and messages that were not sent: the stream was broken, or a bound reached. */
  dropped: number
}

export class PeerLink {
  readonly node: NodeId
  readonly address: string
  private readonly self: NodeId
  private readonly incarnation: number
  private readonly clusterId: string
  /** Says who this node is, and of which cluster, with every call and stream. */
  private readonly origin = new Metadata()
  private readonly client: Client
  private readonly clock: Clock
  private readonly security: PeerSecurity
  private readonly onLost: (isRefused: boolean) => void
  private stream: FrameWriter | undefined
  private unknownEnds = 0
  private heardMs: number
  private reopenTimer: NodeJS.Timeout | undefined
  private queued: WireMessage[] = []
  private beats: WireBeat[] = []
  private framesInFlight = 0
  private bytesInFlight = 0
  private sequence = 0
  private closed = false
  /** Since the start. */
  readonly sent: LinkTraffic = { frames: 0, messages: 0, bytes: 0, dropped: 0 }

  constructor(options: {
    readonly self: NodeId
    readonly incarnation: number
    readonly node: NodeId
    readonly address: string
    readonly clusterId: string
    readonly clock: Clock
    readonly security: PeerSecurity
    /** `isRefused`: nobody listens at its address. */
    readonly onLost: (isRefused: boolean) => void
  }) {
    this.self = options.self
    this.incarnation = options.incarnation
    this.clusterId = options.clusterId
    this.origin.set(originKey, encodeURIComponent(options.clusterId))
    this.origin.set(senderKey, `${options.self}.${options.incarnation}`)
    this.clock = options.clock
    this.heardMs = options.clock.monotonicMs()
    this.node = options.node
    this.address = options.address
    this.onLost = options.onLost
    this.security = options.security
    this.client = new Client(options.address, options.security.credentialsOf(options.node), {
      ...peerChannelOptions,
      // Of a name that TLS may send: an address is none. Whose it is says the certificate.
      'grpc.ssl_target_name_override': `node-${options.node}`,
    })
  }

  open(): void {
    if (this.closed) return
    this.sequence = 0
    this.framesInFlight = 0
    this.bytesInFlight = 0
    const isOlder = this.unknownEnds >= unknownEndsMax
    const stream = isOlder ? this.openByGrpc((end) => lost(end)) : this.openOwn((end) => lost(end))
    const lost = ({ isRefused, isUnknown }: StreamEnd): void => {
      if (this.stream !== stream) return
      this.stream = undefined
      this.unknownEnds = isUnknown ? this.unknownEnds + 1 : 0
      this.onLost(isRefused)
      this.reopenTimer = setTimeout(() => this.open(), reopenDelayMs)
    }
    this.stream = stream
  }

  private openOwn(onEnd: (end: StreamEnd) => void): FrameWriter {
    const { clusterId, self, incarnation, node, address } = this
    const socket = this.security.connect({ ...hostAndPort(address), node })
    return openFrames(socket, { clusterId, node: self, incarnation }, onEnd)
  }

  /** To a peer of a build before these streams, until it is upgraded as well. */
  private openByGrpc(onEnd: (end: StreamEnd) => void): FrameWriter {
    const { path, responseDeserialize } = peerService.Raft
    const asTheyAre = (bytes: Buffer): Buffer => bytes
    const stream = this.client.makeBidiStreamRequest(
      path,
      asTheyAre,
      responseDeserialize,
      this.origin,
    )
    const end = (error?: Partial<ServiceError>): void =>
      onEnd({ isRefused: error?.details?.includes('ECONNREFUSED') === true, isUnknown: false })
    stream.on('data', () => {})
    stream.on('error', end)
    stream.on('end', () => end())
    stream.on('close', () => end())
    return { write: (frame, taken) => stream.write(frame, taken), close: () => stream.cancel() }
  }

  /** The peer answered. */
  heard(): void {
    this.heardMs = this.clock.monotonicMs()
  }

  /** Called now and then. */
  watch(): void {
    if (this.clock.monotonicMs() - this.heardMs < silentMsMax) return
    this.heard()
    this.stream?.close()
  }

  queue(message: WireMessage): void {
    if (this.queued.length < messagesQueuedMax) this.queued.push(message)
    else this.sent.dropped += 1
  }

  queueBeat(beat: WireBeat): void {
    if (this.beats.length < beatsQueuedMax) this.beats.push(beat)
    else this.sent.dropped += 1
  }

  flush(): void {
    if (this.beats.length > 0) {
      // The first one travels with the messages.
      for (const beat of this.beats.splice(1)) this.write([], 0, beat)
    }
    const beat = this.beats.pop()
    if (this.queued.length === 0 && beat === undefined) return
    const messages = this.queued
    this.queued = []
    let from = 0
    let bytes = 0
    for (let i = 0; i < messages.length; i += 1) {
      const size = sizeOf(messages[i] as WireMessage)
      if (bytes > 0 && bytes + size > frameBytesMax) {
        this.write(messages.slice(from, i), bytes, from === 0 ? beat : undefined)
        from = i
        bytes = 0
      }
      bytes += size
    }
    if (from === 0) this.write(messages, bytes, beat)
    else this.write(messages.slice(from), bytes)
  }

  private write(messages: WireMessage[], bytes: number, beat: WireBeat | null = null): void {
    const { stream } = this
    if (stream === undefined || !this.hasRoom(bytes)) {
      this.sent.dropped += 1
      return
    }
    this.sequence += 1
    this.sent.frames += 1
    this.sent.messages += messages.length
    this.framesInFlight += 1
    this.bytesInFlight += bytes
    const { self: from, node: to, sequence } = this
    const frame = encodeFrame({ from, to, sequence, messages, beat })
    this.sent.bytes += frame.length
    stream.write(frame, () => {
      if (this.stream !== stream) return
      this.framesInFlight -= 1
      this.bytesInFlight -= bytes
    })
  }

  private hasRoom(bytes: number): boolean {
    if (this.framesInFlight >= framesQueuedMax) return false
    return this.bytesInFlight === 0 || this.bytesInFlight + bytes <= bytesQueuedMax
  }

  call(request: WireCall, timeoutMs: number): Promise<WireCallAnswer> {
    return this.unary(peerService.Call, request, timeoutMs)
  }

  ping(request: WirePing, timeoutMs: number): Promise<WirePong> {
    return this.unary(peerService.Ping, request, timeoutMs)
  }

  private unary<Q, A>(method: MethodDefinition<Q, A>, request: Q, timeoutMs: number): Promise<A> {
    return new Promise((resolve, reject) => {
      const deadline = this.clock.wallMs() + timeoutMs
      const done = (error: ServiceError | null, value?: A): void => {
        if (error !== null) reject(error)
        else if (value === undefined) reject(new Error('the peer answered nothing'))
        else resolve(value)
      }
      const { path, requestSerialize, responseDeserialize } = method
      this.client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        this.origin,
        { deadline },
        done,
      )
    })
  }

  /** Streams a snapshot; undefined when the connection broke. */
  async sendSnapshot(
    route: SnapshotRoute,
    source: SnapshotStream,
  ): Promise<SnapshotAnswer | undefined> {
    const { answer, stream } = this.openSnapshot(snapshotTimeoutMs)
    // Once the call has its answer nothing takes what is written: every wait for a write has to end
    // with it.
    let answered = false
    const over = answer.then(() => {
      answered = true
    })
    const send = (chunk: WireSnapshotChunk): Promise<void> =>
      Promise.race([this.sendChunk(stream, chunk), over])
    const header = this.headerOf(route, source, { first: source.first, asks: false })
    await send({ header, index: 0, crc32: 0, last: false, data: noBytes })
    let index = source.first
    // Some are on their way while the next ones are read: on a busy node each wait is a turn of two
    // event loops.
    const sending: Promise<void>[] = []
    for await (const data of source.chunks) {
      if (answered) break
      sending.push(send({ index, crc32: crc32(data), last: false, data }))
      index += 1
      if (sending.length >= chunksAheadMax) await sending.shift()
    }
    await Promise.all(sending)
    if (!answered) {
      await send({ index, crc32: 0, last: true, data: noBytes })
      stream.end()
    }
    return await answer
  }

  /** How many chunks of it the peer has; undefined: no answer. */
  async askSnapshot(route: SnapshotRoute, head: SnapshotHead): Promise<number | undefined> {
    const { answer, stream } = this.openSnapshot(askTimeoutMs)
    const header = this.headerOf(route, head, { first: 0, asks: true })
    stream.write({ header, index: 0, crc32: 0, last: true, data: noBytes })
    stream.end()
    return (await answer)?.chunks
  }

  private openSnapshot(timeoutMs: number) {
    const { promise: answer, resolve } = Promise.withResolvers<SnapshotAnswer | undefined>()
    const { path, requestSerialize, responseDeserialize } = peerService.InstallSnapshot
    const stream = this.client.makeClientStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      this.origin,
      { deadline: this.clock.wallMs() + timeoutMs },
      (error, value) => {
        if (error !== null || value === undefined) resolve(undefined)
        else resolve({ staged: value.staged, chunks: value.resumeIndex })
      },
    )
    stream.on('error', () => {})
    return { answer, stream }
  }

  private headerOf(
    route: SnapshotRoute,
    { meta, term, name }: SnapshotHead,
    options: { readonly first: number; readonly asks: boolean },
  ) {
    return {
      group: route.group,
      from: this.self,
      to: this.node,
      meta: snapshotToWire(meta),
      format: 1,
      term,
      fromNumber: numberOf(route.from),
      toNumber: numberOf(route.to),
      name,
      ...options,
    }
  }

  private sendChunk(
    stream: ClientWritableStream<WireSnapshotChunk>,
    chunk: WireSnapshotChunk,
  ): Promise<void> {
    return new Promise((resolve) => {
      // An error surfaces as the call's answer; here it only must not hang.
      stream.write(chunk, () => resolve())
    })
  }

  close(): void {
    this.closed = true
    clearTimeout(this.reopenTimer)
    this.stream?.close()
    this.client.close()
  }
}

const noBytes = new Uint8Array(0)

function sizeOf(message: WireMessage): number {
  let bytes = 64
  for (const entry of message.entries ?? []) bytes += 24 + entry.payload.length
  return bytes
}
