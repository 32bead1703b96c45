// Decides when saving a TLS handshake is worth a wait or a risk. A receiver or a firewall may drop
// an idle connection without a word, and a request that is then sent on it has an unknown outcome.
// A connection is therefore called "aged" once it has been idle for `trustedIdleMs`, unless its
// receiver has announced a timeout. A node is "crowded" while it calls so many HTTPS hosts that
// handshakes would limit its rate. The caller passes in the time.
//   REUSE-1. An aged connection carries an attempt only on a crowded node, and only if the task
//       would be retried after an unknown outcome. On such a node, other attempts take no
//       connection that was idle for `safeIdleMs`.
//   REUSE-2. If an aged connection loses a request, its origin's aged connections are not used for
//       a day. Other origins are not affected.

import { type CacheSize, computeCacheCapacity, setBounded } from '#engine/kernel/caches'
import type { ExpectedWebhook } from '../attempt.ts'
import { safeIdleMs } from '../handshake-backlog.ts'

export const reuseLimits = {
  /** Many servers close a connection after five idle seconds. */
  trustedIdleMs: 4_000,
  /** Load balancers commonly close one after 60. */
  agedIdleMsMax: 54_000,
  /** A node becomes crowded if so many hosts lack a trusted connection within `trustedIdleMs`. */
  crowdHostsMin: 128,
  crowdedMs: 60_000,
  /** An attempt waits this long for a busy connection before its host gets more of them. */
  patienceMs: 1_000,
  /** A host also gets one more connection for every so many attempts that have had to wait. */
  waitsMax: 16,
  distrustMs: 86_400_000,
} as const

const distrustCacheSize: CacheSize = { usualCount: 32_768, entryBytes: 150, miss: 'costly' }

export class ReusePolicy {
  readonly #crowdHostsMin: number
  readonly #coldOrigins = new Set<string>()
  #coldFromMs = -Infinity
  #crowdedUntilMs = -Infinity
  readonly #distrustedUntilMs = new Map<string, number>()

  constructor(crowdHostsMin: number = reuseLimits.crowdHostsMin) {
    this.#crowdHostsMin = crowdHostsMin
  }

  /**
   * Records that an attempt has found no connection, or only an aged one. Counting handshakes
   * instead would end the reuse as soon as it worked.
   */
  recordColdOrigin(origin: string, nowMs: number): void {
    if (nowMs - this.#coldFromMs > reuseLimits.trustedIdleMs) {
      this.#coldFromMs = nowMs
      this.#coldOrigins.clear()
    }
    if (this.#coldOrigins.add(origin).size >= this.#crowdHostsMin) {
      this.#crowdedUntilMs = nowMs + reuseLimits.crowdedMs
    }
  }

  /** Returns whether the attempt may wait for a busy connection, or take an aged one (REUSE-1). */
  maySaveHandshake({ isRepeatable, timeoutMs }: ExpectedWebhook, nowMs: number): boolean {
    // An attempt waits for a connection no longer than its timeout, so that must not be short.
    const canWait = timeoutMs >= 2 * reuseLimits.patienceMs
    return isRepeatable === true && canWait && nowMs < this.#crowdedUntilMs
  }

  allowsIdle({ isRepeatable }: ExpectedWebhook, idleMs: number, nowMs: number): boolean {
    return isRepeatable === true || idleMs < safeIdleMs || nowMs >= this.#crowdedUntilMs
  }

  allowsAged(origin: string, attempt: ExpectedWebhook, nowMs: number): boolean {
    const isTrusted = nowMs >= (this.#distrustedUntilMs.get(origin) ?? -Infinity)
    return isTrusted && this.maySaveHandshake(attempt, nowMs)
  }

  recordAgedLoss(origin: string, nowMs: number): void {
    const untilMs = nowMs + reuseLimits.distrustMs
    setBounded(this.#distrustedUntilMs, origin, untilMs, computeCacheCapacity(distrustCacheSize))
  }
}
