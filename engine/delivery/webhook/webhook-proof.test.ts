// Tests the signatures and credentials of webhooks. A failure means that receivers cannot
// authenticate them, or that a credential reaches the wrong host.

import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { IncomingHttpHeaders } from 'node:http'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import type { TLSSocket } from 'node:tls'
import type {
  CredentialMaterial,
  DecryptedCredential,
  SecretSource,
} from '#engine/catalog/secrets/secret-source'
import { parseSigningKey } from '#engine/catalog/secrets/signing-key'
import type { WebhookRequest } from '../attempt.ts'
import type { Resolve } from '../names/resolver.ts'
import { buildAttempt, httpServer, listen, report, testExecutor } from '../testing/test-servers.ts'

const key = Buffer.alloc(32, 7)
const signing = parseSigningKey(`whsec_${key.toString('base64')}`)
const pem = (name: string): string =>
  readFileSync(join(import.meta.dirname, 'testdata', `${name}.pem`), 'utf8')

function secretsOf(
  credentials: Readonly<Record<string, DecryptedCredential>>,
  keys: Readonly<Record<string, typeof signing>> = {},
): SecretSource {
  return {
    credential: (_namespace, id) => credentials[id],
    signingKeys: (_namespace, id) => (keys[id] === undefined ? undefined : [keys[id]]),
  }
}

const open = (material: CredentialMaterial, ...allowedHosts: string[]): DecryptedCredential => ({
  allowedHosts,
  material,
})

async function recorder(t: TestContext) {
  const seen: { headers: IncomingHttpHeaders; body: string }[] = []
  const server = await httpServer(t, (request, response) => {
    let body = ''
    request.on('data', (chunk: Buffer) => {
      body += chunk.toString()
    })
    request.on('end', () => {
      seen.push({ headers: request.headers, body })
      response.end()
    })
  })
  return { server, seen }
}

test('an attempt that waits for a connection is signed only when it gets one', async (t) => {
  const { server, seen } = await recorder(t)
  let wallMs = 1_000
  const timestampClock = { wallMs: () => wallMs }
  const executor = testExecutor(t, { connectionsPerOrigin: 1, timestampClock })
  const reports = [1, 2].map(() => report(executor, buildAttempt(server.url)))
  wallMs = 2_000
  await Promise.all(reports)
  assert.deepEqual(
    seen.map(({ headers }) => headers['webhook-timestamp']),
    ['1', '2'],
  )
})

test('requests are signed by the secret they name, or by `default`, or not at all', async (t) => {
  const { server, seen } = await recorder(t)
  const send = async (secrets: SecretSource, webhook: Partial<WebhookRequest>) => {
    const executor = testExecutor(t, { secrets })
    return report(executor, buildAttempt(server.url, { taskId: 'a.b', webhook }))
  }
  const secrets = secretsOf({}, { default: signing, other: signing })
  for (const webhook of [{}, { signingSecret: 'other' }]) await send(secrets, webhook)
  for (const { headers, body } of seen) {
    const id = headers['webhook-id']
    assert.equal(id, 'a%2Eb', 'a full stop would blur where the id ends')
    const signed = `${id}.${String(headers['webhook-timestamp'])}.${body}`
    const expected = createHmac('sha256', key).update(signed).digest('base64')
    assert.equal(headers['webhook-signature'], `v1,${expected}`)
  }
  assert.equal(seen.length, 2)
  await send(secrets, { unsigned: true })
  await send(secretsOf({}), {})
  assert.deepEqual(
    seen.slice(2).map(({ headers }) => headers['webhook-signature']),
    [undefined, undefined],
  )
  const missing = await send(secrets, { signingSecret: 'none' })
  assert.equal(missing.outcome, 'FAILED_RETRYABLE')
  assert.equal(missing.details?.kind, 'CONFIGURATION')
  assert.match(missing.error, /never sent: there is no webhook secret default\/none/)
})

