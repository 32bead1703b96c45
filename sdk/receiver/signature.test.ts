// Tests the verification of webhook signatures. A failure means that receivers accept forged
// requests or reject genuine ones.

import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import test from 'node:test'
import { createVerifier, SignatureError, type SignatureFault } from './signature.ts'

// The vectors that implementations of Standard Webhooks share.
const id = 'msg_p5jXN8AQM9LWM0D4loKWxJek'
const seconds = 1_614_265_330
const body = '{"test": 2432232314}'
const secret = 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw'
const signature = 'v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE='
const publicKey = 'whpk_1SiA4o9hyqTCpIqC5V9HUakiiaeACeqfZTInDBbOir4='
const asymmetricSignature =
  'v1a,hnO3f9T8Ytu9HwrXslvumlUpqtNVqkhqw/enGzPCXe5BdqzCInXqYXFymVJaA7AZdpXwVLPo3mNl8EM+m7TBAg=='
const otherSecret = `whsec_${Buffer.alloc(32, 7).toString('base64')}`

const now = (): number => seconds * 1_000
const headers = (signed: string, at = seconds): Record<string, string> => ({
  'webhook-id': id,
  'webhook-timestamp': `${at}`,
  'webhook-signature': signed,
})

function isFault(code: SignatureFault) {
  return (error: unknown): boolean => error instanceof SignatureError && error.code === code
}

test('the published test vectors verify, both symmetric and asymmetric', () => {
  const symmetric = createVerifier({ secrets: [secret], now })
  assert.deepEqual(symmetric(headers(signature), body), { id, sentAt: new Date(now()) })
  assert.equal(symmetric(new Headers(headers(signature)), Buffer.from(body)).id, id)
  // Use all byte values, because the signature covers bytes and not text.
  const bytes = Uint8Array.from({ length: 256 }, (_, i) => i)
  const ofBytes = 'v1,sEcZ042G8Crqgxbybb3y0eDxQR3TcfYsk11I1XULhSI='
  assert.equal(symmetric(headers(ofBytes), bytes).id, id)
  const asymmetric = createVerifier({ secrets: [publicKey], now })
  assert.equal(asymmetric(headers(asymmetricSignature), body).id, id)
})

test('a request that was changed in transit is refused', () => {
  for (const [key, signed] of [
    [secret, signature],
    [publicKey, asymmetricSignature],
  ] as const) {
    const verify = createVerifier({ secrets: [key], now })
    const changed: [Record<string, string>, string][] = [
      [headers(signed), `${body} `],
      [headers(signed, seconds + 1), body],
      [{ ...headers(signed), 'webhook-id': `${id}x` }, body],
      [headers(signed.replace(',', ',A')), body],
      [headers(signed.slice(0, 12)), body],
      [headers(signed.replace(/^v1a?/, 'v2')), body],
      [headers(signed.replace(/^v1a?,/, '')), body],
      [headers('v1, v1a, v1 v1a , ,'), body],
    ]
    for (const [given, text] of changed) {
      assert.throws(() => verify(given, text), isFault('NO_MATCH'), JSON.stringify(given))
    }
  }
})

test('during a rotation, one matching pair of secret and signature is enough', () => {
  const wrong = `v1,${Buffer.alloc(32).toString('base64')}`
  const many = headers(`${wrong} v1,not-base64! v9,x ${signature} ${asymmetricSignature}`)
  for (const secrets of [[secret], [otherSecret, secret], [publicKey], [otherSecret, publicKey]]) {
    assert.equal(createVerifier({ secrets, now })(many, body).id, id)
  }
  const stranger = createVerifier({ secrets: [otherSecret], now })
  assert.throws(() => stranger(many, body), isFault('NO_MATCH'))
  const flood = headers(`${`${wrong} `.repeat(1_000)}${signature}`)
  assert.throws(
    () => createVerifier({ secrets: [secret], now })(flood, body),
    isFault('HEADER_MALFORMED'),
  )
})

test('a request with a timestamp outside the tolerance is refused', () => {
  const at = (offsetMs: number) =>
    createVerifier({ secrets: [secret], now: () => now() + offsetMs, toleranceMs: 60_000 })
  assert.equal(at(60_000)(headers(signature), body).id, id)
  assert.equal(at(60_999)(headers(signature), body).id, id)
  assert.equal(at(-60_000)(headers(signature), body).id, id)
  assert.throws(() => at(61_000)(headers(signature), body), isFault('TOO_OLD'))
  assert.throws(() => at(-60_001)(headers(signature), body), isFault('TOO_NEW'))
  for (const text of ['hello', '1e9', '-5', ' 1614265330', '1614265330.0']) {
    const given = { ...headers(signature), 'webhook-timestamp': text }
    assert.throws(() => at(0)(given, body), isFault('HEADER_MALFORMED'), text)
  }
})

test('every signature header is required, in upper or lower case', () => {
  const verify = createVerifier({ secrets: [secret], now })
  const all = headers(signature)
  for (const name of Object.keys(all)) {
    const { [name]: _, ...others } = all
    assert.throws(() => verify(others, body), isFault('HEADER_MISSING'), name)
    assert.throws(() => verify({ ...all, [name]: '' }, body), isFault('HEADER_MISSING'), name)
    const spelled = { ...others, [name.toUpperCase()]: all[name] }
    assert.equal(verify(spelled, body).id, id)
  }
})

test('a malformed secret is refused at once, and is not quoted in the error', () => {
  const short = Buffer.alloc(23, 9).toString('base64')
  const wrong = [
    '',
    'whsec_',
    `whsec_${short}`,
    `whsec_${Buffer.alloc(65, 9).toString('base64')}`,
    'whsec_not base64 at all, but long enough to be one',
    `whpk_${short}`,
    `whsk_${Buffer.alloc(32, 9).toString('base64')}`,
  ]
  for (const text of wrong) {
    const isClear = (error: unknown): boolean =>
      error instanceof TypeError &&
      error.message.startsWith('secrets[1]') &&
      !/CQkJ/.test(`${error}`)
    assert.throws(() => createVerifier({ secrets: [secret, text] }), isClear, text)
  }
  assert.throws(() => createVerifier({ secrets: [] }), /at least one/)
  // Without its prefix it is the same secret.
  const key = Buffer.from(secret.slice('whsec_'.length), 'base64')
  const signed = createHmac('sha256', key).update(`${id}.${seconds}.`).digest('base64')
  const bare = createVerifier({ secrets: [secret.slice('whsec_'.length)], now })
  assert.equal(bare(headers(`v1,${signed}`), '').id, id)
})
