// Tests the reuse of TLS connections on real sockets. A failure means that a node with many hosts
// spends its time on handshakes, or that saving one delays a host or leaves an attempt in doubt.
// Run: slow

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { createServer } from 'node:tls'
import { systemClock } from '#base/clock'
import type { AttemptBase } from '../attempt.ts'
import { readNetworkCount } from '../network-counters.ts'
import { buildAttempt, listen, report, testExecutor, until } from '../testing/test-servers.ts'
import { AddressHistory, rotationGraceMs } from './address-history.ts'
import { handshakeLimits } from './handshake-queue.ts'
import { computeIdleBudget } from './idle-budget.ts'
import { reuseLimits, ReusePolicy } from './reuse-policy.ts'
import type { WebhookExecutorOptions } from './webhook.ts'

const read = (name: string): string =>
  readFileSync(join(import.meta.dirname, 'testdata', name), 'utf8')
const keys = { cert: read('certificate.pem'), key: read('key.pem') }
const ok = (header = ''): string => `HTTP/1.1 200 OK\r\n${header}content-length: 0\r\n\r\n`

/** Starts a receiver and a crowded executor, whose clock moves only when the test sets it. */
async function setUp(t: TestContext, options: Partial<WebhookExecutorOptions> = {}) {
  const scene = {
    nowMs: 0,
    address: '127.0.0.1',
    isDnsSlow: false,
    /** The socket of each request that has arrived. */
    requests: [] as Socket[],
    sockets: [] as Socket[],
    answer: (socket: Socket): unknown => socket.write(ok()),
    /** These sockets end when data arrives, as if a firewall had forgotten them. */
    dropped: [] as Socket[],
    /** A request on one of these sockets gets no answer, and times out. */
    muted: [] as Socket[],
  }
  const receiver = createServer(keys, (socket) => {
    let text = ''
    scene.sockets.push(socket)
    socket
      .on('error', () => {})
      .on('data', (chunk) => {
        if (scene.dropped.includes(socket)) return void socket.destroy()
        text += String(chunk)
        // The rest of a long body stays unread, so TCP acknowledges nothing that follows it.
        if (text.includes('\r\n\r\nlong')) return void socket.pause().write(ok())
        if (!text.endsWith('\r\n\r\n')) return
        assert.match(text, /^POST \/ HTTP\/1\.1\r\n/)
        text = ''
        if (scene.muted.includes(socket)) return void (scene.nowMs += 60_000)
        scene.requests.push(socket)
        scene.answer(socket)
      })
  })
  const { port, accepted } = await listen(t, receiver)
  const executor = testExecutor(t, {
    concurrency: 200,
    connectionsPerOrigin: 64,
    crowdHostsMin: 1,
    certificateAuthority: keys.cert,
    allowNetworks: ['127.0.0.1/32'],
    clock: { ...systemClock, monotonicMs: () => scene.nowMs },
    resolve: (_, resolved) => {
      const answer = (): void => resolved(null, [{ address: scene.address, family: 4 }])
      // A slow lookup outlasts the test of an aged connection.
      if (scene.isDnsSlow) setTimeout(answer, 250)
      else process.nextTick(answer)
    },
    ...options,
  })
  /** Sends attempts at once, and returns their different errors, or "ok". */
  const send = async (count = 1, more: Partial<AttemptBase> = {}): Promise<string> => {
    const webhook = { body: new Uint8Array(0) }
    const attempt = buildAttempt(`https://receiver.example:${port}/`, {
      isRepeatable: true,
      webhook,
      ...more,
    })
    const reports = await Promise.all(
      Array.from({ length: count }, () => report(executor, attempt)),
    )
    return [
      ...new Set(reports.map(({ outcome, error }) => (error ? `${outcome} ${error}` : 'ok'))),
    ].join()
  }
  const url = `https://receiver.example:${port}/`
  const expected = buildAttempt(url, { isRepeatable: true })
  /** Returns the receiver's socket. */
  const connectAhead = async (): Promise<Socket> => {
    executor.connectAhead([expected, expected])
    await until(() => scene.sockets.length > 0)
    return scene.sockets[0] as Socket
  }
  return { scene, executor, send, accepted, url, connectAhead }
}

