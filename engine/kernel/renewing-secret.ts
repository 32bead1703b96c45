// Holds a secret that expires, such as a token, and replaces it while it is in use.
//   LOGIN-2. A secret is renewed from half of its lifetime on, and nobody waits for that. If its
//       issuer fails, it stays in use until shortly before it expires, and no longer.

import type { Clock } from '#base/clock'

export interface Expiring<T> {
  readonly value: T
  readonly lifetimeMs: number
}

/** A secret is given up this long before it expires, or for the last fifth of a short life. */
const marginMs = 30_000
/** After a failure, the issuer is left alone for this long. */
const retryMs = 1_000
/** The same while the old secret still works. */
const renewalRetryMs = 5_000
const fetchMsMax = 30_000

export class RenewingSecret<T> {
  readonly #clock: Clock
  readonly #fetch: () => Promise<Expiring<T>>
  #held: { readonly value: T; readonly untilMs: number } | undefined
  /** The latest request to the issuer, which may be under way or have failed. */
  #request: Promise<T> | undefined
  /** This is infinite while a request is under way. */
  #nextRequestMs = -Infinity

  constructor(clock: Clock, fetch: () => Promise<Expiring<T>>) {
    this.#clock = clock
    this.#fetch = fetch
  }

  /** Returns the secret, and waits for the issuer only if there is no valid one. */
  async get(): Promise<T> {
    const request = this.#requestIfDue()
    return this.#findValid() ?? (await request)
  }

  /** Returns whether `get` would still return this value. It starts a renewal that is due. */
  isCurrent(value: T): boolean {
    void this.#requestIfDue()
    return this.#findValid() === value
  }

  /** Drops a value that a server has refused, since it may have been revoked. */
  forget(value: T): void {
    if (this.#held?.value !== value) return
    this.#held = undefined
    if (this.#nextRequestMs !== Infinity) this.#request = undefined
  }

  #findValid(): T | undefined {
    const held = this.#held
    return held && this.#clock.monotonicMs() < held.untilMs ? held.value : undefined
  }

  #requestIfDue(): Promise<T> {
    if (this.#request === undefined || this.#clock.monotonicMs() >= this.#nextRequestMs) {
      this.#nextRequestMs = Infinity
      this.#request = this.#renew()
      this.#request.catch(() => {
        const waitMs = this.#findValid() === undefined ? retryMs : renewalRetryMs
        this.#nextRequestMs = this.#clock.monotonicMs() + waitMs
      })
    }
    return this.#request
  }

  async #renew(): Promise<T> {
    const startedMs = this.#clock.monotonicMs()
    const timeout = Promise.withResolvers<never>()
    const timer = this.#clock.after(fetchMsMax, () => {
      timeout.reject(new Error(`no key or token was issued within ${fetchMsMax} ms`))
    })
    try {
      const { value, lifetimeMs } = await Promise.race([this.#fetch(), timeout.promise])
      this.#held = { value, untilMs: startedMs + lifetimeMs - Math.min(marginMs, lifetimeMs / 5) }
      this.#nextRequestMs = startedMs + lifetimeMs / 2
      return value
    } finally {
      timer.cancel()
    }
  }
}

const secretsMax = 1_024

/** Lets all users of equal settings share a secret. The least recently used ones are dropped. */
export class RenewingSecrets<T> {
  readonly #clock: Clock
  readonly #known = new Map<string, RenewingSecret<T>>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** `settings` must hold everything that `fetch` depends on. */
  ensure(settings: object, fetch: () => Promise<Expiring<T>>): RenewingSecret<T> {
    const key = JSON.stringify(settings)
    const secret = this.#known.get(key) ?? new RenewingSecret(this.#clock, fetch)
    this.#known.delete(key)
    this.#known.set(key, secret)
    const [oldest = ''] = this.#known.keys()
    if (this.#known.size > secretsMax) this.#known.delete(oldest)
    return secret
  }
}
