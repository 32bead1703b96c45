// A real OpenID Connect provider on loopback: the package `oidc-provider`, with a login page of
// its own here, since the built-in one loads a font from elsewhere.

import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { type Configuration, Provider } from 'oidc-provider'

export const providerClient = { id: 'dashboard', secret: 'the secret+of/the:dashboard' } as const

export interface IdentityProvider {
  readonly issuer: string
  /** The names of accounts that the provider treats as deleted. */
  readonly removed: Set<string>
  /** The lifetime of newly issued ID tokens. */
  tokenSeconds: number
  givesRefreshTokens: boolean
  /** If true, the provider answers requests for tokens with 503. */
  isDown: boolean
  renewalCount: number
}

/**
 * Starts a provider at which anyone may log in as NAME@example.com. The account `unverified` has
 * `email_verified: false`, and the account `unchecked` lacks that claim.
 */
export async function startIdentityProvider(
  t: TestContext,
  ...redirectUris: string[]
): Promise<IdentityProvider> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close().closeAllConnections())
  // Use `localhost`, so that the provider is a different site from the dashboard, as in production.
  const issuer = `http://localhost:${(server.address() as AddressInfo).port}`
  const state: IdentityProvider = {
    issuer,
    removed: new Set(),
    tokenSeconds: 3_600,
    givesRefreshTokens: true,
    isDown: false,
    renewalCount: 0,
  }
  const provider = new Provider(issuer, buildConfiguration(state, redirectUris))
  provider.on('grant.success', ({ oidc }) => {
    if (oidc.params?.['grant_type'] === 'refresh_token') state.renewalCount += 1
  })
  const answer = provider.callback()
  server.on('request', (request, response) => {
    if (state.isDown && request.url === '/token') response.writeHead(503).end()
    else if (request.url?.startsWith('/interaction/')) void logIn(provider, request, response)
    else void answer(request, response)
  })
  return state
}

function buildConfiguration(state: IdentityProvider, redirectUris: string[]): Configuration {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 })
  const hour = 3_600
  return {
    clients: [
      {
        client_id: providerClient.id,
        client_secret: providerClient.secret,
        redirect_uris: redirectUris,
        grant_types: ['authorization_code', 'refresh_token'],
      },
    ],
    jwks: { keys: [privateKey.export({ format: 'jwk' })] },
    cookies: { keys: [randomBytes(32).toString('hex')] },
    claims: { openid: ['sub'], email: ['email', 'email_verified'], profile: ['name'] },
    features: { devInteractions: { enabled: false } },
    pkce: { required: () => true },
    issueRefreshToken: () => state.givesRefreshTokens,
    // A refresh token that is used twice revokes the whole grant.
    rotateRefreshToken: true,
    ttl: {
      AccessToken: hour,
      RefreshToken: hour,
      Grant: hour,
      Interaction: hour,
      Session: hour,
      IdToken: () => state.tokenSeconds,
    },
    renderError: (context, { error }) => void (context.body = error),
    findAccount(_, name) {
      if (state.removed.has(name)) return undefined
      const proof = name === 'unchecked' ? {} : { email_verified: name !== 'unverified' }
      const email = { email: `${name}@example.com`, ...proof }
      return { accountId: name, claims: () => ({ sub: name, ...email }) }
    },
  }
}

const loginPage = `<!doctype html><title>Log in</title><link rel="icon" href="data:,">
<form method="post"><label>Account <input name="account"></label>
<button>Log in</button><button name="cancel" value="yes">Cancel</button></form>`

async function logIn(provider: Provider, request: IncomingMessage, response: ServerResponse) {
  if (request.method === 'GET') {
    response.writeHead(200, { 'content-type': 'text/html' }).end(loginPage)
    return
  }
  const form = new URLSearchParams(await text(request))
  if (form.has('cancel')) {
    const refusal = { error: 'access_denied', error_description: 'the login was cancelled' }
    return await provider.interactionFinished(request, response, refusal)
  }
  const accountId = form.get('account') ?? ''
  const grant = new provider.Grant({ accountId, clientId: providerClient.id })
  grant.addOIDCScope('openid email profile')
  const result = { login: { accountId }, consent: { grantId: await grant.save() } }
  await provider.interactionFinished(request, response, result)
}
