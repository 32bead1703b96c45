// Logs in to real brokers with roles, tokens and credentials files. A failure means that messages
// stop when a token expires, or that a login is sent in a form that the service would refuse.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { setDefaultCACertificates } from 'node:tls'
import { jetstreamManager } from '@nats-io/jetstream'
import { connect, credsAuthenticator, nkeys } from '@nats-io/transport-node'
import { AwsV4Signer } from 'aws4fetch'
import { systemClock } from '#base/clock'
import type { MessageDestination } from '#engine/delivery/attempt'
import { loadDriver } from '#engine/delivery/brokers/drivers'
import type { Driver } from '#engine/delivery/brokers/publisher'
import { RenewedLogins } from '#engine/delivery/brokers/renewed-login'
import { httpServer, listen } from '#engine/delivery/testing/test-servers'
import { fetchAwsKeys } from '#engine/kernel/aws-keys'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { checkSigningTime } from '#test-cluster/rig/servers/aws-clock'
import { keyLifetimeMs, startAwsIdentity } from '#test-cluster/rig/servers/aws-identity'
import {
  createKafkaToken,
  replaceAdvertisedPort,
  startKafka,
} from '#test-cluster/rig/servers/kafka'
import { startNats } from '#test-cluster/rig/servers/nats'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { startRelay } from './broker-relay.ts'
import { createDelivery, formatOutcome, type TestConnection } from './delivery.ts'

const readPem = (name: string): string =>
  readFileSync(join(import.meta.dirname, '../../rig/testdata', `${name}.pem`), 'utf8')
setDefaultCACertificates([readPem('authority')])

const roleArn = 'arn:aws:iam::123456789012:role/sender'
const session = { region: 'eu-west-1', sessionName: 'schedd-shop' }
const ownKey = { accessKeyId: 'own', secretAccessKey: 'secret' }
const toTopic = { type: 'KAFKA', topic: 'orders', key: '' } as const
const toSubject = { type: 'NATS', subject: 'orders' } as const

async function useAwsIdentity(t: TestContext) {
  const identity = await startAwsIdentity(t)
  Object.assign(process.env, identity.env)
  return identity
}

/** Runs the driver on this thread, where the test decides how old its tokens are. */
function connectTo(
  t: TestContext,
  destination: MessageDestination,
  connection: Omit<TestConnection, 'kind'>,
  networks = ['127.0.0.1/32'],
) {
  const kind = destination.type
  const clock = Object.assign(new FrozenClock(), { wallMs: () => Date.now() })
  const logins = new RenewedLogins(clock)
  const driver = async (): Promise<Driver> => {
    const plain = await loadDriver(kind)
    const openTimeoutMs = 60_000
    return { ...plain, open: (given) => logins.open(plain, { ...given, openTimeoutMs }, networks) }
  }
  const delivery = createDelivery(t, { ...connection, kind }, new FrozenClock(), driver)
  let count = 0
  const send = async (): Promise<string> =>
    formatOutcome(await delivery.send({ taskId: `task-${++count}`, destination }))
  const sendUntil = (isDone: () => boolean): Promise<unknown> =>
    eventually(
      'the login is renewed',
      async () => {
        assert.equal(await send(), 'SUCCEEDED')
        return isDone() || 'it is not'
      },
      { timeoutMs: 60_000 },
    )
  return { clock, send, sendUntil }
}

async function startTokenServer(t: TestContext) {
  const state = { tokens: [] as string[], status: 200, validForMs: keyLifetimeMs }
  const https = createServer({ key: readPem('key'), cert: readPem('issued') }, (_, response) => {
    const token = createKafkaToken(Date.now() + state.validForMs)
    state.tokens.push(token)
    const answer = { access_token: token, expires_in: keyLifetimeMs / 1_000 }
    response.writeHead(state.status).end(JSON.stringify(answer))
  })
  const server = await listen(t, https)
  const client = { clientId: 'shop', clientSecret: 'secret', scopes: [], audience: '' }
  const tokenUrl = `https://localhost:${server.port}/token`
  return { state, server, credential: { type: 'oauth' as const, tokenUrl, ...client } }
}

