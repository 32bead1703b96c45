// Tokens of OAuth 2 servers, by the client credentials grant (RFC 6749, 4.4).
// Owns: fetching one at a time for each credential, keeping it as long as it holds.
// Does not: judge addresses (connector.ts does, as for every webhook), send webhooks.

import { type buildConnector, Client } from 'undici'
import type { Clock } from '#base/clock'
import type { CredentialMaterial } from '#engine/catalog/secrets/secret-source'

export type OauthClient = Extract<CredentialMaterial, { type: 'oauth' }>

/** A token, or why there is none. */
export type TokenAnswer = { readonly token: string } | { readonly error: string }

type Told = (answer: TokenAnswer) => void

interface Kept {
  readonly answer: TokenAnswer
  readonly untilMs: number
}

const fetchMsMax = 10_000
/** What a server that names no end means: it is asked again after this. */
const unnamedLifeMs = 300_000
/** A token is renewed so long before its end: it has to arrive while it holds. */
const renewedBeforeMs = 30_000
/** After a failure the server is left alone for so long, however many webhooks wait. */
const failureMs = 1_000
const answerBytesMax = 64 << 10

export class OauthTokens {
  private readonly clock: Clock
  private readonly connect: buildConnector.connector
  private readonly kept = new WeakMap<OauthClient, Kept>()
  private readonly asking = new Map<OauthClient, Told[]>()

  constructor(options: { readonly clock: Clock; readonly connect: buildConnector.connector }) {
    this.clock = options.clock
    this.connect = options.connect
  }

  /** Answers at once if it is known, later otherwise. */
  ask(client: OauthClient, told: Told): void {
    const kept = this.kept.get(client)
    if (kept !== undefined && this.clock.monotonicMs() < kept.untilMs) {
      told(kept.answer)
      return
    }
    const waiting = this.asking.get(client)
    if (waiting !== undefined) {
      waiting.push(told)
      return
    }
    this.asking.set(client, [told])
    this.fetch(client).then(
      (kept) => this.answer(client, kept),
      (error: unknown) => this.answer(client, failure(client, messageOf(error))),
    )
  }

  /** A receiver refused it, whatever its server says. */
  forget(client: OauthClient, token: string): void {
    const answer = this.kept.get(client)?.answer
    if (answer !== undefined && 'token' in answer && answer.token === token) {
      this.kept.delete(client)
    }
  }

  private answer(client: OauthClient, { answer, untilMs }: Kept): void {
    this.kept.set(client, { answer, untilMs: this.clock.monotonicMs() + untilMs })
    const waiting = this.asking.get(client) ?? []
    this.asking.delete(client)
    for (const told of waiting) told(answer)
  }

  private async fetch(client: OauthClient): Promise<Kept> {
    const url = new URL(client.tokenUrl)
    const http = new Client(url.origin, { connect: this.connect, allowH2: false })
    try {
      const { statusCode, body } = await http.request({
        method: 'POST',
        path: url.pathname + url.search,
        headers: {
          accept: 'application/json',
          authorization: `Basic ${pairOf(client)}`,
          'content-type': 'application/x-www-form-urlencoded',
        },
        body: formOf(client),
        signal: AbortSignal.timeout(fetchMsMax),
      })
      const chunks: Buffer[] = []
      let length = 0
      for await (const chunk of body as AsyncIterable<Buffer>) {
        length += chunk.length
        if (length > answerBytesMax) return failure(client, 'its answer is too long')
        chunks.push(chunk)
      }
      return keptOf(client, statusCode, Buffer.concat(chunks).toString())
    } finally {
      http.destroy(null, () => {})
    }
  }
}

/** User and password are encoded as in a form first (RFC 6749, 2.3.1). */
function pairOf({ clientId, clientSecret }: OauthClient): string {
  const encoded = (text: string): string => new URLSearchParams({ '': text }).toString().slice(1)
  return Buffer.from(`${encoded(clientId)}:${encoded(clientSecret)}`).toString('base64')
}

function formOf({ scopes, audience }: OauthClient): string {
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

/** `untilMs` is from now. */
function keptOf(client: OauthClient, status: number, text: string): Kept {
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
    return failure(client, 'its token is no bearer token')
  const lifeMs = Number(answer.expires_in) * 1_000 || unnamedLifeMs
  // One that lives shortly is used for half of its life.
  return { answer: { token }, untilMs: Math.max(lifeMs - renewedBeforeMs, lifeMs / 2) }
}

function failure({ tokenUrl }: OauthClient, why: string): Kept {
  const error = `no token from ${URL.parse(tokenUrl)?.host ?? 'its server'}: ${why}`
  return { answer: { error }, untilMs: failureMs }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
