// Tests dashboard sessions, whose credential has two halves. A failure means that one half alone, a
// tampered session or an expired one grants access.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { oidcSchema } from '#engine/kernel/oidc-config'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import * as fc from '#fast-check'
import { Sealer } from './sealer.ts'
import { readSessionCookie, readPageSecret, formatSetCookie } from './session-cookie.ts'
import { Sessions } from './sessions.ts'

const [pageSecret, otherSecret] = ['a'.repeat(64), 'b'.repeat(64)]
const browser = { pageSecret, cookie: '', check: () => Promise.resolve() }
const lifeMs = 3_600_000
const runs = { numRuns: 200 }

function nodeOf(rootKey: string, clock = new FrozenClock()) {
  const sealer = new Sealer(rootKey, clock)
  const sessions = new Sessions({ sealer, clock, lifeMs, provider: undefined, warn: assert.fail })
  return { clock, sealer, sessions }
}

test('ACCESS-7: a session opens with both halves, at any node of its cluster', async () => {
  const { value } = await nodeOf('root').sessions.beginWithKey(browser, 'the-key')
  const { sessions } = nodeOf('root')
  assert.deepEqual(await sessions.readCredentials(pageSecret, value), {
    authorization: 'Bearer the-key',
  })
  assert.equal(await sessions.readCredentials(otherSecret, value), undefined)
  assert.equal(await sessions.readCredentials(pageSecret, ''), undefined)
  assert.equal(await nodeOf('another root').sessions.readCredentials(pageSecret, value), undefined)
  const parts = value.split('.').map((part) => Buffer.from(part, 'base64url').toString())
  assert.doesNotMatch(parts.join(), /the-key/)
})

test('a session ends after its life, whatever the browser keeps', async () => {
  const { clock, sessions } = nodeOf('root')
  const { value: cookie } = await sessions.beginWithKey(browser, 'the-key')
  clock.pass(lifeMs - 2_000)
  assert.equal(await sessions.renew({ ...browser, cookie }), undefined)
  clock.pass(2_000)
  assert.equal(await sessions.readCredentials(pageSecret, cookie), undefined)
  await assert.rejects(sessions.renew({ ...browser, cookie }), { code: 'UNAUTHENTICATED' })
})

test('the ticket of a visit to the provider is no session', async () => {
  const { clock, sealer, sessions } = nodeOf('root')
  const content = { redirectUri: '', state: '', nonce: '', codeVerifier: '' }
  const ticket = await sealer.seal('visit', pageSecret, { content, endMs: clock.wallMs() + lifeMs })
  assert.equal(await sessions.readCredentials(pageSecret, ticket), undefined)
})

test('a token that fits no cookie is refused, not dropped by the browser in silence', async () => {
  await assert.rejects(nodeOf('root').sessions.beginWithKey(browser, 'x'.repeat(4_000)), /too long/)
})

test('a damaged cookie opens nothing, and throws nothing', async () => {
  const { sessions } = nodeOf('root')
  const { value } = await sessions.beginWithKey(browser, 'the-key')
  const places = fc.nat({ max: value.length - 3 })
  const damaged = fc.property(places, fc.stringMatching(/^\S{1,9}$/), async (at, junk) => {
    const cookie = value.slice(0, at) + junk + value.slice(at)
    assert.equal(await sessions.readCredentials(pageSecret, cookie), undefined)
  })
  await fc.assert(damaged, runs)
})

test("a page's cookie is found among any others", async () => {
  const pairOf = (secret: string, value: string): string =>
    formatSetCookie(secret, { value, lifeMs, isSecure: false, path: '/' }).split(';')[0] ?? ''
  const among = fc.property(fc.string(), fc.string(), (before, after) => {
    const all = [before, pairOf(otherSecret, 'theirs'), pairOf(pageSecret, 'ours'), after]
    assert.equal(readSessionCookie({ cookie: all.join('; ') }, pageSecret), 'ours')
    assert.equal(readPageSecret({ 'schedd-session': before }), undefined)
  })
  await fc.assert(among, runs)
})

test('a provider is reached over TLS, unless it is on this machine', () => {
  const isTaken = (issuer: string): boolean =>
    oidcSchema.safeParse({ issuer, clientId: 'a' }).success
  const good = ['https://id.example.com', 'http://localhost:5556/dex', 'http://[::1]:5556']
  assert.deepEqual(good.filter(isTaken), good)
  assert.deepEqual(['http://id.example.com', 'id.example.com', ''].filter(isTaken), [])
})
