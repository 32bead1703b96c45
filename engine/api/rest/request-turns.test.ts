// Tests the turns of large HTTP requests. A failure means that a few stalled uploads, even without
// credentials, keep a node from accepting anybody's large requests.

import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { PassThrough } from 'node:stream'
import test from 'node:test'
import { SteppedClock } from '#engine/dispatch/permits/testing/stepped-clock'
import { RestGateway } from './gateway.ts'
import { RequestTurns, requestTurnLimits } from './request-turns.ts'
import { Routes } from './routes.ts'

const bodyBytes = 1 << 20

/** The known callers' budget holds one request. No request is ever answered. */
function setUp() {
  const clock = new SteppedClock()
  const isAuthentic = async (proof: { authorization: string }) => proof.authorization === 'key'
  const turns = new RequestTurns(clock, isAuthentic, 16 * bodyBytes)
  const started: string[] = []
  const send = (peer: string, authorization: string, complete: boolean): void => {
    const request = { headers: { 'content-length': String(bodyBytes) }, complete }
    void turns
      .take(request as IncomingMessage, { authorization }, { peer, onSent() {} })
      .then(() => started.push(peer))
  }
  return { clock, started, send }
}

test('UPLOAD-1: callers without credentials hold up only each other', async () => {
  const { clock, started, send } = setUp()
  send('stranger', '', false)
  send('second stranger', '', false)
  send('known', 'key', true)
  await clock.pass(0)
  assert.deepEqual(started, ['stranger', 'known'])
})

test('UPLOAD-2: a stalled body loses its turn, and one that has arrived keeps it', async () => {
  const { clock, started, send } = setUp()
  send('stalled', 'key', false)
  send('whole', 'key', true)
  send('last', 'key', true)
  await clock.pass(3 * requestTurnLimits.arrivalMsMax)
  assert.deepEqual(started, ['stalled', 'whole'])
})

test('UPLOAD-3: a large chunked body waits for its turn, and keeps only its own size', async () => {
  const clock = new SteppedClock()
  const gateway = new RestGateway({
    routes: new Routes(['TaskService']),
    answer: async () => ({}),
    // This budget holds a request of the largest size, and one and a half of `bodyBytes`.
    requests: new RequestTurns(clock, async () => true, 16 * 5.5 * bodyBytes),
    onError() {},
  })
  const statuses: Record<string, number> = {}
  const send = async (name: string, bytes: number): Promise<EventEmitter> => {
    const request = Object.assign(new PassThrough(), {
      method: 'POST',
      url: '/v1/namespaces/default/tasks',
      headers: { 'content-type': 'application/json' },
      socket: { remoteAddress: name },
      complete: true,
    })
    const response = new EventEmitter()
    void gateway
      .handle(request as never, { authorization: '' }, response as ServerResponse)
      .then(({ status }) => (statuses[name] = status))
    request.write(' '.repeat(bytes))
    await clock.pass(0)
    request.end('{}')
    await clock.pass(0)
    return response
  }
  const first = await send('first', bodyBytes)
  await send('second', bodyBytes)
  await send('third', bodyBytes)
  await send('late', bodyBytes)
  await send('small', 10)
  const early = { first: 200, second: 200, small: 200 }
  assert.deepEqual(statuses, early)
  first.emit('close')
  await clock.pass(0)
  assert.deepEqual(statuses, { ...early, third: 200 })
  await clock.pass(2 * requestTurnLimits.waitMsMax)
  assert.deepEqual(statuses, { ...early, third: 200, late: 429 })
})
