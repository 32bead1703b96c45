// The HTTP connection pool for webhooks. A connection carries one attempt at a time, and each
// origin has a queue of waiting attempts.
//
// undici's Pool costs the same (measured at 17 to 19 µs of CPU per attempt), but it can neither
// dequeue an attempt at its deadline nor limit the idle connections over all origins.
//   DELIVERY-3. No connection is opened to an origin that is at its limit. Connections that are
//       being opened or aborted count too. The limit is the one given with the origin's newest
//       attempt, or else `perOriginMax`.
//   DELIVERY-4. At most `idleMax` connections are idle in total; the longest idle is closed first.
//   DELIVERY-5. A connection that failed in any way carries no further attempt.

import { Client } from 'undici'
import { assert } from '#base/assert'
import type { Clock } from '#base/clock'
import type { Connector } from './connector.ts'
import type { Carrier, Delivery } from './delivery.ts'
import type { Destination } from './destination.ts'

/** Idle timeout of a connection, unless the receiver announces its own. */
const keepAliveMs = 4_000
const keepAliveMsMax = 60_000
/**
 * The limit is generous because exceeding it hides the response's status, so that finished work
 * would be repeated.
 */
const responseHeaderBytesMax = 64 * 1_024

interface Options {
  readonly connector: Connector
  readonly clock: Clock
  readonly perOriginMax: number
  readonly idleMax: number
}

export class Connections {
  private readonly options: Options
  private readonly origins = new Map<string, Origin>()
  /** The idle connections, in the order in which they became idle. */
  private readonly idle = new Set<Connection>()
  private openCount = 0
  perOriginMax: number

  constructor(options: Options) {
    this.options = options
    this.perOriginMax = options.perOriginMax
  }

  /**
   * The number of connections that are open, are being opened, or were aborted and are not closed
   * yet.
   */
  get count(): number {
    return this.openCount
  }

  get originCount(): number {
    return this.origins.size
  }

  /** Sends at once if a connection is free or may be opened; otherwise queues the attempt. */
  submit(delivery: Delivery): void {
    const name = computePoolName(delivery)
    let origin = this.origins.get(name)
    if (origin === undefined) {
      origin = new Origin(name, delivery.destination)
      this.origins.set(name, origin)
    }
    this.resize(origin, delivery.attempt.connectionsMax)
    const connection = origin.idle.pop()
    if (connection !== undefined) {
      this.idle.delete(connection)
      connection.send(delivery, this.options.clock.monotonicMs())
    } else if (origin.connectionCount < this.limitOf(origin)) {
      this.connect(origin).send(delivery, this.options.clock.monotonicMs())
    } else origin.enqueue(delivery)
  }

  /** Removes an attempt from its wait queue, if it is queued. */
  withdraw(delivery: Delivery): void {
    this.origins.get(computePoolName(delivery))?.remove(delivery)
  }

  /** Stops reusing all current connections. Attempts that are in flight continue. */
  retire(): void {
    for (const connection of this.idle) this.close(connection)
    for (const origin of this.origins.values()) {
      for (const connection of origin.connections) connection.isRetired = true
    }
  }

  /** Closes all connections; their attempts fail. */
  stop(): void {
    this.options.connector.stop()
    for (const origin of this.origins.values()) {
      for (const connection of origin.connections) this.close(connection)
    }
  }

  private limitOf(origin: Origin): number {
    return origin.ownLimit ?? this.perOriginMax
  }

  /**
   * Applies a changed limit to an origin. If it was lowered, idle connections close now and busy
   * ones when their attempts end.
   */
  private resize(origin: Origin, ownLimit: number | undefined): void {
    if (ownLimit === origin.ownLimit) return
    origin.ownLimit = ownLimit
    const excess = Math.max(0, origin.connectionCount - this.limitOf(origin))
    for (const connection of origin.idle.slice(0, excess)) this.close(connection)
    this.refill(origin)
  }

  private connect(origin: Origin): Connection {
    const { connector } = this.options
    const { certificate } = origin.destination
    const client = new Client(origin.destination.origin, {
      connect: certificate === undefined ? connector.connect : connector.connectAs(certificate),
      pipelining: 1,
      allowH2: false,
      keepAliveTimeout: keepAliveMs,
      keepAliveMaxTimeout: keepAliveMsMax,
      maxHeaderSize: responseHeaderBytesMax,
      // The deadline of the whole attempt is watched by webhook.ts, for all of them at once.
      headersTimeout: 0,
      bodyTimeout: 0,
    })
    const connection = new Connection(client, origin, this)
    client.on('disconnect', () => {
      if (this.idle.delete(connection)) this.close(connection)
    })
    origin.connections.add(connection)
    this.openCount += 1
    return connection
  }