test('Kafka takes tokens that expire', withColdCache, async (t) => {
  const kafka = await serverFor(t, startKafka)
  if (kafka === undefined) return
  await kafka.createTopic(toTopic.topic)
  const relay = await startRelay(t, {
    port: kafka.loginPort,
    rewriteAnswer: (chunk, port) => replaceAdvertisedPort(chunk, kafka.loginPort, port),
  })
  const ports = [relay.port]
  let [token, extensions] = ['', [] as string[]]
  relay.onStep = ({ chunk, forward }) => {
    const [, login] = chunk.toString('latin1').split('auth=Bearer ')
    if (login === undefined) return forward()
    ;[token = '', ...extensions] = login.split('\x01').slice(0, -2)
    // Only MSK knows Amazon's tokens, so Kafka is shown one of its own, padded to the same length.
    const padded = `${createKafkaToken(Date.now() + keyLifetimeMs)}\x01pad=`
    if (!token.includes('.')) chunk.write(padded.padEnd(token.length, 'x'), chunk.indexOf(token))
    forward()
  }

  await t.test(
    'an OAuth token is renewed without a failure, and outlasts its server (LOGIN-2)',
    async (t) => {
      const { state, credential } = await startTokenServer(t)
      const options = { extensions: 'logicalCluster=lkc-1,identityPoolId=pool-2' }
      const { clock, send, sendUntil } = connectTo(t, toTopic, { ports, credential, options })
      await sendUntil(() => token === state.tokens[0])
      assert.equal(extensions.join(), options.extensions)
      clock.pass(keyLifetimeMs / 2)
      await sendUntil(() => token === state.tokens[1])
      state.status = 503
      clock.pass(keyLifetimeMs / 2)
      await sendUntil(() => state.tokens.length === 3)
      clock.pass(keyLifetimeMs / 2)
      await eventually('the token has expired', async () => {
        const outcome = await send()
        return /^FAILED_RETRYABLE never sent: no token from .* 503/.test(outcome) || outcome
      })
    },
  )

  await t.test('a token that Kafka refuses is not used again', async (t) => {
    const { state, credential } = await startTokenServer(t)
    const { send } = connectTo(t, toTopic, { ports, credential })
    state.validForMs = -keyLifetimeMs
    assert.match(await send(), /never sent: .* denied access/)
    state.validForMs = keyLifetimeMs
    assert.equal(await send(), 'SUCCEEDED')
  })

  await t.test('the token URL must be in an allowed network (EGRESS-1)', async (t) => {
    const { server, credential } = await startTokenServer(t)
    const { send } = connectTo(t, toTopic, { ports, credential }, [])
    assert.match(await send(), /not a public address/)
    assert.equal(server.accepted(), 0)
  })

  await t.test("an MSK token is signed with the assumed role's current key", async (t) => {
    const { stsCalls } = await useAwsIdentity(t)
    const credential = { type: 'msk', source: ownKey, roleArn, ...session } as const
    const { clock, sendUntil } = connectTo(t, toTopic, { ports, credential })
    const decode = (): string => Buffer.from(token, 'base64url').toString()
    await sendUntil(() => decode().includes('Token=token-1'))
    clock.pass(450_000)
    await sendUntil(() => decode().includes('Token=token-2'))
    assert.deepEqual(
      stsCalls.map((call) => call['signer']),
      ['own', 'own'],
    )
    // A second library computes the signature. Nothing is sent to this URL.
    const sent = new URL(decode()).searchParams
    const expected = await new AwsV4Signer({
      url: 'https://kafka.eu-west-1.amazonaws.com/?Action=kafka-cluster:Connect&X-Amz-Expires=900',
      service: 'kafka-cluster',
      region: session.region,
      accessKeyId: 'role-2',
      secretAccessKey: 'secret',
      sessionToken: 'token-2',
      datetime: sent.get('X-Amz-Date') ?? '',
      signQuery: true,
    }).signature()
    assert.equal(sent.get('X-Amz-Signature'), expected)
  })
})

test("a pod's web identity is its role", async (t) => {
  const { stsCalls } = await useAwsIdentity(t)
  const file = join(temporaryDirectory(t), 'token')
  writeFileSync(file, 'pod')
  Object.assign(process.env, { AWS_WEB_IDENTITY_TOKEN_FILE: file, AWS_ROLE_ARN: roleArn })
  const { value } = await fetchAwsKeys({ source: 'NODE', ...session }, systemClock)
  assert.deepEqual([value.accessKeyId, stsCalls[0]?.['WebIdentityToken']], ['role-1', 'pod'])
})

test("a refused role does not fall back on the node's, and no error quotes a token (LOGIN-1)", async (t) => {
  const identity = await useAwsIdentity(t)
  const message = 'wrong\nx-amz-security-token:hidden'
  identity.refusal = message
  const sqs = await httpServer(t, (_, response) => {
    response.writeHead(403).end(JSON.stringify({ __type: 'InvalidSignatureException', message }))
  })
  const toQueue = { type: 'SQS', queueUrl: `${sqs.url}1/orders`, messageGroupId: '' } as const
  const credential = { type: 'awsRole', source: ownKey, roleArn, ...session } as const
  const { clock, send } = connectTo(t, toQueue, { ports: [sqs.port], credential })
  assert.match(await send(), /never sent: .* can not be assumed \(AccessDenied: wrong\)$/)
  assert.deepEqual([identity.connectionCount(), sqs.accepted()], [1, 0])
  identity.refusal = undefined
  clock.pass(1_000)
  assert.match(await send(), /denied access \(InvalidSignatureException: wrong\)$/)
})

