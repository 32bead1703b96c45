// Tests sign-in against a fake `fetch` that imitates the quirks of real providers. A failure means
// that users cannot sign in with Google or Entra ID, or that a stranger gets the roles of someone's
// email address.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import { systemClock } from '#base/clock'
import { oidcSchema } from '#engine/kernel/oidc-config'
import { IdentityProvider } from './identity-provider.ts'
import { Sealer } from './sealer.ts'
import { Sessions } from './sessions.ts'

const { privateKey, publicKey } = await generateKeyPair('ES256')
const keys = [await exportJWK(publicKey)]
const clientId = '123-abc.apps.example.com'
const secret = 'GOC-a_b.c~d:e'
const [ours, theirs] = ['1', '2'].map((digit) => '11111111-1111-1111-1111-11111111111' + digit)
const alice = { email: 'alice@example.com' }

/** `metadata` is added to the discovery document. No request leaves the process. */
function providerWith(t: TestContext, settings: object, metadata: object = {}) {
  const base = { issuer: 'https://id.test/', clientId, clientSecretFile: 'secret' }
  const rules = oidcSchema.parse({ ...base, ...settings })
  const document = {
    issuer: rules.issuer,
    authorization_endpoint: 'https://id.test/authorize',
    token_endpoint: 'https://id.test/token',
    jwks_uri: 'https://id.test/keys',
    id_token_signing_alg_values_supported: ['ES256', 'HS256'],
    ...metadata,
  }
  const state = {
    claims: {} as Record<string, unknown>,
    alg: 'ES256',
    refreshToken: 'r',
    keysStatus: 200,
    login: [] as unknown[],
  }
  const idToken = (): Promise<string> =>
    new SignJWT({ sub: 'a1', aud: clientId, ...state.claims })
      .setProtectedHeader({ alg: state.alg })
      .setIssuer(document.issuer.replace('{tenantid}', String(state.claims['tid'])))
      .setIssuedAt()
      .setExpirationTime('1h')
      .sign(state.alg === 'HS256' ? Buffer.alloc(32) : privateKey)
  t.mock.method(globalThis, 'fetch', async (url: string, init: RequestInit) => {
    if (url.endsWith('/keys')) return Response.json({ keys }, { status: state.keysStatus })
    if (url.endsWith('/userinfo')) return Response.json({ sub: 'a1', ...alice })
    if (!url.endsWith('/token')) return Response.json(document)
    const request = new Request(url, init)
    const basic = atob(request.headers.get('authorization')?.slice('Basic '.length) ?? '')
    state.login = [basic, new URLSearchParams(await request.text()).get('client_secret')]
    const tokens = { access_token: 'a', token_type: 'Bearer', refresh_token: state.refreshToken }
    return Response.json({ ...tokens, id_token: await idToken() })
  })
  const provider = new IdentityProvider(rules, { clock: systemClock, readFile: () => secret })
  const signIn = async (claims: object = {}) => {
    const { visit } = await provider.begin('https://schedd.test/')
    state.claims = { nonce: visit.nonce, ...claims }
    return await provider.finish(visit, `code=c&state=${visit.state}`)
  }
  return { provider, state, signIn }
}

test('the client logs in as the provider can read it', async (t) => {
  const loginAt = async (settings: object, methods?: readonly string[]) => {
    const metadata = { token_endpoint_auth_methods_supported: methods }
    const { state, signIn } = providerWith(t, settings, metadata)
    await signIn()
    return state.login
  }
  const basic = [`${clientId}:GOC-a_b.c~d%3Ae`, null]
  const post = ['', secret]
  const both = ['client_secret_post', 'client_secret_basic']
  assert.deepEqual(await loginAt({}), basic)
  assert.deepEqual(await loginAt({}, both), basic)
  assert.deepEqual(await loginAt({}, ['client_secret_post']), post)
  assert.deepEqual(await loginAt({ clientAuthentication: 'client_secret_post' }, both), post)
})

test('further parameters go to the provider, but none that protects the flow', async (t) => {
  const { provider } = providerWith(t, { authorizationParameters: { access_type: 'offline' } })
  const { url } = await provider.begin('https://schedd.test/')
  assert.equal(new URL(url).searchParams.get('access_type'), 'offline')
  assert.throws(() => providerWith(t, { authorizationParameters: { state: 'a' } }), /sets itself/)
})

