// Checks gRPC requests against the size limits of their fields before they are decoded (PROTO-9).
// If a decoder throws, grpc-js responds with INTERNAL. To respond with INVALID_ARGUMENT instead,
// the decoder returns the error in place of the message, and the handler throws it.

import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js'
import { SchedulerError } from '#engine/kernel/errors'
import { checkWireBounds, JsonProblems, type MessageName } from '#proto'

type Method = MethodDefinition<unknown, unknown>

export function withBoundedRequests(service: ServiceDefinition): ServiceDefinition {
  const methods = Object.entries(service).map(([name, method]): [string, Method] => {
    const requestDeserialize = (bytes: Buffer): unknown => {
      try {
        checkWireBounds(`${name}Request` as MessageName, bytes)
      } catch (error) {
        if (!(error instanceof JsonProblems)) throw error
        return new SchedulerError('INVALID_ARGUMENT', error.message, { violations: error.problems })
      }
      return method.requestDeserialize(bytes)
    }
    return [name, { ...method, requestDeserialize }]
  })
  return Object.fromEntries(methods)
}

/** Throws if the decoder returned an error in place of the message. */
export function assertDecoded(message: unknown): void {
  if (message instanceof SchedulerError) throw message
}