test('a credential is a header, in place of the user’s own of that name', async (t) => {
  const { server, seen } = await recorder(t)
  const secrets = secretsOf({
    bearer: open({ type: 'bearer', token: 'abc' }),
    basic: open({ type: 'basic', username: 'me', password: 'pä' }, '127.0.0.1'),
    header: open({ type: 'header', name: 'X-Api-Key', value: 'k' }),
  })
  const executor = testExecutor(t, { secrets })
  for (const credential of ['bearer', 'basic', 'header']) {
    const headers = { Authorization: 'mine', 'x-api-key': 'mine' }
    const { error } = await report(
      executor,
      buildAttempt(server.url, { webhook: { credential, headers } }),
    )
    assert.equal(error, '')
  }
  assert.deepEqual(
    seen.map(({ headers }) => [headers.authorization, headers['x-api-key']]),
    [
      ['Bearer abc', 'mine'],
      [`Basic ${Buffer.from('me:pä').toString('base64')}`, 'mine'],
      ['mine', 'k'],
    ],
  )
})

test('a credential that must not go there, or does not open, is not sent (EGRESS-5)', async (t) => {
  const { server, seen } = await recorder(t)
  const bearer: CredentialMaterial = { type: 'bearer', token: 'abc' }
  const secrets: SecretSource = {
    ...secretsOf({
      elsewhere: open(bearer, 'example.com', '*.0.0.2'),
      aws: open({
        type: 'aws',
        accessKeyId: 'a',
        secretAccessKey: 's',
        region: 'r',
        sessionToken: '',
        nodeRole: false,
        roleArn: '',
        externalId: '',
      }),
      nats: open({ type: 'nats', credentials: 'c' }),
      tls: open({ type: 'tls', certificatePem: '', privateKeyPem: '', caPem: '' }),
    }),
    signingKeys: () => undefined,
  }
  const closed: SecretSource = {
    ...secrets,
    credential: () => {
      throw new Error('credential default/mail is sealed under another key')
    },
  }
  const cases: readonly (readonly [SecretSource, string, RegExp])[] = [
    [secrets, 'elsewhere', /must not be sent to 127\.0\.0\.1: its allowed_hosts are example\.com/],
    [secrets, 'aws', /AWS access key/],
    [secrets, 'nats', /NATS credentials file/],
    [secrets, 'tls', /has to be https/],
    [secrets, 'none', /there is no credential default\/none/],
    [closed, 'mail', /sealed under another key/],
  ]
  for (const [source, credential, reason] of cases) {
    const executor = testExecutor(t, { secrets: source })
    const { outcome, details, error } = await report(
      executor,
      buildAttempt(server.url, { webhook: { credential } }),
    )
    assert.deepEqual([outcome, details?.kind], ['FAILED_RETRYABLE', 'CONFIGURATION'])
    assert.match(error, reason)
  }
  assert.equal(seen.length, 0)
})

/** Resolves the certificate's host name to the loopback address. */
const resolve: Resolve = (_name, resolved) => resolved(null, [{ address: '127.0.0.1', family: 4 }])
const secure = { cert: pem('certificate'), key: pem('key') }

test('a client certificate is shown on connections of its own', async (t) => {
  const shown: unknown[] = []
  const options = { ...secure, ca: secure.cert, requestCert: true, rejectUnauthorized: false }
  const server = createServer(options, (request, response) => {
    shown.push((request.socket as TLSSocket).getPeerCertificate().fingerprint256)
    response.end()
  })
  const { port, accepted } = await listen(t, server, { scheme: 'https' })
  const tls = { type: 'tls', certificatePem: secure.cert, privateKeyPem: secure.key } as const
  const secrets = secretsOf({
    mine: open({ ...tls, caPem: secure.cert }),
    broken: open({ ...tls, privateKeyPem: 'no key', caPem: '' }),
  })
  const executor = testExecutor(t, { secrets, certificateAuthority: secure.cert, resolve })
  const url = `https://receiver.example:${port}/`
  for (const credential of ['mine', '', 'mine']) {
    assert.equal((await report(executor, buildAttempt(url, { webhook: { credential } }))).error, '')
  }
  assert.equal(typeof shown[0], 'string')
  assert.deepEqual(shown, [shown[0], undefined, shown[0]])
  assert.equal(accepted(), 2)
  const broken = await report(executor, buildAttempt(url, { webhook: { credential: 'broken' } }))
  assert.match(broken.error, /^never sent: .*ERR_OSSL/)
})

