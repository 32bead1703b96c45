// The connections and the waiting attempts of one scheme, host and port. connections.ts matches
// them with each other.

import { isIP } from 'node:net'
import { AddressHistory } from './address-history.ts'
import type { Connection } from './connection.ts'
import type { Delivery } from './delivery.ts'
import type { Destination } from './destination.ts'
import type { Handshake } from './handshake-queue.ts'

export class Origin {
  readonly name: string
  readonly destination: Destination
  readonly isSecure: boolean
  /** It is false if the host is an IP address. */
  readonly hasHostName: boolean
  readonly connections = new Set<Connection>()
  /**
   * The idle connections. They are reused last in, first out, so that surplus ones time out in a
   * quiet period.
   */
  readonly idle: Connection[] = []
  /** The handshakes that wait for their turn, oldest first. */
  readonly handshakes: Handshake[] = []
  ownLimit: number | undefined
  /** When the newest connection began to open, or when the test of an aged one ends. */
  usableFromMs = -Infinity
  readonly addresses = new AddressHistory()
  addressesCheckedMs: number
  isCheckingAddresses = false
  /** How many attempts have waited for a busy connection instead of opening another. */
  waitCount = 0
  /** It is set once the host has proved too slow or too busy for attempts to share a connection. */
  needsParallelism = false
  queueLength = 0
  first: Delivery | undefined
  #last: Delivery | undefined

  constructor(name: string, destination: Destination, nowMs: number) {
    this.name = name
    this.destination = destination
    this.isSecure = destination.origin.startsWith('https:')
    this.hasHostName = isIP(destination.host) === 0 && !destination.host.startsWith('[')
    this.addressesCheckedMs = nowMs
  }

  /** The connections that exist or wait for their handshake. */
  get plannedCount(): number {
    return this.connections.size + this.handshakes.length
  }

  /** Returns whether the origin has no connections, or only aged ones. */
  isCold(nowMs: number): boolean {
    return this.plannedCount === this.idle.length && (this.idle.at(-1)?.isAged(nowMs) ?? true)
  }

  /** Returns whether no attempt waits, and all connections have been idle since that time. */
  isUnusedSince(sinceMs: number): boolean {
    return (
      this.first === undefined &&
      this.plannedCount === this.idle.length &&
      this.idle.every(({ idleSinceMs }) => idleSinceMs <= sinceMs)
    )
  }

  enqueue(delivery: Delivery, nowMs: number): void {
    delivery.queuedMs = nowMs
    delivery.previous = this.#last
    if (this.#last === undefined) this.first = delivery
    else this.#last.next = delivery
    this.#last = delivery
    this.queueLength += 1
  }

  /** Does nothing if the attempt is not queued. */
  remove(delivery: Delivery): void {
    const { previous, next } = delivery
    if (previous === undefined && this.first !== delivery) return
    if (previous === undefined) this.first = next
    else previous.next = next
    if (next === undefined) this.#last = previous
    else next.previous = previous
    delivery.previous = undefined
    delivery.next = undefined
    this.queueLength -= 1
  }
}
