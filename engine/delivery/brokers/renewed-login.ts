// Opens publishers whose token or keys expire. When these have been renewed, the publisher reports
// that it is leaving: it settles its messages, and the queue opens another. Drivers therefore need
// no renewal of their own, and a failure to get a token always comes before a message is sent.

import type { Clock } from '#base/clock'
import { type RenewingSecret, RenewingSecrets } from '#engine/kernel/renewing-secret'
import { startAnswerTimeout } from './answer-timeout.ts'
import type { BrokerCredential } from './broker-login.ts'
import { issueLogin, needsIssuer } from './login-issuers.ts'
import {
  type Driver,
  messageOf,
  OpenError,
  type Publisher,
  type PublisherOptions,
} from './publisher.ts'

type Secret = RenewingSecret<BrokerCredential>

const checkEveryMs = 500

export class RenewedLogins {
  readonly #clock: Clock
  readonly #secrets: RenewingSecrets<BrokerCredential>

  constructor(clock: Clock) {
    this.#clock = clock
    this.#secrets = new RenewingSecrets(clock)
  }

  /** The issuer and the broker each get `openTimeoutMs` to answer. */
  async open(
    driver: Driver,
    options: PublisherOptions,
    allowNetworks: readonly string[],
  ): Promise<Publisher> {
    const stored = options.credential
    if (!needsIssuer(stored)) return await driver.open(options)
    const secret = this.#secrets.ensure([stored, allowNetworks], () =>
      issueLogin(stored, allowNetworks, this.#clock),
    )
    const credential = await waitForIssuer(secret, options.openTimeoutMs)
    const publisher = await driver.open({ ...options, credential }).catch((error: unknown) => {
      if (error instanceof OpenError && error.kind === 'CONFIGURATION') secret.forget(credential)
      throw error
    })
    const check = (): void => {
      timer = this.#clock.after(checkEveryMs, check)
      if (!secret.isCurrent(credential)) options.onLeaving()
    }
    let timer = this.#clock.after(checkEveryMs, check)
    return {
      serverVersion: publisher.serverVersion,
      publish: (message) => publisher.publish(message),
      close() {
        timer.cancel()
        publisher.close()
      },
    }
  }
}

/** The request goes on after the timeout, so the answer of a slow issuer serves the next try. */
async function waitForIssuer(secret: Secret, timeoutMs: number): Promise<BrokerCredential> {
  const timeout = Promise.withResolvers<never>()
  const cancelTimeout = startAnswerTimeout(timeoutMs, () => {
    timeout.reject(new OpenError('CONNECT', 'no key or token for the login was issued in time'))
  })
  try {
    return await Promise.race([secret.get(), timeout.promise])
  } catch (error) {
    if (error instanceof OpenError) throw error
    throw new OpenError('CONFIGURATION', messageOf(error), error)
  } finally {
    cancelTimeout()
  }
}
