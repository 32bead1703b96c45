// Tests responses that are unusual but valid. A failure means that a webhook is sent again although
// its receiver has done the work. After an upgrade of undici, adjust lenient-parser.ts.

import assert from 'node:assert/strict'
import test from 'node:test'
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

test('100 Continue alone is no success, and a body must still have one length', async (t) => {
  const executor = testExecutor(t)
  for (const answer of [
    proceed,
    ok('content-length: 5\r\n'),
    ok('transfer-encoding: chunked\r\n'),
  ]) {
    const server = await rawServer(t, (socket) => socket.end(answer))
    assert.equal((await report(executor, buildAttempt(server.url))).outcome, 'BROKEN_OFF', answer)
  }
})
