// One HTTP/1.1 connection of the pool (connections.ts). It carries one attempt at a time, and opens
// its socket with the first, or ahead of a peak.

import type { Socket } from 'node:net'
import { type buildConnector, Client, errors } from 'undici'
import { assert, defined } from '#base/assert'
import { type Connector, probeAfterMs } from './connector.ts'
import type { Carrier, Delivery } from './delivery.ts'
import type { Destination } from './destination.ts'
import { EarlySocket } from './early-socket.ts'
import { reuseLimits } from './reuse-policy.ts'

/** The longest idle timeout that a receiver can announce. */
const keepAliveMsMax = 60_000
/** TCP probes at this interval keep a firewall from forgetting an idle connection. */
const idleProbeMs = 3_000
/** The limit is generous, because a response that exceeds it loses its body and its connection. */
const responseHeaderBytesMax = 64 * 1_024
/** undici would create this error for each client, and a stack trace is costly. */
const closedByUs = new errors.ClientDestroyedError()

interface Options {
  readonly connector: Connector
  readonly destination: Destination
  /** Whether the connection stays open after it has become aged (reuse-policy.ts). */
  readonly mayAge: boolean
  /** Called when an attempt is over. `clean` says whether the connection can be reused. */
  readonly onSettled: (delivery: Delivery, clean: boolean) => void
  readonly onDisconnect: () => void
}

export class Connection implements Carrier {
  readonly mayAge: boolean
  isRetired = false
  isClosed = false
  history: Carrier['history'] = 'ACTIVE'
  /** The number of responses on the current socket. */
  responseCount = 0
  /** When the connection became idle, or Infinity while it is busy. */
  idleSinceMs = Infinity
  /** Whether it has ever been kept for reuse, which makes its origin warm. */
  wasKept = false
  readonly #options: Options
  readonly #client: Client
  #socket: Socket | undefined
  #early: EarlySocket | undefined
  #delivery: Delivery | undefined
  #hasAnnouncedTimeout = false

  constructor(options: Options) {
    const { destination, mayAge } = options
    this.#options = options
    this.mayAge = mayAge
    this.#client = new Client(destination.origin, {
      // undici connects again if it finds the socket closed before it has written the request.
      connect: (target, callback) => {
        if (this.#early && this.#socket?.writable) this.#early.handOver(callback)
        else this.#connect(target, callback)
        this.#early = undefined
      },
      pipelining: 1,
      allowH2: false,
      keepAliveTimeout: mayAge ? reuseLimits.agedIdleMsMax : reuseLimits.trustedIdleMs,
      keepAliveMaxTimeout: keepAliveMsMax,
      maxHeaderSize: responseHeaderBytesMax,
      // The deadline of the whole attempt is watched by in-flight.ts, for all of them at once.
      headersTimeout: 0,
      bodyTimeout: 0,
    })
    this.#client.on('disconnect', options.onDisconnect)
  }

  #connect(target: buildConnector.Options, callback: buildConnector.Callback): void {
    const { connector } = this.#options
    const { certificate } = this.#options.destination
    const connect = certificate === undefined ? connector.connect : connector.connectAs(certificate)
    connect(target, (...result) => {
      this.#socket = result[1] ?? undefined
      this.responseCount = 0
      this.history = 'ACTIVE'
      callback(...result)
    })
  }

  /** Opens the socket without a request. */
  openEarly(done: (isOpen: boolean) => void): void {
    const { destination, onDisconnect } = this.#options
    const { protocol, host, hostname, port } = new URL(destination.origin)
    const target = { protocol, host, port, hostname: hostname.replaceAll(/[[\]]/g, '') }
    try {
      this.#connect(target, (_error, socket) => {
        if (this.isClosed) socket?.destroy()
        else if (socket) this.#early = new EarlySocket(socket, onDisconnect)
        done(this.#early !== undefined)
      })
    } catch {
      // OpenSSL has rejected the client certificate, which the attempt will report.
      done(false)
    }
  }

  get remoteAddress(): string | undefined {
    return this.#socket?.remoteAddress
  }

  /** When the current attempt's request was written, or Infinity if there is none. */
  get sentMs(): number {
    return this.#delivery?.sentMs ?? Infinity
  }

  isAged(nowMs: number): boolean {
    // A server may allow very little time for a connection's first request.
    if (this.#early !== undefined) return true
    return !this.#hasAnnouncedTimeout && nowMs - this.idleSinceMs >= reuseLimits.trustedIdleMs
  }

  send(delivery: Delivery, nowMs: number): void {
    assert(this.#delivery === undefined, 'a connection has one attempt at a time')
    assert(!this.isClosed, 'a closed connection carries nothing (DELIVERY-5)')
    this.#delivery = delivery
    if (this.#early !== undefined) this.history = 'EARLY'
    else if (this.isAged(nowMs)) this.history = 'AGED'
    else this.history = this.idleSinceMs === Infinity ? 'ACTIVE' : 'IDLE'
    // With frequent probes, a short outage of the network would break off a long request.
    if (this.mayAge && this.history !== 'ACTIVE') this.#socket?.setKeepAlive(true, probeAfterMs)
    this.idleSinceMs = Infinity
    delivery.connecting(this, nowMs)
    this.#client.dispatch(delivery.buildRequest(), delivery)
  }

  settled(clean: boolean): void {
    const delivery = defined(this.#delivery, 'an attempt is settled once')
    this.#delivery = undefined
    this.responseCount += 1
    this.#options.onSettled(delivery, clean)
  }

  becomeIdle(hasAnnouncedTimeout: boolean, nowMs: number): void {
    this.idleSinceMs = nowMs
    this.wasKept = true
    this.#hasAnnouncedTimeout = hasAnnouncedTimeout
    if (this.mayAge && !hasAnnouncedTimeout) this.#socket?.setKeepAlive(true, idleProbeMs)
  }

  close(): void {
    this.isClosed = true
    this.#early?.close()
    this.#client.destroy(closedByUs, () => {})
  }
}
