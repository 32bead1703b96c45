// Shuts a gRPC server down within a bounded time.

import type { Server } from '@grpc/grpc-js'

/**
 * Running calls get `graceMs` to finish. The server never reports its shutdown if a connection
 * breaks at that moment, so the wait ends with the grace period.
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
