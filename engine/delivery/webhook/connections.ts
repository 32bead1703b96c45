// The HTTP connection pool for webhooks. An attempt joins its origin's queue, and leaves it on the
// first connection that becomes free or is opened. reuse-policy.ts says which idle connections are
// safe and when another is worth its handshake, and handshake-queue.ts paces the handshakes.
//
// undici's Pool can neither dequeue an attempt at its deadline nor limit the idle connections over
// all origins.
//   DELIVERY-3. No connection is opened to an origin that is at its limit. Connections that are
//       being opened or aborted count too. The limit is the one given with the origin's newest
//       attempt, or else `perOriginMax`.
//   DELIVERY-4. At most `idleMax` connections are idle in total; the longest idle is closed first.
//   DELIVERY-5. A connection that failed in any way carries no further attempt.
//   REUSE-3. An attempt's timeout starts with its own name lookup, handshake or request. If it
//       waits too long for that, it is given back, and does not count.
//   REUSE-4. A connection is retired once its address is no longer among those of its host. An aged
//       connection is not used before that has been checked.
//   REUSE-10. One address has at most `earlyPerAddressMax` unused connections that were opened
//       ahead, however many names lead to it.

import { defined } from '#base/assert'
import type { Clock } from '#base/clock'
import type { ExpectedWebhook } from '../attempt.ts'
import type { PoolReport } from '../handshake-backlog.ts'
import type { Resolve } from '../names/resolver.ts'
import { Connection } from './connection.ts'
import type { Connector } from './connector.ts'
import type { Delivery } from './delivery.ts'
import type { Destination } from './destination.ts'
import { HandshakeQueue } from './handshake-queue.ts'
import { Origin } from './origin.ts'
import { reuseLimits, type ReusePolicy } from './reuse-policy.ts'

/** An origin whose attempts wait for time to pass is served again at this interval. */
const revisitMs = 50
/** A receiver that closes every connection without saying so has done it after this time. */
const closingMs = 100
/** An early handshake that has not started after this time comes too late for its peak. */
const earlyWaitMsMax = 15_000
/**
 * The most unused early connections to one address. Each may hold one of the server's workers until
 * its first request. Apache has 150 by default, and every node opens its own connections.
 */
export const earlyPerAddressMax = 4

interface PoolUser {
  readonly attempt: ExpectedWebhook
  readonly destination: Destination
}

interface Options {
  readonly connector: Connector
  /** Without a resolver, the addresses of open connections are not checked. */
  readonly resolve: Resolve | undefined
  readonly policy: ReusePolicy
  readonly clock: Clock
  readonly perOriginMax: number
  readonly idleMax: number
  /** Called when `takeReport` has news. Without it, no changes are collected. */
  readonly onChange: (() => void) | undefined
}

export class Connections {
  private readonly options: Options
  private readonly origins = new Map<string, Origin>()
  /** The idle connections, in the order in which they became idle. */
  private readonly idle = new Map<Connection, Origin>()
  private readonly handshakes = new HandshakeQueue()
  private readonly changes: [origin: string, isWarm: boolean][] = []
  /** The addresses that each unused early connection counts against, and those counts. */
  private readonly earlyAddresses = new Map<Connection, readonly string[]>()
  private readonly earlyCounts = new Map<string, number>()
  /** The origins whose early connection still waits for its turn or its name lookup. */
  private readonly plannedEarly = new Set<string>()
  private openCount = 0
  private lookupWaits = 0
  private isStopped = false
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

  takeReport(): PoolReport {
    const queuedCount = this.handshakes.coldCount
    return { queuedCount, hasQueuedLookups: this.lookupWaits > 0, changes: this.changes.splice(0) }
  }

  get originCount(): number {
    return this.origins.size
  }

