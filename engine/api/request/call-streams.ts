// Implements StreamCalls, which carries many unary calls of TaskService on one gRPC stream. Each
// call goes through the same decoder and handler as a unary call, and so through the same checks.
//   CALLS-1. Unless the connection breaks, a stream answers every call that it has started, and it
//       starts none after it has announced that it is closing.
//   CALLS-2. A call counts as open until its answer is written, so a client that does not read
//       cannot make the node hold more than `openCallsMax` answers and one message.

import type { MethodDefinition, ServerDuplexStream } from '@grpc/grpc-js'
import type { Clock } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import { type MessageInputs, type MessageOutputs, statusObject } from '#proto'
import { assertDecoded } from './bounded-requests.ts'
import type { OpenRequests } from './boxed-requests.ts'
import type { CallContext, Proof } from './context.ts'
import type { Handler } from './methods.ts'
import { chooseTimeoutMs, createCallContext, toRichStatus } from './status.ts'

type Request = MessageOutputs['StreamCallsRequest']
type Call = MessageOutputs['StreamedCall']
type Answer = MessageInputs['StreamedAnswer']
type GrpcStream = ServerDuplexStream<Request | SchedulerError, MessageInputs['StreamCallsResponse']>

const openCallsMax = 128
/** Answers share a message up to this size. A larger answer travels alone. */
const messageBytesMax = 256 * 1024

export interface StreamedMethod {
  readonly definition: MethodDefinition<unknown, unknown>
  readonly handle: Handler
  /** The longest deadline that a call may have. */
  readonly maxMs: number
}

interface Options {
  readonly clock: Clock
  readonly methods: ReadonlyMap<string, StreamedMethod>
  /** The streams share this bound on large requests with the unary calls. */
  readonly requests: OpenRequests
  readonly onError: (path: string, error: unknown) => void
}

export class CallStreams {
  readonly #options: Options
  readonly #open = new Set<CallStream>()
  #isStopped = false

  constructor(options: Options) {
    this.#options = options
  }

  /** Resolves when the stream can be ended. `proof` is undefined if access control is off. */
  async serve(grpc: GrpcStream, proof: Proof | undefined): Promise<void> {
    if (this.#isStopped) return
    const stream = new CallStream(grpc, proof, this.#options)
    this.#open.add(stream)
    await stream.ended.promise
    this.#open.delete(stream)
  }

  /** Closes all streams, because a busy client would keep its stream open through a shutdown. */
  stop(): void {
    this.#isStopped = true
    for (const stream of this.#open) stream.close()
  }
}

class CallStream {
  readonly ended = Promise.withResolvers<void>()
  readonly #grpc: GrpcStream
  readonly #options: Options
  readonly #caller: Pick<CallContext, 'peer' | 'proof' | 'hasHungUp' | 'onSent'>
  readonly #unsent: Answer[] = []
  /** These are called when all answers that are unsent now have been written. */
  readonly #onSent: (() => void)[] = []
  #openCount = 0
  #lastSequence = 0
  #isWriting = false
  #isClosing = false

  constructor(grpc: GrpcStream, proof: Proof | undefined, options: Options) {
    this.#grpc = grpc
    this.#options = options
    const onSent = (act: () => void): void => (grpc.cancelled ? act() : void this.#onSent.push(act))
    const caller = { peer: grpc.getPeer(), hasHungUp: () => grpc.cancelled, onSent }
    this.#caller = proof === undefined ? caller : { ...caller, proof }
    grpc.on('data', (message: Request | SchedulerError) => this.#receive(message))
    grpc.on('end', () => this.close())
    // The guard also emits this event when a key is revoked. That client is still listening, and
    // must learn the outcome of its writes.
    grpc.on('cancelled', () => this.close())
    grpc.write({ maxOpenCalls: openCallsMax })
  }

  close(): void {
    if (this.#grpc.cancelled) {
      for (const act of this.#onSent.splice(0)) act()
      return this.ended.resolve()
    }
    if (this.#isClosing) return
    this.#isClosing = true
    this.#grpc.write({ closing: true, lastSequence: this.#lastSequence })
    this.#flush()
  }

  #receive(message: Request | SchedulerError): void {
    if (message instanceof SchedulerError) return this.close()
    for (const call of message.calls) {
      if (this.#isClosing || this.#openCount >= openCallsMax) return this.close()
      this.#openCount += 1
      this.#lastSequence = call.sequence
      void this.#answer(call)
    }
  }

  async #answer({ sequence, method: name, request: bytes, timeoutMs }: Call): Promise<void> {
    const { clock, methods, requests, onError } = this.#options
    const refusal = requests.enter(bytes.length)
    try {
      if (refusal !== undefined) throw refusal
      const method = methods.get(name)
      if (method === undefined) {
        throw new SchedulerError('UNIMPLEMENTED', 'method: must name a unary method of TaskService')
      }
      const request = decodeRequest(method, bytes)
      assertDecoded(request)
      const leftMs = chooseTimeoutMs(timeoutMs || Infinity, method.maxMs)
      const context = createCallContext(clock, leftMs, this.#caller)
      const response = await method.handle(request as never, context)
      this.#unsent.push({ sequence, response: method.definition.responseSerialize(response) })
    } catch (error) {
      if (!(error instanceof SchedulerError)) onError(`/sched.v1.TaskService/${name}`, error)
      this.#unsent.push({ sequence, error: statusObject(toRichStatus(error)) })
    }
    if (refusal === undefined) requests.leave(bytes.length)
    this.#flush()
  }

  /**
   * grpc-js writes one message at a time, which can take a turn of the event loop. The answers that
   * arrive meanwhile share the next message, or a busy node would answer one call in each turn.
   */
  #flush(): void {
    if (this.#isWriting || this.#grpc.cancelled) return
    if (this.#isClosing && this.#openCount === 0) return this.ended.resolve()
    if (this.#unsent.length === 0) return
    let count = 0
    let bytes = 0
    for (const { response } of this.#unsent) {
      bytes += response?.length ?? 0
      if (count > 0 && bytes > messageBytesMax) break
      count += 1
    }
    this.#openCount -= count
    this.#isWriting = true
    const sentCount = count === this.#unsent.length ? this.#onSent.length : 0
    this.#grpc.write({ answers: this.#unsent.splice(0, count) }, () => {
      if (sentCount > 0) for (const act of this.#onSent.splice(0, sentCount)) act()
      this.#isWriting = false
      this.#flush()
    })
  }
}

function decodeRequest({ definition }: StreamedMethod, bytes: Buffer): unknown {
  try {
    return definition.requestDeserialize(bytes)
  } catch (error) {
    throw new SchedulerError('INVALID_ARGUMENT', `request: cannot be decoded: ${String(error)}`)
  }
}
