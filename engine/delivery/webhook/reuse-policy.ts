// Decides when saving a TLS handshake is worth a wait or a risk. A receiver or a firewall may drop
// an idle connection without a word, and a request that is then sent on it has an unknown outcome.
// A connection is therefore called "aged" once it has been idle for `trustedIdleMs`, unless its
// receiver has announced a timeout. A node is "crowded" while it calls so many HTTPS hosts that
// handshakes would limit its rate. The caller passes in the time.
//   REUSE-1. An aged connection carries an attempt only on a crowded node, and only if the task
//       would be retried after an unknown outcome. The system must be able to test it (REUSE-5).
//   REUSE-2. If an aged connection loses a request, its origin's aged connections are not used for
//       a day. If that is common, the cause is probably our own network, so none are used.

import { setBounded } from '#engine/kernel/caches'
import type { ExpectedWebhook } from '../attempt.ts'
import { hasSocketTable } from './socket-table.ts'

export const reuseLimits = {
  /** Many servers close a connection after five idle seconds. */
  trustedIdleMs: 4_000,
  /** A crowded thread can lag by seconds, so it tests connections before they are aged. */
  testedIdleMs: 2_000,
  /** Load balancers commonly close one after 60. */
  agedIdleMsMax: 54_000,
  /** A node becomes crowded if so many hosts lack a trusted connection within `trustedIdleMs`. */
  crowdHostsMin: 128,
  crowdedMs: 60_000,
  /** An attempt waits this long for a busy connection before its host gets more of them. */
  patienceMs: 1_000,
  /** A host also gets more connections once so many of its attempts have had to wait. */
  waitsMax: 16,
  distrustMs: 86_400_000,
  distrustedMax: 32_768,
  /** So many origins may lose a request, and one more for every `answersPerLoss` answers. */
  lossesMax: 8,
  answersPerLoss: 100,
} as const

export class ReusePolicy {
  readonly #crowdHostsMin: number
  readonly #coldOrigins = new Set<string>()
  #coldFromMs = -Infinity
  #crowdedUntilMs = -Infinity
  readonly #distrustedUntilMs = new Map<string, number>()
  #allDistrustedUntilMs = -Infinity
  #lossBalance = 0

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
  maySaveHandshake(attempt: ExpectedWebhook, nowMs: number): boolean {
    return attempt.isRepeatable === true && this.#mayDelay(attempt, nowMs)
  }

  /** Returns whether to test a connection (REUSE-5). It is true for all aged ones that are used. */
  needsTest(attempt: ExpectedWebhook, idleMs: number, nowMs: number): boolean {
    return idleMs >= reuseLimits.testedIdleMs && this.#mayDelay(attempt, nowMs)
  }

  allowsAged(origin: string, attempt: ExpectedWebhook, nowMs: number): boolean {
    return (
      hasSocketTable &&
      this.maySaveHandshake(attempt, nowMs) &&
      nowMs >= this.#allDistrustedUntilMs &&
      !this.#isDistrusted(origin, nowMs)
    )
  }

  recordAgedAnswer(): void {
    this.#lossBalance = Math.max(0, this.#lossBalance - 1 / reuseLimits.answersPerLoss)
  }

  recordAgedLoss(origin: string, nowMs: number): void {
    if (this.#isDistrusted(origin, nowMs)) return
    const untilMs = nowMs + reuseLimits.distrustMs
    setBounded(this.#distrustedUntilMs, origin, untilMs, reuseLimits.distrustedMax)
    this.#lossBalance += 1
    if (this.#lossBalance <= reuseLimits.lossesMax) return
    this.#lossBalance = 0
    this.#allDistrustedUntilMs = untilMs
  }

  /** An attempt waits for a connection no longer than its timeout, so that must not be short. */
  #mayDelay({ timeoutMs }: ExpectedWebhook, nowMs: number): boolean {
    return nowMs < this.#crowdedUntilMs && timeoutMs >= 2 * reuseLimits.patienceMs
  }

  #isDistrusted(origin: string, nowMs: number): boolean {
    return nowMs < (this.#distrustedUntilMs.get(origin) ?? -Infinity)
  }
}