test("a crowded node sends a host's few tasks on one connection, also after a pause", async (t) => {
  const { scene, send, accepted } = await setUp(t)
  const countBefore = readNetworkCount('tlsConnection')
  assert.equal(await send(10), 'ok')
  scene.nowMs += 32_000
  assert.equal(await send(3), 'ok')
  assert.deepEqual([accepted(), readNetworkCount('tlsConnection') - countBefore], [1, 1])
})

test('a slow host gets its connections after a second, and a busy one at once', async (t) => {
  const { scene, executor, send } = await setUp(t)
  scene.answer = () => {}
  void send(5)
  assert.equal(executor.connectionCount, 1)
  scene.nowMs += reuseLimits.patienceMs
  await until(() => scene.requests.length === 5)
  const busy = await setUp(t)
  void busy.send(100)
  assert.equal(busy.executor.connectionCount, 64)
})

test('an attempt that cannot be repeated neither waits nor takes an aged connection (REUSE-1)', async (t) => {
  const { scene, send, accepted } = await setUp(t)
  await send()
  scene.muted = [...scene.requests]
  scene.nowMs += 7_000
  assert.equal(await send(3, { isRepeatable: false }), 'ok')
  assert.equal(accepted(), 1 + 3)
})

test('an announced idle timeout is trusted for every attempt', async (t) => {
  const { scene, send, accepted } = await setUp(t)
  scene.answer = (socket) => socket.write(ok('keep-alive: timeout=30\r\n'))
  await send()
  scene.nowMs += 7_000
  assert.deepEqual([await send(1, { isRepeatable: false }), accepted()], ['ok', 1])
})

test('an aged connection that was dropped costs no attempt (REUSE-5)', async (t) => {
  const { scene, send, accepted } = await setUp(t)
  await send()
  scene.dropped = [...scene.requests]
  scene.nowMs += 7_000
  assert.deepEqual([await send(3), scene.requests.length, accepted()], ['ok', 4, 2])
  scene.dropped = [...scene.requests]
  scene.nowMs += 3_000
  assert.equal(await send(1, { isRepeatable: false }), 'ok')
})

test('an aged connection that swallows data costs no attempt (REUSE-5)', async (t) => {
  const { scene, executor, send, accepted, url } = await setUp(t)
  const webhook = { body: Buffer.alloc(8 << 20, 'long') }
  await report(executor, buildAttempt(url, { isRepeatable: true, webhook }))
  scene.nowMs += 7_000
  assert.equal(executor.connectionCount, 1)
  assert.deepEqual([await send(), accepted()], ['ok', 2])
})

test('a connection that is opened ahead stays silent until its attempts start (REUSE-6)', async (t) => {
  const { scene, send, accepted, connectAhead } = await setUp(t)
  const socket = await connectAhead()
  scene.nowMs += 12_000
  assert.equal(socket.bytesRead, 0)
  assert.deepEqual([await send(3), scene.requests.length, accepted()], ['ok', 3, 1])
})

test('a receiver that gives up on an early connection costs no attempt', async (t) => {
  for (const how of ['408', 'dropped', 2_990, 9_990, 'muted']) {
    const { scene, send, accepted, connectAhead } = await setUp(t)
    const socket = await connectAhead()
    if (how === '408') socket.write('HTTP/1.1 408 Timeout\r\ncontent-length: 0\r\n\r\n')
    else if (how === 'dropped') scene.dropped = [socket]
    else scene.muted = [socket]
    if (typeof how === 'number') {
      scene.nowMs = how
      // The other socket stays open, and the node stops waiting for its deadline.
      if (how === 9_990) socket.once('data', () => setTimeout(() => socket.destroy(), 400))
    }
    const result = await send(1, { isRepeatable: how !== 'muted' })
    assert.deepEqual([result, accepted()], ['ok', 2], String(how))
  }
})

test('a 400 that our own slowness may have caused is retried once (REUSE-5)', async (t) => {
  for (const [headers, outcome] of [
    ['connection: close', /^FAILED_RETRYABLE/],
    ['connection: keep-alive', /^FAILED_PERMANENT/],
    ['connection: close\r\nwebhook-nonretryable: true', /^FAILED_PERMANENT/],
  ] as const) {
    const { scene, send, connectAhead } = await setUp(t)
    scene.answer = (socket) => socket.write(ok(`${headers}\r\n`).replace('200 OK', '400 Bad'))
    await connectAhead()
    assert.match(await send(), outcome)
    assert.match(await send(), /^FAILED_PERMANENT/)
  }
})

