// Tests responses that are unusual or malformed. A failure means that a webhook is sent again
// although its receiver has done the work, or that it completes without a success.
// After an upgrade of undici, adjust lenient-parser.ts.

import assert from 'node:assert/strict'
import type { Socket } from 'node:net'
import { test, type TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { AttemptReport } from '../attempt.ts'
import { buildAttempt, rawServer, report, testExecutor } from '../testing/test-servers.ts'

const proceed = 'HTTP/1.1 100 Continue\r\n\r\n'
const ok = (headers = ''): string => `HTTP/1.1 200 OK\r\n${headers}content-length: 2\r\n\r\nok`

test('an unasked 100 Continue and a folded header do not hide a success', async (t) => {
  const executor = testExecutor(t)
  for (const answer of [
    proceed + ok(),
    `${proceed}HTTP/1.1 100 Continue\r\nserver: old\r\n\r\n${ok()}`,
    ok('x-note: one,\r\n two,\r\n\tthree\r\n'),
  ]) {
    const server = await rawServer(
      t,
      (socket, text) => text.startsWith('POST') && socket.write(answer),
    )
    for (let count = 0; count < 2; count += 1) {
      const { outcome, status, response, error } = await report(executor, buildAttempt(server.url))
      assert.deepEqual(
        [outcome, status, Buffer.from(response).toString()],
        ['SUCCEEDED', 200, 'ok'],
        error,
      )
    }
    assert.equal(server.accepted(), 1)
  }
})

/** The rest of a response after its status code, and the words that name its flaw. */
const flaws: readonly (readonly [string, RegExp])[] = [
  [' OK\r\ncontent-length: 2\r\ncontent-length: 2\r\n\r\nok', /Duplicate Content-Length/],
  [' OK\r\ncontent-length: 2\r\ntransfer-encoding: chunked\r\n\r\n0\r\n\r\n', /Transfer-Encoding/],
  [' OK\r\ncontent-length: two\r\n\r\nok', /character in Content-Length/],
  [' OK\r\ncontent-length: 2\r\nx-app: shop\n\r\nok', /expected CR/],
  [' OK\ncontent-length: 2\n\nok', /expected CR/],
  [' \r\nCache Control: no-store\r\n\r\n', /Invalid header token/],
  [` OK\r\nx: ${'y'.repeat(70_000)}\r\n\r\n`, /too many headers/],
]

/** Sends the first bytes one by one, so that the status line arrives in many packets. */
async function trickle(socket: Socket, answer: string): Promise<void> {
  socket.setNoDelay()
  for (const character of answer.slice(0, 50)) {
    socket.write(character)
    await setImmediate()
  }
  socket.write(answer.slice(50))
}

/** Calls `check` with the answer's report, for each way in which the answer can arrive. */
async function sendInEveryWay(
  t: TestContext,
  answer: string,
  check: (got: AttemptReport, way: string) => void,
): Promise<void> {
  const executor = testExecutor(t, { connectionsPerOrigin: 1 })
  const ways: Record<string, (socket: Socket) => unknown> = {
    whole: (socket) => socket.write(answer),
    trickled: (socket) => trickle(socket, answer),
    informed: (socket) =>
      socket.write(`${proceed}HTTP/1.1 103 Hints\r\nlink: <a>\r\n\r\n${answer}`),
    earlier200: (socket) => socket.write(ok()),
    earlier500: (socket) => socket.write('HTTP/1.1 500 No\r\ncontent-length: 0\r\n\r\n'),
  }
  const server = await rawServer(t, (socket, text) => {
    ways[/^POST \/(\w+)/.exec(text)?.[1] ?? '']?.(socket)
  })
  const send = (path: string) => report(executor, buildAttempt(server.url + path))
  for (const earlier of ['', 'earlier200', 'earlier500']) {
    for (const way of ['whole', 'trickled', 'informed']) {
      const acceptedBefore = server.accepted()
      if (earlier !== '') await send(earlier)
      check(await send(way), `${JSON.stringify(answer.slice(0, 80))}, ${way}, ${earlier}`)
      assert.equal(server.accepted(), acceptedBefore + 1, 'only a flaw ends a connection')
    }
  }
}

test('a 2xx with malformed headers succeeds, and closes its connection (DELIVERY-8)', async (t) => {
  for (const [rest] of flaws) {
    await sendInEveryWay(t, `HTTP/1.1 201${rest}`, ({ outcome, status, details, error }, way) => {
      const expected = ['SUCCEEDED', 201, true]
      assert.deepEqual([outcome, status, details?.truncated], expected, `${way}: ${error}`)
    })
  }
})

test('any other status with malformed headers fails, and the error names the flaw', async (t) => {
  for (const [at, [rest, flaw]] of flaws.entries()) {
    const status = [400, 503, 302, 103][at % 4]
    await sendInEveryWay(t, `HTTP/1.1 ${status}${rest}`, ({ outcome, error }, way) => {
      assert.equal(outcome, 'BROKEN_OFF', way)
      assert.match(error, flaw, way)
      assert.ok(error.endsWith(`after the status ${status}`), `${way}: ${error}`)
    })
  }
})

test('a malformed status is no success, even after a success on its connection', async (t) => {
  for (const line of ['HTTP/1.1 2000 OK', 'HTTP/1.1 20 OK', 'HTTP/1.1 OK', 'HTTP/1.7 200', 'ok']) {
    await sendInEveryWay(t, `${line}\r\n\r\n`, ({ outcome, error }, way) => {
      assert.equal(outcome, 'BROKEN_OFF', way)
      assert.match(error, /sent invalid HTTP.* before its answer$/, way)
    })
  }
})

test('100 Continue alone is no success', async (t) => {
  const server = await rawServer(t, (socket) => socket.end(proceed))
  assert.equal((await report(testExecutor(t), buildAttempt(server.url))).outcome, 'BROKEN_OFF')
})

test('a promise to report later is not lost to a flaw in a later header', async (t) => {
  const answer = 'HTTP/1.1 202 Accepted\r\nTask-Report-Within: 60\r\nCache Control: no\r\n\r\n'
  const server = await rawServer(t, (socket) => socket.end(answer))
  const { error } = await report(testExecutor(t), buildAttempt(server.url))
  assert.match(error, /the receiver wants to report later/)
})

test('a 202 completes only if its unread headers cannot promise a report', async (t) => {
  const executor = testExecutor(t)
  const send = async (rest: string): Promise<string> => {
    const server = await rawServer(t, (socket) => socket.end(`HTTP/1.1 202${rest}`))
    return (await report(executor, buildAttempt(server.url))).outcome
  }
  for (const rest of [
    ' OK\r\nCache Control: no\r\nTask-Report-Within: 60\r\n\r\n',
    ' OK\r\nTask-Report-Within : 60\r\n\r\n',
    ' OK\ntask-report-within: 60\n\n',
    ' OK\r\nCache Control: no\r\nTask-Rep',
    ` OK\r\nx: ${'y'.repeat(70_000)}\r\nTask-Report-Within: 60\r\n\r\n`,
  ]) {
    assert.equal(await send(rest), 'BROKEN_OFF', JSON.stringify(rest.slice(0, 80)))
  }
  for (const [rest] of flaws.filter(([one]) => one.length < 1_000)) {
    assert.equal(await send(rest), 'SUCCEEDED', JSON.stringify(rest))
  }
})
