// One HTTP/1.1 connection of the pool (connections.ts). It carries one attempt at a time, and opens
// its socket with the first, or ahead of a peak.
//   REUSE-5. An aged connection is tested before it carries a request. Only the first word is
//       written, such as "POST ". If the connection then closes, or TCP gets no acknowledgement,
//       the attempt goes back to its queue, certainly unsent. A receiver that still has the
//       connection stops its idle timer, which therefore cannot cross the request. Its deadline for
//       reading the request can, so an answer that looks like that does not end the retries.

import type { Socket } from 'node:net'
import { type buildConnector, Client } from 'undici'
import { assert, defined } from '#base/assert'
import { type Clock, systemClock } from '#base/clock'
import { type Connector, probeAfterMs } from './connector.ts'
import type { Carrier, Delivery } from './delivery.ts'
import type { Destination } from './destination.ts'
import { EarlySocket } from './early-socket.ts'
import { reuseLimits } from './reuse-policy.ts'
import type { SocketTable } from './socket-table.ts'

/** The longest idle timeout that a receiver can announce. */
const keepAliveMsMax = 60_000
/** TCP probes at this interval keep a firewall from forgetting an idle connection. */
const idleProbeMs = 3_000
/** A test lasts as long as connecting did (at least two round trips), within these bounds. */
const testMsMin = 100
const testMsMax = 1_000
/** Systems hold an acknowledgement back for up to this long, hoping to send it with data. */
const delayedAckMsMax = 200
/** A new connection is quicker than waiting longer for a server's deadline to pass. */
const deadlineWaitMsMax = 500
/** The limit is generous, because a response that exceeds it loses its body and its connection. */
const responseHeaderBytesMax = 64 * 1_024

interface Options {
  readonly clock: Clock
  readonly connector: Connector
  readonly socketTable: SocketTable
  readonly destination: Destination
  /** Whether the connection stays open after it has become aged (reuse-policy.ts). */
  readonly mayAge: boolean
  /** Called when an attempt is over. `clean` says whether the connection can be reused. */
  readonly onSettled: (delivery: Delivery, clean: boolean) => void
  /** Called instead of `onSettled` if the attempt was not sent after a test (REUSE-5). */
  readonly onUnsent: (delivery: Delivery) => void
  readonly onDisconnect: () => void
}

export class Connection implements Carrier {
  isRetired = false
  isClosed = false
  /** Whether the connection was aged when it got its last attempt. */
  wasAged = false
  /** The number of responses on the current socket. */
  responseCount = 0
  /** When the connection became idle, or Infinity while it is busy. */
  idleSinceMs = Infinity
  testMs: number = testMsMin
  readonly #options: Options
  readonly #client: Client
  #socket: Socket | undefined
  #early: EarlySocket | undefined
  #delivery: Delivery | undefined
  #hasAnnouncedTimeout = false
  #isProbing = false