test('a connection that would expire before the next peak is replaced ahead of it', async (t) => {
  const { scene, executor, send, accepted, url } = await setUp(t)
  await send()
  scene.nowMs += 50_000
  executor.connectAhead([{ ...buildAttempt(url, { isRepeatable: true }), dueInMs: 10_000 }])
  await until(() => scene.sockets.length === 2)
  assert.deepEqual([await send(), accepted(), executor.connectionCount], ['ok', 2, 1])
})

test('connecting ahead keeps to the guard and the budget (EGRESS-1, DELIVERY-4)', async (t) => {
  const lookups: (() => void)[] = []
  const { executor, accepted, url } = await setUp(t, {
    allowNetworks: [],
    idleConnectionsMax: 2,
    resolve: (_, resolved) =>
      lookups.push(() => resolved(null, [{ address: '127.0.0.1', family: 4 }])),
  })
  const urls = ['a', 'b', 'c'].map((name) => url.replace('receiver', name))
  executor.connectAhead(urls.map((one) => buildAttempt(one, { isRepeatable: true })))
  await until(() => lookups.length > 0)
  for (const answer of lookups) answer()
  await until(() => executor.originCount === 0)
  assert.deepEqual([lookups.length, accepted()], [2, 0])
})

test('only an address that has come back before may be missing for a while (REUSE-4)', () => {
  const history = new AddressHistory()
  const answer = (addresses: string, nowMs = 0): string => {
    history.record(
      addresses.split('').map((address) => ({ address, family: 4 })),
      nowMs,
    )
    return ['a', 'b', 'c'].filter((address) => history.isCurrent(address)).join('')
  }
  assert.equal(['a', 'b', 'a', 'b', 'c'].map((one) => answer(one)).join(), 'a,b,a,ab,abc')
  const later = ['c', 'a', 'c', ''].map((one) => answer(one, rotationGraceMs + 1))
  assert.deepEqual(later, ['c', 'a', 'c', ''])
})

test('an attempt that ends during the test is not sent (DELIVERY-2)', async (t) => {
  const { scene, executor, send } = await setUp(t)
  await send()
  scene.nowMs += 7_000
  const sent = send()
  scene.nowMs += 5_000
  assert.match(await sent, /^NOT_SENT/)
  await until(() => executor.originCount === 0)
  assert.equal(scene.requests.length, 1)
})

test('a loss on an aged connection is reported as unknown, and changes the policy (REUSE-2)', async (t) => {
  const { scene, executor, send } = await setUp(t)
  await send()
  scene.muted = [...scene.requests]
  scene.nowMs += 7_000
  assert.match(await send(), /^TIMED_OUT outcome unknown/)
  await until(() => executor.connectionCount === 0)
  assert.equal(await send(), 'ok')
  scene.muted = [...scene.requests]
  scene.nowMs += 7_000
  assert.equal(await send(), 'ok')
})

test('only a crowded node takes a risk, and not after many losses (REUSE-1, REUSE-2)', () => {
  const policy = new ReusePolicy()
  const allows = (nowMs: number): boolean =>
    policy.allowsAged('a', buildAttempt('', { isRepeatable: true }), nowMs)
  for (let n = 0; n < 1_000; n++) policy.recordColdOrigin(`host ${n}`, n * 100)
  assert.equal(allows(100_000), false)
  for (let n = 0; n < reuseLimits.crowdHostsMin; n++) policy.recordColdOrigin(`host ${n}`, 200_000)
  assert.deepEqual([allows(200_000), allows(200_000 + reuseLimits.crowdedMs)], [true, false])
  for (let n = 0; n < 100; n++) policy.recordAgedLoss('one bad host', 200_000)
  assert.equal(allows(200_000), true)
  for (let n = 0; n < reuseLimits.lossesMax; n++) policy.recordAgedLoss(`host ${n}`, 200_000)
  assert.equal(allows(200_000), false)
})

test('a receiver that closes every connection loses nothing, whether it says so or not', async (t) => {
  for (const header of ['connection: close\r\n', '']) {
    const { scene, send, accepted } = await setUp(t)
    scene.answer = (socket) => {
      scene.nowMs += 1
      scene.dropped.push(socket)
      socket.write(ok(header), () => setTimeout(() => socket.end(), 10))
    }
    assert.deepEqual([await send(5), accepted()], ['ok', 5])
  }
})