test('an issuer for all tenants of Entra ID admits only listed ones by their address', async (t) => {
  const entra = (settings: object) => {
    const issuer = 'https://login.microsoftonline.com/organizations/v2.0'
    const metadata = { issuer: issuer.replace('organizations', '{tenantid}') }
    return providerWith(t, { issuer, ...settings }, metadata).signIn
  }
  const stranger = { ...alice, tid: theirs }
  await assert.rejects(entra({ subjectClaim: 'email' })(stranger), /access.oidc.tenants/)
  assert.equal((await entra({})(stranger)).subject, 'a1')
  const signIn = entra({ subjectClaim: 'email', tenants: [ours] })
  await assert.rejects(signIn(stranger), { code: 'UNAUTHENTICATED', message: /tenant .* is not/ })
  assert.equal((await signIn({ ...alice, tid: ours })).subject, alice.email)
})

test("Entra ID's claim xms_edov is the proof of an address", async (t) => {
  const withUserInfo = { userinfo_endpoint: 'https://id.test/userinfo' }
  const strict = providerWith(
    t,
    { subjectClaim: 'email', requireVerifiedEmail: true },
    withUserInfo,
  )
  for (const xms_edov of [true, '1']) await strict.signIn({ ...alice, xms_edov })
  await assert.rejects(strict.signIn(alice), /does not say that it has verified/)
  const { signIn } = providerWith(t, { subjectClaim: 'email' })
  await assert.rejects(signIn({ ...alice, xms_edov: false }), /has not verified/)
  await assert.rejects(signIn({ ...alice, xms_edov: true, email_verified: false }), /has not/)
})

test('a wrong issuer or algorithm is named, and is no outage', async (t) => {
  const slashed = providerWith(t, { issuer: 'https://id.test/a' }, { issuer: 'https://id.test/a/' })
  const message = /access.oidc.issuer is https:\/\/id.test\/a, but .* https:\/\/id.test\/a\/$/
  await assert.rejects(slashed.signIn(), { code: 'NOT_CONFIGURED', message })
  const { state, signIn } = providerWith(t, {})
  state.alg = 'HS256'
  await assert.rejects(signIn(), { code: 'NOT_CONFIGURED', message: /with HS256.* RS256/ })
})

test('a renewal must be about the same person, with the same verified address', async (t) => {
  const settings = { subjectClaim: 'email', requireVerifiedEmail: true }
  const { provider, state, signIn } = providerWith(t, settings)
  const session = await signIn({ ...alice, email_verified: true })
  const renewWith = (claims: Record<string, unknown>) => {
    state.claims = claims
    return provider.renew(session)
  }
  // A provider need not repeat the claims.
  for (const claims of [{}, alice]) assert.equal((await renewWith(claims)).subject, alice.email)
  const changes = [{ sub: 'b2' }, { email: 'bob@example.com' }, { ...alice, email_verified: false }]
  for (const claims of changes) await assert.rejects(renewWith(claims), { code: 'UNAUTHENTICATED' })
})

test("a refresh token that would overflow a proxy's headers is left out, with a warning", async (t) => {
  const { provider, state } = providerWith(t, {})
  const warnings: string[] = []
  const warn = (message: string): void => void warnings.push(message)
  const sealer = new Sealer('root', systemClock)
  const sessions = new Sessions({ sealer, clock: systemClock, lifeMs: 60_000, provider, warn })
  const browser = { pageSecret: 'a'.repeat(64), cookie: '', check: () => Promise.resolve() }
  const { url, ticket } = await sessions.leaveForProvider(browser, 'https://schedd.test/')
  const { searchParams } = new URL(url)
  state.claims = { nonce: searchParams.get('nonce') }
  state.refreshToken = 'r'.repeat(2_600)
  const query = `code=c&state=${searchParams.get('state')}`
  const { value } = await sessions.returnFromProvider(browser, ticket, query)
  assert.ok(value.length < 1_000)
  assert.match(warnings.join(), /will not be renewed/)
})

test("an outage of the provider's keys stops a sign-in, but loses no refresh token", async (t) => {
  const session = await providerWith(t, {}).signIn()
  // This node has not fetched the keys yet.
  const { provider, state, signIn } = providerWith(t, {})
  state.keysStatus = 503
  state.refreshToken = 'successor'
  assert.equal((await provider.renew(session)).refreshToken, 'successor')
  await assert.rejects(signIn(), { code: 'CONNECTION_FAILED' })
})
