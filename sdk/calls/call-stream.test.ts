// Checks that a call on a stream ends like a unary call. A failure means that a caller could hang,
// act under an old key, or believe that a write had no effect when it may have been applied.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test, type TestContext } from 'node:test'
import type { handleUnaryCall, ServerDuplexStream } from '@grpc/grpc-js'
import { type MessageOutputs, statusObject } from '../../proto/index.ts'
import { FakeNode, Refusal } from '../testing/fake-node.ts'
import { Connection, type UnaryOptions } from './connection.ts'
import { methodOf } from './methods.ts'
import { createClientSecurity } from './security.ts'

type Stream = ServerDuplexStream<MessageOutputs['StreamCallsRequest'], object>

const answerUnary: handleUnaryCall<object, object> = (_, done) => done(null, {})

async function connect(t: TestContext, serve: (stream: Stream) => void, apiKey = () => 'key') {
  const createHandler = (name: string) => (name === 'StreamCalls' ? serve : answerUnary)
  const node = await new FakeNode({ createHandler }).start()
  const security = createClientSecurity({ apiKey })
  const connection = new Connection(node.address, { security, batchesInFlightMax: 1 })
  t.after(() => {
    connection.close()
    node.stop()
  })
  const call = (options?: Partial<UnaryOptions>) =>
    connection.unary(methodOf('CancelTask'), {}, { timeoutMs: 10_000, requestId: 'r', ...options })
  return { node, call }
}

/** Makes calls until one has used a stream. The test answers the later calls, from number 2. */
async function upgrade(t: TestContext, apiKey?: () => string) {
  const used: Stream[] = []
  const serve = (stream: Stream): void => {
    stream.write({ maxOpenCalls: 2 })
    stream.once('data', () => {
      used.push(stream)
      stream.write({ answers: [{ sequence: 1 }] })
    })
  }
  const { node, call } = await connect(t, serve, apiKey)
  while (used.length === 0) await call()
  return { node, call, stream: used[0] as Stream }
}

test('CLIENT-27: calls stay unary if the node does not greet the stream', async (t) => {
  for (const isRefused of [true, false]) {
    const streams: Stream[] = []
    const { call } = await connect(t, (stream) => {
      streams.push(stream)
      if (isRefused) stream.emit('error', { code: 12 })
    })
    while (streams.length === 0) await call()
    for (let i = 0; i < 20; i += 1) await call()
    assert.equal(streams.length, 1)
  }
})

test('an idle stream is closed', async (t) => {
  await once((await upgrade(t)).stream, 'cancelled')
})

test('a call with a new key does not use the stream of the old key', async (t) => {
  let key = 'old'
  const { call } = await upgrade(t, () => key)
  key = 'new'
  await call()
})

test('a full stream is bypassed, and a broken one leaves its outcomes unknown', async (t) => {
  const { node, call } = await upgrade(t)
  const unknown = { code: 'UNAVAILABLE', tryAgain: 'sameRequestId' }
  const open = [assert.rejects(call(), unknown), assert.rejects(call(), unknown)]
  await call()
  node.kill()
  await Promise.all(open)
})

test('a closing stream still answers the calls that the node has started', async (t) => {
  const { stream, call } = await upgrade(t)
  const [started, late] = [call(), call()]
  stream.write({ closing: true, lastSequence: 2 })
  await assert.rejects(late, { code: 'UNAVAILABLE', tryAgain: 'yes' })
  const error = statusObject(new Refusal(5, 'TASK_NOT_FOUND', { tryAgain: 'no' }).rich)
  stream.write({ answers: [{ sequence: 2, error }] })
  stream.end()
  await assert.rejects(started, { code: 'TASK_NOT_FOUND', tryAgain: 'no', answered: true })
})

test('CLIENT-5: each call has its own deadline and signal', async (t) => {
  const { call } = await upgrade(t)
  const controller = new AbortController()
  const other = call({ signal: controller.signal })
  await assert.rejects(call({ timeoutMs: 1 }), { code: 'OUTCOME_UNKNOWN' })
  controller.abort()
  await assert.rejects(other, { code: 'CANCELLED', tryAgain: 'sameRequestId' })
})
