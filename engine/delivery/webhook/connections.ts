// The HTTP connection pool: one attempt at a time per connection, and a wait queue per origin.
//   DELIVERY-3. An origin at its limit of connections, opening and aborted ones included, gets no
//       further one. The limit is that of its newest attempt, or else `perOriginMax`.
//   DELIVERY-4. At most `idleMax` connections are idle in total; the longest idle is closed first.
//   DELIVERY-5. A connection that failed in any way carries no further attempt.
// undici's Pool costs the same (measured: 17 to 19 µs of CPU per attempt), but cannot dequeue an
// attempt at its deadline or bound the idle connections over all origins.

import { Client } from 'undici'
import { assert } from '#base/assert'
import type { Clock } from '#base/clock'
import type { Connector } from './connector.ts'
import type { Carrier, Delivery } from './delivery.ts'
import type { Destination } from './destination.ts'

/** Idle timeout of a connection, unless the receiver announces its own. */
const keepAliveMs = 4_000
const keepAliveMsMax = 60_000
/** Generous, because an overflow hides the status and finished work would be repeated. */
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
  /** In the order in which they became idle. */
  private readonly idle = new Set<Connection>()
  private openCount = 0
  perOriginMax: number

  constructor(options: Options) {
    this.options = options
    this.perOriginMax = options.perOriginMax
  }

  /** Open, being opened, or cut off and not yet closed. */
  get count(): number {
    return this.openCount
  }

  get originCount(): number {
    return this.origins.size
  }

  /** Sends at once if a connection is free or may be opened; otherwise queues the attempt. */
  submit(delivery: Delivery): void {
    const name = poolOf(delivery)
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
    this.origins.get(poolOf(delivery))?.remove(delivery)
  }

  /** No connection that is open now carries a further attempt. Those under way go on. */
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

  /** Busy connections beyond a lowered limit close when their attempts end. */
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

  /** Called by a connection: its attempt is over. */
  settled(connection: Connection, clean: boolean): void {
    const { origin } = connection
    const isExcess = origin.connectionCount > this.limitOf(origin)
    if (!clean || connection.isClosed || connection.isRetired || isExcess) {
      // Deferred, to leave the failed client's call and keep repeated failures off the stack.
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
      // The origin was forgotten if this was its last connection.
      this.origins.set(origin.name, origin)
      this.connect(origin).send(next, this.options.clock.monotonicMs())
    }
  }

  private closeOldest(): void {
    const oldest = this.idle.values().next().value
    if (oldest === undefined) return
    // Not within the call of a client, which may be this one.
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

/** Each client certificate has a separate pool, and so has a namespace with a limit of its own. */
function poolOf({ destination: { origin, certificate }, attempt }: Delivery): string {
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
  /** A stack, so that connections not needed in a quiet period time out. */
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