  /** Sends at once if a connection is free or may be opened; otherwise queues the attempt. */
  submit(delivery: Delivery): void {
    const { clock, policy } = this.options
    const nowMs = clock.monotonicMs()
    const name = computePoolName(delivery)
    let origin = this.origins.get(name)
    if (origin === undefined) {
      origin = new Origin(name, delivery.destination, nowMs)
      this.origins.set(name, origin)
    }
    if (origin.isSecure && origin.lacksTrustedConnection(nowMs))
      policy.recordColdOrigin(name, nowMs)
    delivery.queuedMs = nowMs
    origin.queue.push(delivery)
    if (origin.queue.length > origin.idle.length) origin.allowance += 1 / reuseLimits.waitsMax
    origin.ownLimit = delivery.attempt.connectionsMax
    this.serve(origin, nowMs)
  }

  /**
   * Opens one connection for a webhook that is due soon, unless its origin will still have one
   * (REUSE-6). If there is a peak every minute, those of the last peak expire just too early.
   */
  connectAhead(user: PoolUser): void {
    const { clock, policy, idleMax } = this.options
    const name = computePoolName(user)
    const askedMs = clock.monotonicMs()
    const expiringBeforeMs = askedMs + (user.attempt.dueInMs ?? 0) - reuseLimits.agedIdleMsMax
    const isNeeded = (): boolean => this.origins.get(name)?.isUnusedSince(expiringBeforeMs) ?? true
    if (!isNeeded() || this.handshakes.earlyCount >= idleMax) return
    policy.recordColdOrigin(name, askedMs)
    const isUseful = (nowMs = clock.monotonicMs()): boolean =>
      !this.isStopped &&
      this.plannedEarly.has(name) &&
      nowMs - askedMs < earlyWaitMsMax &&
      this.openCount < idleMax &&
      isNeeded() &&
      policy.allowsAged(name, user.attempt, nowMs)
    this.plannedEarly.add(name)
    this.handshakes.addEarly(() => {
      if (!isUseful()) {
        this.plannedEarly.delete(name)
        return false
      }
      const origin = new Origin(name, user.destination, clock.monotonicMs())
      this.findAddresses(origin, (addresses) => {
        if (addresses !== undefined && isUseful()) this.openEarly(origin, addresses)
        this.plannedEarly.delete(name)
      })
      return true
    })
  }

  private findAddresses(origin: Origin, done: (addresses?: readonly string[]) => void): void {
    const { resolve } = this.options
    const { host } = origin.destination
    if (!origin.hasHostName) done([host.replaceAll(/[[\]]/g, '')])
    else if (resolve === undefined) done()
    else resolve(host, (error, found) => done(error ? undefined : found.map((one) => one.address)))
  }

  /** Undoes `connectAhead`, unless an attempt has taken or awaits the connection (REUSE-13). */
  closeUnused(user: PoolUser): void {
    const name = computePoolName(user)
    this.plannedEarly.delete(name)
    const origin = this.origins.get(name)
    if (origin === undefined || origin.first !== undefined) return
    for (const one of origin.connections) if (this.earlyAddresses.has(one)) this.close(origin, one)
  }

  /**
   * Removes an attempt from its wait queue, if it is queued. Its origin keeps its place among the
   * handshakes, or a task with a short timeout would start at the back again and again.
   */
  withdraw(delivery: Delivery): void {
    const queue = this.origins.get(computePoolName(delivery))?.queue
    if (queue?.includes(delivery)) queue.splice(queue.indexOf(delivery), 1)
  }

  /** Says why a queued attempt has got no connection within `waitMs`. */
  explainWait(delivery: Delivery, waitMs: number): string {
    const origin = defined(this.origins.get(computePoolName(delivery)), 'the attempt is queued')
    const others = origin.awaitedTurn === 'LOOKUP' ? 'name lookups' : 'TLS handshakes'
    if (this.roomOf(origin) > 0) return `this node was busy with other ${others} for ${waitMs} ms`
    const isDefault = delivery.attempt.connectionsMax === undefined
    const limit = isDefault ? 'webhook.connectionsPerOrigin' : "the host's connection limit"
    return `all connections to ${delivery.destination.place} were busy for ${waitMs} ms (${limit})`
  }

  /** Stops reusing all current connections. Attempts that are in flight continue. */
  retire(): void {
    for (const origin of this.origins.values()) {
      for (const connection of origin.connections) this.retireOne(origin, connection)
    }
  }

