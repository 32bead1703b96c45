// An OAuth 2 token cache for the client credentials grant (RFC 6749, 4.4), with one request in
// flight per credential. Token requests pass the same address guard as webhooks.

import { type buildConnector, Client } from 'undici'
import type { Clock } from '#base/clock'
import type { CredentialMaterial } from '#engine/catalog/secrets/secret-source'

export type OauthClient = Extract<CredentialMaterial, { type: 'oauth' }>

/** A token, or why there is none. */
export type TokenAnswer =
  { readonly token: string; readonly lifetimeMs: number } | { readonly error: string }

interface Cached {
  readonly answer: Promise<TokenAnswer>
  token?: string
  /** It is Infinity while the request is in flight. */
  untilMs: number
}

const fetchMsMax = 10_000
/** Assumed lifetime of a token without `expires_in`. */
const lifetimeMsDefault = 300_000
/** A token is renewed this long before it expires, so that it is still valid on arrival. */
const renewedBeforeMs = 30_000
/** A failure is cached for this long, so that many webhooks do not each send a token request. */
const failureMs = 1_000
const answerBytesMax = 64 << 10

export class OauthTokens {
  private readonly clock: Clock
  private readonly connect: buildConnector.connector
  private readonly cached = new WeakMap<OauthClient, Cached>()

  constructor(options: { readonly clock: Clock; readonly connect: buildConnector.connector }) {
    this.clock = options.clock
    this.connect = options.connect
  }

  /** Never rejects. */
  getToken(client: OauthClient): Promise<TokenAnswer> {
    const known = this.cached.get(client)
    if (known !== undefined && this.clock.monotonicMs() < known.untilMs) return known.answer
    const answer = fetchToken(client, this.connect)
      .catch((error: Error) => failure(client, error.message))
      .then((found) => {
        cached.untilMs = this.clock.monotonicMs() + computeKeptMs(found)
        if ('token' in found) cached.token = found.token
        return found
      })
    const cached: Cached = { answer, untilMs: Infinity }
    this.cached.set(client, cached)
    return answer
  }

  /** Evicts a token that a receiver refused, even if it has not expired. */
  forget(client: OauthClient, token: string): void {
    if (this.cached.get(client)?.token === token) this.cached.delete(client)
  }
}

/** A short-lived token is used for half of its lifetime. */
function computeKeptMs(answer: TokenAnswer): number {
  if ('error' in answer) return failureMs
  return Math.max(answer.lifetimeMs - renewedBeforeMs, answer.lifetimeMs / 2)
}

/** Asks for a new token. Rejects if the server cannot be reached. */
export async function fetchToken(
  client: OauthClient,
  connect: buildConnector.connector,
): Promise<TokenAnswer> {
  const url = new URL(client.tokenUrl)
  const http = new Client(url.origin, { connect, allowH2: false })
  try {
    const { statusCode, body } = await http.request({
      method: 'POST',
      path: url.pathname + url.search,
      headers: {
        accept: 'application/json',
        authorization: `Basic ${encodeBasicCredentials(client)}`,
        'content-type': 'application/x-www-form-urlencoded',
      },
      body: buildTokenForm(client),
      signal: AbortSignal.timeout(fetchMsMax),
    })
    const chunks: Buffer[] = []
    let length = 0
    for await (const chunk of body as AsyncIterable<Buffer>) {
      length += chunk.length
      if (length > answerBytesMax) return failure(client, 'its answer is too long')
      chunks.push(chunk)
    }
    return parseResponse(client, statusCode, Buffer.concat(chunks).toString())
  } finally {
    http.destroy(null, () => {})
  }
}

/**
 * Encodes the client's id and secret for Basic authentication. Each is form-encoded first (RFC
 * 6749, 2.3.1).
 */
function encodeBasicCredentials({ clientId, clientSecret }: OauthClient): string {
  const encoded = (text: string): string => new URLSearchParams({ '': text }).toString().slice(1)
  return Buffer.from(`${encoded(clientId)}:${encoded(clientSecret)}`).toString('base64')
}

function buildTokenForm({ scopes, audience }: OauthClient): string {
  const form = new URLSearchParams({ grant_type: 'client_credentials' })
  if (scopes.length > 0) form.set('scope', scopes.join(' '))
  if (audience !== '') form.set('audience', audience)
  return form.toString()
}

interface ServerAnswer {
  readonly access_token?: unknown
  readonly token_type?: unknown
  readonly expires_in?: unknown
  readonly error?: unknown
}

function parseResponse(client: OauthClient, status: number, text: string): TokenAnswer {
  let answer: ServerAnswer
  try {
    answer = (JSON.parse(text) ?? {}) as ServerAnswer
  } catch {
    return failure(client, `it answered ${status}, and no JSON`)
  }
  const { access_token: token, error } = answer
  if (status !== 200 || typeof token !== 'string' || !/^[\x21-\x7e]+$/.test(token)) {
    const why = typeof error === 'string' ? ` (${error.slice(0, 100)})` : ''
    return failure(client, `it answered ${status}${why}, and no token`)
  }
  const { token_type: type = 'bearer' } = answer
  if (typeof type !== 'string' || type.toLowerCase() !== 'bearer')
    return failure(client, 'its token is not a bearer token')
  return { token, lifetimeMs: Number(answer.expires_in) * 1_000 || lifetimeMsDefault }
}

function failure({ tokenUrl }: OauthClient, why: string): TokenAnswer {
  const error = `no token from ${URL.parse(tokenUrl)?.host ?? 'its server'}: ${why}`
  return { error }
}
