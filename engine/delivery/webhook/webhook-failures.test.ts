// Tests webhooks that fail or time out, on real connections. A failure means that a failed request
// is recorded as sent when it was not, or the reverse.
// Run: slow

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import test from 'node:test'
import { systemClock } from '#base/clock'
import type { AttemptReport } from '../attempt.ts'
import { SessionDeadline } from '../lease-deadline.ts'
import {
  buildAttempt,
  closedPort,
  httpServer,
  listen,
  rawServer,
  report,
  testExecutor,
} from '../testing/test-servers.ts'

const okAnswer = 'HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n'

/**
 * Returns a clock that stands still until `pass` is called. On the real clock, a pause of this
 * process would end a short timeout before the request had reached the stage under test.
 */
function createStillClock() {
  let nowMs = 0
  const pass = (ms: number): void => void (nowMs += ms)
  return { ...systemClock, monotonicMs: () => nowMs, pass }
}

// If this broke, nobody could tell a request that never left from one that may have had its effect.
test('refused, unknown and unresolved: never sent, to be tried again', async (t) => {
  const executor = testExecutor(t, {
    resolve: (name, resolved) => {
      const code = name.startsWith('slow') ? 'EAI_AGAIN' : 'ENOTFOUND'
      const error = Object.assign(new Error(`getaddrinfo ${code} ${name}`), { code })
      process.nextTick(resolved, error, [])
    },
  })
  const port = await closedPort()
  const cases: [string, RegExp][] = [
    [`http://127.0.0.1:${port}/`, new RegExp(`127\\.0\\.0\\.1:${port} refused.*ECONNREFUSED`)],
    ['http://nobody.example/', /name in nobody\.example:80 does not exist \(ENOTFOUND\)/],
    ['https://slow.example/', /no name server answered for slow\.example:443 \(EAI_AGAIN\)/],
  ]
  for (const [url, error] of cases) {
    const got = await report(executor, buildAttempt(url))
    assert.equal(got.outcome, 'FAILED_RETRYABLE', url)
    assert.match(got.error, /^never sent: /)
    assert.match(got.error, error)
    assert.equal(got.status, 0)
  }
})

// If this broke, a receiver that is down would block all attempts that are queued for it.
test('a line before an origin that refuses all fails, one connection each', async (t) => {
  const executor = testExecutor(t, { concurrency: 2_000, connectionsPerOrigin: 2 })
  const url = `http://127.0.0.1:${await closedPort()}/`
  const reports = await Promise.all(
    Array.from({ length: 2_000 }, () => report(executor, buildAttempt(url))),
  )
  assert.ok(reports.every((one) => /^never sent: .*ECONNREFUSED/.test(one.error)))
  assert.equal(executor.inFlight, 0)
  assert.equal(executor.connections.originCount, 0)
})

