// Encrypts ("seals") the state of a dashboard sign-in, so that the browser can store it. The result
// is an encrypted JWT that any node can decrypt ("open"). Its key is derived from the cluster's
// root key and the page secret, a random value that the dashboard sends in a header.
//   ACCESS-7. Using a session takes both the cookie, which scripts cannot read, and the page
//       secret, which other sites and other ports of the same host never receive.

import { hkdfSync } from 'node:crypto'
import { EncryptJWT, errors, jwtDecrypt } from 'jose'
import type { Clock } from '#base/clock'

/** A signed-in browser. It has no roles of its own: every call looks them up (ACCESS-2). */
export type Session =
  | { readonly type: 'key'; readonly key: string }
  | {
      readonly type: 'user'
      readonly subject: string
      /** The provider's id for the user. Cookies from older releases do not have it. */
      readonly sub?: string
      /** The time at which the provider's token expires and the session has to be renewed. */
      readonly untilMs: number
      readonly refreshToken?: string | undefined
    }

/** A visit to the identity provider from which the browser has not come back yet. */
export interface Visit {
  readonly redirectUri: string
  readonly state: string
  readonly nonce: string
  readonly codeVerifier: string
}

interface Contents {
  readonly session: Session
  readonly visit: Visit
}

export interface Sealed<T> {
  readonly content: T
  /** The time after which `open` rejects the value. */
  readonly endMs: number
}

const header = { alg: 'dir', enc: 'A256GCM' } as const

export class Sealer {
  readonly #rootKey: string
  readonly #clock: Pick<Clock, 'wallMs'>

  constructor(rootKey: string, clock: Pick<Clock, 'wallMs'>) {
    this.#rootKey = rootKey
    this.#clock = clock
  }

  seal<Kind extends keyof Contents>(
    kind: Kind,
    pageSecret: string,
    { content, endMs }: Sealed<Contents[Kind]>,
  ): Promise<string> {
    return new EncryptJWT({ content })
      .setProtectedHeader(header)
      .setExpirationTime(new Date(endMs))
      .encrypt(this.#deriveKey(kind, pageSecret))
  }

  /**
   * Decrypts a sealed value. Returns undefined if it has expired, was altered, or belongs to
   * another page or cluster.
   */
  async open<Kind extends keyof Contents>(
    kind: Kind,
    pageSecret: string,
    text: string,
  ): Promise<Sealed<Contents[Kind]> | undefined> {
    try {
      const key = this.#deriveKey(kind, pageSecret)
      const { payload } = await jwtDecrypt<{ content: Contents[Kind] }>(text, key, {
        keyManagementAlgorithms: [header.alg],
        contentEncryptionAlgorithms: [header.enc],
        currentDate: new Date(this.#clock.wallMs()),
      })
      return { content: payload.content, endMs: (payload.exp ?? 0) * 1_000 }
    } catch (error) {
      if (error instanceof errors.JOSEError) return undefined
      throw error
    }
  }

  /** Each kind has its own key, so that one cannot be passed off as the other. */
  #deriveKey(kind: keyof Contents, pageSecret: string): Uint8Array {
    return new Uint8Array(hkdfSync('sha256', this.#rootKey, pageSecret, `schedd ${kind}`, 32))
  }
}
