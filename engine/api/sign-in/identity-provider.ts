// The OpenID Connect relying party: the authorization code flow with PKCE, state and nonce.
// Does not: keep anything between two requests, so each step may reach another node.

import * as oidc from 'openid-client'
import type { Clock } from '#base/clock'
import { ConfigError, type NodeConfig } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'
import { doubtAboutEmail } from '../access/verified-email.ts'
import { messageOf } from '../service/errors.ts'
import type { Session, Visit } from './sealer.ts'

export type ProviderRules = NonNullable<NonNullable<NodeConfig['access']>['oidc']>
export type UserSession = Extract<Session, { type: 'user' }>

type Tokens = oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers

/** For each request to the provider; a person waits for it. */
const timeoutSeconds = 10
/** A renewal whose answer names no lifetime holds this long. */
const lifetimeSecondsDefault = 300
/** OAuth errors that say "not now" rather than "no". */
const passingErrors: ReadonlySet<string> = new Set(['server_error', 'temporarily_unavailable'])

interface ProviderContext {
  readonly clock: Clock
  readonly readFile: (path: string) => string
}

export class IdentityProvider {
  readonly #rules: ProviderRules
  readonly #clock: Clock
  readonly #clientSecret: string | undefined
  #discovered: Promise<oidc.Configuration> | undefined

  /** Throws a ConfigError for a secret that cannot be read. Does not contact the provider. */
  constructor(rules: ProviderRules, { clock, readFile }: ProviderContext) {
    this.#rules = rules
    this.#clock = clock
    const file = rules.clientSecretFile
    this.#clientSecret = file === undefined ? undefined : readClientSecret(file, readFile)
  }

  /** Where to send the browser, and what to check when it comes back. */
  async begin(redirectUri: string): Promise<{ readonly url: string; readonly visit: Visit }> {
    const [state, nonce] = [oidc.randomState(), oidc.randomNonce()]
    const codeVerifier = oidc.randomPKCECodeVerifier()
    const url = oidc.buildAuthorizationUrl(await this.#configuration(), {
      ...{ redirect_uri: redirectUri, state, nonce },
      scope: [...new Set(['openid', ...this.#rules.scopes])].join(' '),
      code_challenge: await oidc.calculatePKCECodeChallenge(codeVerifier),
      code_challenge_method: 'S256',
    })
    return { url: url.href, visit: { redirectUri, state, nonce, codeVerifier } }
  }

  /** `query`: what the provider appended to the redirect URI. */
  async finish(visit: Visit, query: string): Promise<UserSession> {
    const configuration = await this.#configuration()
    const cameBackTo = Object.assign(new URL(visit.redirectUri), { search: query })
    const tokens = await oidc
      .authorizationCodeGrant(configuration, cameBackTo, {
        pkceCodeVerifier: visit.codeVerifier,
        expectedState: visit.state,
        expectedNonce: visit.nonce,
      })
      .catch(translate)
    const subject = await this.#subjectOf(tokens)
    const untilMs = this.#expiryMsOf(tokens)
    return { type: 'user', subject, untilMs, refreshToken: tokens.refresh_token }
  }

  /** Asks the provider whether the person is still welcome. */
  async renew(session: UserSession): Promise<UserSession> {
    if (session.refreshToken === undefined) throw refused('its token has expired')
    const configuration = await this.#configuration()
    const tokens = await oidc
      .refreshTokenGrant(configuration, session.refreshToken)
      .catch(translate)
    const refreshToken = tokens.refresh_token ?? session.refreshToken
    return { ...session, untilMs: this.#expiryMsOf(tokens), refreshToken }
  }

  async #subjectOf(tokens: Tokens): Promise<string> {
    const { subjectClaim, requireVerifiedEmail } = this.#rules
    const inToken = tokens.claims()
    if (inToken === undefined) throw refused('it sent no ID token')
    const configuration = await this.#configuration()
    // The standard lets a provider keep claims such as `email` for its UserInfo endpoint.
    const isProofDue = subjectClaim === 'email' && requireVerifiedEmail
    const isElsewhere =
      (inToken[subjectClaim] === undefined ||
        (isProofDue && inToken['email_verified'] === undefined)) &&
      configuration.serverMetadata().userinfo_endpoint !== undefined
    const claims = isElsewhere
      ? await oidc.fetchUserInfo(configuration, tokens.access_token, inToken.sub).catch(translate)
      : inToken
    const subject = claims[subjectClaim]
    if (typeof subject !== 'string' || subject === '') {
      throw refused(`it sent no claim "${subjectClaim}"; check access.oidc.scopes and subjectClaim`)
    }
    const doubt = doubtAboutEmail(claims, this.#rules)
    if (doubt !== undefined) throw refused(doubt)
    return subject
  }

  /** From the lifetime, not from `exp`: the provider's clock may differ from the cluster's. */
  #expiryMsOf(tokens: Tokens): number {
    const claims = tokens.claims()
    const seconds = claims === undefined ? tokens.expires_in : claims.exp - claims.iat
    return this.#clock.wallMs() + (seconds ?? lifetimeSecondsDefault) * 1_000
  }

  /** Discovered at the first use, so that a node starts while the provider is down. */
  #configuration(): Promise<oidc.Configuration> {
    this.#discovered ??= this.#discover().catch((error: unknown) => {
      this.#discovered = undefined
      throw unreachable(error)
    })
    return this.#discovered
  }

  async #discover(): Promise<oidc.Configuration> {
    const issuer = new URL(this.#rules.issuer)
    const secret = this.#clientSecret
    // Basic is the one method that every provider must support (RFC 6749, section 2.3.1).
    const authentication = secret === undefined ? oidc.None() : oidc.ClientSecretBasic(secret)
    // The configuration admits plain HTTP on loopback only.
    const plain = issuer.protocol === 'http:' ? [oidc.allowInsecureRequests] : []
    return await oidc.discovery(issuer, this.#rules.clientId, undefined, authentication, {
      timeout: timeoutSeconds,
      execute: [...plain, oidc.enableNonRepudiationChecks],
    })
  }
}

