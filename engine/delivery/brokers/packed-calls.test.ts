// Tests how messages reach a driver's thread. A failure means that a message is changed on its way,
// or is sent or withheld by the gate or the lease of another.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SessionDeadline } from '../lease-deadline.ts'
import { packCalls, unpackCalls } from './packed-calls.ts'
import { SendGate } from './send-gate.ts'

const content = {
  taskId: 'order-7',
  deduplicationId: 'default/order-7/1-2',
  token: 2 ** 40 + 1,
  destination: { type: 'REDIS', key: 'Grüße 🎉', maxLength: 2 ** 33 },
  headers: { 'task-attempt': '1', constructor: 'a', toJSON: 'b', hasOwnProperty: 'c', 7: '' },
  contentType: '',
  timeoutMs: 30_000,
} as const

function post(gates: readonly SendGate[], body = Uint8Array.of()) {
  const unused = { isWanted: () => false, tryLeave: () => false }
  const calls = gates.map((gate, call) => ({
    call,
    message: { ...content, ...unused, body, gate },
  }))
  return unpackCalls(structuredClone(packCalls(calls)), () => 50)
}

test('a message arrives unchanged, whatever its headers are named', () => {
  const [posted] = post([new SendGate(undefined)], Uint8Array.of(9, 0, 255, 9).subarray(1, 3))
  const message = posted?.message ?? assert.fail()
  assert.deepEqual(message, { ...message, ...content })
  assert.deepEqual([...message.body], [0, 255])
})

test('BROKER-12: each of thousands of messages keeps its own gate and lease', () => {
  const [held, expired] = [new SessionDeadline(), new SessionDeadline()]
  held.extend(0, 100)
  expired.extend(0, 10)
  const gates = Array.from(
    { length: 2_500 },
    (_, at) => new SendGate((at % 3 === 0 ? expired : held).lease()),
  )
  const posted = post(gates)
  for (const [at, gate] of gates.entries()) if (at % 7 === 0) gate.close()
  for (const { call, message } of posted) {
    const mayLeave = call % 3 !== 0 && call % 7 !== 0
    assert.deepEqual([message.tryLeave(), gates[call]?.hasPassed], [mayLeave, mayLeave], `${call}`)
  }
})
