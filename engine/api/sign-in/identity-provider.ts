// The OpenID Connect client for the dashboard's single sign-on. It uses the authorization code flow
// with PKCE, state and nonce. It keeps no state of a sign-in between requests, so each step may
// reach a different node.

import * as oidc from 'openid-client'
import { z } from 'zod'
import type { Clock } from '#base/clock'
import { ConfigError, type NodeConfig } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'
import { tenantProblem } from '#engine/kernel/oidc-config'
import { explainUntrustedEmail, readEmailVerifiedFlags } from '../access/verified-email.ts'
import { messageOf } from '../service/errors.ts'
import type { Session, Visit } from './sealer.ts'

export type ProviderRules = NonNullable<NonNullable<NodeConfig['access']>['oidc']>
export type UserSession = Extract<Session, { type: 'user' }>

type Tokens = oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers
type Purpose = 'SIGN_IN' | 'RENEWAL'

/** The timeout of each request to the provider. A person is waiting for the result. */
const timeoutSeconds = 10
/** The lifetime of a renewed token if the provider's response does not state one. */
const lifetimeSecondsDefault = 300
/** The OAuth errors that report a temporary failure rather than a refusal. */
const transientErrors: ReadonlySet<string> = new Set(['server_error', 'temporarily_unavailable'])

interface ProviderContext {
  readonly clock: Clock
  readonly readFile: (path: string) => string
}

export class IdentityProvider {
  readonly #rules: ProviderRules
  readonly #clock: Clock
  readonly #clientSecret: string | undefined
  readonly #discovered: { [P in Purpose]?: Promise<oidc.Configuration> | undefined } = {}

  /** Throws a ConfigError for a secret that cannot be read. Does not contact the provider. */
  constructor(rules: ProviderRules, { clock, readFile }: ProviderContext) {
    this.#rules = rules
    this.#clock = clock
    const file = rules.clientSecretFile
    this.#clientSecret = file === undefined ? undefined : readClientSecret(file, readFile)
  }

