// A gRPC channel whose sockets end with it. When grpc-js closes a channel, it forgets the sockets
// that are still connecting, and they keep the program alive. That lasts for minutes if a machine
// has vanished, and for ever if a frozen node never answers the TLS handshake.

import { type EventEmitter, setMaxListeners } from 'node:events'
import { type ChannelCredentials, type ChannelOptions, Client } from '@grpc/grpc-js'

/** The internals of grpc-js that we use. This package bundles an exact version of it. */
interface ChannelInternals {
  readonly internalChannel: {
    readonly subchannelPool: {
      getOrCreateSubchannel: (target: unknown, address: object, ...rest: unknown[]) => Subchannel
    }
  }
}

interface Subchannel {
  startConnectingInternal(): void
}

export class Channel {
  readonly client: Client
  readonly #sockets = new AbortController()
  #callCount = 0
  #isClosed = false

  constructor(target: string, credentials: ChannelCredentials, options: ChannelOptions) {
    this.client = new Client(target, credentials, {
      ...options,
      'grpc.use_local_subchannel_pool': 1,
    })
    const { signal } = this.#sockets
    // A name may resolve to any number of addresses, each with a socket.
    setMaxListeners(0, signal)
    // grpc-js offers no access to a connecting socket. However, it passes each address to
    // `net.connect` as the options, so an address can carry a signal that destroys its sockets.
    const channel = this.client.getChannel() as unknown as ChannelInternals
    const pool = channel.internalChannel.subchannelPool
    const create = pool.getOrCreateSubchannel.bind(pool)
    pool.getOrCreateSubchannel = (to, address, ...rest) => {
      const subchannel = create(to, { ...address, signal }, ...rest)
      const own = Object.getPrototypeOf(subchannel) as Subchannel
      // After a failure, grpc-js tries an address again even if the channel has been closed
      // meanwhile. If the node is back by then, nothing would ever end that connection.
      subchannel.startConnectingInternal = () => {
        if (!signal.aborted) own.startConnectingInternal.call(subchannel)
      }
      return subchannel
    }
  }

  /** Starts a call, which keeps the sockets open until it has ended. */
  start<Call extends EventEmitter>(makeCall: (client: Client) => Call): Call {
    const call = makeCall(this.client)
    this.#callCount += 1
    return call.on('status', this.#endCall)
  }

  get isUnused(): boolean {
    return this.#callCount === 0
  }

  close(): void {
    this.#isClosed = true
    this.client.close()
    this.#releaseIfUnused()
  }

  readonly #endCall = (): void => {
    this.#callCount -= 1
    this.#releaseIfUnused()
  }

  #releaseIfUnused(): void {
    if (!this.#isClosed || this.#callCount > 0) return
    // The extra turn lets grpc-js say goodbye on a healthy connection.
    setImmediate(() => {
      // grpc-js resolves an IP address one turn after the first call, even if the channel has been
      // closed by then. That revives the channel, which would then reconnect for ever.
      this.client.close()
      this.#sockets.abort()
    })
  }
}
