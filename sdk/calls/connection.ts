// The gRPC connection to one node. It also holds the limit on batches in flight to that node, and
// tracks whether the node seems to be down.
//   CLIENT-5. Every call has a deadline.

import type { SecureContext } from 'node:tls'
import {
  type ChannelOptions,
  type ClientDuplexStream,
  connectivityState,
  type Metadata,
} from '@grpc/grpc-js'
import { monotonicMs, wallMs } from '../base/clock.ts'
import { CallStreamer, type EncodedCall, type StartedCall } from './call-stream.ts'
import { Channel } from './channel.ts'
import { describeChannel, isUrl } from './endpoints.ts'
import {
  type CallInfo,
  createCancelledError,
  convertCallError,
  invalidArgument,
  isTimeout,
  SchedulerError,
} from '../base/errors.ts'
import { type Method, methodOf, type ResponseOf } from './methods.ts'
import { NodeHealth } from './node-health.ts'
import type { ClientSecurity } from './security.ts'
import { Slots } from './slots.ts'

const channelOptions: ChannelOptions = {
  // The SDK does its own retries: gRPC knows neither request ids nor leaders.
  'grpc.enable_retries': 0,
  // The SDK serves no channelz, whose bookkeeping would cost time in every call.
  'grpc.enable_channelz': 0,
  'grpc.keepalive_time_ms': 20_000,
  'grpc.keepalive_timeout_ms': 5_000,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 2_000,
  // A restarted container has a new address; by default gRPC keeps the old one for 30 s.
  'grpc.dns_min_time_between_resolutions_ms': 1_000,
  'grpc.max_receive_message_length': 16 * 1024 * 1024,
  'grpc.max_send_message_length': 16 * 1024 * 1024,
  // Node's default of 64 KiB makes a batch wait for a round trip per 64 KiB.
  'grpc-node.flow_control_window': 8 * 1024 * 1024,
}

const probeTimeoutMs = 2_000
/** A call that times out sooner says nothing about its socket. */
const silenceMsMin = 1_000
/**
 * A channel that has not connected after this long is replaced. gRPC itself waits for minutes at an
 * address whose machine has vanished, and does not resolve the name again meanwhile.
 */
const connectMsMax = 10_000
/** Loopback addresses bypass any HTTP proxy. gRPC would use the proxy, which cannot reach them. */
const loopback = /^(localhost|127(\.\d+){3}|\[::1\]):\d+$/i

export interface UnaryOptions extends Pick<CallInfo, 'requestId'> {
  readonly timeoutMs: number
  readonly signal?: AbortSignal | undefined
}

export interface ConnectionOptions {
  readonly security: ClientSecurity
  readonly batchesInFlightMax: number
  readonly contact?: Contact
}

/** What a client has learned from all of its connections, which share this object. */
interface Contact {
  hasAnswered: boolean
  /**
   * When the latest call began that timed out on an open socket. A firewall that has forgotten that
   * socket has probably forgotten all that have been quiet since. Trying them one by one would use
   * up a call's deadline, so each is replaced before its next use.
   */
  suspectBeforeMs?: number
}

export class Connection {
  readonly address: string
  private readonly security: ClientSecurity
  /** The IP addresses of the endpoint's admin port that have not answered. */
  private readonly silentAddresses = new Set<string>()
  private channel: Channel
  /** The TLS context that the channel was created with. */
  private tlsContext: SecureContext | undefined
  /** The open server streams. They have no deadline, so `close` cancels them. */
  private readonly streams = new Set<{ cancel(): void }>()
  private readonly streamer = new CallStreamer((metadata) =>
    this.isConnected ? this.duplex(methodOf('StreamCalls'), metadata) : undefined,
  )
  /** When a call first found the channel without a connection. */
  private connectingSinceMs: number | undefined
  private readonly metadata: () => Metadata
  private readonly usesTls: boolean
  private readonly contact: Contact
  /** When the channel was created, or last brought an answer. */
  private provenMs = monotonicMs()
  private readonly probeAbort = new AbortController()
  private isClosed = false
  readonly batchSlots: Slots
  readonly health = new NodeHealth(() => this.probe())