/** Starts a server that issues the tokens t1, t2 and so on, and records the requests. */
async function tokenServer(t: TestContext, answer: (count: number) => object) {
  const asked: string[] = []
  const server = createServer(secure, (request, response) => {
    let body = ''
    request.on('data', (chunk: Buffer) => {
      body += chunk.toString()
    })
    request.on('end', () => {
      asked.push(`${request.headers.authorization} ${body}`)
      response.end(JSON.stringify(answer(asked.length)))
    })
  })
  const { port } = await listen(t, server, { scheme: 'https' })
  const client: CredentialMaterial = {
    type: 'oauth',
    tokenUrl: `https://receiver.example:${port}/token`,
    clientId: 'me:too',
    clientSecret: 's',
    scopes: ['a', 'b'],
    audience: 'x',
  }
  return { asked, secrets: secretsOf({ mine: open(client) }) }
}

test('a token is fetched once for many, and once more after a 401', async (t) => {
  const { asked, secrets } = await tokenServer(t, (count) => ({
    access_token: `t${count}`,
    expires_in: 3_600,
  }))
  const seen: string[] = []
  let refuses = 't1'
  const server = await httpServer(t, (request, response) => {
    const { authorization = '' } = request.headers
    seen.push(authorization)
    response.statusCode = refuses !== '' && authorization.endsWith(refuses) ? 401 : 200
    request.resume().on('end', () => response.end())
  })
  const executor = testExecutor(t, { secrets, certificateAuthority: secure.cert, resolve })
  const send = () => report(executor, buildAttempt(server.url, { webhook: { credential: 'mine' } }))
  const reports = await Promise.all([send(), send(), send()])
  assert.deepEqual(
    reports.map(({ status }) => status),
    [200, 200, 200],
  )
  assert.equal(asked.length, 2)
  const basic = Buffer.from('me%3Atoo:s').toString('base64')
  assert.equal(asked[0], `Basic ${basic} grant_type=client_credentials&scope=a+b&audience=x`)
  refuses = 't'
  seen.length = 0
  refuses = ''
  assert.equal((await send()).status, 200)
  assert.deepEqual(seen, ['Bearer t2'], 'it is kept')
  assert.equal(asked.length, 2)
  refuses = 't2'
  assert.equal((await send()).status, 200)
  assert.deepEqual(seen, ['Bearer t2', 'Bearer t2', 'Bearer t3'])
})

test('a receiver that refuses every token is asked twice, and no more', async (t) => {
  const { secrets } = await tokenServer(t, (count) => ({ access_token: `t${count}` }))
  let requests = 0
  const server = await httpServer(t, (_request, response) => {
    requests += 1
    response.statusCode = 401
    response.end()
  })
  const executor = testExecutor(t, { secrets, certificateAuthority: secure.cert, resolve })
  const attempt = buildAttempt(server.url, { webhook: { credential: 'mine' } })
  assert.equal((await report(executor, attempt)).status, 401)
  assert.equal(requests, 2)
})

test('a server that gives no token is named, and its secret is not', async (t) => {
  const { secrets } = await tokenServer(t, () => ({ error: 'invalid_client' }))
  const { server, seen } = await recorder(t)
  const executor = testExecutor(t, { secrets, certificateAuthority: secure.cert, resolve })
  const { outcome, details, error } = await report(
    executor,
    buildAttempt(server.url, { webhook: { credential: 'mine' } }),
  )
  assert.deepEqual([outcome, details?.kind], ['FAILED_RETRYABLE', 'CONFIGURATION'])
  assert.match(error, /never sent: no token from receiver\.example:\d+: .*invalid_client/)
  assert.equal(seen.length, 0)
})