  /** Closes all connections; their attempts fail. */
  stop(): void {
    this.isStopped = true
    this.options.connector.stop()
    for (const origin of this.origins.values()) {
      for (const connection of origin.connections) this.close(origin, connection)
    }
  }

  /**
   * Returns how many more connections the origin may have. It is negative after a limit was
   * lowered, and connections are then closed instead of reused.
   */
  private roomOf(origin: Origin): number {
    return (origin.ownLimit ?? this.perOriginMax) - origin.connections.size
  }

  // ------------------------------------------------------------------------------ waiting attempts

  /** Gives the origin's waiting attempts its idle connections, and then new ones. */
  private serve(origin: Origin, nowMs = this.options.clock.monotonicMs()): void {
    if (origin.first === undefined) return this.forgetIfUnused(origin)
    this.checkAddresses(origin, nowMs)
    for (let next: Delivery | undefined = origin.first; next; next = origin.first) {
      const connection = origin.idle.at(-1)
      if (connection === undefined) break
      if (!this.mayCarry(origin, connection, next, nowMs)) {
        this.close(origin, connection)
        // If this attempt waited for any turn, it would close each connection that became free.
        if (next.attempt.needsNewConnection && this.roomOf(origin) > 0) this.openNow(origin)
        continue
      }
      if (origin.isCheckingAddresses && connection.isAged(nowMs)) return
      if (this.mayBeClosing(origin, connection, next, nowMs)) {
        this.revisit(origin)
        break
      }
      origin.idle.pop()
      this.idle.delete(connection)
      this.reuse(origin, connection, next, nowMs)
    }
    this.grow(origin, nowMs)
  }

  private mayCarry(
    origin: Origin,
    idle: Connection,
    { attempt }: Delivery,
    nowMs: number,
  ): boolean {
    const { policy } = this.options
    if (attempt.needsNewConnection || this.roomOf(origin) < 0) return false
    if (idle.isAged(nowMs)) return idle.mayAge && policy.allowsAged(origin.name, attempt, nowMs)
    return policy.allowsIdle(attempt, nowMs - idle.idleSinceMs, nowMs)
  }

  /**
   * Some receivers close every connection right after its response, without `Connection: close`. An
   * attempt that waited although its host has room must not be the one to find that out.
   */
  private mayBeClosing(origin: Origin, idle: Connection, next: Delivery, nowMs: number): boolean {
    return (
      idle.responseCount === 1 &&
      next.queuedMs < idle.idleSinceMs &&
      nowMs - idle.idleSinceMs < closingMs &&
      this.roomOf(origin) > 0
    )
  }

  private reuse(origin: Origin, connection: Connection, next: Delivery, nowMs: number): void {
    origin.queue.shift()
    this.releaseAddresses(connection)
    connection.send(next, nowMs)
  }

  /** Opens connections for the waiting attempts, or queues the next handshake. */
  private grow(origin: Origin, nowMs: number): void {
    while (origin.first && !origin.awaitedTurn && this.roomOf(origin) > 0) {
      if (this.prefersWaiting(origin, nowMs)) return this.revisit(origin)
      if (!origin.isSecure || this.handshakes.tryStart()) this.open(origin)
      else this.queueHandshake(origin)
    }
  }

  /** Returns whether the origin's attempts had better share the connections that it has. */
  private prefersWaiting(origin: Origin, nowMs: number): boolean {
    if (!origin.isSecure || origin.connections.size + 1 <= origin.allowance) return false
    // Attempts leave the queue in order, so one that may not wait ends the wait of those ahead.
    for (const one of origin.queue) {
      if (one.attempt.needsNewConnection) return false
      if (!this.options.policy.maySaveHandshake(one.attempt, nowMs)) return false
    }
    origin.raiseAllowanceIfSlow(nowMs)
    return origin.connections.size + 1 > origin.allowance
  }

  private revisit(origin: Origin): void {
    origin.revisit ??= setTimeout(() => {
      origin.revisit = undefined
      this.serve(origin)
    }, revisitMs).unref()
  }

  // ---------------------------------------------------------------------- the life of a connection

