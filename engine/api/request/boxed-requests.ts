// Lets a unary call's request be collected as soon as the call has been answered. grpc-js keeps the
// request for as long as the call's HTTP/2 stream, which only a full garbage collection frees, so
// every batch of tasks would first be copied to V8's old generation. Here grpc-js gets the request
// in a box, and is left with the empty box.

import type { handleUnaryCall, ServiceDefinition } from '@grpc/grpc-js'

export function withBoxedRequests(service: ServiceDefinition): ServiceDefinition {
  const methods = Object.entries(service).map(([name, method]) => {
    if (method.requestStream || method.responseStream) return [name, method]
    const requestDeserialize = (bytes: Buffer): unknown[] => [method.requestDeserialize(bytes)]
    return [name, { ...method, requestDeserialize }]
  })
  return Object.fromEntries(methods)
}

/** Adapts a handler to boxed requests. It must read `call.request` before it returns. */
export function unboxRequest<Q, A>(handle: handleUnaryCall<Q, A>): handleUnaryCall<Q, A> {
  return (call, done) => {
    const box = call.request
    call.request = (box as Q[]).pop() as Q
    handle(call, done)
    call.request = box
  }
}
