// The connections and the waiting attempts of one scheme, host and port. connections.ts matches
// them with each other.

import { isIP } from 'node:net'
import { AddressHistory } from './address-history.ts'
import type { Connection } from './connection.ts'
import type { Delivery } from './delivery.ts'
import type { Destination } from './destination.ts'
import { reuseLimits } from './reuse-policy.ts'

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
  /** The turn that the origin's next connection waits for. It opens no other meanwhile. */
  awaitedTurn: 'HANDSHAKE' | 'LOOKUP' | undefined
  /** Serves the origin again while its attempts wait for time to pass. */
  revisit: NodeJS.Timeout | undefined
  ownLimit: number | undefined
  /** The number of connections that were kept for reuse. The origin is warm if it has any. */
  keptCount = 0
  /** When the origin last got its turn, or was allowed more connections because it was slow. */
  patientFromMs = -Infinity
  readonly addresses = new AddressHistory()
  addressesCheckedMs: number
  isCheckingAddresses = false
  /** On a crowded node, attempts share this many connections. It may be a fraction. */
  allowance = 1
  /** How long the last answered request took. */
  requestMs = 0
  /**
   * The attempts that wait for a connection, oldest first. A Set would keep them alive in its
   * abandoned tables (base/slot-map.ts).
   */
  readonly queue: Delivery[] = []

  constructor(name: string, destination: Destination, nowMs: number) {
    this.name = name
    this.destination = destination
    this.isSecure = destination.origin.startsWith('https:')
    this.hasHostName = isIP(destination.host) === 0 && !destination.host.startsWith('[')
    this.addressesCheckedMs = nowMs
  }

  get first(): Delivery | undefined {
    return this.queue[0]
  }

  /** Returns whether the origin has no connections, or only aged ones. */
  lacksTrustedConnection(nowMs: number): boolean {
    return this.connections.size === this.idle.length && (this.idle.at(-1)?.isAged(nowMs) ?? true)
  }

  /** Returns whether no attempt waits, and all connections have been idle since that time. */
  isUnusedSince(sinceMs: number): boolean {
    return (
      this.first === undefined &&
      [...this.connections].every(({ idleSinceMs }) => idleSinceMs <= sinceMs)
    )
  }

  /**
   * Once an attempt has waited for `patienceMs`, allows enough connections to empty the queue in as
   * much time again. A slow handshake adds only one: it usually means that this node lacks CPU.
   */
  raiseAllowanceIfSlow(nowMs: number): void {
    const { patienceMs } = reuseLimits
    if (this.first === undefined) return
    if (nowMs - Math.max(this.first.queuedMs, this.patientFromMs) < patienceMs) return
    let { requestMs } = this
    for (const { sentMs } of this.connections) requestMs = Math.max(requestMs, nowMs - sentMs)
    const needed = Math.ceil((this.queue.length * requestMs) / patienceMs)
    this.allowance = Math.max(this.allowance, this.connections.size + Math.max(1, needed))
    this.patientFromMs = nowMs
  }
}
