// Carries a connection's frequent calls on a StreamCalls stream, which saves the cost of an HTTP/2
// request for each. The stream is only a shortcut: whatever it cannot take goes as a unary call.
//   CLIENT-27. No call waits for a stream. A stream is used only after the node has greeted it, so
//       calls through a proxy that cannot stream stay unary.

import { type ClientDuplexStream, Metadata, status, type StatusObject } from '@grpc/grpc-js'
import {
  encodeStatus,
  type MessageInputs,
  type MessageOutputs,
  richStatus,
  statusDetailsKey,
} from '../../proto/index.ts'
import { monotonicMs } from '../base/clock.ts'
import type { Method } from './methods.ts'

const frequentMethods: ReadonlySet<string> = new Set([
  'CreateTask',
  'BatchCreateTasks',
  'CancelTask',
  'GetTask',
  'WaitTask',
  'SaveStep',
  'EnqueueStep',
])

/** A larger request gains little from the stream, and would delay the calls behind it. */
const requestBytesMax = 16 * 1024
/** A stream is opened after this many calls in a row, each within `idleMs` of the one before. */
const quickCallsMin = 8
/** An open stream keeps the program alive, so it is closed after this long without a call. */
const idleMs = 100
/** A stream takes calls for this long. Proxies cut long requests, Envoy by default after 15 s. */
const ageMsMax = 10_000
/** A stream takes this many bytes. To nginx it is one request, which by default may have 1 MiB. */
const streamBytesMax = 768 * 1024
/** An upper bound on what a call adds to its request: the method, two numbers and the framing. */
const envelopeBytes = 48

type Failure = Pick<StatusObject, 'code' | 'details'> & { readonly metadata?: Metadata }
type GrpcStream = ClientDuplexStream<object, object>

export interface EncodedCall {
  readonly method: Method
  readonly request: Buffer
  readonly metadata: Metadata
  readonly timeoutMs: number
  /** Gets the outcome in the form in which grpc-js reports that of a unary call. */
  readonly done: (failure: Failure | null, answer?: object) => void
}

export interface StartedCall {
  cancel(): void
}

/** Decides when a connection has a stream, and which calls go on it. */
export class CallStreamer {
  readonly #open: (metadata: Metadata) => GrpcStream | undefined
  #stream: CallStream | undefined
  #authorization: unknown
  #quickCount = 0
  #lastCallMs = -Infinity
  #openedMs = -Infinity

  /** `open` returns undefined while there is no connection to the node. */
  constructor(open: (metadata: Metadata) => GrpcStream | undefined) {
    this.#open = open
  }

  /** Starts the call on the stream, or returns undefined if it has to go as a unary call. */
  tryStart(call: EncodedCall): StartedCall | undefined {
    const { method, request, metadata } = call
    if (!frequentMethods.has(method.name) || request.length > requestBytesMax) return undefined
    const nowMs = monotonicMs()
    // All calls of a stream use the credentials that it was opened with.
    const [authorization] = metadata.get('authorization')
    const isSameKey = authorization === this.#authorization
    this.#authorization = authorization
    this.#quickCount = isSameKey && nowMs - this.#lastCallMs < idleMs ? this.#quickCount + 1 : 1
    this.#lastCallMs = nowMs
    const isOld = nowMs - this.#openedMs > ageMsMax
    if (isOld || !isSameKey) this.close()
    if (this.#stream?.isClosing === false) return this.#stream.tryStart(call)
    // A node that did not greet the last stream is not asked again at once.
    const mayOpen = isOld || this.#stream?.wasGreeted === true
    const grpc = mayOpen && this.#quickCount >= quickCallsMin ? this.#open(metadata) : undefined
    if (grpc === undefined) return undefined
    this.#stream = new CallStream(grpc)
    this.#openedMs = nowMs
    this.#quickCount = 0
    return undefined
  }

  /** Ends the stream once its open calls have ended. */
  close(): void {
    this.#stream?.close()
  }
}

class CallStream {
  isClosing = false
  readonly #grpc: GrpcStream
  readonly #open = new Map<number, { call: EncodedCall; timer: NodeJS.Timeout }>()
  readonly #idleTimer: NodeJS.Timeout
  #unsent: (MessageInputs['StreamedCall'] & { sequence: number; endsMs: number })[] = []
  #openCallsMax = 0
  #sequence = 0
  #bytes = 0
  #isWriting = false

