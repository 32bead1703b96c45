// Lets a unary call's request be collected as soon as the call has been answered. grpc-js keeps the
// request for as long as the call's HTTP/2 stream, which only a full garbage collection frees, so
// every batch of tasks would first be copied to V8's old generation. Here grpc-js gets the request
// in a box, and is left with the empty box.
//
// The box also carries the request's size. gRPC has received a request before we see it, so large
// ones cannot wait for their turn as they do over HTTP. They are refused if too many are open.

import type { handleUnaryCall, sendUnaryData, ServiceDefinition } from '@grpc/grpc-js'
import { overloaded, type SchedulerError } from '#engine/kernel/errors'
import { messageLimits } from '#engine/kernel/load/message-budget'
import { readHeapBytes } from '#engine/kernel/memory-plan'

export function withBoxedRequests(service: ServiceDefinition): ServiceDefinition {
  const methods = Object.entries(service).map(([name, method]) => {
    if (method.requestStream || method.responseStream) return [name, method]
    const requestDeserialize = (bytes: Buffer): unknown[] => [
      bytes.length,
      method.requestDeserialize(bytes),
    ]
    return [name, { ...method, requestDeserialize }]
  })
  return Object.fromEntries(methods)
}

/** Counts the large requests that a gRPC server is working on. */
export class OpenRequests {
  readonly #bytesMax: number
  #bytes = 0

  constructor(bytesMax: number = readHeapBytes() / 4) {
    this.#bytesMax = bytesMax
  }

  /** Starts to count a request, or returns its refusal. Call `leave` once it has been answered. */
  enter(bytes: number): SchedulerError | undefined {
    if (bytes <= messageLimits.smallBytesMax) return undefined
    if (this.#bytes > 0 && this.#bytes + bytes > this.#bytesMax) return buildRefusal()
    this.#bytes += bytes
    return undefined
  }

  leave(bytes: number): void {
    if (bytes > messageLimits.smallBytesMax) this.#bytes -= bytes
  }

  /**
   * Adapts a handler to boxed requests. It must read `call.request` before it returns. In place of
   * a refused request it gets an error, as it does from the decoder (bounded-requests.ts).
   */
  unbox<Q, A>(handle: handleUnaryCall<Q, A>): handleUnaryCall<Q, A> {
    return (call, done) => {
      const box = call.request as unknown[]
      const [request, bytes] = [box.pop() as Q, box.pop() as number]
      const refusal = this.enter(bytes)
      const isCounted = bytes > messageLimits.smallBytesMax && refusal === undefined
      call.request = (refusal as Q | undefined) ?? request
      handle(call, isCounted ? this.#leaveWhenDone(bytes, done) : done)
      call.request = box as Q
    }
  }

  #leaveWhenDone<A>(bytes: number, done: sendUnaryData<A>): sendUnaryData<A> {
    return (...result) => {
      this.leave(bytes)
      done(...result)
    }
  }
}

function buildRefusal(): SchedulerError {
  const message = 'this node has no memory for another large request now: send fewer at a time'
  return overloaded('memory', message, 500)
}
