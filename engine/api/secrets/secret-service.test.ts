// Tests the secret service. A failure means that a secret is shown to someone other than its
// creator, is not shown to its creator, or that a rotation cuts off receivers that still use the
// old one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { ResourceView } from '#engine/catalog/resource-view'
import { Keyring } from '#engine/catalog/secrets/keyring'
import { encodeCredential } from '#engine/catalog/secrets/secret-records'
import { StoredSecrets } from '#engine/catalog/secrets/secret-source'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { SchedulerError } from '#engine/kernel/errors'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec, type MessageInputs, type MessageName, type MessageOutputs } from '#proto'
import { namespaceMethods } from '../namespaces/namespace-service.ts'
import { bindMethods, noShards } from '../testing/bound-methods.ts'
import { credentialMethods } from './credential-service.ts'
import { reencryptAll } from './reencrypt.ts'
import { webhookSecretMethods } from './webhook-secret-service.ts'

const call = { timeoutMs: 1_000 }
const hourMs = 3_600_000

function services({ hasKey = true } = {}) {
  const keyFile = hasKey ? 'key' : undefined
  const store = new SoloTable()
  const clock = new FrozenClock()
  const { range: random } = createPrng(5)
  const read = (): string => Buffer.alloc(32, 9).toString('base64')
  const keyring = new Keyring({ keyFile, oldKeyFiles: [] }, read, random)
  const context = { store, view: new ResourceView(store), clock, random, keyring }
  return {
    store,
    context,
    clock,
    secrets: bindMethods(webhookSecretMethods, context),
    credentials: bindMethods(credentialMethods, context),
    source: new StoredSecrets({ keyring, clock, table: () => store.table }),
  }
}

function wire<Name extends MessageName>(name: Name, message: MessageInputs[Name]) {
  const codec = apiCodec(name)
  return codec.decode(codec.encode(message))
}

type Made = MessageOutputs['CreateWebhookSecretResponse']

const shownBy = async (answer: Promise<object>): Promise<NonNullable<Made['webhookSecret']>> => {
  const { webhookSecret } = (await answer) as Made
  assert.ok(webhookSecret !== null)
  return webhookSecret
}

async function refusalOf(promise: Promise<unknown>): Promise<SchedulerError> {
  const error = await promise.then(
    () => undefined,
    (reason: unknown) => reason,
  )
  assert.ok(error instanceof SchedulerError, String(error))
  return error
}

const named = wire('GetWebhookSecretRequest', { secretId: 'default' })

test('a secret is shown to the request that made it, each time, and to no other', async () => {
  const { secrets } = services()
  const request = wire('CreateWebhookSecretRequest', { requestId: 'one' })
  const made = (await secrets.create(request, call)) as Made
  assert.match(made.secret, /^whsec_[A-Za-z0-9+/]{43}=$/)
  assert.equal(((await secrets.create(request, call)) as Made).secret, made.secret)
  const read = JSON.stringify([
    await secrets.get(named, call),
    await secrets.list(wire('ListWebhookSecretsRequest', {}), call),
  ])
  assert.ok(read.includes(made.webhookSecret?.fingerprint ?? '?'))
  assert.ok(!read.includes(made.secret.slice(6, 20)))
  const other = wire('CreateWebhookSecretRequest', { requestId: 'two' })
  assert.equal((await refusalOf(secrets.create(other, call))).code, 'RESOURCE_EXISTS')
})

test('both sign while a rotation overlaps; without overlap the old one stops at once', async () => {
  const { secrets, source, clock } = services()
  const count = (): number | undefined => source.signingKeys('default', 'default')?.length
  const first = await shownBy(secrets.create(wire('CreateWebhookSecretRequest', {}), call))
  const rotation = wire('RotateWebhookSecretRequest', {
    secretId: 'default',
    overlap: { seconds: 3_600 },
    requestId: 'r1',
  })
  const rotated = (await secrets.rotate(rotation, call)) as Made
  assert.equal(rotated.webhookSecret?.previousFingerprint, first.fingerprint)
  assert.equal(count(), 2)
  const again = (await secrets.rotate(rotation, call)) as Made
  assert.equal(again.secret, rotated.secret, 'a repeated rotation rotates nothing')
  clock.wall += hourMs
  assert.equal(count(), 1)
  assert.equal((await shownBy(secrets.get(named, call))).previousFingerprint, '')
  const atOnce = wire('RotateWebhookSecretRequest', { secretId: 'default', overlap: {} })
  await secrets.rotate(atOnce, call)
  assert.equal(count(), 1)
  const gone = await refusalOf(secrets.rotate(rotation, call))
  assert.equal(gone.code, 'REQUEST_REUSED', 'what it made signs no more')
})