  private queueHandshake(origin: Origin): void {
    this.setAwaitedTurn(origin, 'HANDSHAKE')
    this.handshakes.add(origin, () => this.takeTurn(origin))
  }

  /** Returns whether the origin still needed the connection that it has waited to open. */
  private takeTurn(origin: Origin): boolean {
    this.setAwaitedTurn(origin, undefined)
    // The wait for a turn says nothing about the host.
    origin.patientFromMs = this.options.clock.monotonicMs()
    const isNeeded = origin.first !== undefined && this.roomOf(origin) > 0
    if (isNeeded) this.open(origin)
    this.serve(origin)
    return isNeeded
  }

  private setAwaitedTurn(origin: Origin, turn: Origin['awaitedTurn']): void {
    this.lookupWaits += Number(turn === 'LOOKUP') - Number(origin.awaitedTurn === 'LOOKUP')
    origin.awaitedTurn = turn
    this.options.onChange?.()
  }

  private reportWarmth({ destination }: Origin, isWarm: boolean): void {
    if (this.options.onChange === undefined) return
    this.changes.push([destination.origin, isWarm])
    this.options.onChange()
  }

  /** Opens a connection for the first waiting attempt, once its name can be looked up. */
  private open(origin: Origin): void {
    const { resolve } = this.options
    // Behind thousands of new names, the wait for a lookup can outlast the timeout (REUSE-3).
    const turn = origin.hasHostName ? resolve?.awaitTurn?.(origin.destination.host) : undefined
    if (turn === undefined) return this.openNow(origin)
    void turn.then(() => this.takeTurn(origin))
    this.setAwaitedTurn(origin, 'LOOKUP')
  }

  private openNow(origin: Origin): void {
    const { clock, policy } = this.options
    const first = defined(origin.queue.shift(), 'a connection is opened for a waiting attempt')
    const nowMs = clock.monotonicMs()
    const mayAge = origin.isSecure && policy.allowsAged(origin.name, first.attempt, nowMs)
    this.addConnection(origin, mayAge).send(first, nowMs)
  }

  /** Gives an origin one new connection in place of its idle ones. A failure is not reported. */
  private openEarly(origin: Origin, addresses: readonly string[]): void {
    // The connector may choose any of the addresses, so all must have room (REUSE-10).
    const countAt = (address: string): number => this.earlyCounts.get(address) ?? 0
    if (addresses.some((address) => countAt(address) >= earlyPerAddressMax)) return
    const old = this.origins.get(origin.name)
    if (old) for (const idle of old.connections) this.close(old, idle)
    this.origins.set(origin.name, origin)
    const connection = this.addConnection(origin, true)
    this.earlyAddresses.set(connection, addresses)
    for (const address of addresses) this.earlyCounts.set(address, countAt(address) + 1)
    connection.openEarly((isOpen) => {
      if (isOpen && !connection.isRetired) this.keepIdle(origin, connection)
      else this.replace(origin, connection)
    })
  }

  private releaseAddresses(connection: Connection): void {
    const addresses = this.earlyAddresses.get(connection)
    if (addresses === undefined) return
    for (const address of addresses) {
      const count = this.earlyCounts.get(address) ?? 0
      if (count > 1) this.earlyCounts.set(address, count - 1)
      else this.earlyCounts.delete(address)
    }
    this.earlyAddresses.delete(connection)
  }

  private addConnection(origin: Origin, mayAge: boolean): Connection {
    const connection: Connection = new Connection({
      connector: this.options.connector,
      destination: origin.destination,
      mayAge,
      onSettled: (delivery, clean) => this.settle(origin, connection, delivery, clean),
      onDisconnect: () => {
        if (this.idle.has(connection)) this.replace(origin, connection)
      },
    })
    origin.connections.add(connection)
    this.openCount += 1
    return connection
  }

