// Tests the verification of an identity provider's tokens. A failure means that a token is accepted
// although it is unsigned, expired, or meant for another audience.

import assert from 'node:assert/strict'
import { createSecretKey } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { exportJWK, generateKeyPair, type JWTPayload, SignJWT } from 'jose'
import { systemClock } from '#base/clock'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { SchedulerError } from '#engine/kernel/errors'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { Callers } from './callers.ts'
import { Tokens } from './tokens.ts'

const subject = { subjectClaim: 'sub', requireVerifiedEmail: false }
const rules = { issuer: 'us', audience: 'schedd', keysFile: 'keys', ...subject }

async function provider(more: Partial<typeof rules> = {}) {
  const clock = new FrozenClock()
  const keys: object[] = []
  const newKey = async (kid: string) => {
    const { publicKey, privateKey } = await generateKeyPair('EdDSA')
    keys.push({ ...(await exportJWK(publicKey)), kid, alg: 'EdDSA' })
    return (claims: Readonly<Record<string, unknown>> = {}) => {
      const exp = Math.floor(clock.wall / 1_000) + 60
      const all: JWTPayload = { iss: 'us', aud: 'schedd', sub: 'alice', exp, ...claims }
      return new SignJWT(all).setProtectedHeader({ alg: 'EdDSA', kid }).sign(privateKey)
    }
  }
  const sign = await newKey('one')
  const file = { isHalfWritten: false }
  const readFile = (): string =>
    JSON.stringify({ keys }).slice(0, file.isHalfWritten ? 9 : undefined)
  const warnings: string[] = []
  const warn = (message: string): void => void warnings.push(message)
  const tokens = new Tokens({ ...rules, ...more }, { clock, readFile, warn })
  const callers = new Callers('r'.repeat(32), { store: new SoloTable(), clock, tokens })
  const who = async (token: string): Promise<string> => {
    try {
      return callers.authenticate(await callers.verifyToken({ authorization: `Bearer ${token}` }))
        .actor
    } catch (error) {
      assert.ok(error instanceof SchedulerError && error.code === 'UNAUTHENTICATED', String(error))
      return error.message
    }
  }
  return { clock, newKey, sign, who, keys, file, warnings }
}

test('ACCESS-4: a token counts if the provider signed it, for this cluster, until it ends', async () => {
  const { clock, sign, who } = await provider()
  const token = await sign()
  assert.equal(await who(token), 'user/alice')
  assert.match(await who(await sign({ iss: 'them' })), /unexpected "iss"/)
  assert.match(await who(await sign({ aud: 'others' })), /unexpected "aud"/)
  assert.match(await who(await sign({ exp: undefined })), /missing required "exp"/)
  assert.match(await who(await sign({ sub: '' })), /"sub" is empty or not a string/)
  const [head, body] = token.split('.')
  const forged = Buffer.from('{"alg":"none"}').toString('base64url')
  assert.match(await who(`${forged}.${body}.x`), /is invalid/)
  assert.match(await who(`${head}.${body}.${'A'.repeat(86)}`), /is invalid/)
  clock.wall += 120_000
  assert.match(await who(token), /has expired/)
})

test('an address names a subject unless the provider doubts it, or proof is required', async () => {
  const verdicts = async (more: Partial<typeof rules>): Promise<boolean[]> => {
    const { sign, who } = await provider(more)
    const tokens = [true, 'true', undefined, false, 'false', 0].map((proof) =>
      sign({ email: 'alice@example.com', email_verified: proof }),
    )
    const actors = await Promise.all((await Promise.all(tokens)).map(who))
    return actors.map((actor) => actor.startsWith('user/alice'))
  }
  const byEmail = { subjectClaim: 'email' }
  const strict = { requireVerifiedEmail: true }
  assert.deepEqual(await verdicts(byEmail), [true, true, true, false, false, false])
  assert.deepEqual(await verdicts({ ...byEmail, ...strict }), [
    true,
    true,
    false,
    false,
    false,
    false,
  ])
  assert.deepEqual(await verdicts(strict), [true, true, true, true, true, true])
})

test('a secret that both sides know is no signature', async () => {
  const { clock, who, keys } = await provider()
  const secret = createSecretKey(Buffer.alloc(32, 1))
  keys.push({ kty: 'oct', k: Buffer.alloc(32, 1).toString('base64url'), kid: 'x', alg: 'HS256' })
  const exp = Math.floor(clock.wall / 1_000) + 60
  const jwt = new SignJWT({ iss: 'us', aud: 'schedd', sub: 'alice', exp })
  assert.match(await who(await jwt.setProtectedHeader({ alg: 'HS256' }).sign(secret)), /is invalid/)
})

test('a new key of the provider is found without a restart', async () => {
  const { clock, newKey, who } = await provider()
  const token = await (await newKey('two'))()
  assert.match(await who(token), /no applicable key/)
  clock.monotonic += 10_000
  assert.equal(await who(token), 'user/alice')
})

test('a key that the provider withdrew opens nothing any more', async () => {
  const { clock, sign, who, keys, file, warnings } = await provider()
  const later = { exp: Math.floor(clock.wall / 1_000) + 86_400 }
  const [known, fresh] = [await sign(later), await sign({ ...later, jti: 'another' })]
  assert.equal(await who(known), 'user/alice')
  file.isHalfWritten = true
  clock.monotonic += 60_000
  assert.equal(await who(known), 'user/alice', 'a file that is being written changes nothing')
  assert.deepEqual(warnings, ['cannot reload access.tokens.keysFile; keeping the old keys'])
  file.isHalfWritten = false
  keys.length = 0
  clock.monotonic += 60_000
  assert.match(await who(known), /no applicable key/)
  assert.match(await who(fresh), /no applicable key/)
})

test('a key newer than the loaded key file is accepted at once', async () => {
  const { clock, sign, newKey, who } = await provider()
  clock.monotonic += 10_000
  assert.equal(await who(await sign()), 'user/alice')
  assert.equal(await who(await (await newKey('two'))()), 'user/alice')
})

test('a provider outage keeps verified tokens valid, and is not blamed on callers', async (t) => {
  const { clock, keys, sign } = await provider()
  const store = createServer((_, answer) => void answer.end(JSON.stringify({ keys })))
  await once(store.listen(0, '127.0.0.1'), 'listening')
  const keysUrl = `http://127.0.0.1:${(store.address() as AddressInfo).port}/keys.json`
  const { keysFile: _, ...byUrl } = { ...rules, keysUrl }
  const tokens = new Tokens(byUrl, { clock, readFile: () => '', warn: () => {} })
  const later = { exp: Math.floor(clock.wall / 1_000) + 86_400 }
  const [known, fresh] = [await sign(later), await sign({ ...later, jti: 'another' })]
  assert.equal((await tokens.verifySubject(known)).subject, 'alice')
  store.closeAllConnections()
  await once(store.close(), 'close')
  // Fetched keys are cached for ten minutes.
  t.mock.timers.enable({ apis: ['Date'], now: systemClock.wallMs() + 11 * 60_000 })
  clock.monotonic += 11 * 60_000
  assert.equal((await tokens.verifySubject(known)).subject, 'alice')
  await assert.rejects(tokens.verifySubject(fresh), { code: 'CONNECTION_FAILED' })
})
