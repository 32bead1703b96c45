// Tests the turns of large HTTP requests. A failure means that a few stalled uploads, even without
// credentials, keep a node from accepting anybody's large requests.

import assert from 'node:assert/strict'
import type { IncomingMessage } from 'node:http'
import test from 'node:test'
import { SteppedClock } from '#engine/dispatch/permits/testing/stepped-clock'
import { RequestTurns, requestTurnLimits } from './request-turns.ts'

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
