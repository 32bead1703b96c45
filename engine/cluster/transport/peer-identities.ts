// Who is at the far end of a connection, by the certificate that it showed.
// Owns: finding it again for a call of gRPC.  Does not: check certificates (tls/).

import type { Socket } from 'node:net'

/** A call of gRPC: it knows its connection by the address of the far end only. */
interface Called {
  getPeer(): string
}

interface PeerIdentity<Name> {
  readonly socket: Socket
  /** Undefined: it showed no certificate. */
  readonly name: Name | undefined
}

export class PeerIdentities<Name extends string | number> {
  readonly #byAddress = new Map<string, PeerIdentity<Name>>()

  /**
   * False: another connection has the same far end, since the two came to different addresses of
   * this machine. Calls of both would look alike: the second one is to be ended.
   */
  note(socket: Socket, name: Name | undefined): boolean {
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

  of(call: Called): Name | undefined {
    return this.#byAddress.get(call.getPeer())?.name
  }

  /** What to say to who claims to be another than its certificate names (tls T1). */
  impostorIn(call: Called, claimed: Name): string | undefined {
    const farEnd = this.#byAddress.get(call.getPeer())
    if (farEnd === undefined) return 'this connection has ended'
    const { name } = farEnd
    if (name === undefined || name === claimed) return undefined
    return `the certificate of this connection is of node ${name}, not of node ${claimed}`
  }
}