// If this broke, what was perhaps done would be reported as not sent, or as done.
test('connections that end within the exchange: the outcome is unknown', async (t) => {
  const halfHead = 'HTTP/1.1 200 OK\r\ncontent-le'
  const answers: Record<string, { text: string; how: 'reset' | 'end'; error: RegExp }> = {
    '/close': { text: '', how: 'end', error: /ended the connection .* before its answer$/ },
    '/reset': {
      text: '',
      how: 'reset',
      error: /ended the connection .*ECONNRESET.* before its answer$/,
    },
    '/hint': { text: 'HTTP/1.1 103 Early Hints\r\n\r\n', how: 'end', error: /before its answer$/ },
    '/half-head': { text: halfHead, how: 'end', error: /before its answer$/ },
    '/half-head-reset': { text: halfHead, how: 'reset', error: /before its answer$/ },
    '/not-http': {
      text: 'SSH-2.0-OpenSSH_9.9\r\n',
      how: 'end',
      error: /sent invalid HTTP\/1\.1 \(.*Expected HTTP/,
    },
    '/upgrade': {
      text: 'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: x\r\n\r\n',
      how: 'end',
      error: /ended the connection.*before its answer/,
    },
  }
  const server = await rawServer(t, (socket, request) => {
    const { text, how } = answers[request.split(' ')[1] ?? ''] ?? { text: '', how: 'end' }
    const finish = (): void => {
      if (how === 'reset') socket.resetAndDestroy()
      else socket.end()
    }
    if (text === '') finish()
    else socket.write(text, () => setImmediate(finish))
  })
  const executor = testExecutor(t, { connectionsPerOrigin: 1 })
  for (const [path, { error }] of Object.entries(answers)) {
    const got = await report(executor, buildAttempt(server.url.slice(0, -1) + path))
    assert.equal(got.outcome, 'BROKEN_OFF', `${path} ${got.error}`)
    assert.match(got.error, /^outcome unknown: /, path)
    assert.match(got.error, error, path)
    assert.ok(got.error.includes(`127.0.0.1:${server.port}`), got.error)
  }
  assert.equal(
    server.accepted(),
    Object.keys(answers).length,
    'no connection is used after a failure',
  )
})

// If this broke, finished work would be repeated because of a problem with the response body.
test('a status that has come decides, whatever becomes of the body (DELIVERY-8)', async (t) => {
  const half = 'content-length: 10\r\n\r\nhalf'
  const chunk = 'transfer-encoding: chunked\r\n\r\n5\r\nhalf'
  const clock = createStillClock()
  const ends: Record<string, ((socket: Socket) => void) | undefined> = {
    end: (socket) => socket.end(),
    reset: (socket) => socket.resetAndDestroy(),
    hang: () => clock.pass(200),
  }
  const server = await rawServer(t, (socket, request) => {
    const [status, body, how = ''] = (request.split(' ')[1] ?? '').slice(1).split('/')
    const text = `HTTP/1.1 ${status} So\r\n${body === 'half' ? half : chunk}`
    socket.write(text, () => setImmediate(() => ends[how]?.(socket)))
  })
  const executor = testExecutor(t, { connectionsPerOrigin: 1, clock })
  const outcomes = { 200: 'SUCCEEDED', 500: 'FAILED_RETRYABLE' }
  for (const [status, outcome] of Object.entries(outcomes)) {
    for (const path of ['half/end', 'half/reset', 'chunk/end', 'half/hang']) {
      const url = `${server.url}${status}/${path}`
      const got = await report(executor, buildAttempt(url, { timeoutMs: 200 }))
      assert.deepEqual([got.status, got.outcome], [Number(status), outcome], `${url} ${got.error}`)
      assert.equal(Buffer.from(got.response).toString(), 'half', url)
      assert.equal(got.details?.truncated, true, url)
    }
  }
})

// If this broke, a request would be sent twice by one attempt: a duplicate nobody counted.
test('an idle connection closed meanwhile is not used; nothing is sent twice', async (t) => {
  const requests: string[] = []
  let first: Socket | undefined
  const server = await rawServer(t, (socket, request) => {
    requests.push(/webhook-id: (\S+)/.exec(request)?.[1] ?? '')
    first ??= socket
    socket.write(okAnswer)
  })
  const executor = testExecutor(t, { connectionsPerOrigin: 1 })
  await report(executor, buildAttempt(server.url, { taskId: 'a' }))
  first?.destroy()
  await server.quiet()
  const got = await report(executor, buildAttempt(server.url, { taskId: 'b' }))
  assert.equal(got.outcome, 'SUCCEEDED', got.error)
  assert.deepEqual(requests, ['a', 'b'])
})

// If this broke, a stuck receiver would hold its attempt and its connection forever.
test('deadlines: name, TLS, answer, one byte at a time, line', async (t) => {
  const clock = createStillClock()
  const server = await rawServer(t, (socket, request) => {
    clock.pass(80)
    if (request.startsWith('\x16')) return
    const path = request.split(' ')[1]
    if (path === '/drip') {
      const drip = (): void => {
        if (socket.destroyed) return
        socket.write('x: y\r\n', () => setTimeout(drip, 5))
      }
      socket.write('HTTP/1.1 200 OK\r\n', drip)
    }
  })
  const executor = testExecutor(t, {
    connectionsPerOrigin: 1,
    // DNS lookups never return. URLs with an IP address need no lookup.
    resolve: () => clock.pass(80),
    clock,
  })
  const place = `127.0.0.1:${server.port}`
  const cases: [string, RegExp][] = [
    [`http://silence.example/`, /^never sent: no connection to silence\.example:80 within 80 ms$/],
    [`https://${place}/`, new RegExp(`^never sent: no connection to ${place} within 80 ms$`)],
    [`http://${place}/head`, new RegExp(`^outcome unknown: no answer from ${place} within 80 ms$`)],
    [`http://${place}/drip`, /^outcome unknown: no answer from .* within 80 ms$/],
  ]
  for (const [url, error] of cases) {
    const got = await report(executor, buildAttempt(url, { timeoutMs: 80 }))
    // A request that was never sent has a known outcome.
    const expected = got.error.startsWith('never sent') ? 'FAILED_RETRYABLE' : 'TIMED_OUT'
    assert.equal(got.outcome, expected, url)
    assert.match(got.error, error)
    assert.ok(got.endedAtMs >= got.startedAtMs)
  }
  const held = report(executor, buildAttempt(`http://${place}/head`, { timeoutMs: 1_000 }))
  const late = await report(executor, buildAttempt(`http://${place}/head`, { timeoutMs: 80 }))
  assert.equal(late.outcome, 'NOT_SENT')
  assert.match(
    late.error,
    /^never sent: all connections to .* were busy .*webhook\.connectionsPerOrigin/,
  )
  clock.pass(1_000)
  assert.equal((await held).outcome, 'TIMED_OUT')
})

// If this broke, an attempt that waited for others would have less time than it was promised.
test('the time of an attempt begins with its connection', async (t) => {
  let nowMs = 0
  const waiting: ServerResponse[] = []
  let arrived = (): void => {}
  const server = await httpServer(t, (request, response) => {
    request.resume().on('end', () => {
      waiting.push(response)
      arrived()
    })
  })
  const arrival = (): Promise<void> =>
    new Promise((resolve) => {
      arrived = resolve
    })
  const executor = testExecutor(t, {
    connectionsPerOrigin: 1,
    clock: { ...systemClock, monotonicMs: () => nowMs },
    resolve: () => {},
  })
  const firstThere = arrival()
  const first = report(executor, buildAttempt(server.url, { timeoutMs: 10_000 }))
  const second = report(executor, buildAttempt(server.url, { timeoutMs: 1_000 }))
  await firstThere
  nowMs = 900
  const secondThere = arrival()
  waiting.shift()?.end()
  assert.equal((await first).error, '')
  await secondThere
  // The attempt's deadline is at 1,900 ms. A second attempt times out earlier, which proves that
  // deadlines were checked.
  const witness = report(executor, buildAttempt('http://silence.example/', { timeoutMs: 500 }))
  nowMs = 1_899
  assert.equal((await witness).outcome, 'FAILED_RETRYABLE')
  assert.equal(executor.inFlight, 1)
  nowMs = 1_900
  assert.match((await second).error, /^outcome unknown: no answer from .* within 1000 ms$/)
})

// If this broke, an untrusted certificate would be accepted, or rejected with an unclear error.
test('TLS: trusted, not trusted, for another name', async (t) => {
  const read = (name: string): string =>
    readFileSync(join(import.meta.dirname, 'testdata', name), 'utf8')
  const certificate = read('certificate.pem')
  const options = { cert: certificate, key: read('key.pem') }
  const server = await listen(
    t,
    createTlsServer(options, (request, response) => {
      request.resume().on('end', () => response.end('secure'))
    }),
  )
  const resolve = (_name: string, resolved: (error: null, addresses: object[]) => void): void => {
    process.nextTick(resolved, null, [{ address: '127.0.0.1', family: 4 }])
  }
  const trusting = testExecutor(t, { certificateAuthority: certificate, resolve: resolve as never })
  const good = `https://receiver.example:${server.port}/`
  const reports = await Promise.all(
    Array.from({ length: 20 }, () => report(trusting, buildAttempt(good))),
  )
  assert.deepEqual(
    [...new Set(reports.map((one) => `${one.outcome} ${one.error}`))],
    ['SUCCEEDED '],
  )
  const other = await report(trusting, buildAttempt(`https://other.example:${server.port}/`))
  assert.equal(other.outcome, 'FAILED_RETRYABLE')
  assert.match(other.error, /^never sent: .*TLS.*other\.example:.*ERR_TLS_CERT_ALTNAME_INVALID/)
  const strict = testExecutor(t, { resolve: resolve as never })
  const stranger = await report(strict, buildAttempt(good))
  assert.equal(stranger.outcome, 'FAILED_RETRYABLE')
  assert.match(
    stranger.error,
    /^never sent: .*TLS.*receiver\.example:.*DEPTH_ZERO_SELF_SIGNED_CERT/,
  )
})

// If this broke, a node that stops would lose attempts without a report, or never end.
test('stop waits for what ends in time, cuts off the rest, and starts nothing more', async (t) => {
  let arrived = 0
  const { promise: all, resolve: allThere } = Promise.withResolvers<void>()
  const { promise: stopping, resolve: nowStopping } = Promise.withResolvers<void>()
  const server = await httpServer(t, (request, response) => {
    request.resume()
    if (++arrived === 3) allThere()
    if (request.url === '/soon') void stopping.then(() => response.end())
  })
  const executor = testExecutor(t, { connectionsPerOrigin: 3, resolve: () => {} })
  const told: AttemptReport[] = []
  const start = (url: string): void => {
    executor.start(buildAttempt(url), (one) => told.push(one))
  }
  start(`${server.url}soon`)
  start(`${server.url}never`)
  start(`${server.url}never`)
  start(`${server.url}waits-in-line`)
  start('http://unresolved.example/')
  await all
  const stopped = executor.stop(2_000)
  nowStopping()
  assert.equal(executor.room, 0)
  const refused = await report(executor, buildAttempt(server.url))
  assert.deepEqual([refused.outcome, refused.error], ['NOT_SENT', 'never sent: the node stops'])
  await stopped
  assert.deepEqual(told.map((one) => `${one.outcome} ${one.error.split(':')[0] ?? ''}`).sort(), [
    'NOT_SENT never sent',
    'SUCCEEDED ',
    'TIMED_OUT outcome unknown',
    'TIMED_OUT outcome unknown',
    'TIMED_OUT outcome unknown',
  ])
  assert.equal(executor.inFlight, 0)
  await server.quiet()
  assert.equal(executor.connections.count, 0)
})

// If this broke, a request would be sent that was reported as never sent: a duplicate (DELIVERY-2).
test('a connection that comes after the deadline carries nothing', async (t) => {
  const requests: string[] = []
  const server = await rawServer(t, (socket, request) => {
    requests.push(request)
    socket.write(okAnswer)
  })
  let answer = (): void => {}
  const executor = testExecutor(t, {
    connectionsPerOrigin: 1,
    resolve: (_name, resolved) => {
      answer = () => resolved(null, [{ address: '127.0.0.1', family: 4 }])
    },
  })
  const url = `http://late.example:${server.port}/`
  const got = await report(executor, buildAttempt(url, { timeoutMs: 60 }))
  assert.match(got.error, /^never sent: no connection/)
  assert.equal(executor.connections.count, 1, 'its connection still counts (DELIVERY-3)')
  const next = report(executor, buildAttempt(url, { taskId: 'next' }))
  answer()
  assert.equal((await next).outcome, 'SUCCEEDED')
  assert.equal(requests.length, 1)
  assert.match(requests[0] ?? '', /webhook-id: next/)
})

// If this broke, a node would not end for as long as its slowest receiver.
test('stop gives up connections that are being opened', async (t) => {
  const { promise: greeted, resolve } = Promise.withResolvers<void>()
  const server = await rawServer(t, () => resolve())
  const executor = testExecutor(t)
  const reported = report(executor, buildAttempt(`https://127.0.0.1:${server.port}/`))
  await greeted
  await executor.stop(0)
  assert.match((await reported).error, /^never sent: cut off, since the node stops/)
  await server.quiet()
  assert.equal(executor.connections.count, 0)
})

// If this broke, stopping with nothing to do would take its whole grace.
test('stop returns at once when nothing is under way', async (t) => {
  await testExecutor(t).stop(1_000_000)
})

// If this broke, more attempts than configured would run, and a caller's mistake would be silent
// (DELIVERY-6).
test('what is over the limit is refused by the name of the limit', async (t) => {
  const server = await rawServer(t, () => {})
  const executor = testExecutor(t, { concurrency: 2 })
  const told: AttemptReport[] = []
  executor.start(buildAttempt(server.url), (one) => told.push(one))
  assert.equal(executor.room, 1)
  executor.start(buildAttempt(server.url), (one) => told.push(one))
  assert.equal(executor.room, 0)
  const third = await report(executor, buildAttempt(server.url))
  assert.equal(third.outcome, 'NOT_SENT')
  assert.match(third.error, /^never sent: .*webhook\.concurrency, 2/)
  assert.equal(executor.inFlight, 2)
  assert.equal(told.length, 0, 'the others go on')
})

// If this broke, a process that had stalled would use leases that have passed to others (LEADER-3).
test('what is no longer trusted is not sent: in the line, on any connection', async (t) => {
  let seen = ''
  const server = await rawServer(t, (socket, text) => {
    seen += text
    socket.write(okAnswer)
  })
  const executor = testExecutor(t, { connectionsPerOrigin: 1 })
  const trusted = new SessionDeadline()
  trusted.extend(0, Number.MAX_SAFE_INTEGER / 1_000)
  const attempt = (taskId: string, session: SessionDeadline): Promise<AttemptReport> =>
    report(executor, { ...buildAttempt(server.url), taskId, trust: session.lease() })
  const reports = await Promise.all([
    attempt('never-new', new SessionDeadline()),
    attempt('sent-first', trusted),
    attempt('never-line', new SessionDeadline()),
    attempt('sent-last', trusted),
  ])
  assert.deepEqual(
    reports.map((one) => one.outcome),
    ['NOT_SENT', 'SUCCEEDED', 'NOT_SENT', 'SUCCEEDED'],
  )
  assert.match(reports[0]?.error ?? '', /^never sent: its session/)
  assert.match(seen, /sent-first[^]*sent-last/)
  assert.doesNotMatch(seen, /never/)
})

// If this broke, a caller would be called back before `start` returned, in the middle of its own
// work.
test('a report never comes within start', async (t) => {
  const executor = testExecutor(t)
  let isWithin = true
  const reported = new Promise<boolean>((resolve) => {
    executor.start(buildAttempt('ftp://x/'), () => resolve(isWithin))
  })
  isWithin = false
  assert.equal(await reported, false)
})

test('an answer that came while the process stood still counts', async (t) => {
  let stalledMs = 0
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + stalledMs }
  const server = await rawServer(t, (socket) => {
    socket.write(okAnswer)
    // The clock passes the attempt's deadline, and the thread blocks until its timers are due.
    stalledMs = 120_000
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100)
  })
  const { outcome } = await report(testExecutor(t, { clock }), buildAttempt(server.url))
  assert.equal(outcome, 'SUCCEEDED')
})
