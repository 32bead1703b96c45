// Tests the thread that sends webhooks. A failure means that webhooks are lost or duplicated
// between threads, sent under an expired lease, or signed with an outdated secret.
// Run: slow

import assert from 'node:assert/strict'
import type { IncomingMessage } from 'node:http'
import { createServer } from 'node:net'
import test, { type TestContext } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '#base/assert'
import { type Clock, systemClock } from '#base/clock'
import type { DecryptedCredential, SecretSource } from '#engine/catalog/secrets/secret-source'
import { parseSigningKey, type SigningKey } from '#engine/catalog/secrets/signing-key'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { splitSpec } from '#engine/shard/codec/spec-parts'
import type { AttemptReport, StoredWebhookAttempt, WebhookAttempt } from '../attempt.ts'
import { queuedHostsMax } from '../handshake-backlog.ts'
import { SessionDeadline } from '../lease-deadline.ts'
import {
  buildAttempt as plainAttemptOn,
  httpServer,
  listen,
  report,
  type TestServer,
  until,
} from '../testing/test-servers.ts'
import { allowThreadFaults } from '../testing/thread-faults.ts'
import { handshakeLimits } from './handshake-queue.ts'
import { fromStartFields, toStartFields } from './thread-messages.ts'
import { WebhookThread } from './webhook-thread.ts'

const noSecrets: SecretSource = { signingKeys: () => undefined, credential: () => undefined }

function attemptOn(...given: Parameters<typeof plainAttemptOn>): StoredWebhookAttempt {
  const attempt = plainAttemptOn(...given)
  const { webhook } = attempt
  const spec = encodeSpec({
    target: { webhook: { ...webhook, method: 1 } },
    payload: webhook.body,
    contentType: '',
    labels: {},
    metadata: {},
  })
  const encodedTarget = defined(splitSpec(spec).webhook, 'it is a webhook')
  return { ...attempt, webhook: { ...webhook, encodedTarget } }
}

function startThread(
  t: TestContext,
  options: { secrets?: SecretSource; concurrency?: number; clock?: Clock } = {},
): WebhookThread {
  const { secrets = noSecrets, concurrency = 64, clock = systemClock } = options
  const thread = new WebhookThread({
    concurrency,
    connectionsPerOrigin: 8,
    allowNetworks: ['127.0.0.0/8'],
    clock,
    secrets,
    reportTokens: { currentKey: Buffer.alloc(32, 7) },
    warn: () => {},
  })
  t.after(() => thread.stop(0))
  return thread
}

/** Starts a receiver that answers immediately and records the requests. */
async function receiver(
  t: TestContext,
): Promise<TestServer & { readonly seen: IncomingMessage[]; readonly bodies: string[] }> {
  const seen: IncomingMessage[] = []
  const bodies: string[] = []
  const server = await httpServer(t, (request, response) => {
    void request.toArray().then((chunks) => {
      seen.push(request)
      bodies.push(Buffer.concat(chunks).toString())
      response.setHeader('content-type', 'text/plain')
      response.statusCode = request.url === '/busy' ? 503 : 200
      response.end(request.url === '/quiet' ? '' : `got ${request.url}`)
    })
  })
  return { ...server, seen, bodies }
}

test('an attempt arrives as it is, and its report comes back whole', async (t) => {
  const server = await receiver(t)
  const thread = startThread(t)
  const webhook = {
    headers: { 'x-team': 'billing' },
    trace: { traceparent: '', tracestate: 'a=1' },
  }
  const attempt = attemptOn(`${server.url}busy`, { taskId: 'über', webhook })
  const told = await report(thread, { ...attempt, taskId: 'a.b' })
  const [request] = server.seen
  assert.equal(server.bodies[0], '{"n":1}')
  assert.equal(request?.headers['x-team'], 'billing')
  assert.equal(request?.headers['tracestate'], 'a=1')
  assert.equal(request?.headers['idempotency-key'], 'a.b')
  assert.match(String(request?.headers['task-report-token']), /^default\/a\.b\/7\/[\w-]{22}$/)
  const { outcome, status, response, details } = told
  assert.deepEqual([outcome, status], ['FAILED_RETRYABLE', 503])
  assert.equal(Buffer.from(response).toString(), 'got /busy')
  assert.equal(details?.contentType, 'text/plain')
  assert.ok(told.endedAtMs >= told.startedAtMs && told.startedAtMs > 1_600_000_000_000)
})

