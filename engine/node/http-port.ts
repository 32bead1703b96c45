// An HTTP server behind a port that may have TLS (cluster/tls/secure-port.ts).
// Owns: its connections: how many, how long one may take to ask, and their end.  Does not: answer.
//   PORT-1. Who does not finish a request loses the connection, and so does everybody when the port
//       is
//        closed: an open page never holds up the end of a node.

import { createServer, type RequestListener } from 'node:http'
import type { Socket } from 'node:net'
import { createPort, type PortSecurity } from '#engine/cluster/tls/secure-port'

/** Connections at a time. */
const connectionsMax = 1_000
/** To the last header; it begins with the connection, or with the first byte of a later request. */
const headersMsMax = 10_000
/** The same to the end of the body. */
const requestMsMax = 60_000
/** Answers that are being written when the port is closed have this long. */
const lastWordsMs = 500
/** Connections are looked at this often. */
const checkEveryMs = 1_000

export interface HttpPort {
  /** Ends all connections, in a moment also those on which an answer has no end. */
  close(): Promise<void>
}

export interface HttpPortOptions {
  readonly address: { readonly host: string; readonly port: number }
  readonly security: PortSecurity | undefined
  readonly answer: RequestListener
  readonly headersMsMax?: number
}

/** Rejects when the port is taken. */
export async function openHttpPort(options: HttpPortOptions): Promise<HttpPort> {
  const server = createServer(
    {
      headersTimeout: options.headersMsMax ?? headersMsMax,
      requestTimeout: requestMsMax,
      connectionsCheckingInterval: Math.min(checkEveryMs, options.headersMsMax ?? checkEveryMs),
    },
    options.answer,
  )
  const sockets = new Set<Socket>()
  const door = createPort(options.security, (socket) => void server.emit('connection', socket))
  door.maxConnections = connectionsMax
  // Also those that say nothing yet, or are in the middle of a handshake: the server knows of none.
  door.on('connection', (socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  await new Promise<void>((resolve, reject) => {
    door.once('error', reject)
    door.listen(options.address, resolve)
  })
  // It never listens by itself, and looks at its connections only from this word on.
  server.emit('listening')
  return {
    close: () =>
      new Promise((resolve) => {
        door.close(() => resolve())
        // Who waits for nothing goes at once.
        server.close()
        setTimeout(() => {
          for (const socket of sockets) socket.destroy()
        }, lastWordsMs)
      }),
  }
}
