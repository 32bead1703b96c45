// Starts and renews dashboard sessions. A session starts with an API key or with a sign-in at the
// identity provider. It is stored only in an encrypted cookie (sealer.ts), so it works on every
// node and survives restarts.

import type { Clock } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import type { Proof } from '../request/context.ts'
import type { IdentityProvider } from './identity-provider.ts'
import type { Sealed, Sealer, Session } from './sealer.ts'
import { cookieValueCharsMax } from './session-cookie.ts'

/** The time that a person has to sign in at the provider. */
const visitMsMax = 900_000

export interface SessionsOptions {
  readonly sealer: Sealer
  readonly clock: Clock
  readonly lifeMs: number
  readonly provider: IdentityProvider | undefined
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

/** The session credentials that a browser sent with its request. */
export interface Browser {
  readonly pageSecret: string
  readonly cookie: string
  /** Rejects with UNAUTHENTICATED unless the cluster accepts the credentials. */
  readonly check: (proof: Proof) => Promise<unknown>
}

export interface NewCookie {
  readonly value: string
  readonly lifeMs: number
}

export class Sessions {
  readonly #options: SessionsOptions

  constructor(options: SessionsOptions) {
    this.#options = options
  }

  /**
   * Returns the credentials in a session cookie, or undefined if the session has ended or needs to
   * be renewed.
   */
  async readCredentials(pageSecret: string, cookie: string): Promise<Proof | undefined> {
    const session = (await this.#options.sealer.open('session', pageSecret, cookie))?.content
    return session === undefined || this.#hasExpired(session) ? undefined : toProof(session)
  }

  async beginWithKey(browser: Browser, key: string): Promise<NewCookie> {
    const session = { type: 'key', key } as const
    await browser.check(toProof(session))
    return await this.#begin(browser, session)
  }

  /**
   * Starts a sign-in at the provider. Returns the provider's URL and an encrypted ticket, which the
   * dashboard keeps and sends back when the browser returns.
   */
  async leaveForProvider({ pageSecret }: Browser, redirectUri: string) {
    const { url, visit } = await this.#provider.begin(redirectUri)
    const endMs = this.#options.clock.wallMs() + visitMsMax
    return {
      url,
      ticket: await this.#options.sealer.seal('visit', pageSecret, { content: visit, endMs }),
    }
  }

  async returnFromProvider(browser: Browser, ticket: string, query: string): Promise<NewCookie> {
    const visit = await this.#options.sealer.open('visit', browser.pageSecret, ticket)
    if (visit === undefined) throw unauthenticated('the sign-in took too long; begin it again')
    return await this.#begin(browser, await this.#provider.finish(visit.content, query))
  }

  /**
   * Returns a renewed cookie, or undefined if the current one is still valid. Rejects with
   * UNAUTHENTICATED if the session has ended.
   */
  async renew(browser: Browser): Promise<NewCookie | undefined> {
    const sealed = await this.#options.sealer.open('session', browser.pageSecret, browser.cookie)
    if (sealed === undefined) throw unauthenticated('this session has ended')
    const { content: session, endMs } = sealed
    if (session.type === 'user' && this.#hasExpired(session)) {
      if (this.#options.provider === undefined) throw unauthenticated('this session has ended')
      return await this.#buildCookie(browser, {
        content: await this.#provider.renew(session),
        endMs,
      })
    }
    await browser.check(toProof(session))
    return undefined
  }

  #begin(browser: Browser, session: Session): Promise<NewCookie> {
    const endMs = this.#options.clock.wallMs() + this.#options.lifeMs
    return this.#buildCookie(browser, { content: session, endMs })
  }

  async #buildCookie(browser: Browser, sealed: Sealed<Session>): Promise<NewCookie> {
    const { content, endMs } = sealed
    const value = await this.#options.sealer.seal('session', browser.pageSecret, sealed)
    const lifeMs = endMs - this.#options.clock.wallMs()
    if (value.length <= cookieValueCharsMax) return { value, lifeMs }
    if (content.type === 'key' || content.refreshToken === undefined) {
      throw unauthenticated('this key or token is too long for a cookie; use an API key')
    }
    // Drop the refresh token so that the cookie fits. The session then ends when its first token
    // expires, which is better than failing the sign-in.
    const fields = { subject: content.subject, refreshTokenChars: content.refreshToken.length }
    this.#options.warn(
      'a sign-in will not be renewed: its refresh token is too long for a cookie',
      fields,
    )
    return await this.#buildCookie(browser, {
      content: { ...content, refreshToken: undefined },
      endMs,
    })
  }

  #hasExpired(session: Session): boolean {
    return session.type === 'user' && session.untilMs <= this.#options.clock.wallMs()
  }

  get #provider(): IdentityProvider {
    if (this.#options.provider !== undefined) return this.#options.provider
    const message = 'this node has no identity provider: set access.oidc (docs/operate/security.md)'
    throw new SchedulerError('NOT_CONFIGURED', message)
  }
}

function toProof(session: Session): Proof {
  if (session.type === 'key') return { authorization: `Bearer ${session.key}` }
  return { authorization: '', token: { subject: session.subject, untilMs: session.untilMs } }
}

const unauthenticated = (message: string) => new SchedulerError('UNAUTHENTICATED', message)
