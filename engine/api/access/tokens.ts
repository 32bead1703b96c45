// Verifies JWTs of an identity provider against its key set (JWKS), and caches the results.
//   ACCESS-4. A token is accepted only if the provider signed it for this cluster and it has not
//       expired. A token without an expiry is never accepted.

import {
  createLocalJWKSet,
  createRemoteJWKSet,
  errors,
  type JSONWebKeySet,
  jwtVerify,
  type JWTVerifyGetKey,
} from 'jose'
import type { Clock } from '#base/clock'
import { type CacheSize, computeCacheCapacity, setBounded } from '#engine/kernel/caches'
import { ConfigError, type NodeConfig } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'
import { messageOf } from '../service/errors.ts'
import type { Warn } from '../service/leader-job.ts'
import { explainUntrustedEmail } from './verified-email.ts'

export type TokenRules = NonNullable<NonNullable<NodeConfig['access']>['tokens']>

export interface TokenSubject {
  readonly subject: string
  readonly untilMs: number
}

/** The cache of verified tokens. The oldest is evicted first. */
const tokenCacheSize: CacheSize = { usualCount: 10_000, entryBytes: 2_500, miss: 'costly' }
/** Tolerated clock skew between the provider and this cluster. */
const toleranceSeconds = 30
/** The key file is read again at most this often. */
const rereadMs = 10_000
/**
 * How long a verification is cached. It must expire, because the provider may withdraw the signing
 * key.
 */
const recheckMs = 60_000
/**
 * Only asymmetric algorithms are accepted, because a node that verifies tokens must not be able to
 * sign them.
 */
const algorithms = [
  ...['EdDSA', 'Ed25519', 'ES256', 'ES384', 'ES512'],
  ...['PS256', 'PS384', 'PS512', 'RS256', 'RS384', 'RS512'],
]

interface TokensContext {
  readonly clock: Clock
  readonly readFile: (path: string) => string
  readonly warn: Warn
}

interface CachedToken extends TokenSubject {
  readonly checkedMs: number
}

export class Tokens {
  readonly #rules: TokenRules
  readonly #options: TokensContext
  readonly #known = new Map<string, CachedToken>()
  #keys: JWTVerifyGetKey
  /**
   * The times of the last periodic read of the key file, and of the last read that was triggered by
   * an unknown signing key.
   */
  readonly #readMs: { regular: number; missing: number }

  /** Throws a ConfigError if the key file cannot be used. */
  constructor(rules: TokenRules, context: TokensContext) {
    this.#rules = rules
    this.#options = context
    this.#keys = this.#readKeys()
    const nowMs = context.clock.monotonicMs()
    this.#readMs = { regular: nowMs, missing: nowMs }
  }

  /**
   * Verifies a token and returns its subject. Rejects with UNAUTHENTICATED if the token is invalid,
   * or with CONNECTION_FAILED if the provider is unreachable.
   */
  async verifySubject(token: string): Promise<TokenSubject> {
    const checkedMs = this.#options.clock.monotonicMs()
    const known = this.#known.get(token)
    if (known !== undefined && checkedMs - known.checkedMs < recheckMs) return known
    this.#known.delete(token)
    this.#reread('regular', checkedMs)
    try {
      return this.#remember(token, {
        ...(await this.#verifyWithReload(token, checkedMs)),
        checkedMs,
      })
    } catch (error) {
      if (this.#rules.keysUrl === undefined || isTokenError(error)) throw toInvalidTokenError(error)
      // An outage of the provider does not lock out callers whose tokens were verified before.
      if (known !== undefined) return this.#remember(token, { ...known, checkedMs })
      const reason = `the identity provider's signing keys cannot be fetched: ${messageOf(error)}`
      throw new SchedulerError('CONNECTION_FAILED', reason, { cause: error })
    }
  }

  /**
   * Verifies a token. If its signing key is unknown, the key may have been added since the key file
   * was loaded, so the file is reloaded for a second try.
   */
  async #verifyWithReload(token: string, nowMs: number): Promise<TokenSubject> {
    try {
      return await this.#verify(token)
    } catch (error) {
      const isMissing = error instanceof errors.JWKSNoMatchingKey
      if (!isMissing || !this.#reread('missing', nowMs)) throw error
      return await this.#verify(token)
    }
  }

  async #verify(token: string): Promise<TokenSubject> {
    const { issuer, audience, subjectClaim } = this.#rules
    const { payload } = await jwtVerify(token, this.#keys, {
      issuer,
      audience,
      algorithms,
      clockTolerance: toleranceSeconds,
      requiredClaims: ['exp', subjectClaim],
      currentDate: new Date(this.#options.clock.wallMs()),
    })
    const subject = payload[subjectClaim]
    if (typeof subject !== 'string' || subject === '') {
      throw new errors.JWTInvalid(`its claim "${subjectClaim}" is empty or not a string`)
    }
    const doubt = explainUntrustedEmail(payload, this.#rules)
    if (doubt !== undefined) throw new errors.JWTInvalid(doubt)
    return { subject, untilMs: ((payload.exp ?? 0) + toleranceSeconds) * 1_000 }
  }

  #remember(token: string, subject: CachedToken): TokenSubject {
    setBounded(this.#known, token, subject, computeCacheCapacity(tokenCacheSize))
    return subject
  }

  /**
   * Reloads the key file unless it was read recently, and returns whether it tried. If the file is
   * half written or missing, the old keys stay in use.
   */
  #reread(why: 'regular' | 'missing', nowMs: number): boolean {
    if (this.#rules.keysFile === undefined || nowMs - this.#readMs[why] < rereadMs) return false
    this.#readMs[why] = nowMs
    try {
      this.#keys = this.#readKeys()
    } catch (error) {
      this.#options.warn('cannot reload access.tokens.keysFile; keeping the old keys', {
        reason: String(error),
      })
    }
    return true
  }

  #readKeys(): JWTVerifyGetKey {
    const { keysFile, keysUrl } = this.#rules
    if (keysUrl !== undefined) return createRemoteJWKSet(new URL(keysUrl))
    try {
      return createLocalJWKSet(JSON.parse(this.#options.readFile(keysFile ?? '')) as JSONWebKeySet)
    } catch (error) {
      const message = `can not be used (${messageOf(error)}); it must be a JSON Web Key Set`
      throw new ConfigError('access.tokens.keysFile', [`${keysFile} ${message}`])
    }
  }
}

/** Whether the token is at fault, rather than the download of the provider's keys. */
function isTokenError(error: unknown): boolean {
  if (!(error instanceof errors.JOSEError)) return false
  const downloadErrors = [errors.JOSEError, errors.JWKSTimeout, errors.JWKSInvalid]
  return !downloadErrors.some(({ code }) => code === error.code)
}

function toInvalidTokenError(cause: unknown): SchedulerError {
  const message = `this token is invalid: ${messageOf(cause)}`
  return new SchedulerError('UNAUTHENTICATED', message, { cause })
}
