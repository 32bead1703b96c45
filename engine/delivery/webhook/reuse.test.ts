// Tests the reuse of TLS connections on real sockets. A failure means that a node with many hosts
// spends its time on handshakes, or that saving one delays a host or leaves an attempt in doubt.
// Run: slow

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { createServer, type TLSSocket } from 'node:tls'
import { Client } from 'undici'
import { systemClock } from '#base/clock'
import { createReloadingGuard } from '../address-guard.ts'
import type { AttemptBase } from '../attempt.ts'
import { readNetworkCount } from '../network-counters.ts'
import { buildAttempt, listen, report, testExecutor, until } from '../testing/test-servers.ts'
import { AddressHistory, rotationGraceMs } from './address-history.ts'
import { earlyPerAddressMax } from './connections.ts'
import { type Connector, createConnector } from './connector.ts'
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
    lastLookup: '',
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
    resolve: (name, resolved) => {
      scene.lastLookup = name
      process.nextTick(resolved, null, [{ address: scene.address, family: 4 }])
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

test('a slow host gets its connections after a second, and a busy one earns them', async (t) => {
  const { scene, executor, send } = await setUp(t)
  scene.answer = () => {}
  void send(5)
  await until(() => scene.requests.length === 1)
  assert.equal(executor.connections.count, 1)
  scene.nowMs += reuseLimits.patienceMs
  await until(() => scene.requests.length === 5)
  const busy = await setUp(t)
  void busy.send(6 * reuseLimits.waitsMax)
  assert.equal(busy.executor.connections.count, 1 + 6)
})

test('a connection that a busy host has earned does not prolong the wait for the others', async (t) => {
  const { scene, executor, send } = await setUp(t)
  scene.answer = () => {}
  void send(5)
  await until(() => scene.requests.length === 1)
  scene.nowMs += reuseLimits.patienceMs - 1
  void send(reuseLimits.waitsMax)
  assert.equal(executor.connections.count, 2)
  scene.nowMs += 1
  void send()
  assert.equal(executor.connections.count, executor.inFlight)
})

test('an attempt that cannot be repeated avoids idle connections on a crowded node (REUSE-1)', async (t) => {
  for (const crowdHostsMin of [1, Infinity]) {
    const { scene, send, accepted } = await setUp(t, { crowdHostsMin })
    scene.answer = (socket) => socket.write(ok('keep-alive: timeout=30\r\n'))
    await send()
    scene.nowMs += crowdHostsMin === 1 ? 2_000 : 7_000
    assert.equal(await send(1, { isRepeatable: false }), 'ok')
    assert.equal(accepted(), crowdHostsMin === 1 ? 2 : 1)
  }
})

test('only an idle connection that closes at once is stale, and its like are closed (REUSE-5)', async (t) => {
  for (const [needsNewConnection, afterMs, errorType, openCount] of [
    [false, 1_000, 'StaleConnection', 0],
    [false, 1_001, '', 1],
    [true, 0, '', 1],
  ] as const) {
    const { scene, executor, send, url } = await setUp(t, { crowdHostsMin: Infinity })
    await send(2)
    scene.answer = (socket) => socket.destroy() && (scene.nowMs += afterMs)
    const webhook = { body: new Uint8Array(0) }
    const ended = await report(executor, buildAttempt(url, { needsNewConnection, webhook }))
    assert.deepEqual([ended.outcome, ended.details?.errorType], ['BROKEN_OFF', errorType])
    await until(() => executor.connections.count === openCount)
  }
})

test('a session is resumed only for its own name and credential (REUSE-9)', async (t) => {
  const { scene, url } = await setUp(t)
  const connector = createConnector({
    guard: createReloadingGuard(() => ['127.0.0.1/32']),
    resolve: (_, resolved) =>
      process.nextTick(resolved, null, [{ address: scene.address, family: 4 }]),
    certificateAuthority: keys.cert,
  })
  const resumes = async (connect: Connector['connect'], origin = url): Promise<unknown> => {
    const client = new Client(origin, { connect })
    await client.request({ method: 'POST', path: '/' }).finally(() => void client.destroy())
    return (scene.requests.at(-1) as TLSSocket).isSessionReused()
  }
  const credentials = [1, 2].map((id) => connector.connectAs({ ...keys, id, ca: '' }))
  for (const connect of [connector.connect, ...credentials])
    assert.deepEqual([await resumes(connect), await resumes(connect)], [false, true])
  await assert.rejects(resumes(connector.connect, url.replace('receiver', 'other')), /altnames/)
})

test('a connection that is opened ahead stays silent until its attempts start (REUSE-6)', async (t) => {
  const { scene, send, accepted, connectAhead } = await setUp(t)
  const socket = await connectAhead()
  scene.nowMs += 12_000
  assert.equal(socket.bytesRead, 0)
  assert.deepEqual([await send(3), scene.requests.length, accepted()], ['ok', 3, 1])
})

test('an early connection that is given up is closed or never opened, unless it was used (REUSE-13)', async (t) => {
  const { scene, executor, send, url, connectAhead } = await setUp(t)
  const expected = [buildAttempt(url, { isRepeatable: true })]
  const socket = await connectAhead()
  executor.closeUnused(expected)
  assert.equal(executor.connections.count, 0)
  await until(() => socket.destroyed)
  executor.connectAhead(expected)
  executor.closeUnused(expected)
  // The lookup of another name shows that the queue of early handshakes has been worked off.
  executor.connectAhead([buildAttempt(url.replace('receiver', 'last'), { isRepeatable: true })])
  await until(() => scene.lastLookup === 'last.example')
  assert.equal(executor.connections.count, 1)
  await send()
  executor.closeUnused(expected)
  await send()
  assert.equal(new Set(scene.requests).size, 1)
})

test('a receiver that gives up on an early connection costs no attempt', async (t) => {
  const { executor, send, accepted, connectAhead } = await setUp(t)
  const socket = await connectAhead()
  socket.write('HTTP/1.1 408 Timeout\r\ncontent-length: 0\r\n\r\n')
  await until(() => executor.connections.count === 0)
  assert.deepEqual([await send(), accepted()], ['ok', 2])
})

test('a 400 that our own slowness may have caused is retried once', async (t) => {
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
  assert.deepEqual([await send(), accepted(), executor.connections.count], ['ok', 2, 1])
})

test('connecting ahead keeps to the budget, and to a few for each address (DELIVERY-4, REUSE-10)', async (t) => {
  for (const idleConnectionsMax of [2, 100]) {
    const { scene, executor, send, url } = await setUp(t, { idleConnectionsMax })
    const limit = Math.min(idleConnectionsMax, earlyPerAddressMax)
    const pools = 'abcdefgh'.split('').map((namespace) => ({ namespace, connectionsMax: 1 }))
    const expected = pools.map((pool) => buildAttempt(url, { ...pool, isRepeatable: true }))
    executor.connectAhead(expected)
    await until(() => scene.sockets.length >= limit)
    assert.equal(executor.connections.count, limit)
    if (limit === idleConnectionsMax) continue
    await send(1, pools[0])
    // The connection that was used has given up its place. The last lookup shows the queue's end.
    executor.connectAhead([
      ...expected,
      buildAttempt(url.replace('receiver', 'last'), { isRepeatable: true }),
    ])
    await until(() => scene.lastLookup === 'last.example')
    assert.equal(executor.connections.count, limit + 1)
  }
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

test('a loss on an aged connection is reported as unknown, and changes the policy (REUSE-2)', async (t) => {
  const { scene, executor, send } = await setUp(t)
  await send()
  scene.muted = [...scene.requests]
  scene.nowMs += 7_000
  assert.match(await send(), /^TIMED_OUT outcome unknown/)
  await until(() => executor.connections.count === 0)
  assert.equal(await send(), 'ok')
  scene.muted = [...scene.requests]
  scene.nowMs += 7_000
  assert.equal(await send(), 'ok')
})

test('only a crowded node takes a risk, whatever other hosts lose (REUSE-1, REUSE-2)', () => {
  const policy = new ReusePolicy()
  const allows = (nowMs: number): boolean =>
    policy.allowsAged('a', buildAttempt('', { isRepeatable: true }), nowMs)
  for (let n = 0; n < 1_000; n++) policy.recordColdOrigin(`host ${n}`, n * 100)
  assert.equal(allows(100_000), false)
  for (let n = 0; n < reuseLimits.crowdHostsMin; n++) policy.recordColdOrigin(`host ${n}`, 200_000)
  assert.deepEqual([allows(200_000), allows(200_000 + reuseLimits.crowdedMs)], [true, false])
  for (let n = 0; n < 100; n++) policy.recordAgedLoss(`host ${n}`, 200_000)
  assert.equal(allows(200_000), true)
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

test('an attempt that may not wait is not held up behind one that may', async (t) => {
  for (const hurried of [{ timeoutMs: 500 }, { isRepeatable: false }]) {
    const { scene, executor, send } = await setUp(t)
    scene.answer = () => {}
    void send(2)
    void send(1, hurried)
    assert.equal(executor.connections.count, 3)
  }
})

test('waiting for a handshake costs neither the timeout nor the attempt (REUSE-3)', async (t) => {
  // The lookup never ends, so these connections also show that silent hosts block nobody.
  const { scene, executor, send } = await setUp(t, { concurrency: 2_000, resolve: () => {} })
  for (let n = 0; n < handshakeLimits.burst + 80 * handshakeLimits.perTick; n++) {
    void report(executor, buildAttempt(`https://silent-${n}.example/`))
  }
  assert.equal(executor.connections.count, handshakeLimits.burst)
  const hurried = send(1, { timeoutMs: 500 })
  const patient = send(1, { timeoutMs: 1_000 })
  scene.nowMs = 900
  assert.match(await hurried, /^NOT_SENT never sent: this node was busy with other TLS handshakes/)
  await until(() => executor.connections.count === executor.inFlight)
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
      if (name === 'other.example') openBefore = executor.connections.count
    },
  })
  void send(handshakeLimits.burst + 50, { connectionsMax: 1_000, isRepeatable: false })
  void report(executor, buildAttempt('https://other.example/'))
  await until(() => openBefore > 0)
  assert.ok(openBefore <= handshakeLimits.burst + handshakeLimits.perTick, `${openBefore}`)
})

test('the budget of idle connections follows memory and descriptors (DELIVERY-4)', () => {
  assert.equal(computeIdleBudget(2 ** 36, 4_096), 1_024)
  assert.equal(computeIdleBudget(2 ** 30, 65_536), 1_048)
  assert.equal(computeIdleBudget(2 ** 36, 524_288), 16_384)
})
