// A port that takes connections with TLS, without, or both while a cluster changes over.
// Owns: the handshake.  Does not: know what is said on a connection.

import { createServer, type Server, type Socket } from 'node:net'
import { createServer as createSecureServer, TLSSocket } from 'node:tls'
import type { Material, NodeCertificate } from './node-certificate.ts'

/** A connection that has said nothing, or not finished its handshake, after this is ended. */
const handshakeMsMax = 5_000
/** With this byte TLS begins, and neither HTTP nor our own streams. */
const tlsRecord = 0x16

export interface PortSecurity {
  readonly certificate: NodeCertificate
  /** Connections without TLS are taken as well. */
  readonly takesPlain: boolean
  /** Only who shows a certificate of the authority is let in; otherwise it is asked for. */
  readonly mustProve: boolean
  readonly protocols: readonly string[]
}

/** Undefined: without TLS. `take` gets each connection once it is safe to speak. */
export function createPort(
  security: PortSecurity | undefined,
  take: (socket: Socket | TLSSocket) => void,
): Server {
  if (security === undefined) return createServer({ noDelay: true }, take)
  const { certificate, takesPlain, mustProve, protocols } = security
  // A handshake may end after the port was closed: nobody would end that connection any more.
  const admit = (socket: Socket): void => {
    if (door.listening) take(socket)
    else socket.destroy()
  }
  const secure = createSecureServer(
    {
      ...contextOf(certificate.material),
      minVersion: 'TLSv1.2',
      requestCert: true,
      rejectUnauthorized: mustProve,
      handshakeTimeout: handshakeMsMax,
      ALPNProtocols: [...protocols],
    },
    admit,
  )
  const forget = certificate.watch((material) => secure.setSecureContext(contextOf(material)))
  const begin = (socket: Socket): void => void secure.emit('connection', socket)
  const door = createServer({ noDelay: true }, (socket) => {
    if (takesPlain) byFirstByte(socket, { begin, take: admit })
    else begin(socket)
  })
  return door.on('close', forget)
}

/** Who shows a certificate of the authority is called by its common name; undefined: nobody. */
export function certifiedName(socket: Socket): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined
  const name: unknown = socket.getPeerCertificate().subject?.CN
  return typeof name === 'string' && name !== '' ? name : undefined
}

export function contextOf({ certificate, privateKey, authority }: Material) {
  return { cert: certificate, key: privateKey, ca: authority }
}

function byFirstByte(
  socket: Socket,
  { begin, take }: Readonly<Record<'begin' | 'take', (socket: Socket) => void>>,
): void {
  const drop = (): void => void socket.destroy()
  socket.on('error', drop).setTimeout(handshakeMsMax, drop)
  const look = (): void => {
    const first = socket.read(1) as Buffer | null
    if (first === null) return
    socket.off('readable', look).off('timeout', drop).setTimeout(0)
    socket.unshift(first)
    // Whoever listens next is told of these bytes only once it is known that nobody does.
    queueMicrotask(() => (first[0] === tlsRecord ? begin(socket) : take(socket)))
  }
  socket.on('readable', look)
}
