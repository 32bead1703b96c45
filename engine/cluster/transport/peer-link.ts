// The outgoing link to one peer. Raft messages are batched into "frames" and sent over a dedicated
// stream, together with "beats" (the coalesced heartbeats of all Raft groups). Snapshots, pings and
// most calls use gRPC. The link never resends, because Raft repairs losses.

import { crc32 } from 'node:zlib'
import {
  Client,
  connectivityState,
  Metadata,
  type MethodDefinition,
  type ServiceError,
} from '@grpc/grpc-js'
import { type NodeId, memberNumberOf } from '#base/brand'
import type { Clock } from '#base/clock'
import { hostAndPort } from '#engine/kernel/addresses'
import type { SnapshotAnswer, SnapshotHead, SnapshotRoute, SnapshotStream } from '#raft/host/ports'
import type { PeerSecurity } from '../tls/peer-security.ts'
import { encodeFrame, type WireFrame } from './frame-codec.ts'
import { type FrameWriter, openFrames } from './frame-stream.ts'
import type { WireBeat } from './heartbeat-codec.ts'
import type { WireMessage } from './raft-codec.ts'
import { streamCallBytesMax, StreamCalls } from './stream-calls.ts'
import { StreamProgress } from './stream-progress.ts'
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

/** The maximum number of frames that the network has not accepted yet. Further ones are dropped. */
export const framesQueuedMax = 1_024
/** The maximum size of those frames. A larger frame is still sent if no other is pending. */
export const bytesQueuedMax: number = 64 << 20
/** The maximum number of messages that wait for the next flush. Further ones are dropped. */
export const messagesQueuedMax = 65_536
/** The maximum number of beats that wait for the next flush. Further ones are dropped. */
export const beatsQueuedMax = 64
/** The delay before a broken stream is opened again. */
const reopenDelayMs = 100
/**
 * A peer that answers no ping for this long gets a new stream: the connection may be dead, and
 * after a partition heals TCP might retransmit only minutes later.
 */
export const silentMsMax = 8_000
/** Messages are split into several frames if their estimated size exceeds this. */
const frameBytesMax = 8 << 20
/**
 * A snapshot stream is cancelled if no chunk leaves for this long, which frees the sender if the
 * receiver hangs. The whole stream has no deadline, because to resume means to read it all again.
 */
const snapshotStallMsMax = 10 * 60_000
/** The maximum number of snapshot chunks, of 256 KiB each, that are written but not yet sent. */
export const chunksAheadMax = 8
/** Timeout of the query for a snapshot's progress. */
const askTimeoutMs = 2_000

export interface LinkTraffic {
  frames: number
  messages: number
  bytes: number
  /**
   * The number of frames and messages dropped because the stream was broken or a queue was full.
   */
  dropped: number
}

type FrameContent = Pick<WireFrame, 'messages' | 'beat' | 'call'>

interface PeerLinkOptions {
  readonly self: NodeId
  readonly incarnation: number
  readonly node: NodeId
  readonly address: string
  readonly clusterId: string
  readonly clock: Clock
  readonly security: PeerSecurity
  /** Called when the stream ends. `isRefused` means that nothing listens at the peer's address. */
  readonly onLost: (isRefused: boolean) => void
}

export class PeerLink {
  readonly options: PeerLinkOptions
  /** Identifies this node and its cluster on every call. */
  private readonly origin = new Metadata()
  readonly progress = new StreamProgress()
  private client: Client
  private stream: FrameWriter | undefined
  private calls: StreamCalls | undefined
  private lastResponseMs: number
  private reopenTimer: NodeJS.Timeout | undefined
  private queued: WireMessage[] = []
  private beats: WireBeat[] = []
  private framesInFlight = 0
  private bytesInFlight = 0
  private sequence = 0
  private closed = false
  /** The total traffic since this link was created. */
  readonly sent: LinkTraffic = { frames: 0, messages: 0, bytes: 0, dropped: 0 }

  constructor(options: PeerLinkOptions) {
    this.options = options
    this.origin.set(originKey, encodeURIComponent(options.clusterId))
    this.origin.set(senderKey, `${options.self}.${options.incarnation}`)
    this.lastResponseMs = options.clock.monotonicMs()
    this.client = createGrpcClient(options)
  }

  open(): void {
    if (this.closed) return
    this.sequence = 0
    this.framesInFlight = 0
    this.bytesInFlight = 0
    const { clusterId, self, incarnation, node, address, security } = this.options
    const socket = security.connect({ ...hostAndPort(address), node })
    const calls = new StreamCalls(this.options.clock)
    const onEnd = (isRefused: boolean): void => {
      calls.end()
      if (this.stream !== stream) return
      this.stream = undefined
      this.options.onLost(isRefused)
      this.reopenTimer = setTimeout(() => this.open(), reopenDelayMs)
    }
    const hello = { clusterId, node: self, incarnation }
    const stream = openFrames(socket, hello, onEnd, {
      onAnswer: (answer) => calls.handleAnswer(answer),
      progress: this.progress,
    })
    this.calls = calls
    this.stream = stream
  }

  /** Records that the peer has answered a ping. Returns true if that ends a stalled stream. */
  recordResponse(): boolean {
    this.lastResponseMs = this.options.clock.monotonicMs()
    const isDead = this.progress.recordPong()
    if (isDead) this.stream?.close()
    return isDead
  }

