// JWTs of an identity provider: whom they are of.
// Owns: their verification, and remembering it.  Does not: say what a subject may do (callers.ts).
//   ACCESS-4. A token counts only if it was signed by a key of the provider, for this cluster, and
//       has not expired; one without an end never does.

import {
  createLocalJWKSet,
  createRemoteJWKSet,
  errors,
  type JSONWebKeySet,
  jwtVerify,
  type JWTVerifyGetKey,
} from 'jose'
import type { Clock } from '#base/clock'
import { ConfigError, type NodeConfig } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'

export type TokenRules = NonNullable<NonNullable<NodeConfig['access']>['tokens']>

export interface TokenSubject {
  readonly subject: string
  readonly untilMs: number
}

/** Tokens whose signature need not be checked again; the oldest is forgotten first. */
export const tokensKnownMax = 10_000
/** Clocks of the provider and of this cluster may be so far apart. */
const toleranceSeconds = 30
/** A file of keys is read again for a token that comes so long after the last time. */
const rereadMs = 10_000
/** So long a signature counts without another look at the provider's keys: one may be withdrawn. */
const recheckMs = 60_000
/** Only such that nobody can sign with who can verify. */
const algorithms = [
  ...['EdDSA', 'Ed25519', 'ES256', 'ES384', 'ES512'],
  ...['PS256', 'PS384', 'PS512', 'RS256', 'RS384', 'RS512'],
]

type Keys = JWTVerifyGetKey

interface TokensContext {
  readonly clock: Clock
  readonly readFile: (path: string) => string
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

interface KnownToken extends TokenSubject {
  readonly checkedMs: number
}

export class Tokens {
  readonly #rules: TokenRules
  readonly #o: TokensContext
  readonly #known = new Map<string, KnownToken>()
  #keys: Keys
  /** When the file of keys was read last, and when for a key that it did not have. */
  readonly #readMs: { regular: number; missing: number }

  /** Throws a ConfigError for a file of keys that can not be used. */
  constructor(rules: TokenRules, context: TokensContext) {
    this.#rules = rules
    this.#o = context
    this.#keys = this.#readKeys()
    const nowMs = context.clock.monotonicMs()
    this.#readMs = { regular: nowMs, missing: nowMs }
  }

  /** Rejects with UNAUTHENTICATED, and why; with CONNECTION_FAILED if nobody can tell now. */
  async subjectOf(token: string): Promise<TokenSubject> {
    const checkedMs = this.#o.clock.monotonicMs()
    const known = this.#known.get(token)
    if (known !== undefined && checkedMs - known.checkedMs < recheckMs) return known
    this.#known.delete(token)
    this.#reread('regular', checkedMs)
    try {
      return this.#remember(token, { ...(await this.#verifyAnew(token, checkedMs)), checkedMs })
    } catch (error) {
      if (this.#rules.keysUrl === undefined || isOfToken(error)) throw refusal(error)
      // A provider that is down locks nobody out who has shown that he is known.
      if (known !== undefined) return this.#remember(token, { ...known, checkedMs })
      const reason = `the keys of the provider can not be had now: ${textOf(error)}`
      throw new SchedulerError('CONNECTION_FAILED', reason, { cause: error })
    }
  }

  /** A key may be newer than what is known of the file. */
  async #verifyAnew(token: string, nowMs: number): Promise<TokenSubject> {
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
      ...{ issuer, audience, algorithms, clockTolerance: toleranceSeconds },
      requiredClaims: ['exp', subjectClaim],
      currentDate: new Date(this.#o.clock.wallMs()),
    })
    const subject = payload[subjectClaim]
    if (typeof subject !== 'string' || subject === '') {
      throw new errors.JWTInvalid(`its claim "${subjectClaim}" is no text`)
    }
    return { subject, untilMs: ((payload.exp ?? 0) + toleranceSeconds) * 1_000 }
  }

  #remember(token: string, subject: KnownToken): TokenSubject {
    this.#known.set(token, subject)
    const [oldest] = this.#known.keys()
    if (this.#known.size > tokensKnownMax && oldest !== undefined) this.#known.delete(oldest)
    return subject
  }

  /** A file that is being written, or is gone, changes nothing. */
  #reread(why: 'regular' | 'missing', nowMs: number): boolean {
    if (this.#rules.keysFile === undefined || nowMs - this.#readMs[why] < rereadMs) return false
    this.#readMs[why] = nowMs
    try {
      this.#keys = this.#readKeys()
    } catch (error) {
      this.#o.warn('the keys of tokens stay as they were', { reason: String(error) })
    }
    return true
  }

  #readKeys(): Keys {
    const { keysFile, keysUrl } = this.#rules
    if (keysUrl !== undefined) return createRemoteJWKSet(new URL(keysUrl))
    try {
      return createLocalJWKSet(JSON.parse(this.#o.readFile(keysFile ?? '')) as JSONWebKeySet)
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error)
      const message = `can not be used (${reason}); it must be a JSON Web Key Set`
      throw new ConfigError('access.tokens.keysFile', [`${keysFile} ${message}`])
    }
  }
}

/** Rather than of the way to the provider's keys. */
function isOfToken(error: unknown): boolean {
  if (!(error instanceof errors.JOSEError)) return false
  const ofTheWay = [errors.JOSEError, errors.JWKSTimeout, errors.JWKSInvalid]
  return !ofTheWay.some(({ code }) => code === error.code)
}

function refusal(cause: unknown): SchedulerError {
  const message = `this token is not taken: ${textOf(cause)}`
  return new SchedulerError('UNAUTHENTICATED', message, { cause })
}

const textOf = (cause: unknown): string => (cause instanceof Error ? cause.message : String(cause))