  /**
   * Starts a sign-in. Returns the URL to send the browser to, and the values to check when it comes
   * back.
   */
  async begin(redirectUri: string): Promise<{ readonly url: string; readonly visit: Visit }> {
    const [state, nonce] = [oidc.randomState(), oidc.randomNonce()]
    const codeVerifier = oidc.randomPKCECodeVerifier()
    const url = oidc.buildAuthorizationUrl(await this.#configuration(), {
      ...this.#rules.authorizationParameters,
      redirect_uri: redirectUri,
      state,
      nonce,
      scope: [...new Set(['openid', ...this.#rules.scopes])].join(' '),
      code_challenge: await oidc.calculatePKCECodeChallenge(codeVerifier),
      code_challenge_method: 'S256',
    })
    return { url: url.href, visit: { redirectUri, state, nonce, codeVerifier } }
  }

  /**
   * Completes a sign-in. `query` is the query string that the provider appended to the redirect
   * URI.
   */
  async finish(visit: Visit, query: string): Promise<UserSession> {
    const configuration = await this.#configuration()
    const cameBackTo = Object.assign(new URL(visit.redirectUri), { search: query })
    const tokens = await oidc
      .authorizationCodeGrant(configuration, cameBackTo, {
        pkceCodeVerifier: visit.codeVerifier,
        expectedState: visit.state,
        expectedNonce: visit.nonce,
      })
      .catch(rethrowProviderError)
    const inToken = tokens.claims()
    if (inToken === undefined) throw refused('it sent no ID token')
    this.#checkTenant(inToken)
    const subject = await this.#resolveSubject(inToken, tokens.access_token)
    const untilMs = this.#computeExpiryMs(tokens)
    return { type: 'user', subject, sub: inToken.sub, untilMs, refreshToken: tokens.refresh_token }
  }

  /**
   * Renews the session with its refresh token, which lets the provider confirm that the user still
   * has access.
   */
  async renew(session: UserSession): Promise<UserSession> {
    if (session.refreshToken === undefined) throw refused('its token has expired')
    const configuration = await this.#configuration('RENEWAL')
    const tokens = await oidc
      .refreshTokenGrant(configuration, session.refreshToken)
      .catch(rethrowProviderError)
    const inToken = tokens.claims()
    if (inToken !== undefined) this.#checkSamePerson(session, inToken)
    const refreshToken = tokens.refresh_token ?? session.refreshToken
    return { ...session, untilMs: this.#computeExpiryMs(tokens), refreshToken }
  }

  /** A renewed ID token need not repeat the claims, but must not contradict them. */
  #checkSamePerson({ sub, subject }: UserSession, claims: oidc.IDToken): void {
    const { subjectClaim } = this.#rules
    if (claims['tid'] !== undefined) this.#checkTenant(claims)
    if ((sub ?? claims.sub) !== claims.sub || (claims[subjectClaim] ?? subject) !== subject) {
      throw refused(`it no longer knows you as ${subject}`)
    }
    const doubt = explainUntrustedEmail({ email: subject, ...claims }, { subjectClaim })
    if (doubt !== undefined) throw refused(doubt)
  }

  #checkTenant({ tid }: oidc.IDToken): void {
    const { tenants } = this.#rules
    const tenant = typeof tid === 'string' ? tid.toLowerCase() : '(none)'
    if (tenants.length === 0 || tenants.includes(tenant)) return
    throw refused(`your tenant ${tenant} is not in access.oidc.tenants`)
  }

  async #resolveSubject(inToken: oidc.IDToken, accessToken: string): Promise<string> {
    const { subjectClaim, requireVerifiedEmail } = this.#rules
    const configuration = await this.#configuration()
    // The standard lets a provider keep claims such as `email` for its UserInfo endpoint.
    const isProofDue = subjectClaim === 'email' && requireVerifiedEmail
    const isElsewhere =
      (inToken[subjectClaim] === undefined ||
        (isProofDue && readEmailVerifiedFlags(inToken).length === 0)) &&
      configuration.serverMetadata().userinfo_endpoint !== undefined
    const claims = isElsewhere
      ? await oidc
          .fetchUserInfo(configuration, accessToken, inToken.sub)
          .catch(rethrowProviderError)
      : inToken
    const subject = claims[subjectClaim]
    if (typeof subject !== 'string' || subject === '') {
      throw refused(`it sent no claim "${subjectClaim}"; check access.oidc.scopes and subjectClaim`)
    }
    const doubt = explainUntrustedEmail(claims, this.#rules)
    if (doubt !== undefined) throw refused(doubt)
    return subject
  }

  /**
   * Computes the expiry from the token's lifetime rather than from `exp` itself, because the
   * provider's clock may differ from the cluster's.
   */
  #computeExpiryMs(tokens: Tokens): number {
    const claims = tokens.claims()
    const seconds = claims === undefined ? tokens.expires_in : claims.exp - claims.iat
    return this.#clock.wallMs() + (seconds ?? lifetimeSecondsDefault) * 1_000
  }

  /**
   * Returns the provider's configuration. It is discovered at first use, so that a node can start
   * while the provider is down.
   */
  #configuration(purpose: Purpose = 'SIGN_IN'): Promise<oidc.Configuration> {
    this.#discovered[purpose] ??= this.#discover(purpose).catch((error: unknown) => {
      this.#discovered[purpose] = undefined
      throw error
    })
    return this.#discovered[purpose]
  }

  async #discover(purpose: Purpose): Promise<oidc.Configuration> {
    const problem = tenantProblem(this.#rules)
    if (problem !== undefined) throw misconfigured(problem)
    const { clientId, clientAuthentication } = this.#rules
    const issuer = new URL(this.#rules.issuer)
    const secret = this.#clientSecret
    const login =
      secret === undefined ? oidc.None() : createClientAuth(secret, clientAuthentication)
    // This is safe because the node's configuration accepts a plain HTTP issuer only on loopback.
    const plain = issuer.protocol === 'http:' ? [oidc.allowInsecureRequests] : []
    // A renewal must not depend on the provider's keys. They are fetched after the refresh token
    // has been spent, so their outage would lose its successor, and with it the session. A
    // signature would add nothing here: TLS authenticates the answer, which cannot change who is
    // signed in and is valid without any ID token.
    const signed = purpose === 'SIGN_IN' ? [oidc.enableNonRepudiationChecks] : []
    const options = { timeout: timeoutSeconds, execute: [...plain, ...signed] }
    return await oidc.discovery(issuer, clientId, undefined, login, options).catch((error) => {
      const own = otherIssuer.safeParse(error).data?.cause.body.issuer
      if (own === undefined) throw unreachable(error)
      throw misconfigured(
        `access.oidc.issuer is ${this.#rules.issuer}, but the provider calls itself ${own}`,
      )
    })
  }
}