  constructor(options: Options) {
    const { destination, mayAge } = options
    this.#options = options
    this.#client = new Client(destination.origin, {
      // undici connects again if it finds the socket closed before it has written the request.
      connect: (target, callback) => {
        if (this.#early === undefined) this.#connect(target, callback)
        else this.#early.handOver(callback)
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
    const { clock, connector } = this.#options
    const { certificate } = this.#options.destination
    const connect = certificate === undefined ? connector.connect : connector.connectAs(certificate)
    const fromMs = clock.monotonicMs()
    connect(target, (...result) => {
      this.#socket = result[1] ?? undefined
      this.testMs = Math.min(Math.max(clock.monotonicMs() - fromMs, testMsMin), testMsMax)
      this.responseCount = 0
      this.wasAged = false
      callback(...result)
    })
  }

  /** Opens the socket without a request. */
  openEarly(done: (isOpen: boolean) => void): void {
    const { clock, destination, onDisconnect } = this.#options
    const { protocol, host, hostname, port } = new URL(destination.origin)
    const target = { protocol, host, port, hostname: hostname.replaceAll(/[[\]]/g, '') }
    try {
      this.#connect(target, (_error, socket) => {
        if (this.isClosed) socket?.destroy()
        else if (socket) this.#early = new EarlySocket(socket, clock.monotonicMs(), onDisconnect)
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

  get mayAge(): boolean {
    return this.#options.mayAge
  }

  /** Returns the idle time, or 0 if the receiver has promised to keep the connection. */
  computeRiskyIdleMs(nowMs: number): number {
    // A socket that has never carried a request counts as aged, so that it is always tested.
    if (this.#early !== undefined) return Infinity
    return this.#hasAnnouncedTimeout ? 0 : Math.max(0, nowMs - this.idleSinceMs)
  }

  isAged(nowMs: number): boolean {
    return this.computeRiskyIdleMs(nowMs) >= reuseLimits.trustedIdleMs
  }

  send(delivery: Delivery, nowMs: number, needsTest = false): void {
    assert(this.#delivery === undefined, 'a connection has one attempt at a time')
    assert(!this.isClosed, 'a closed connection carries nothing (DELIVERY-5)')
    this.#delivery = delivery
    this.wasAged = this.isAged(nowMs)
    // With frequent probes, a short outage of the network would break off a long request.
    if (this.#isProbing) this.#socket?.setKeepAlive(true, probeAfterMs)
    this.#isProbing = false
    this.idleSinceMs = Infinity
    delivery.followsTest = needsTest
    if (needsTest) this.#sendAfterTest(delivery)
    else this.#dispatch(delivery, nowMs)
  }

  #sendAfterTest(delivery: Delivery): void {
    const { clock, socketTable, onUnsent } = this.#options
    const socket = defined(this.#socket, 'an idle connection has been open')
    if (socket.writable) writeEarly(socket, `${delivery.request.method} `)
    const untilMs = systemClock.monotonicMs() + this.testMs + delayedAckMsMax
    let isLastCheck = false
    const check = (): void => {
      isLastCheck = systemClock.monotonicMs() >= untilMs
      if (this.wasAged) socketTable.check(socket, decide)
      else decide(true)
    }
    const decide = (hasPassed: boolean): void => {
      const nowMs = clock.monotonicMs()
      const isUsable = socket.writable && !this.isRetired && !delivery.isReported
      const isNearDeadline = this.#early?.isNearDeadline(nowMs, 1.5 * this.testMs) === true
      const isOverdue = isNearDeadline && systemClock.monotonicMs() >= untilMs + deadlineWaitMsMax
      if (!isUsable || isOverdue || (!hasPassed && isLastCheck)) onUnsent(delivery)
      else if (!hasPassed || isNearDeadline) check()
      else this.#dispatch(delivery, nowMs)
    }
    setTimeout(check, this.testMs).unref()
  }

  #dispatch(delivery: Delivery, nowMs: number): void {
    delivery.connecting(this, nowMs)
    this.#client.dispatch(delivery.request, delivery)
  }

  settled(clean: boolean): void {
    const delivery = defined(this.#delivery, 'an attempt is settled once')
    this.#delivery = undefined
    this.responseCount += 1
    this.#options.onSettled(delivery, clean)
  }

  becomeIdle(hasAnnouncedTimeout: boolean, nowMs: number): void {
    this.idleSinceMs = nowMs
    this.#hasAnnouncedTimeout = hasAnnouncedTimeout
    this.#isProbing = this.#options.mayAge && !this.#hasAnnouncedTimeout
    if (this.#isProbing) this.#socket?.setKeepAlive(true, idleProbeMs)
  }

  close(): void {
    this.isClosed = true
    this.#early?.close()
    this.#client.destroy(null, () => {})
  }
}

/** Writes the start of the next request now, and leaves it out when undici writes the request. */
function writeEarly(socket: Socket, start: string): void {
  socket.write(start, 'latin1')
  socket.write = (head: unknown): boolean => {
    Reflect.deleteProperty(socket, 'write')
    assert(
      typeof head === 'string' && head.startsWith(start),
      'undici first writes the head as text',
    )
    return socket.write(head.slice(start.length), 'latin1')
  }
}
