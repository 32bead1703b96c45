// Tests the encryption of stored secrets. A failure means that anyone with the disks can read them,
// or that the nodes cannot.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { createPrng } from '#base/prng'
import { ConfigError } from '#engine/kernel/config'
import { apiCodec } from '#proto'
import { type ResourceKind, ResourceTable } from '../resource-table.ts'
import { DecryptionError, Keyring } from './keyring.ts'
import { encodeCredential, encodeSecret, decodePublicCredential } from './secret-records.ts'
import { StoredSecrets } from './secret-source.ts'
import { makeSigningSecret } from './signing-key.ts'

const keyText = (fill: number): string => `${Buffer.alloc(32, fill).toString('base64')}\n`
const files: Readonly<Record<string, string>> = {
  a: keyText(1),
  b: keyText(2),
  short: 'c2hvcnQ=',
}

function read(path: string): string {
  const text = files[path]
  if (text === undefined) throw new Error('no such file')
  return text
}

const { range } = createPrng(3)
const ring = (keyFile: string | undefined, ...oldKeyFiles: string[]): Keyring =>
  new Keyring({ keyFile, oldKeyFiles }, read, range)

const none = new Uint8Array(0)
const password = 'correct horse battery staple'
const basic = {
  ...apiCodec('Credential').decode(none),
  namespace: 'default',
  credentialId: 'mail',
  allowedHosts: ['*.example.com'],
  basic: { username: 'me', password },
}

function stored(keyring: Keyring, nowMs = 0) {
  const table = new ResourceTable()
  const put = (kind: ResourceKind, key: string, value: Uint8Array): void => {
    const change = { kind, key, expected: 'absent' as const, value }
    assert.ok(table.apply({ changes: [change], requestHash: 0, atMs: 1 }).ok)
  }
  const clock = { ...systemClock, wallMs: () => nowMs }
  return { table, put, secrets: new StoredSecrets({ keyring, clock, table: () => table }) }
}

test('a credential is encrypted at rest, shown without its material, and decrypted by its key', () => {
  const { table, put, secrets } = stored(ring('a'))
  put('credential', 'default/mail', encodeCredential(ring('a'), 'default/mail', basic))
  const record = table.get('credential', 'default/mail')
  assert.ok(record !== undefined)
  assert.ok(
    !Buffer.from(record.value).includes(password),
    'the record does not hold it in the open',
  )
  assert.deepEqual(decodePublicCredential(record).basic, { username: 'me', password: '' })
  assert.deepEqual(secrets.credential('default', 'mail'), {
    allowedHosts: ['*.example.com'],
    material: { type: 'basic', username: 'me', password },
  })
  assert.equal(secrets.credential('default', 'mail'), secrets.credential('default', 'mail'))
  assert.equal(secrets.credential('default', 'other'), undefined)
})

test('a ciphertext does not decrypt under another name (EGRESS-4)', () => {
  const { put, secrets } = stored(ring('a'))
  put('credential', 'default/stolen', encodeCredential(ring('a'), 'default/mail', basic))
  assert.throws(
    () => secrets.credential('default', 'stolen'),
    (error: unknown) =>
      error instanceof DecryptionError && /credential default\/stolen/.test(error.message),
  )
})

test('an old key decrypts what it encrypted; a node without it says which it lacks', () => {
  const value = encodeCredential(ring('a'), 'default/mail', basic)
  for (const keyring of [ring('b', 'a'), ring(undefined, 'a')]) {
    const { put, secrets } = stored(keyring)
    put('credential', 'default/mail', value)
    assert.equal(secrets.credential('default', 'mail')?.material.type, 'basic')
  }
  const { put, secrets } = stored(ring('b'))
  put('credential', 'default/mail', value)
  assert.throws(() => secrets.credential('default', 'mail'), /does not have.*secrets\.oldKeyFiles/)
})

test('without a key nothing is encrypted; an invalid key file is named', () => {
  const sealing = (): unknown => encodeCredential(ring(undefined), 'default/mail', basic)
  assert.throws(sealing, /secrets\.keyFile/)
  for (const path of ['short', 'missing']) {
    assert.throws(
      () => ring(path),
      (error: unknown) => error instanceof ConfigError && error.message.startsWith(`${path}: `),
    )
  }
})

test('the previous key signs until it expires, and not a moment longer', () => {
  const keyring = ring('a')
  const [newest, before] = ['HMAC_SHA256', 'ED25519'] as const
  const content = {
    shown: apiCodec('WebhookSecret').decode(none),
    secrets: [
      { text: makeSigningSecret(newest, range), requestHash: 0, untilMs: 0 },
      { text: makeSigningSecret(before, range), requestHash: 0, untilMs: 1_000 },
    ],
  }
  const value = encodeSecret(keyring, 'default/default', content)
  const table = new ResourceTable()
  const change = { kind: 'secret', key: 'default/default', expected: 'absent', value } as const
  table.apply({ changes: [change], requestHash: 0, atMs: 1 })
  let nowMs = 999
  const clock = { ...systemClock, wallMs: () => nowMs }
  const secrets = new StoredSecrets({ keyring, clock, table: () => table })
  const signing = (): unknown =>
    secrets.signingKeys('default', 'default')?.map(({ algorithm }) => algorithm)
  assert.deepEqual(signing(), [newest, before])
  nowMs = 1_000
  assert.deepEqual(signing(), [newest])
  assert.equal(secrets.signingKeys('default', 'none'), undefined)
})