test('no more than four sign at once; a rotation without overlap ends them all', async () => {
  const { secrets, source } = services()
  await secrets.create(wire('CreateWebhookSecretRequest', {}), call)
  const rotation = wire('RotateWebhookSecretRequest', { secretId: 'default' })
  for (let round = 0; round < 3; round += 1) await secrets.rotate(rotation, call)
  assert.equal(source.signingKeys('default', 'default')?.length, 4)
  assert.equal((await refusalOf(secrets.rotate(rotation, call))).code, 'RESOURCE_BUSY')
  await secrets.rotate(
    wire('RotateWebhookSecretRequest', { secretId: 'default', overlap: {} }),
    call,
  )
  assert.equal(source.signingKeys('default', 'default')?.length, 1)
})

test('a pair shows its public half only, also to whom made it', async () => {
  const { secrets } = services()
  const algorithm = 'SIGNING_ALGORITHM_ED25519'
  const request = wire('CreateWebhookSecretRequest', { secretId: 'pair', algorithm })
  const made = (await secrets.create(request, call)) as Made
  assert.match(made.secret, /^whpk_/)
  assert.equal(made.webhookSecret?.publicKey, made.secret)
})

test('a secret that is none is refused without repeating it', async () => {
  const { secrets } = services()
  const request = wire('CreateWebhookSecretRequest', { secret: 'whsec_c2hvcnQ=' })
  const error = await refusalOf(secrets.create(request, call))
  assert.deepEqual(
    error.violations.map(({ field }) => field),
    ['secret'],
  )
  assert.ok(!error.message.includes('c2hvcnQ'))
})

const allowedHosts = ['api.example.com']

test('without a key file nothing is made, and the setting is named', async () => {
  const { secrets, credentials } = services({ hasKey: false })
  const bearer = { credentialId: 'b', bearer: { token: 't' }, allowedHosts }
  const made = [
    secrets.create(wire('CreateWebhookSecretRequest', {}), call),
    credentials.create(wire('CreateCredentialRequest', { credential: bearer }), call),
  ]
  for (const promise of made) assert.match((await refusalOf(promise)).message, /secrets\.keyFile/)
})

const credentialOf = (answer: object): MessageOutputs['Credential'] =>
  (answer as { credential: MessageOutputs['Credential'] }).credential

test('a partial update keeps the material that it does not name, and shows none', async () => {
  const { credentials, source } = services()
  const credential = {
    credentialId: 'mail',
    basic: { username: 'me', password: 'hidden' },
    allowedHosts,
  }
  const request = wire('CreateCredentialRequest', { credential })
  const made = credentialOf(await credentials.create(request, call))
  assert.deepEqual(made.basic, { username: 'me', password: '' })
  const update = (paths: string[], change: object, etag = ''): Promise<object> =>
    credentials.update(
      wire('UpdateCredentialRequest', {
        credential: { credentialId: 'mail', etag, ...change },
        updateMask: { paths },
      }),
      call,
    )
  const renamed = credentialOf(await update(['basic.username'], { basic: { username: 'you' } }))
  assert.equal(renamed.basic?.username, 'you')
  assert.deepEqual(source.credential('default', 'mail')?.material, {
    type: 'basic',
    username: 'you',
    password: 'hidden',
  })
  const stale = update(['description'], { description: 'd' }, made.etag)
  assert.equal((await refusalOf(stale)).code, 'VERSION_MISMATCH')
  const bearer = credentialOf(await update([], { bearer: { token: 'x' } }))
  assert.deepEqual([bearer.kind, bearer.basic], ['bearer', undefined])
  assert.deepEqual(source.credential('default', 'mail')?.material, { type: 'bearer', token: 'x' })
})

const awsKey = { accessKeyId: 'a', secretAccessKey: 'hidden', region: 'eu-west-1' }
const seed = 'SU'.padEnd(58, 'HIDDEN')

