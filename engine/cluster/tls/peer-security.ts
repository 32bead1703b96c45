// Implements mutual TLS between nodes, for both ends of a connection. A cluster can enable it
// without downtime in three rolling restarts. In the mode `accepted` nodes accept TLS but connect
// without it, in `preferred` they connect with it, and in `required` they refuse plain connections.

import { createConnection, type Server, type Socket } from 'node:net'
import { connect, type PeerCertificate, TLSSocket } from 'node:tls'
import { type ChannelCredentials, credentials, experimental } from '@grpc/grpc-js'
import type { NodeId } from '#base/brand'
import {
  type TlsMaterial,
  type NodeCertificate,
  parseCertificateNode,
  type TlsConfig,
} from './node-certificate.ts'
import { toSecureContextOptions, createPort } from './secure-port.ts'

export interface PeerSecurity {
  /** Returns the credentials for a gRPC channel to a peer. */
  credentialsOf(peer: NodeId): ChannelCredentials
  /** Opens the connection that carries Raft messages to a peer. */
  connect(to: { readonly host: string; readonly port: number; readonly node: NodeId }): Socket
  /**
   * Creates the listener. `named` is the node in the peer's certificate, or undefined without TLS.
   */
  createPort(take: (socket: Socket, named: NodeId | undefined) => void): Server
}

/** Plain connections without authentication, for isolated networks. */
export const insecurePeers: PeerSecurity = {
  credentialsOf: () => credentials.createInsecure(),
  connect: ({ host, port }) => createConnection({ host, port, noDelay: true }),
  createPort: (take) => createPort(undefined, (socket) => take(socket, undefined)),
}

/** Sets up mutual TLS. `refused` is called when a certificate is valid but names no node. */
export function mutualTlsPeers(
  certificate: NodeCertificate,
  {
    mode,
    refused,
  }: { readonly mode: TlsConfig['peers']; readonly refused: (from: string) => void },
): PeerSecurity {
  const { cluster } = certificate.owner
  const provider = createCertificateProvider(certificate)
  const createIdentityCheck = (node: NodeId) => ({
    checkServerIdentity: (_host: string, { subjectaltname }: PeerCertificate) => {
      const named = parseCertificateNode(subjectaltname, cluster)
      if (named === node) return undefined
      return new Error(`its certificate is not of node ${node}, but of ${named ?? 'no node'}`)
    },
  })
  const opened: Pick<PeerSecurity, 'credentialsOf' | 'connect'> = {
    credentialsOf: (peer) =>
      experimental.createCertificateProviderChannelCredentials(
        provider,
        provider,
        createIdentityCheck(peer),
      ),
    connect: ({ host, port, node }) => {
      const context = {
        ...toSecureContextOptions(certificate.material),
        minVersion: 'TLSv1.2',
      } as const
      return connect({ host, port, ...context, ...createIdentityCheck(node) }).setNoDelay(true)
    },
  }
  const takesPlain = mode !== 'required'
  const port = { certificate, takesPlain, requiresCertificate: true, protocols: ['h2'] }
  return {
    ...(mode === 'accepted' ? insecurePeers : opened),
    createPort: (take) =>
      createPort(port, (socket) => {
        if (!(socket instanceof TLSSocket)) return take(socket, undefined)
        const named = parseCertificateNode(socket.getPeerCertificate().subjectaltname, cluster)
        if (named !== undefined) return take(socket, named as NodeId)
        refused(socket.remoteAddress ?? '')
        socket.destroy()
      }),
  }
}

/** Creates a provider that gives gRPC the current certificate for each new connection. */
function createCertificateProvider(certificate: NodeCertificate): experimental.CertificateProvider {
  const watched = new Map<unknown, () => void>()
  const add = <U>(listener: (update: U) => void, updateOf: (material: TlsMaterial) => U): void => {
    const emit = (material: TlsMaterial): void => listener(updateOf(material))
    watched.set(listener, certificate.watch(emit))
    queueMicrotask(() => emit(certificate.material))
  }
  const remove = (listener: unknown): void => {
    watched.get(listener)?.()
    watched.delete(listener)
  }
  return {
    addCaCertificateListener: (listener) =>
      add(listener, ({ authority }) => ({ caCertificate: authority })),
    removeCaCertificateListener: remove,
    addIdentityCertificateListener: (listener) =>
      add(listener, ({ certificate: own, privateKey }) => ({ certificate: own, privateKey })),
    removeIdentityCertificateListener: remove,
  }
}
