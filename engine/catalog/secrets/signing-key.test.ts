// Tests webhook signatures. A failure means that receivers would reject every webhook, or accept
// forged ones.

import assert from 'node:assert/strict'
import { createHmac, createPublicKey, verify } from 'node:crypto'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import {
  computeFingerprint,
  makeSigningSecret,
  parseSigningKey,
  deriveVerificationKey,
  SigningKeyError,
} from './signing-key.ts'

// The vectors of the specification's reference implementations, and its own example headers.
const id = 'msg_p5jXN8AQM9LWM0D4loKWxJek'
const timestamp = '1614265330'
const payload = Buffer.from('{"test": 2432232314}')
const symmetric = 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw'
const pair =
  'whsk_6Xb/dCcHpPea21PS1N9VY/NZW723CEc77N4rJCubMbfVKIDij2HKpMKkioLlX0dRqSKJp4AJ6p9lMicMFs6Kvg=='
const publicKey = 'whpk_1SiA4o9hyqTCpIqC5V9HUakiiaeACeqfZTInDBbOir4='

test('signs as the published vectors of Standard Webhooks say', () => {
  const hmac = parseSigningKey(symmetric).sign({ id, timestamp }, payload)
  assert.equal(hmac, 'v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=')
  const ed25519 = parseSigningKey(pair).sign({ id, timestamp }, payload)
  assert.equal(
    ed25519,
    'v1a,hnO3f9T8Ytu9HwrXslvumlUpqtNVqkhqw/enGzPCXe5BdqzCInXqYXFymVJaA7AZdpXwVLPo3mNl8EM+m7TBAg==',
  )
  assert.equal(deriveVerificationKey(pair), publicKey)
  assert.equal(deriveVerificationKey(symmetric), symmetric)
})

test('secrets of all lengths and bodies of all sizes give what createHmac gives', () => {
  const prng = createPrng(7)
  const bytes = (count: number): Buffer =>
    Buffer.from(Array.from({ length: count }, () => prng.range(0, 256)))
  for (let length = 24; length <= 64; length += 1) {
    const key = bytes(length)
    const signing = parseSigningKey(`whsec_${key.toString('base64')}`)
    for (const size of [0, 1, 55, 4_095, 4_096, 20_000]) {
      const body = bytes(size)
      const hmac = createHmac('sha256', key).update(`${id}.${timestamp}.`).update(body)
      assert.equal(signing.sign({ id, timestamp }, body), `v1,${hmac.digest('base64')}`)
    }
  }
})

test('a pair that is made here signs what its public half verifies', () => {
  const text = makeSigningSecret('ED25519', createPrng(1).range)
  const raw = Buffer.from(deriveVerificationKey(text).slice('whpk_'.length), 'base64')
  const key = createPublicKey({
    key: Buffer.concat([Buffer.from('302a300506032b6570032100', 'hex'), raw]),
    format: 'der',
    type: 'spki',
  })
  const signature = parseSigningKey(text).sign({ id, timestamp }, payload)
  const signed = Buffer.concat([Buffer.from(`${id}.${timestamp}.`), payload])
  const isRight = verify(null, signed, key, Buffer.from(signature.slice('v1a,'.length), 'base64'))
  assert.ok(isRight)
  // The private half alone is enough.
  const alone = Buffer.from(text.slice('whsk_'.length), 'base64').subarray(0, 32)
  const other = parseSigningKey(`whsk_${alone.toString('base64')}`)
  assert.equal(other.sign({ id, timestamp }, payload), signature)
})

test('fingerprints are of what the receiver holds', () => {
  const text = makeSigningSecret('HMAC_SHA256', createPrng(1).range)
  assert.match(computeFingerprint(text), /^[0-9a-f]{8}$/)
  assert.equal(computeFingerprint(pair), computeFingerprint(publicKey))
  assert.notEqual(computeFingerprint(text), computeFingerprint(symmetric))
})

test('what is no secret is refused, and not repeated in the message', () => {
  const half = Buffer.alloc(32, 1).toString('base64')
  const wrongPair = Buffer.alloc(64, 1).toString('base64')
  const texts = [
    'hello-world-hello-world-hello-world',
    'whsec_hello world',
    `whsec_${Buffer.alloc(23).toString('base64')}`,
    `whsec_${Buffer.alloc(65).toString('base64')}`,
    `whpk_${half}`,
    `whsk_${half.slice(0, 8)}`,
    `whsk_${wrongPair}`,
  ]
  for (const text of texts) {
    assert.throws(
      () => parseSigningKey(text),
      (error: unknown) => {
        assert.ok(error instanceof SigningKeyError, text)
        assert.ok(!error.message.includes(text.slice(6, 16)), error.message)
        return true
      },
    )
  }
})