function createClientAuth(
  secret: string,
  method: ProviderRules['clientAuthentication'],
): oidc.ClientAuth {
  return (server, client, body, headers) => {
    const offered = server.token_endpoint_auth_methods_supported ?? []
    const isPostOnly =
      offered.includes('client_secret_post') && !offered.includes('client_secret_basic')
    if (method === undefined ? isPostOnly : method === 'client_secret_post') {
      return oidc.ClientSecretPost(secret)(server, client, body, headers)
    }
    // Build the Basic header by hand. The library also percent-encodes - _ . and ~, which Google
    // and other providers do not decode.
    const pair = `${encodeURIComponent(client.client_id)}:${encodeURIComponent(secret)}`
    headers.set('authorization', `Basic ${btoa(pair)}`)
  }
}

/**
 * These schemas recognise the library's errors that come from a wrong configuration, which a retry
 * cannot fix.
 */
const otherIssuer = z.object({
  cause: z.object({ attribute: z.literal('issuer'), body: z.object({ issuer: z.string() }) }),
})
const named = z.object({ alg: z.string() })
const otherAlgorithm = z.object({
  cause: z.object({
    message: z.string().regex(/JWS algorithm|"alg"/),
    cause: z.union([named, z.object({ header: named }).transform(({ header }) => header)]),
  }),
})

/**
 * Rethrows an error of the library as a SchedulerError. It distinguishes refusals from outages,
 * because a refusal ends the user's session and an outage must not.
 */
function rethrowProviderError(error: unknown): never {
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError) {
    const reason = error.error_description ?? error.error
    if (transientErrors.has(error.error) || isBusy(error)) throw unreachable(new Error(reason))
    throw refused(reason)
  }
  if (error instanceof oidc.WWWAuthenticateChallengeError) {
    throw refused('it does not know this client; check access.oidc.clientId and clientSecretFile')
  }
  const algorithm = otherAlgorithm.safeParse(error).data?.cause.cause.alg
  if (algorithm !== undefined) {
    throw misconfigured(
      `the identity provider signs ID tokens with ${algorithm}, which cannot be checked with ` +
        'the keys that it publishes; choose RS256 for this client there',
    )
  }
  // These codes mean that the library's check of the state, nonce, issuer or signature failed.
  const isInvalid =
    error instanceof oidc.ClientError &&
    /INVALID_RESPONSE|JWT|JSON_ATTRIBUTE/.test(error.code ?? '')
  throw isInvalid ? refused(describeCause(error)) : unreachable(error)
}

const isBusy = (error: Error): boolean =>
  error instanceof oidc.ResponseBodyError && (error.status === 429 || error.status >= 500)

/**
 * Returns an error's most informative message. The library and `fetch` both put it in the cause.
 */
function describeCause(error: unknown): string {
  const cause = error instanceof Error ? error.cause : undefined
  return messageOf(cause instanceof Error ? cause : error)
}

function refused(reason: string): SchedulerError {
  const message = `the identity provider does not confirm who you are: ${reason}`
  return new SchedulerError('UNAUTHENTICATED', message)
}

const misconfigured = (message: string) => new SchedulerError('NOT_CONFIGURED', message)

function unreachable(error: unknown): SchedulerError {
  const message = `the identity provider cannot be used at the moment: ${describeCause(error)}`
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
