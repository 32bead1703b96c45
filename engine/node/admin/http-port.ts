// An HTTP server with optional TLS (cluster/tls/secure-port.ts), and its connection limits.
//   PORT-1. A connection is closed if its request stalls or the port closes, so an open browser tab
//       never delays a node's shutdown.
//   PORT-2. Idle connections do not keep new clients out: they are closed before the port is
//       full. Long polls cannot fill it either (POLL-1), so its limit is a last resort.

import { createServer, type RequestListener, type Server } from 'node:http'
import type { Socket } from 'node:net'
import { computeHttpConnectionsMax } from '#engine/api/request/call-capacity'
import { createPort, type PortSecurity } from '#engine/cluster/tls/secure-port'

/**
 * Idle connections are closed when the port is this full. A TLS connection takes a moment to close,
 * and the rest of the port is for those that arrive meanwhile.
 */
const nearlyFullShare = 0.98
/**
 * The time that a client has to send the headers. It counts from connecting, or from the first byte
 * of a later request.
 */
const headersMsMax = 10_000
/** The time that a client has to send the whole request, including the body. */
const requestMsMax = 60_000
/** An idle connection is probed after this time, so that a NAT gateway does not forget it. */
const probeAfterMs = 60_000
/** How long responses in progress get to finish when the port is closed. */
const closeGraceMs = 500
/** Timeouts are checked this often. */
const checkEveryMs = 1_000

export interface HttpPort {
  /** Closes all connections. Those with an unfinished response are closed after a grace period. */
  close(): Promise<void>
}

export interface HttpPortOptions {
  readonly address: { readonly host: string; readonly port: number }
  readonly security: PortSecurity | undefined
  readonly answer: RequestListener
  /** How long a connection stays open between two requests. The default is Node's five seconds. */
  readonly keepAliveMs?: number
  readonly headersMsMax?: number
  readonly connectionsMax?: number
  /** Is called for each connection that is closed unanswered, because the port is full. */
  readonly onFull?: (connectionsMax: number) => void
}

/** Rejects when the port is taken. */
export async function openHttpPort(options: HttpPortOptions): Promise<HttpPort> {
  const server = createServer(
    {
      headersTimeout: options.headersMsMax ?? headersMsMax,
      requestTimeout: requestMsMax,
      keepAliveTimeout: options.keepAliveMs,
      connectionsCheckingInterval: Math.min(checkEveryMs, options.headersMsMax ?? checkEveryMs),
    },
    options.answer,
  )
  const closeIdle = trackIdleConnections(server)
  const sockets = new Set<Socket>()
  const listener = createPort(options.security, (socket) => void server.emit('connection', socket))
  listener.maxConnections = options.connectionsMax ?? computeHttpConnectionsMax()
  // The port may have filled up with busy connections that have become idle since (PORT-2).
  listener.on('drop', () => {
    closeIdle()
    options.onFull?.(listener.maxConnections)
  })
  // Track the sockets here, because the HTTP server does not know about connections that have sent
  // nothing or are still in the TLS handshake.
  listener.on('connection', (socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
    socket.setKeepAlive(true, probeAfterMs)
    if (sockets.size >= nearlyFullShare * listener.maxConnections) closeIdle()
  })
  await new Promise<void>((resolve, reject) => {
    listener.once('error', reject)
    listener.listen(options.address, resolve)
  })
  // The server never listens itself, but enforces timeouts only after this event.
  server.emit('listening')
  return {
    close: () =>
      new Promise((resolve) => {
        listener.close(() => {
          server.close()
          resolve()
        })
        closeIdle()
        setTimeout(() => {
          for (const socket of sockets) socket.destroy()
        }, closeGraceMs).unref()
      }),
  }
}

/**
 * Returns a function that closes the connections whose requests have all been answered, unless
 * another request has begun. Only Node's parser knows the latter, and the only way to ask it is
 * `closeIdleConnections`. But that also closes connections whose first request has not been read
 * yet, so a nearly full port would turn every new client away. Those sockets therefore ignore it.
 */
function trackIdleConnections(server: Server): () => void {
  // This counts requests and responses. A client may send a request before the previous one ends.
  const unfinished = new WeakMap<Socket, number>()
  const count = (socket: Socket, change: number): void => {
    unfinished.set(socket, (unfinished.get(socket) ?? 0) + change)
  }
  let isClosingIdle = false
  server.on('connection', (socket: Socket) => {
    const destroy = socket.destroy.bind(socket)
    socket.destroy = (...args) =>
      isClosingIdle && unfinished.get(socket) !== 0 ? socket : destroy(...args)
  })
  server.prependListener('request', (request, response) => {
    const { socket } = request
    count(socket, 2)
    request.once('close', () => count(socket, -1))
    response.once('finish', () => count(socket, -1))
  })
  // Node would give this answer without a `request` event, and keep the connection.
  server.on('checkExpectation', (_, response) => {
    response.writeHead(417, { connection: 'close' }).end()
  })
  return () => {
    isClosingIdle = true
    server.closeIdleConnections()
    isClosingIdle = false
  }
}