  private settle(origin: Origin, connection: Connection, ended: Delivery, clean: boolean): void {
    const { clock, policy } = this.options
    const nowMs = clock.monotonicMs()
    const wasAged = connection.history === 'EARLY' || connection.history === 'AGED'
    if (wasAged && ended.wasLost) policy.recordAgedLoss(origin.name, nowMs)
    // The host's other idle connections were probably dropped too, and each would cost an attempt.
    if (ended.wasStale) for (const idle of origin.idle.slice()) this.close(origin, idle)
    if (clean) origin.requestMs = nowMs - ended.sentMs
    const { first } = origin
    const isExcess = this.roomOf(origin) < 0
    if (!clean || ended.announcesClose || connection.isClosed || connection.isRetired || isExcess) {
      // Defer this, so that the client is not destroyed from inside its own callback and repeated
      // failures do not recurse.
      queueMicrotask(() => this.replace(origin, connection))
    } else if (first && !first.attempt.needsNewConnection && connection.responseCount > 1) {
      this.reuse(origin, connection, first, nowMs)
    } else {
      this.keepIdle(origin, connection, ended.announcesIdleTimeout)
    }
  }

  private keepIdle(origin: Origin, connection: Connection, hasAnnouncedTimeout = false): void {
    const nowMs = this.options.clock.monotonicMs()
    if (!connection.wasKept && ++origin.keptCount === 1) this.reportWarmth(origin, true)
    connection.becomeIdle(hasAnnouncedTimeout, nowMs)
    origin.idle.push(connection)
    this.idle.set(connection, origin)
    this.serve(origin, nowMs)
    if (this.idle.size > this.options.idleMax) queueMicrotask(this.closeSurplus)
  }

  /** Closes a connection that has ended. The attempts that waited for it get their own. */
  private replace(origin: Origin, connection: Connection): void {
    if (origin.first !== undefined) origin.allowance = Infinity
    this.close(origin, connection)
    this.serve(origin)
  }

  private readonly closeSurplus = (): void => {
    for (const [connection, origin] of this.idle) {
      if (this.idle.size <= this.options.idleMax) return
      this.close(origin, connection)
    }
  }

  /** A busy connection never closes by itself, so it would ignore a changed record (REUSE-4). */
  private checkAddresses(origin: Origin, nowMs: number): void {
    const { resolve } = this.options
    if (nowMs - origin.addressesCheckedMs < reuseLimits.trustedIdleMs) return
    if (resolve === undefined || !origin.hasHostName || origin.isCheckingAddresses) return
    origin.addressesCheckedMs = nowMs
    origin.isCheckingAddresses = true
    resolve(origin.destination.host, (error, addresses) => {
      origin.isCheckingAddresses = false
      // A failure of DNS must not end a working connection, but a deleted name has no addresses.
      if (error !== null && error.code !== 'ENOTFOUND') return this.serve(origin)
      origin.addresses.record(addresses, nowMs)
      for (const connection of origin.connections) {
        const { remoteAddress } = connection
        if (remoteAddress && !origin.addresses.isCurrent(remoteAddress))
          this.retireOne(origin, connection)
      }
      this.serve(origin)
    })
  }

  private retireOne(origin: Origin, connection: Connection): void {
    connection.isRetired = true
    if (this.idle.has(connection)) this.close(origin, connection)
  }

  private close(origin: Origin, connection: Connection): void {
    if (connection.isClosed) return
    if (this.idle.delete(connection)) origin.idle.splice(origin.idle.indexOf(connection), 1)
    origin.connections.delete(connection)
    this.openCount -= 1
    this.releaseAddresses(connection)
    if (connection.wasKept && --origin.keptCount === 0) this.reportWarmth(origin, false)
    connection.close()
    this.forgetIfUnused(origin)
  }

  private forgetIfUnused(origin: Origin): void {
    if (origin.connections.size > 0 || origin.first || origin.awaitedTurn) return
    // A late callback may hold an origin whose name belongs to a newer one by now.
    if (this.origins.get(origin.name) === origin) this.origins.delete(origin.name)
  }
}

/**
 * Returns the name of the pool for an attempt. Each client certificate has a separate pool, and so
 * does each namespace that has its own limit for the host.
 */
function computePoolName({ destination: { origin, certificate }, attempt }: PoolUser): string {
  const name = certificate === undefined ? origin : `${origin} ${certificate.id}`
  return attempt.connectionsMax === undefined ? name : `${name} of ${attempt.namespace}`
}
