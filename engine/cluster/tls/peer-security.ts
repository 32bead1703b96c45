// How nodes know each other: by certificates that name them, or not at all.
// Owns: both ends of a connection between nodes.  Does not: know what goes over it.
// A cluster changes over without a pause: all nodes `accepted`, then all `preferred`, then all
// `required`, one after the other each time.

import { createConnection, type Server, type Socket } from 'node:net'
import { connect, type PeerCertificate, TLSSocket } from 'node:tls'
import { type ChannelCredentials, credentials, experimental } from '@grpc/grpc-js'
import type { NodeId } from '#base/brand'
import type { NodeConfig } from '#engine/kernel/config'
import { type Material, type NodeCertificate, nodeNamedBy } from './node-certificate.ts'
import { contextOf, createPort } from './secure-port.ts'

export interface PeerSecurity {
  /** For gRPC to a peer. */
  credentialsOf(peer: NodeId): ChannelCredentials
  /** A connection of another kind. */
  connect(to: { readonly host: string; readonly port: number; readonly node: NodeId }): Socket
  /** `named`: whose certificate was shown; undefined where none has to be. */
  createPort(take: (socket: Socket, named: NodeId | undefined) => void): Server
}

/** Whoever reaches the port is a node: for networks that nobody else can reach. */
export const openPeers: PeerSecurity = {
  credentialsOf: () => credentials.createInsecure(),
  connect: ({ host, port }) => createConnection({ host, port, noDelay: true }),
  createPort: (take) => createPort(undefined, (socket) => take(socket, undefined)),
}

export function certifiedPeers(
  certificate: NodeCertificate,
  {
    mode,
    refused,
  }: {
    readonly mode: NonNullable<NodeConfig['tls']>['peers']
    /** A certificate of the authority that names no node. */
    readonly refused: (from: string) => void
  },
): PeerSecurity {
  const { cluster } = certificate.owner
  const provider = providerOf(certificate)
  const checkAs = (node: NodeId) => ({
    checkServerIdentity: (_host: string, { subjectaltname }: PeerCertificate) => {
      const named = nodeNamedBy(subjectaltname, cluster)
      if (named === node) return undefined
      return new Error(`its certificate is not of node ${node}, but of ${named ?? 'no node'}`)
    },
  })
  const opened: Pick<PeerSecurity, 'credentialsOf' | 'connect'> = {
    credentialsOf: (peer) =>
      experimental.createCertificateProviderChannelCredentials(provider, provider, checkAs(peer)),
    connect: ({ host, port, node }) => {
      const context = { ...contextOf(certificate.material), minVersion: 'TLSv1.2' } as const
      return connect({ host, port, ...context, ...checkAs(node) }).setNoDelay(true)
    },
  }
  const takesPlain = mode !== 'required'
  const port = { certificate, takesPlain, mustProve: true, protocols: ['h2'] }
  return {
    ...(mode === 'accepted' ? openPeers : opened),
    createPort: (take) =>
      createPort(port, (socket) => {
        if (!(socket instanceof TLSSocket)) {
          take(socket, undefined)
          return
        }
        const named = nodeNamedBy(socket.getPeerCertificate().subjectaltname, cluster)
        if (named !== undefined) {
          take(socket, named as NodeId)
          return
        }
        refused(`${socket.remoteAddress ?? ''}`)
        socket.destroy()
      }),
  }
}

/** For gRPC, which asks for what is in force with each connection. */
function providerOf(certificate: NodeCertificate): experimental.CertificateProvider {
  const watched = new Map<unknown, () => void>()
  const add = <U>(listener: (update: U) => void, updateOf: (material: Material) => U): void => {
    const tell = (material: Material): void => listener(updateOf(material))
    watched.set(listener, certificate.watch(tell))
    queueMicrotask(() => tell(certificate.material))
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
