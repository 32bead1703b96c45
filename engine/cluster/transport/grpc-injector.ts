// Hands connections that our own listeners have accepted to a gRPC server.

import type { Socket } from 'node:net'
import { type Server, ServerCredentials } from '@grpc/grpc-js'

/** Returns a function that gives a connection to the server, even if we have peeked at its bytes. */
export function createInjector(server: Server): (socket: Socket) => void {
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure())
  return (socket) => {
    // Peeking leaves several buffers, which Node 26 feeds to the HTTP/2 session one by one. If the
    // first ends the session because it is not HTTP/2, the next crashes the process. So join them.
    if (socket.readableLength > 0) socket.unshift(socket.read(socket.readableLength))
    injector.injectConnection(socket)
  }
}