  constructor(address: string, options: ConnectionOptions) {
    this.address = address
    this.security = options.security
    this.metadata = () => options.security.metadata()
    this.usesTls = options.security.usesTls
    this.contact = options.contact ?? { hasAnswered: false }
    this.batchSlots = new Slots(options.batchesInFlightMax)
    this.channel = this.newChannel()
  }

  private newChannel(): Channel {
    const { address, security, silentAddresses } = this
    this.tlsContext = security.refreshTlsContext()
    const { target, credentials, options } = describeChannel(address, security, silentAddresses)
    const direct = loopback.test(address) ? { 'grpc.enable_http_proxy': 0 } : {}
    return new Channel(target, credentials, { ...channelOptions, ...options, ...direct })
  }

  private get isConnected(): boolean {
    return this.channel.client.getChannel().getConnectivityState(false) === connectivityState.READY
  }

  private channelForCall(): Channel {
    // A node checks a client certificate only in the handshake. If it had expired then, the old
    // socket would stay without an identity after the renewal (CLIENT-50).
    if (this.security.refreshTlsContext() !== this.tlsContext) this.replaceChannel()
    if (this.isConnected) {
      this.connectingSinceMs = undefined
      return this.channel
    }
    const nowMs = monotonicMs()
    this.connectingSinceMs ??= nowMs
    if (nowMs - this.connectingSinceMs >= connectMsMax && !this.isClosed) {
      this.channel.close()
      this.channel = this.newChannel()
      this.connectingSinceMs = nowMs
    }
    return this.channel
  }

  /** Makes later calls use a new socket. The calls in flight continue on the old one. */
  reconnect(): void {
    if (this.isConnected) this.replaceChannel()
  }

  private replaceChannel(): void {
    if (this.isClosed) return
    this.streamer.close()
    this.channel.close()
    this.channel = this.newChannel()
    this.provenMs = monotonicMs()
    this.connectingSinceMs = undefined
  }

  toSchedulerError(failure: { code: number; details: string }, callInfo: CallInfo): SchedulerError {
    // With a proxy, the channel's target is the proxy's address.
    const target = this.channel.client.getChannel().getTarget().replace(/^dns:/, '')
    const isDirect = isUrl(this.address) || target.endsWith(this.address)
    const mayNeedTls = !this.usesTls && !this.contact.hasAnswered
    return convertCallError(failure, callInfo, { proxy: isDirect ? undefined : target, mayNeedTls })
  }

  /** Resolves with the answer, or rejects with a SchedulerError. */
  unary(method: Method, request: object, options: UnaryOptions): Promise<object> {
    const { signal } = options
    const callInfo: CallInfo = { requestId: options.requestId, endpoint: this.address }
    return new Promise((resolve, reject) => {
      if (signal?.aborted === true) throw createCancelledError(signal, { endpoint: this.address })
      // A batch picks its connection before it is sent. In between, the client may have been closed
      // or the node may have left the cluster.
      if (this.isClosed) {
        throw new SchedulerError('CLOSED', 'the connection is closed', { tryAgain: 'yes' })
      }
      if (this.provenMs < (this.contact.suspectBeforeMs ?? -Infinity)) this.reconnect()
      const [startedMs, wasConnected] = [monotonicMs(), this.isConnected]
      const encoded: EncodedCall = {
        method,
        request: encodeRequest(method, request),
        metadata: this.metadata(),
        timeoutMs: Math.max(1, options.timeoutMs),
        done: (error, answer) => {
          signal?.removeEventListener('abort', abort)
          if (error === null) this.provenMs = monotonicMs()
          if (error === null && answer !== undefined) return resolve(answer)
          if (signal?.aborted === true) return reject(createCancelledError(signal, callInfo))
          const failure = this.toSchedulerError(
            error ?? { code: 13, details: 'no answer' },
            callInfo,
          )
          if (wasConnected && isTimeout(failure) && monotonicMs() - startedMs >= silenceMsMin)
            this.contact.suspectBeforeMs = Math.max(startedMs, this.contact.suspectBeforeMs ?? 0)
          reject(failure)
        },
      }
      const call = this.streamer.tryStart(encoded) ?? this.startUnary(encoded)
      const abort = (): void => call.cancel()
      signal?.addEventListener('abort', abort, { once: true })
    })
  }

