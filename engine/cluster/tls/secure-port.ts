// A listener that accepts TLS, plain connections, or both while a cluster migrates.

import { createServer, type Server, type Socket } from 'node:net'
import { createServer as createSecureServer, TLSSocket } from 'node:tls'
import type { TlsMaterial, NodeCertificate } from './node-certificate.ts'

/** A connection that is silent or still in its handshake after this time is closed. */
const handshakeMsMax = 5_000
/** The first byte of a TLS handshake. Neither HTTP nor the Raft stream protocol starts with it. */
const tlsRecord = 0x16

export interface PortSecurity {
  readonly certificate: NodeCertificate
  /** If true, connections without TLS are accepted as well. */
  readonly takesPlain: boolean
  /** If true, the client must present a certificate signed by the CA. Otherwise it is optional. */
  readonly requiresCertificate: boolean
  readonly protocols: readonly string[]
}

/**
 * Creates a listener, which is plain TCP if `security` is undefined. `take` receives each
 * connection after its handshake.
 */
export function createPort(
  security: PortSecurity | undefined,
  take: (socket: Socket | TLSSocket) => void,
): Server {
  if (security === undefined) return createServer({ noDelay: true }, take)
  const { certificate, takesPlain, requiresCertificate, protocols } = security
  // A handshake may finish after the port was closed; that connection would leak.
  const admit = (socket: Socket): void => {
    if (listener.listening) take(socket)
    else socket.destroy()
  }
  const secure = createSecureServer(
    {
      ...toSecureContextOptions(certificate.material),
      minVersion: 'TLSv1.2',
      requestCert: true,
      rejectUnauthorized: requiresCertificate,
      handshakeTimeout: handshakeMsMax,
      ALPNProtocols: [...protocols],
    },
    admit,
  )
  const forget = certificate.watch((material) =>
    secure.setSecureContext(toSecureContextOptions(material)),
  )
  const begin = (socket: Socket): void => void secure.emit('connection', socket)
  const listener = createServer({ noDelay: true }, (socket) => {
    if (takesPlain) routeByFirstByte(socket, { begin, take: admit })
    else begin(socket)
  })
  return listener.on('close', forget)
}

/** Returns the common name of the client's certificate, if it has one that the CA signed. */
export function clientCertificateName(socket: Socket): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined
  const name: unknown = socket.getPeerCertificate().subject?.CN
  return typeof name === 'string' && name !== '' ? name : undefined
}

export function toSecureContextOptions({ certificate, privateKey, authority }: TlsMaterial) {
  return { cert: certificate, key: privateKey, ca: authority }
}

function routeByFirstByte(
  socket: Socket,
  { begin, take }: Readonly<Record<'begin' | 'take', (socket: Socket) => void>>,
): void {
  const drop = (): void => void socket.destroy()
  socket.on('error', drop).setTimeout(handshakeMsMax, drop)
  const peekFirstByte = (): void => {
    const first = socket.read(1) as Buffer | null
    if (first === null) return
    socket.off('readable', peekFirstByte).off('timeout', drop).setTimeout(0)
    socket.unshift(first)
    // Hand the socket over in a microtask. The stream must first notice that the `readable`
    // listener is gone, or the next listener would not get these bytes.
    queueMicrotask(() => (first[0] === tlsRecord ? begin(socket) : take(socket)))
  }
  socket.on('readable', peekFirstByte)
}