  /** Called periodically: drops the connections to a silent peer. */
  reconnectIfSilent(): void {
    if (this.options.clock.monotonicMs() - this.lastResponseMs < silentMsMax) return
    this.lastResponseMs = this.options.clock.monotonicMs()
    this.stream?.close()
    // gRPC's keepalive detects a dead channel only once it is connected. A channel that is still
    // connecting has no timeout, and resolves the name again only after a failure, which a vanished
    // machine never causes. So replace such a channel.
    if (this.client.getChannel().getConnectivityState(false) === connectivityState.READY) return
    this.client.close()
    this.client = createGrpcClient(this.options)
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
      // A frame holds one beat. The first travels with the messages, and the others get their own.
      for (const beat of this.beats.splice(1)) this.write([], 0, beat)
    }
    const beat = this.beats.pop()
    if (this.queued.length === 0 && beat === undefined) return
    const messages = this.queued
    this.queued = []
    let from = 0
    let bytes = 0
    for (let i = 0; i < messages.length; i += 1) {
      const size = estimateMessageBytes(messages[i] as WireMessage)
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
    this.writeFrame(stream, { messages, beat }, bytes)
  }

  private writeFrame(stream: FrameWriter, content: FrameContent, bytes: number): void {
    this.sequence += 1
    this.sent.frames += 1
    this.sent.messages += content.messages.length
    this.framesInFlight += 1
    this.bytesInFlight += bytes
    const { self: from, node: to } = this.options
    const frame = encodeFrame({ from, to, sequence: this.sequence, ...content })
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

  call(request: WireCall, timeoutMs: number, isBrief = false): Promise<WireCallAnswer> {
    const { stream, calls } = this
    const bytes = request.body.length
    const fits = isBrief && bytes <= streamCallBytesMax && this.hasRoom(bytes)
    if (!fits || stream?.takesCalls !== true || calls === undefined) {
      return this.unary(peerService.Call, request, timeoutMs)
    }
    const call = peerService.Call.requestSerialize(request)
    this.writeFrame(stream, { messages: [], call }, bytes)
    return calls.awaitAnswer(this.sequence, timeoutMs)
  }

  ping(request: WirePing, timeoutMs: number): Promise<WirePong> {
    return this.unary(peerService.Ping, request, timeoutMs)
  }

  private unary<Q, A>(method: MethodDefinition<Q, A>, request: Q, timeoutMs: number): Promise<A> {
    return new Promise((resolve, reject) => {
      const deadline = this.options.clock.wallMs() + timeoutMs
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

  /** Streams a snapshot. It resolves to undefined if the connection broke. */
  async sendSnapshot(
    route: SnapshotRoute,
    source: SnapshotStream,
  ): Promise<SnapshotAnswer | undefined> {
    const { answer, stream } = this.openSnapshot(Infinity)
    const watchForStall = () => this.options.clock.after(snapshotStallMsMax, () => stream.cancel())
    let stallTimer = watchForStall()
    // Once the peer has responded, nothing consumes writes, so the response must end all pending
    // ones.
    let answered = false
    const over = answer.then(() => {
      answered = true
      stallTimer.cancel()
    })
    // Write errors are ignored here, because they also end the call.
    const send = (chunk: WireSnapshotChunk): Promise<unknown> =>
      Promise.race([new Promise((resolve) => stream.write(chunk, resolve)), over])
    const header = this.buildSnapshotHeader(route, source, { first: source.first, asks: false })
    await send({ header, index: 0, crc32: 0, last: false, data: noBytes })
    let index = source.first
    // Chunks are pipelined: on a busy node each wait costs a turn of two event loops.
    const sending: Promise<unknown>[] = []
    try {
      for await (const data of source.chunks) {
        if (answered) break
        stallTimer.cancel()
        stallTimer = watchForStall()
        sending.push(send({ index, crc32: crc32(data), last: false, data }))
        index += 1
        if (sending.length >= chunksAheadMax) await sending.shift()
      }
    } catch (error) {
      // The receiver takes no other snapshot while this stream is open.
      stream.cancel()
      throw error
    }
    await Promise.all(sending)
    if (!answered) {
      await send({ index, crc32: 0, last: true, data: noBytes })
      stream.end()
    }
    return await answer
  }

  /**
   * Asks how many chunks of the snapshot the peer has. It resolves to undefined without a response.
   */
  async askSnapshot(route: SnapshotRoute, head: SnapshotHead): Promise<number | undefined> {
    const { answer, stream } = this.openSnapshot(askTimeoutMs)
    const header = this.buildSnapshotHeader(route, head, { first: 0, asks: true })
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
      { deadline: this.options.clock.wallMs() + timeoutMs },
      (error, value) => {
        if (error !== null || value === undefined) resolve(undefined)
        else resolve({ staged: value.staged, chunks: value.resumeIndex })
      },
    )
    stream.on('error', () => {})
    return { answer, stream }
  }

  private buildSnapshotHeader(
    route: SnapshotRoute,
    { meta, term, name }: SnapshotHead,
    options: { readonly first: number; readonly asks: boolean },
  ) {
    return {
      group: route.group,
      from: this.options.self,
      to: this.options.node,
      meta,
      format: 1,
      term,
      fromNumber: memberNumberOf(route.from),
      toNumber: memberNumberOf(route.to),
      name,
      ...options,
    }
  }

  close(): void {
    this.closed = true
    clearTimeout(this.reopenTimer)
    this.stream?.close()
    this.client.close()
  }
}

function createGrpcClient({ address, security, node }: PeerLinkOptions): Client {
  return new Client(address, security.credentialsOf(node), {
    ...peerChannelOptions,
    // SNI must be a name, not an address. The identity is checked in the certificate.
    'grpc.ssl_target_name_override': `node-${node}`,
  })
}

const noBytes = new Uint8Array(0)

function estimateMessageBytes(message: WireMessage): number {
  let bytes = 64
  for (const entry of message.entries ?? []) bytes += 24 + entry.payload.length
  return bytes
}
