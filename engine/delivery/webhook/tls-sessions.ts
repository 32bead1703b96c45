// Keeps each receiver's newest TLS session. A handshake that resumes it verifies no certificates,
// which can save half its CPU. undici's own cache loses its sessions at a full garbage collection.
//   REUSE-9. A session is offered only to the name and port that issued it, and only with the same
//       client certificate and authorities.
//   REUSE-12. No session is offered once a certificate that its full handshake verified has
//       expired, nor an hour after that handshake.

import { copyToOwnBuffer } from '#base/own-bytes'
import { readMemoryPlan } from '#engine/kernel/memory-plan'

export const sessionLimits = {
  /** A session contains its server's certificate, so this is enough for about 16,000. */
  bytesMax: 32 * 2 ** 20,
  /** Each resumption yields a new session, so without a bound nothing would be verified again. */
  verifiedMsMax: 3_600_000,
} as const

interface Session {
  readonly bytes: Buffer
  /** When the next full handshake is due, on the monotonic clock. */
  readonly untilMs: number
}

/** The fields that matter here, of a certificate as `node:tls` describes it. */
export interface ChainLink {
  readonly valid_to: string
  /** A root certificate is its own issuer. */
  readonly issuerCertificate?: ChainLink
}

/** Computes how long the sessions of a full handshake may be resumed (REUSE-12). */
export function computeSessionLifetimeMs(leaf: ChainLink, wallMs: number): number {
  const chain = new Set([leaf])
  for (const { issuerCertificate } of chain) if (issuerCertificate) chain.add(issuerCertificate)
  const [leafMs = 0, ...issuersMs] = [...chain].map((one) => Date.parse(one.valid_to) - wallMs)
  // Some servers still send an expired cross-signature. The handshake has succeeded without it.
  const validMs = issuersMs.filter((leftMs) => leftMs > 0)
  return Math.min(sessionLimits.verifiedMsMax, leafMs, ...validMs)
}

export class TlsSessions {
  /** The oldest session comes first. */
  readonly #sessions = new Map<string, Session>()
  readonly #bytesMax = Math.min(sessionLimits.bytesMax, readMemoryPlan().costlyCacheBytesMax)
  #bytes = 0

  find(key: string, nowMs: number): Session | undefined {
    const session = this.#sessions.get(key)
    return session && nowMs < session.untilMs ? session : undefined
  }

  save(key: string, session: Session): void {
    this.delete(key)
    this.#sessions.set(key, { ...session, bytes: copyToOwnBuffer(session.bytes) })
    this.#bytes += session.bytes.length
    for (const oldest of this.#sessions.keys()) {
      if (this.#bytes <= this.#bytesMax) return
      this.delete(oldest)
    }
  }

  delete(key: string): void {
    this.#bytes -= this.#sessions.get(key)?.bytes.length ?? 0
    this.#sessions.delete(key)
  }
}