/** A refusal ends a session; an outage must not. */
function translate(error: unknown): never {
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError) {
    const reason = error.error_description ?? error.error
    if (passingErrors.has(error.error) || isBusy(error)) throw unreachable(new Error(reason))
    throw refused(reason)
  }
  if (error instanceof oidc.WWWAuthenticateChallengeError) {
    throw refused('it does not know this client; check access.oidc.clientId and clientSecretFile')
  }
  // The library's checks of state, nonce, issuer and signature.
  const isInvalid =
    error instanceof oidc.ClientError &&
    /INVALID_RESPONSE|JWT|JSON_ATTRIBUTE/.test(error.code ?? '')
  throw isInvalid ? refused(reasonOf(error)) : unreachable(error)
}

const isBusy = (error: Error): boolean =>
  error instanceof oidc.ResponseBodyError && (error.status === 429 || error.status >= 500)

/** The library and `fetch` both keep the telling part in the cause. */
function reasonOf(error: unknown): string {
  const cause = error instanceof Error ? error.cause : undefined
  return messageOf(cause instanceof Error ? cause : error)
}

function refused(reason: string): SchedulerError {
  const message = `the identity provider does not confirm who you are: ${reason}`
  return new SchedulerError('UNAUTHENTICATED', message)
}

function unreachable(error: unknown): SchedulerError {
  const message = `the identity provider cannot be used at the moment: ${reasonOf(error)}`
  return new SchedulerError('CONNECTION_FAILED', message)
}

function readClientSecret(file: string, read: (path: string) => string): string {
  const refusal = (problem: string): ConfigError =>
    new ConfigError('access.oidc.clientSecretFile', [`${file} ${problem}`])
  let secret: string
  try {
    secret = read(file).trim()
  } catch (error) {
    throw refusal(`cannot be read (${messageOf(error)})`)
  }
  if (secret === '') throw refusal('is empty; put the secret from the provider into it')
  return secret
}