test('the main thread knows how many cold hosts wait for a handshake (REUSE-8)', async (t) => {
  const silent = createServer((socket) => socket.on('error', () => {}))
  const { url } = await listen(t, silent, { scheme: 'https' })
  const thread = startThread(t, { concurrency: 1_000 })
  const count = handshakeLimits.burst + queuedHostsMax + 40
  // With a limit of its own, each namespace has its own pool.
  for (let n = 0; n < count; n++)
    thread.start(attemptOn(url, { namespace: `n${n}`, connectionsMax: 1 }), () => {})
  assert.equal(thread.handshakes.room, queuedHostsMax - 1)
  const rooms = await new Promise((resolve) => {
    const done = (): void => resolve([thread.handshakes.room, thread.room])
    thread.start(attemptOn(url), done).cut('it only fetches a report')
  })
  assert.deepEqual(rooms, [0, 1_000 - count])
  // A busy wait would starve the thread, which has a lower priority.
  while (thread.handshakes.room < queuedHostsMax) await pause(5)
  assert.ok(thread.inFlight > 0, 'the room returns although silent hosts hold their attempts')
})

test("signatures and timestamps use the node's clock, even after it is corrected", async (t) => {
  const server = await receiver(t)
  let offMs = 0
  const clock = { ...systemClock, wallMs: () => systemClock.wallMs() + offMs }
  const thread = startThread(t, { clock })
  for (offMs of [-3_600_000, 7_200_000, 0]) {
    const beforeMs = clock.wallMs()
    const { startedAtMs, endedAtMs } = await report(thread, attemptOn(server.url))
    const afterMs = clock.wallMs()
    const signedMs = Number(server.seen.at(-1)?.headers['webhook-timestamp']) * 1_000
    assert.ok(signedMs > beforeMs - 2_000 && signedMs <= afterMs, `${signedMs - beforeMs} ms off`)
    // Each thread rounds to whole milliseconds, so their times may differ by one.
    assert.ok(startedAtMs >= beforeMs - 1 && startedAtMs <= endedAtMs && endedAtMs <= afterMs + 1)
  }
})

test('each of many has one report, and never within start', async (t) => {
  const server = await receiver(t)
  const thread = startThread(t, { concurrency: 200 })
  let isWithin = true
  const reports = Array.from({ length: 200 }, (_, i) =>
    report(thread, attemptOn(`${server.url}quiet`, { taskId: `t${i}` })).then((one) => {
      assert.equal(isWithin, false)
      return one
    }),
  )
  assert.equal(thread.inFlight, 200)
  assert.equal(thread.room, 0)
  isWithin = false
  const outcomes = new Set((await Promise.all(reports)).map(({ outcome }) => outcome))
  assert.deepEqual([...outcomes], ['SUCCEEDED'])
  assert.equal(new Set(server.seen.map(({ headers }) => headers['idempotency-key'])).size, 200)
  assert.equal(thread.inFlight, 0)
})

