// Tells the schedulers which webhooks need a TLS handshake, and how many more hosts may queue for
// one. It is the main thread's view of the connection pool, and lags it by one message. An
// origin is "warm" while it has a connection that was kept for reuse, and "cold" otherwise.
//   REUSE-11. While name lookups queue, cold hosts leave a quarter of the slots to warm ones.
//       Otherwise 5,000 new names would fill every slot with attempts that only wait for DNS.

import { HostWaiters } from './host-waiters.ts'

/**
 * The most cold hosts that queue for a handshake, which is one or two seconds of work. Attempts in
 * a longer queue would hold their slots until they are given back. A shorter one would run dry
 * while the next leases are being committed.
 */
export const queuedHostsMax = 192
/**
 * On a crowded node, an attempt that cannot be repeated takes no connection that was idle for this
 * long (REUSE-1). A busy thread can take seconds to notice that the receiver has closed one.
 */
export const safeIdleMs = 2_000
/** A larger share would sooner hold back the cold hosts whose addresses are known (REUSE-11). */
const warmSlotShare = 1 / 4
/** Matches an HTTP origin whose host is not an IP address. */
const plainNamedOrigin = /^http:\/\/(?!\[|[\d.:]+$)/

export interface PoolReport {
  /** Whether a connection waits for its turn at a name lookup. */
  readonly hasQueuedLookups?: boolean
  /** The number of cold origins whose handshake waits for its turn. */
  readonly queuedCount: number
  /** The pools that have turned warm or cold. One origin has a pool for each client certificate. */
  readonly changes: readonly (readonly [origin: string, isWarm: boolean])[]
}

export class HandshakeBacklog {
  /** Each of these is woken when its origin becomes warm. */
  readonly waiters = new HostWaiters()
  readonly #warm = new Map<string, { poolCount: number; usedMs: number }>()
  /** Counts each cold origin's attempts that are on their way to the pool. */
  readonly #reserved = new Map<string, number>()
  readonly #readFreeSlotShare: () => number
  #queuedCount = 0
  #hasQueuedLookups = false

  constructor(readFreeSlotShare: () => number = () => 1) {
    this.#readFreeSlotShare = readFreeSlotShare
  }

  get #savesSlots(): boolean {
    return this.#hasQueuedLookups && this.#readFreeSlotShare() < warmSlotShare
  }

  /** The number of cold hosts that may still join the queue. */
  get room(): number {
    if (this.#savesSlots) return 0
    return Math.max(0, queuedHostsMax - this.#queuedCount - this.#reserved.size)
  }

  /** An attempt that cannot be repeated also needs one if its warm origin has been idle. */
  needsHandshake(origin: string, isRepeatable: boolean, nowMs: number): boolean {
    const warm = this.#warm.get(origin)
    // A plain connection has no handshake, but waits in the same list to save slots (REUSE-11).
    if (!origin.startsWith('https:'))
      return warm === undefined && this.#savesSlots && plainNamedOrigin.test(origin)
    if (warm === undefined) return true
    return !isRepeatable && nowMs - warm.usedMs >= safeIdleMs
  }

  recordUse(origin: string, nowMs: number): void {
    const warm = this.#warm.get(origin)
    if (warm !== undefined) warm.usedMs = nowMs
  }

  /** Takes a place for an attempt that the pool has not counted yet. `release` must follow. */
  reserve(origin: string): void {
    this.#reserved.set(origin, (this.#reserved.get(origin) ?? 0) + 1)
  }

  release(origin: string): void {
    const count = this.#reserved.get(origin) ?? 0
    if (count > 1) this.#reserved.set(origin, count - 1)
    else this.#reserved.delete(origin)
  }

  applyReport({ queuedCount, hasQueuedLookups, changes }: PoolReport, nowMs: number): void {
    this.#queuedCount = queuedCount
    this.#hasQueuedLookups = hasQueuedLookups === true
    for (const [origin, isWarm] of changes) {
      const poolCount = (this.#warm.get(origin)?.poolCount ?? 0) + (isWarm ? 1 : -1)
      if (poolCount > 0) this.#warm.set(origin, { poolCount, usedMs: nowMs })
      else this.#warm.delete(origin)
      if (isWarm) this.waiters.wake(origin)
    }
  }

  /** Must be called when the pool's thread has crashed. */
  forgetPool(): void {
    this.#queuedCount = 0
    this.#hasQueuedLookups = false
    this.#warm.clear()
  }
}