  private startUnary({ method, request, metadata, timeoutMs, done }: EncodedCall): StartedCall {
    const { path, deserialize } = method
    const options = { deadline: wallMs() + timeoutMs }
    return this.channelForCall().start((client) =>
      client.makeUnaryRequest(path, () => request, deserialize, request, metadata, options, done),
    )
  }

  /** Yields a server stream. Throws a SchedulerError if it breaks or is idle for `silentMs`. */
  async *stream(
    method: Method,
    request: object,
    options: { readonly silentMs: number; readonly signal: AbortSignal },
  ): AsyncGenerator<object, void, undefined> {
    const { signal, silentMs } = options
    const callInfo: CallInfo = { endpoint: this.address }
    if (signal.aborted) throw createCancelledError(signal, callInfo)
    const { path, serialize, deserialize } = method
    const metadata = this.metadata()
    const call = this.channelForCall().start((client) =>
      client.makeServerStreamRequest(path, serialize, deserialize, request, metadata),
    )
    this.streams.add(call)
    const abort = (): void => call.cancel()
    let wasSilent = false
    const silence = setTimeout(() => {
      wasSilent = true
      call.cancel()
    }, silentMs).unref()
    signal.addEventListener('abort', abort, { once: true })
    try {
      for await (const answer of call as AsyncIterable<object>) {
        silence.refresh()
        yield answer
        // Time spent in the consumer does not count as idle.
        silence.refresh()
      }
    } catch (error) {
      if (signal.aborted) throw createCancelledError(signal, callInfo)
      if (this.isClosed) return
      if (wasSilent)
        throw this.toSchedulerError({ code: 14, details: 'the stream went silent' }, callInfo)
      throw this.toSchedulerError(error as { code: number; details: string }, callInfo)
    } finally {
      this.streams.delete(call)
      clearTimeout(silence)
      signal.removeEventListener('abort', abort)
      call.cancel()
    }
  }

  /** Opens a bidirectional stream. The caller handles its errors and ends it. */
  duplex(method: Method, metadata: Metadata = this.metadata()): ClientDuplexStream<object, object> {
    const { path, serialize, deserialize } = method
    return this.channelForCall().start((client) =>
      client.makeBidiStreamRequest(path, serialize, deserialize, metadata),
    )
  }

  private async probe(): Promise<boolean> {
    const options = { timeoutMs: probeTimeoutMs, signal: this.probeAbort.signal }
    try {
      const answer = await this.unary(methodOf('GetShardMap'), {}, options)
      // A node that is cut off from its peers answers this call, but could not forward any other.
      const nodes = (answer as ResponseOf<'GetShardMap'>).shardMap?.nodes ?? []
      return 2 * nodes.filter(({ alive }) => alive).length >= nodes.length
    } catch (error) {
      if (error instanceof SchedulerError && error.answered) return error.tryAgain === 'no'
      // A socket that is still connecting would keep the program alive, and a connected one may
      // have been forgotten by a firewall. The new channel opens none until it is used.
      if (this.channel.isUnused || this.isConnected) this.replaceChannel()
      return false
    }
  }

  /** Records that the node did not respond. Other nodes are preferred until a probe succeeds. */
  markUnresponsive(): void {
    this.health.markUnresponsive()
  }

  /** Records that the node responded, even if the response was an error. */
  markResponsive(): void {
    this.contact.hasAnswered = true
    this.health.markResponsive()
  }

  get isAvoided(): boolean {
    return this.health.isAvoided
  }

  close(): void {
    this.isClosed = true
    this.probeAbort.abort()
    for (const stream of this.streams) stream.cancel()
    this.streamer.close()
    this.channel.close()
  }
}

function encodeRequest(method: Method, request: object): Buffer {
  try {
    return method.serialize(request)
  } catch (error) {
    throw invalidArgument('request', (error as Error).message)
  }
}
