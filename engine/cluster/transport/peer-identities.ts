// Maps a gRPC call to the identity in its connection's certificate (verified in tls/).

import type { Socket } from 'node:net'

/** A gRPC call identifies its connection only by the remote address. */
interface GrpcCall {
  getPeer(): string
}

interface PeerIdentity<Name> {
  readonly socket: Socket
  /** The identity in the peer's certificate, or undefined if it presented none. */
  readonly name: Name | undefined
}

export class PeerIdentities<Name extends string | number> {
  readonly #byAddress = new Map<string, PeerIdentity<Name>>()

  /**
   * Registers a connection. Returns false if another one has the same remote address and port,
   * which is possible if they reached different local addresses. Their calls would be
   * indistinguishable, so the caller must close the second.
   */
  register(socket: Socket, name: Name | undefined): boolean {
    const address = `${socket.remoteAddress}:${socket.remotePort}`
    const other = this.#byAddress.get(address)?.socket
    if (other !== undefined && !other.destroyed) return false
    this.#byAddress.set(address, { socket, name })
    socket.on('close', () => {
      // A later connection may have come from the same port before this one was seen to end.
      if (this.#byAddress.get(address)?.socket === socket) this.#byAddress.delete(address)
    })
    return true
  }

  findName(call: GrpcCall): Name | undefined {
    return this.#byAddress.get(call.getPeer())?.name
  }

  /**
   * Returns an error message if the caller's certificate contradicts its claimed identity (TLS-1).
   */
  checkClaimedIdentity(call: GrpcCall, claimed: Name): string | undefined {
    const identity = this.#byAddress.get(call.getPeer())
    if (identity === undefined) return 'this connection has ended'
    const { name } = identity
    if (name === undefined || name === claimed) return undefined
    return `the certificate of this connection is of node ${name}, not of node ${claimed}`
  }
}
