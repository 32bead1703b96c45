// Creates and verifies report tokens. A webhook receiver that finishes its work asynchronously
// presents one with its result, to prove that it got the attempt. The lease, not the token, decides
// whether the attempt is still running.
//   EGRESS-6. A token names one attempt of one task, and cannot be forged without the key file.

import { timingSafeEqual } from 'node:crypto'
import { Hmac } from './hmac.ts'
import type { Keyring } from './keyring.ts'

const purpose = 'report tokens'
/** The length of the MAC in base64url: 132 bits. */
const macChars = 22
const noBytes = new Uint8Array(0)

export interface ReportedAttempt {
  /** The task's key, `namespace/task_id`. */
  readonly key: string
  /** The fencing token of the attempt's lease. */
  readonly token: number
}

export class ReportTokens {
  /**
   * The key for new tokens, which the webhook thread also uses. It is undefined without a key file.
   */
  readonly currentKey: Uint8Array | undefined
  readonly #current: Hmac | undefined
  readonly #all: readonly Hmac[]

  constructor(keyring: Pick<Keyring, 'derive' | 'deriveAll'>) {
    this.currentKey = keyring.derive(purpose)
    this.#current = this.currentKey && new Hmac(this.currentKey)
    this.#all = keyring.deriveAll(purpose).map((key) => new Hmac(key))
  }

  /** Creates the token for an attempt. Returns undefined if the node has no key file. */
  create({ key, token }: ReportedAttempt): string | undefined {
    if (this.#current === undefined) return undefined
    const text = `${key}/${token}`
    return `${text}/${computeMac(this.#current, text)}`
  }

  /** Returns the token's attempt, or undefined if the token is invalid or its key was retired. */
  verify(text: string): ReportedAttempt | undefined {
    const match = /^([^/]+\/[^/]+)\/(\d{1,16})\/([\w-]+)$/.exec(text)
    if (match === null) return undefined
    const [, key = '', token = '', mac = ''] = match
    if (mac.length !== macChars) return undefined
    const isRight = this.#all.some((hmac) =>
      timingSafeEqual(Buffer.from(computeMac(hmac, `${key}/${token}`)), Buffer.from(mac)),
    )
    return isRight ? { key, token: Number(token) } : undefined
  }
}

function computeMac(hmac: Hmac, text: string): string {
  return hmac.digest(text, noBytes, 'base64url').slice(0, macChars)
}