  constructor(grpc: GrpcStream) {
    this.#grpc = grpc
    this.#idleTimer = setTimeout(() => {
      if (this.#open.size === 0) this.close()
    }, idleMs).unref()
    grpc.on('data', (message: MessageOutputs['StreamCallsResponse']) => this.#receive(message))
    // The status follows every error.
    grpc.on('error', () => {})
    // The stream's own status says nothing about its open calls, which may have been applied.
    grpc.on('status', ({ details }: StatusObject) => this.#failAfter(0, details || 'it hung up'))
  }

  get wasGreeted(): boolean {
    return this.#openCallsMax > 0
  }

  tryStart(call: EncodedCall): StartedCall | undefined {
    this.#idleTimer.refresh()
    if (this.#open.size >= this.#openCallsMax) return undefined
    const sequence = ++this.#sequence
    const { method, request } = call
    const timeoutMs = Math.min(call.timeoutMs, 2 ** 31 - 1)
    const timer = setTimeout(() => this.#abandon(sequence, status.DEADLINE_EXCEEDED), timeoutMs)
    this.#open.set(sequence, { call, timer })
    const endsMs = monotonicMs() + timeoutMs
    this.#unsent.push({ sequence, method: method.name, request, timeoutMs, endsMs })
    this.#flush()
    this.#bytes += request.length + envelopeBytes
    if (this.#bytes >= streamBytesMax) this.close()
    return { cancel: () => this.#abandon(sequence, status.CANCELLED) }
  }

  close(): void {
    if (this.isClosing) return
    this.isClosing = true
    clearTimeout(this.#idleTimer)
    this.#releaseIfUnused()
  }

  /** grpc-js writes one message at a time, so the calls that come meanwhile share the next one. */
  #flush(): void {
    if (this.#isWriting || this.#unsent.length === 0) return
    const calls = this.#unsent.filter(({ sequence }) => this.#open.has(sequence))
    for (const call of calls) call.timeoutMs = Math.max(1, Math.ceil(call.endsMs - monotonicMs()))
    this.#unsent = []
    if (calls.length === 0) return
    this.#isWriting = true
    this.#grpc.write({ calls }, () => {
      this.#isWriting = false
      this.#flush()
    })
  }

  #receive(message: MessageOutputs['StreamCallsResponse']): void {
    this.#openCallsMax ||= message.maxOpenCalls
    for (const answer of message.answers) {
      const call = this.#take(answer.sequence)
      if (call !== undefined) deliverAnswer(call, answer)
    }
    // errors.ts recognizes these words of grpc-js, and concludes that nothing was applied.
    if (message.closing) this.#failAfter(message.lastSequence, 'stream closed before call started')
  }

  #failAfter(lastSequence: number, details: string): void {
    this.close()
    for (const sequence of this.#open.keys()) {
      if (sequence > lastSequence) this.#take(sequence)?.done({ code: status.UNAVAILABLE, details })
    }
  }

  /**
   * Gives up a call, and closes the stream too. The node still counts the call as open, and stops
   * working on it only when the stream ends.
   */
  #abandon(sequence: number, code: status): void {
    this.close()
    this.#take(sequence)?.done({ code, details: status[code] })
  }

  #take(sequence: number): EncodedCall | undefined {
    const open = this.#open.get(sequence)
    if (open === undefined) return undefined
    clearTimeout(open.timer)
    this.#open.delete(sequence)
    this.#releaseIfUnused()
    return open.call
  }

  #releaseIfUnused(): void {
    if (this.#open.size > 0) return
    // Unlike `end`, `cancel` does not wait for the node, which may be frozen.
    if (this.isClosing) this.#grpc.cancel()
    else this.#idleTimer.refresh()
  }
}

function deliverAnswer(
  { method, done }: EncodedCall,
  { response, error }: MessageOutputs['StreamedAnswer'],
): void {
  try {
    if (error === null) return done(null, method.deserialize(response))
    const metadata = new Metadata()
    metadata.set(statusDetailsKey, encodeStatus(richStatus(error)))
    done({ code: error.code, details: error.message, metadata })
  } catch (cause) {
    done({ code: status.INTERNAL, details: `the answer cannot be decoded: ${String(cause)}` })
  }
}