test('session tokens and NATS files are neither shown nor stored in the clear', async () => {
  const { credentials, store } = services()
  const kinds = { aws: { ...awsKey, sessionToken: 'hidden' }, nats: { credentials: seed } }
  for (const [kind, material] of Object.entries(kinds)) {
    const credential = { credentialId: kind, [kind]: material, allowedHosts }
    const made = await credentials.create(wire('CreateCredentialRequest', { credential }), call)
    const stored = Buffer.from(store.table.get('credential', `default/${kind}`)?.value ?? [])
    assert.doesNotMatch(JSON.stringify(made) + stored.toString(), /hidden/i)
  }
})

test('a session token goes with its key, and a key gives way to the role', async () => {
  const { credentials, source } = services()
  const update = async (path: string, aws: object) => {
    const request = { credential: { credentialId: 'a', aws }, updateMask: { paths: [path] } }
    await credentials.update(wire('UpdateCredentialRequest', request), call)
    const material = source.credential('default', 'a')?.material
    return material?.type === 'aws' && [material.secretAccessKey, material.sessionToken]
  }
  const credential = { credentialId: 'a', aws: { ...awsKey, sessionToken: 'token' } }
  await credentials.create(wire('CreateCredentialRequest', { credential }), call)
  assert.deepEqual(await update('aws.region', { region: 'eu-west-2' }), ['hidden', 'token'])
  assert.deepEqual(await update('aws.access_key_id', { accessKeyId: 'b' }), ['hidden', ''])
  assert.deepEqual(await update('aws.node_role', { nodeRole: true }), ['', ''])
})

const wrong: readonly (readonly [field: string, credential: object])[] = [
  ['credential.kind', {}],
  ['credential.bearer.token', { bearer: {} }],
  ['credential.bearer.token', { bearer: { token: 'a\r\nb' } }],
  ['credential.basic.username', { basic: { username: 'a:b', password: 'p' } }],
  [
    'credential.oauth.token_url',
    { oauth: { tokenUrl: 'http://a/', clientId: 'c', clientSecret: 's' } },
  ],
  ['credential.tls.certificate_pem', { tls: { certificatePem: 'x', privateKeyPem: 'y' } }],
  ['credential.header.name', { header: { name: 'webhook-id', value: 'v' } }],
  ['credential.aws.region', { aws: { accessKeyId: 'a', secretAccessKey: 's' } }],
  ['credential.aws.region', { aws: { nodeRole: true, region: 's3' } }],
  ['credential.aws.access_key_id', { aws: { region: 'eu-west-1' } }],
  ['credential.aws.node_role', { aws: { ...awsKey, nodeRole: true } }],
  ['credential.aws.session_token', { aws: { ...awsKey, sessionToken: 'a\nb' } }],
  ['credential.aws.role_arn', { aws: { ...awsKey, roleArn: 'sender' } }],
  ['credential.aws.external_id', { aws: { ...awsKey, externalId: 'shop' } }],
  ['credential.nats.credentials', { nats: { credentials: 'user.creds' } }],
  [
    'credential.nats.credentials',
    { nats: { credentials: `--BEGIN NATS USER JWT--\ney\n${seed}` } },
  ],
  ['credential.allowed_hosts[0]', { bearer: { token: 't' }, allowedHosts: ['a b'] }],
]

test('each kind is checked by its own rules', async () => {
  const { credentials } = services()
  for (const [field, credential] of wrong) {
    const request = wire('CreateCredentialRequest', {
      credential: { credentialId: 'c', ...credential },
    })
    const error = await refusalOf(credentials.create(request, call))
    assert.equal(error.violations[0]?.field, field)
  }
})

