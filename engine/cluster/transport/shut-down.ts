// Shuts a gRPC server down within a bounded time.

import type { Server } from '@grpc/grpc-js'

/**
 * Gives running calls `graceMs` to finish, and then forces the shutdown. It does not wait for
 * gRPC's callback after that, which never comes if a connection breaks during the shutdown.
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