test('trust that ends on one thread ends on the other (LEADER-3)', async (t) => {
  const server = await receiver(t)
  const thread = startThread(t)
  const trust = new SessionDeadline()
  const send = (): Promise<AttemptReport> =>
    report(thread, { ...attemptOn(server.url), trust: trust.lease() })
  assert.equal((await send()).outcome, 'NOT_SENT', 'nothing was trusted yet')
  const nowMs = systemClock.monotonicMs()
  trust.extend(nowMs, nowMs + 60_000)
  assert.equal((await send()).outcome, 'SUCCEEDED')
  const before = trust.lease()
  // Renewing the session after it has lapsed must not revalidate attempts that started earlier.
  trust.extend(nowMs + 60_001, nowMs + 120_000)
  const late = await report(thread, { ...attemptOn(server.url), trust: before })
  assert.equal(late.outcome, 'NOT_SENT')
  assert.equal(server.seen.length, 1)
})

test('what is cut off before it was sent never leaves', async (t) => {
  const server = await receiver(t)
  const thread = startThread(t)
  const { promise, resolve } = Promise.withResolvers<AttemptReport>()
  const trust = new SessionDeadline()
  thread.start({ ...attemptOn(server.url), trust: trust.lease() }, resolve).cut('cancelled')
  assert.match((await promise).outcome, /^(BROKEN_OFF|NOT_SENT)$/)
  assert.equal(server.seen.length, 0)
})

test('secrets are those of now: changed, removed, not to be opened', async (t) => {
  const server = await receiver(t)
  let keys: readonly SigningKey[] | undefined
  let credential: DecryptedCredential | undefined
  const secrets: SecretSource = {
    signingKeys: () => keys,
    credential: (_, id) => {
      if (id === 'sealed') throw new Error('default/sealed is sealed under a key of before')
      return credential
    },
  }
  const thread = startThread(t, { secrets })
  const send = async (more: Partial<WebhookAttempt['webhook']> = {}): Promise<AttemptReport> =>
    report(thread, attemptOn(server.url, { webhook: more }))
  const signature = (): string => String(server.seen.at(-1)?.headers['webhook-signature'])

  await send()
  assert.equal(signature(), 'undefined')
  const [one, two] = [1, 2].map((n) =>
    parseSigningKey(`whsec_${Buffer.alloc(32, n).toString('base64')}`),
  )
  assert.ok(one !== undefined && two !== undefined)
  keys = [one]
  await send()
  const first = signature()
  assert.match(first, /^v1,/)
  keys = [two, one]
  await send()
  assert.match(signature(), /^v1,\S+ v1,/)
  keys = undefined
  await send()
  assert.equal(signature(), 'undefined')

  assert.match((await send({ credential: 'c' })).error, /there is no credential default\/c$/)
  credential = { allowedHosts: [], material: { type: 'bearer', token: 'abc' } }
  await send({ credential: 'c' })
  assert.equal(server.seen.at(-1)?.headers.authorization, 'Bearer abc')
  const sealed = await send({ credential: 'sealed' })
  assert.deepEqual([sealed.outcome, sealed.details?.kind], ['FAILED_RETRYABLE', 'CONFIGURATION'])
  assert.match(sealed.error, /sealed under a key of before$/)
})

test('attempts of one batch each get the secret of their own namespace', async (t) => {
  const server = await receiver(t)
  const credential: SecretSource['credential'] = (namespace, id) => {
    return { allowedHosts: [], material: { type: 'bearer', token: `${namespace}.${id}` } }
  }
  const thread = startThread(t, { secrets: { ...noSecrets, credential } })
  const one = attemptOn(server.url, { webhook: { credential: 'c' } })
  const other = attemptOn(server.url, { namespace: 'b', webhook: { credential: 'd' } })
  await Promise.all([one, { ...one, namespace: 'b' }, other].map((each) => report(thread, each)))
  const tokens = server.seen.map(({ headers }) => headers.authorization ?? '').toSorted()
  assert.deepEqual(tokens, ['Bearer b.c', 'Bearer b.d', 'Bearer default.c'])
})