test('a node with a wrong clock assumes its role and sends to SQS', async (t) => {
  const identity = await useAwsIdentity(t)
  // The checksum is that of the default body.
  const entry = { Id: '0', MessageId: 'm', MD5OfMessageBody: '5d41402abc4b2a76b9719d911017c592' }
  const statuses = [200, 200, 200, 500]
  const sqs = await httpServer(t, (request, response) => {
    if (checkSigningTime(request, response, identity.clockAheadMs)) {
      response.writeHead(statuses.shift() ?? 200).end(JSON.stringify({ Successful: [entry] }))
    } else response.writeHead(400).end(JSON.stringify({ __type: 'InvalidSignatureException' }))
  })
  const toQueue = { type: 'SQS', queueUrl: `${sqs.url}1/orders`, messageGroupId: '' } as const
  const credential = { type: 'awsRole', source: ownKey, roleArn, ...session } as const
  const { send } = connectTo(t, toQueue, { ports: [sqs.port], credential })
  for (const aheadMs of [1_200_000, -1_200_000]) {
    identity.clockAheadMs = aheadMs
    assert.equal(await send(), 'SUCCEEDED')
  }
  assert.match(await send(), /outcome unknown/, 'only a refusal is repeated')
})

type KeyPair = ReturnType<typeof nkeys.createUser>
const seedOf = (key: KeyPair): string => Buffer.from(key.getSeed()).toString()

function signNatsJwt(issuer: KeyPair, subject: KeyPair, claims: object): string {
  const nats = { version: 2, ...claims }
  const text = [
    { typ: 'JWT', alg: 'ed25519-nkey' },
    { iss: issuer.getPublicKey(), sub: subject.getPublicKey(), iat: 1, nats },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  return `${text}.${Buffer.from(issuer.sign(Buffer.from(text))).toString('base64url')}`
}

const sendToNats = (t: TestContext, port: number, credentials: string): Promise<string> =>
  connectTo(t, toSubject, { ports: [port], credential: { type: 'nats', credentials } }).send()

test('NATS takes a credentials file', withColdCache, async (t) => {
  const [operator, user] = [nkeys.createOperator(), nkeys.createUser()]
  const [system, account] = [nkeys.createAccount(), nkeys.createAccount()]
  const unlimited = { subs: -1, data: -1, payload: -1 }
  const preload = (key: KeyPair, storage: object): string => {
    const claims = { type: 'account', limits: { ...unlimited, conn: -1, ...storage } }
    return `${key.getPublicKey()}: "${signNatsJwt(operator, key, claims)}"`
  }
  const configuration = `
    operator: "${signNatsJwt(operator, operator, { type: 'operator' })}"
    system_account: ${system.getPublicKey()}
    resolver: MEMORY
    resolver_preload: { ${preload(system, {})}, ${preload(account, { disk_storage: -1 })} }
    authorization { timeout: 60 }
  `
  const server = await serverFor(t, () => startNats([], configuration))
  if (server === undefined) return
  const file =
    '-----BEGIN NATS USER JWT-----\n' +
    `${signNatsJwt(account, user, { type: 'user', ...unlimited })}\n` +
    '------END NATS USER JWT------\n\n' +
    `-----BEGIN USER NKEY SEED-----\n${seedOf(user)}\n------END USER NKEY SEED------\n`
  const authenticator = credsAuthenticator(Buffer.from(file))
  const admin = await connect({ servers: `127.0.0.1:${server.port}`, authenticator })
  const manager = await jetstreamManager(admin, { timeout: 60_000 })
  await manager.streams.add({ name: 'ORDERS', subjects: [toSubject.subject] })
  await admin.close()
  const send = (text: string): Promise<string> => sendToNats(t, server.port, text)
  assert.equal(await send(file.trim().replaceAll('\n', '\r\n')), 'SUCCEEDED')
  assert.match(await send(file.replace(seedOf(user), seedOf(nkeys.createUser()))), /denied access/)
  assert.match(await send(file.replace(seedOf(user), 'SU'.padEnd(58, 'A'))), /seed .* is damaged/)
})

test('NATS takes an NKey seed', withColdCache, async (t) => {
  const user = nkeys.createUser()
  const configuration = `authorization { timeout: 60, users: [{ nkey: ${user.getPublicKey()} }] }`
  const server = await serverFor(t, () => startNats([], configuration))
  if (server === undefined) return
  assert.match(await sendToNats(t, server.port, seedOf(user)), /no stream takes orders/)
})