test('a credential that sends its secret names its hosts, and keeps them', async () => {
  const { credentials } = services()
  const create = (credential: object): Promise<object> =>
    credentials.create(wire('CreateCredentialRequest', { credential }), call)
  const update = (credential: object, path: string): Promise<object> => {
    const request = { credential, updateMask: { paths: [path] } }
    return credentials.update(wire('UpdateCredentialRequest', request), call)
  }
  const assertRefused = async (write: Promise<object>): Promise<void> => {
    const fields = (await refusalOf(write)).violations.map(({ field }) => field)
    assert.deepEqual(fields, ['credential.allowed_hosts'])
  }
  await create({ credentialId: 'signs', aws: awsKey })
  const kinds = {
    bearer: { token: 't' },
    basic: { username: 'u', password: 'p' },
    header: { name: 'x-key', value: 'v' },
    oauth: { tokenUrl: 'https://a.test/', clientId: 'c', clientSecret: 's' },
    nats: { credentials: seed },
  }
  for (const [kind, material] of Object.entries(kinds)) {
    const credential = { credentialId: kind, [kind]: material }
    await assertRefused(create(credential))
    await assertRefused(update({ ...credential, credentialId: 'signs' }, kind))
    await create({ ...credential, allowedHosts: ['my_app', '[::1]', 'a.svc.', '*.a.test'] })
    await update(credential, kind)
    await assertRefused(update(credential, 'allowed_hosts'))
  }
})

test('a credential that was stored without hosts can be rotated and declared again', async () => {
  const { store, clock } = services()
  const { range: random } = createPrng(7)
  const read = (): string => Buffer.alloc(32).toString('base64')
  const keyring = new Keyring({ keyFile: 'key', oldKeyFiles: [] }, read, random)
  const context = { store, view: new ResourceView(store), clock, random, keyring }
  const credentials = bindMethods(credentialMethods, context)
  const credential = { credentialId: 'old', bearer: { token: 't' } }
  const value = encodeCredential(keyring, 'default/old', wire('Credential', credential))
  const changes = [{ kind: 'credential', key: 'default/old', expected: 'absent', value }] as const
  await store.change({ changes, requestHash: 0, atMs: 1 })
  const again = credentials.create(wire('CreateCredentialRequest', { credential }), call)
  assert.equal((await refusalOf(again)).code, 'RESOURCE_EXISTS')
  const rotated = { credential: { ...credential, bearer: { token: 'new' } } }
  await credentials.update(wire('UpdateCredentialRequest', rotated), call)
  const source = new StoredSecrets({ keyring, clock, table: () => store.table })
  const material = { type: 'bearer', token: 'new' }
  assert.deepEqual(source.credential('default', 'old'), { allowedHosts: [], material })
})

test('re-encryption under the current key makes the old key unnecessary', async () => {
  const { store, clock } = services()
  const { range: random } = createPrng(6)
  const read = (path: string): string => Buffer.alloc(32, path).toString('base64')
  const contextOf = (keyFile: string, ...oldKeyFiles: string[]) => {
    const keyring = new Keyring({ keyFile, oldKeyFiles }, read, random)
    return { store, view: new ResourceView(store), clock, random, keyring }
  }
  const credential = { credentialId: 'b', bearer: { token: 't' }, allowedHosts }
  const before = contextOf('old')
  await bindMethods(webhookSecretMethods, before).create(
    wire('CreateWebhookSecretRequest', {}),
    call,
  )
  const credentials = bindMethods(credentialMethods, before)
  await credentials.create(wire('CreateCredentialRequest', { credential }), call)
  assert.equal(await reencryptAll(contextOf('new', 'old'), call), 2)
  assert.equal(await reencryptAll(contextOf('new', 'old'), call), 0)
  const { keyring } = contextOf('new')
  const source = new StoredSecrets({ keyring, clock, table: () => store.table })
  assert.equal(source.signingKeys('default', 'default')?.length, 1)
  assert.equal(source.credential('default', 'b')?.material.type, 'bearer')
})

test('a namespace does not go while it holds secrets or credentials', async () => {
  const { store, context, secrets } = services()
  const namespaces = bindMethods(namespaceMethods, {
    ...context,
    ...noShards,
  })
  const namespace = 'shop'
  await namespaces.create(wire('CreateNamespaceRequest', { namespace: { namespace } }), call)
  await secrets.create(wire('CreateWebhookSecretRequest', { namespace }), call)
  const removal = wire('DeleteNamespaceRequest', { namespace })
  const refusal = await refusalOf(namespaces.delete(removal, call))
  assert.equal(refusal.code, 'RESOURCE_BUSY')
  assert.match(refusal.message, /1 secret or credential;/)
  const secretId = 'default'
  await secrets.delete(wire('DeleteWebhookSecretRequest', { namespace, secretId }), call)
  await namespaces.delete(removal, call)
  assert.equal(store.table.countOf('secret') + store.table.countOf('namespace'), 0)
})