  /**
   * Called by a connection when its attempt is over. `clean` says whether the connection can be
   * reused.
   */
  settled(connection: Connection, clean: boolean): void {
    const { origin } = connection
    const isExcess = origin.connectionCount > this.limitOf(origin)
    if (!clean || connection.isClosed || connection.isRetired || isExcess) {
      // Defer this, so that the client is not destroyed from inside its own callback and repeated
      // failures do not recurse.
      queueMicrotask(() => {
        this.close(connection)
        this.refill(origin)
      })
      return
    }
    const next = origin.dequeue()
    if (next !== undefined) {
      connection.send(next, this.options.clock.monotonicMs())
      return
    }
    origin.idle.push(connection)
    this.idle.add(connection)
    if (this.idle.size > this.options.idleMax) this.closeOldest()
  }

  private refill(origin: Origin): void {
    while (origin.connectionCount < this.limitOf(origin)) {
      const next = origin.dequeue()
      if (next === undefined) return
      // Register the origin again, in case it was removed when its last connection closed.
      this.origins.set(origin.name, origin)
      this.connect(origin).send(next, this.options.clock.monotonicMs())
    }
  }

  private closeOldest(): void {
    const oldest = this.idle.values().next().value
    if (oldest === undefined) return
    // Defer this, because the caller may be a callback of the very client that is being closed.
    queueMicrotask(() => {
      if (this.idle.delete(oldest)) this.close(oldest)
    })
  }

  private close(connection: Connection): void {
    if (connection.isClosed) return
    connection.isClosed = true
    const { origin, client } = connection
    this.idle.delete(connection)
    const position = origin.idle.indexOf(connection)
    if (position !== -1) origin.idle.splice(position, 1)
    origin.connections.delete(connection)
    this.openCount -= 1
    if (origin.connectionCount === 0 && origin.isQueueEmpty) this.origins.delete(origin.name)
    client.destroy(null, () => {})
  }
}

/**
 * Returns the name of the pool for an attempt. Each client certificate has a separate pool, and so
 * does each namespace that has its own limit for the host.
 */
function computePoolName({ destination: { origin, certificate }, attempt }: Delivery): string {
  const name = certificate === undefined ? origin : `${origin} ${certificate.id}`
  return attempt.connectionsMax === undefined ? name : `${name} of ${attempt.namespace}`
}

class Connection implements Carrier {
  readonly origin: Origin
  readonly client: Client
  private readonly owner: Connections
  private isBusy = false
  isRetired = false
  isClosed = false

  constructor(client: Client, origin: Origin, owner: Connections) {
    this.client = client
    this.origin = origin
    this.owner = owner
  }

  send(delivery: Delivery, monotonicMs: number): void {
    assert(!this.isBusy, 'a connection has one attempt at a time')
    assert(!this.isClosed, 'a closed connection carries nothing (DELIVERY-5)')
    this.isBusy = true
    delivery.connecting(this, monotonicMs)
    this.client.dispatch(delivery.request, delivery)
  }

  settled(clean: boolean): void {
    assert(this.isBusy, 'an attempt is settled once')
    this.isBusy = false
    this.owner.settled(this, clean)
  }
}

/** The connections and the wait queue of one scheme, host and port. */
class Origin {
  readonly name: string
  readonly destination: Destination
  readonly connections = new Set<Connection>()
  /**
   * The idle connections. They are reused last in, first out, so that surplus ones time out in a
   * quiet period.
   */
  readonly idle: Connection[] = []
  ownLimit: number | undefined
  private first: Delivery | undefined
  private last: Delivery | undefined

  constructor(name: string, destination: Destination) {
    this.name = name
    this.destination = destination
  }

  get connectionCount(): number {
    return this.connections.size
  }

  get isQueueEmpty(): boolean {
    return this.first === undefined
  }

  enqueue(delivery: Delivery): void {
    delivery.previous = this.last
    if (this.last === undefined) this.first = delivery
    else this.last.next = delivery
    this.last = delivery
  }

  dequeue(): Delivery | undefined {
    const { first } = this
    if (first !== undefined) this.remove(first)
    return first
  }

  /** Does nothing if the attempt is not queued. */
  remove(delivery: Delivery): void {
    const { previous, next } = delivery
    if (previous === undefined && this.first !== delivery) return
    if (previous === undefined) this.first = next
    else previous.next = next
    if (next === undefined) this.last = previous
    else next.previous = previous
    delivery.previous = undefined
    delivery.next = undefined
  }
}
