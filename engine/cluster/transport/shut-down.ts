// The end of a gRPC server.
// Owns: that it comes.  Does not: own the port its connections came by.

import type { Server } from '@grpc/grpc-js'

/**
 * Calls that run have `graceMs` to end, then they are cut. The server does not report its end when
 * a connection broke in the moment it was asked to, so nobody waits for that beyond the grace.
 */
export function shutDown(server: Server, graceMs: number): Promise<void> {
  return new Promise((resolve) => {
    const force = setTimeout(() => {
      server.forceShutdown()
      resolve()
    }, graceMs)
    server.tryShutdown(() => {
      clearTimeout(force)
      resolve()
    })
  })
}