test('a changed record reaches aged and busy connections, and passes the guard (REUSE-4)', async (t) => {
  const refused = /^FAILED_RETRYABLE never sent: receiver\.example is 127\.0\.0\.2: not a public/
  for (const [stepMs, oldMax] of [
    [7_000, 1],
    [1_000, 9],
  ] as const) {
    const { scene, send } = await setUp(t)
    let result = await send()
    scene.address = '127.0.0.2'
    scene.isDnsSlow = stepMs > reuseLimits.trustedIdleMs
    while (result === 'ok' && scene.requests.length <= oldMax) {
      scene.nowMs += stepMs
      result = await send()
    }
    assert.match(result, refused)
  }
})

test('a deleted name ends its connections, and a failure of DNS does not (REUSE-4)', async (t) => {
  let code = ''
  const { scene, send, accepted } = await setUp(t, {
    resolve: (_, resolved) => {
      if (code === '') process.nextTick(resolved, null, [{ address: '127.0.0.1', family: 4 }], 0)
      else process.nextTick(resolved, Object.assign(new Error(code), { code }), [])
    },
  })
  await send()
  code = 'EAI_AGAIN'
  scene.nowMs += 7_000
  assert.deepEqual([await send(), accepted()], ['ok', 1])
  code = 'ENOTFOUND'
  scene.nowMs += 7_000
  assert.match(await send(), /never sent: the name .* does not exist/)
})

test('an attempt does not test one dropped connection after another (REUSE-5)', async (t) => {
  const { scene, send } = await setUp(t)
  await send(reuseLimits.waitsMax + 1)
  scene.dropped = [...new Set(scene.requests)]
  // Each test takes a second, as with a distant host.
  for (const socket of scene.dropped) socket.on('data', () => (scene.nowMs += 1_000))
  scene.nowMs += 7_000
  assert.deepEqual([await send(), scene.nowMs], ['ok', 8_000])
})

test('an attempt that may not wait is not held up behind one that may', async (t) => {
  for (const hurried of [{ timeoutMs: 500 }, { isRepeatable: false }]) {
    const { scene, executor, send } = await setUp(t)
    scene.answer = () => {}
    void send(2)
    void send(1, hurried)
    assert.equal(executor.connectionCount, 3)
  }
})

test('waiting for a handshake costs neither the timeout nor the attempt (REUSE-3)', async (t) => {
  // The lookup never ends, so these connections also show that silent hosts block nobody.
  const { scene, executor, send } = await setUp(t, { concurrency: 2_000, resolve: () => {} })
  for (let n = 0; n < handshakeLimits.burst + 80 * handshakeLimits.perTick; n++) {
    void report(executor, buildAttempt(`https://silent-${n}.example/`))
  }
  assert.equal(executor.connectionCount, handshakeLimits.burst)
  const hurried = send(1, { timeoutMs: 500 })
  const patient = send(1, { timeoutMs: 1_000 })
  scene.nowMs = 900
  assert.match(await hurried, /^NOT_SENT never sent: this node was busy with other TLS handshakes/)
  await until(() => executor.connectionCount === executor.inFlight)
  const witness = report(executor, buildAttempt('http://silent.example/', { timeoutMs: 500 }))
  scene.nowMs = 1_899
  await witness
  assert.equal(await Promise.race([patient, Promise.resolve('running')]), 'running')
  scene.nowMs = 1_900
  assert.match(await patient, /no connection .* within 1000 ms/)
})

test('hosts take turns at handshakes, however many one of them needs', async (t) => {
  let openBefore = 0
  const { executor, send } = await setUp(t, {
    resolve: (name) => {
      if (name === 'other.example') openBefore = executor.connectionCount
    },
  })
  void send(handshakeLimits.burst + 50, { connectionsMax: 1_000 })
  void report(executor, buildAttempt('https://other.example/'))
  await until(() => openBefore > 0)
  assert.ok(openBefore <= handshakeLimits.burst + handshakeLimits.perTick, `${openBefore}`)
})

test('the budget of idle connections follows memory and descriptors (DELIVERY-4)', () => {
  assert.equal(computeIdleBudget(2 ** 36, 4_096), 1_024)
  assert.equal(computeIdleBudget(2 ** 30, 65_536), 1_048)
  assert.equal(computeIdleBudget(2 ** 36, 524_288), 16_384)
})
