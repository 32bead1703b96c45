// Holds the sessions by which nodes and workers keep their leases on a shard alive, and caches the
// earliest expiry.

import type { SessionRecord } from '../records/records.ts'

export class SessionTable {
  readonly #byId = new Map<number, SessionRecord>()
  /** The earliest expiry of any session, or NaN if it must be recomputed. */
  #earliestMs: number = Infinity

  get byId(): ReadonlyMap<number, SessionRecord> {
    return this.#byId
  }

  put(session: SessionRecord): void {
    const replaced = this.#byId.get(session.id)
    if (replaced?.expiresAtMs === this.#earliestMs) this.#earliestMs = Number.NaN
    this.#byId.set(session.id, session)
    // `Math.min` propagates NaN, so an invalid cache stays invalid.
    this.#earliestMs = Math.min(this.#earliestMs, session.expiresAtMs)
  }

  remove(session: SessionRecord): void {
    this.#byId.delete(session.id)
    if (session.expiresAtMs === this.#earliestMs) this.#earliestMs = Number.NaN
  }

  /** Returns when the first session expires, or Infinity if there is no session. */
  earliestExpiryMs(): number {
    if (Number.isNaN(this.#earliestMs)) {
      this.#earliestMs = Infinity
      for (const { expiresAtMs } of this.#byId.values()) {
        this.#earliestMs = Math.min(this.#earliestMs, expiresAtMs)
      }
    }
    return this.#earliestMs
  }
}
