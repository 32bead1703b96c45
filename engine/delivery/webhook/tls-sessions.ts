// Keeps each receiver's newest TLS session. A handshake that resumes it verifies no certificates,
// which can save half its CPU. undici's own cache loses its sessions at a full garbage collection.
//   REUSE-9. A session is offered only to the name and port that issued it, and only with the same
//       client certificate and authorities.

export const sessionLimits = {
  /** A session contains its server's certificate, so this is enough for about 16,000. */
  bytesMax: 32 * 2 ** 20,
  /** Each resumption yields a new session, so an expired certificate would never be noticed. */
  verifiedMsMax: 3_600_000,
} as const

interface Session {
  readonly bytes: Buffer
  /** When a full handshake last verified the server's certificate. */
  readonly verifiedMs: number
}

export class TlsSessions {
  /** The oldest session comes first. */
  readonly #sessions = new Map<string, Session>()
  #bytes = 0

  find(key: string, nowMs: number): Session | undefined {
    const session = this.#sessions.get(key)
    return session && nowMs - session.verifiedMs < sessionLimits.verifiedMsMax ? session : undefined
  }

  save(key: string, session: Session): void {
    this.delete(key)
    this.#sessions.set(key, session)
    this.#bytes += session.bytes.length
    for (const oldest of this.#sessions.keys()) {
      if (this.#bytes <= sessionLimits.bytesMax) return
      this.delete(oldest)
    }
  }

  delete(key: string): void {
    this.#bytes -= this.#sessions.get(key)?.bytes.length ?? 0
    this.#sessions.delete(key)
  }
}