test('attempts of one batch each get the signing secret that they name', async (t) => {
  const server = await receiver(t)
  const key = parseSigningKey(`whsec_${Buffer.alloc(32, 1).toString('base64')}`)
  const thread = startThread(t, { secrets: { ...noSecrets, signingKeys: () => [key] } })
  const webhooks = [
    { unsigned: true },
    { unsigned: false },
    { unsigned: false, signingSecret: 's' },
  ]
  await Promise.all(webhooks.map((webhook) => report(thread, attemptOn(server.url, { webhook }))))
  const isSigned = server.seen.map(({ headers }) => 'webhook-signature' in headers)
  assert.deepEqual([isSigned.length, isSigned.filter(Boolean).length], [3, 2])
})

test('a report does not wait for an attempt that hangs', async (t) => {
  const [server, silent] = [await receiver(t), await httpServer(t, () => {})]
  const thread = startThread(t)
  thread.start(attemptOn(silent.url), () => {})
  assert.equal((await report(thread, attemptOn(server.url))).outcome, 'SUCCEEDED')
  assert.equal(thread.inFlight, 1)
})

test('a thread that stops reports everything, and takes nothing more', async (t) => {
  const { promise: arrived, resolve: arrive } = Promise.withResolvers<void>()
  const server = await httpServer(t, () => arrive())
  const thread = startThread(t)
  const told: string[] = []
  for (const _ of [1, 2]) thread.start(attemptOn(server.url), (one) => told.push(one.outcome))
  await arrived
  const stopped = thread.stop(0)
  thread.start(attemptOn(server.url), (one) => told.push(one.outcome))
  assert.equal(thread.room, 0)
  await stopped
  assert.deepEqual(told.toSorted(), ['NOT_SENT', 'TIMED_OUT', 'TIMED_OUT'])
  thread.start(attemptOn(server.url), (one) => told.push(one.outcome))
  await until(() => told.length === 4)
  assert.equal(told.at(-1), 'NOT_SENT')
})

test("the message to the thread has the host's limit of connections (DELIVERY-3)", () => {
  for (const connectionsMax of [5, undefined]) {
    const attempt = attemptOn('http://receiver/', {
      connectionsMax,
      isRepeatable: connectionsMax === 5,
    })
    const fields = toStartFields(attempt, 1, 0)
    assert.equal(fromStartFields(fields, undefined).connectionsMax, connectionsMax)
    assert.equal(fromStartFields(fields, undefined).isRepeatable, attempt.isRepeatable)
  }
})

test('a stray error breaks off the attempts in flight, and a new thread takes over', async (t) => {
  const inject = allowThreadFaults(t)
  const crashing = await httpServer(t, () => inject('throw new Error("stray")'))
  const healthy = await receiver(t)
  const material = { type: 'bearer', token: 'example' } as const
  const secrets = { ...noSecrets, credential: () => credential }
  const credential = { allowedHosts: [], material }
  const thread = startThread(t, { secrets })
  const session = new SessionDeadline()
  session.extend(systemClock.monotonicMs(), systemClock.monotonicMs() + 600_000)
  const more = { trust: session.lease(), webhook: { credential: 'login' } }
  const { outcome, error } = await report(thread, attemptOn(crashing.url, more))
  assert.equal(outcome, 'BROKEN_OFF')
  assert.match(error, /^outcome unknown: .* has crashed \(stray\)$/)
  assert.equal((await report(thread, attemptOn(healthy.url, more))).outcome, 'SUCCEEDED')
  assert.equal(healthy.seen[0]?.headers.authorization, 'Bearer example')

  const last = report(thread, attemptOn(crashing.url))
  await thread.stop(600_000)
  assert.equal((await last).outcome, 'BROKEN_OFF', 'a crash does not hold up a stop')
})

test('a renewed key replaces the id in both headers by which receivers drop repeats', async (t) => {
  const server = await receiver(t)
  await report(startThread(t), { ...attemptOn(server.url), renewedKey: 'a.b+7' })
  const expected = { 'idempotency-key': 'a.b+7', 'webhook-id': 'a%2Eb+7' }
  assert.partialDeepStrictEqual({ ...server.seen[0]?.headers }, expected)
})
