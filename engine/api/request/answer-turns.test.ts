// Tests the turns of large answers, large requests and costly reads. A failure means that many valid calls at once
// can fill a node's heap, or that one stalled client holds up the others.

import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import test from 'node:test'
import { nextTurn, systemClock } from '#base/clock'
import { SteppedClock } from '#engine/dispatch/permits/testing/stepped-clock'
import type { SchedulerError } from '#engine/kernel/errors'
import { messageLimits } from '#engine/kernel/load/message-budget'
import type { MessageInputs } from '#proto'
import { withAnswerTurns } from './answer-turns.ts'
import { OpenRequests } from './boxed-requests.ts'
import { CallStreams } from './call-streams.ts'
import type { Handler } from './methods.ts'
import { withWorkTurns } from './work-turns.ts'

const payloadBytes = 100_000
/** Eight answers fit into this heap's budget, and two on one connection. */
const heapBytes = 16 * 8.5 * payloadBytes
const shared = Buffer.alloc(payloadBytes)
const [wait, cancel] = ['TaskService/WaitTask', 'TaskService/CancelTask']
const settle = (): Promise<void> => nextTurn(systemClock)

function createNode() {
  const clock = new SteppedClock()
  const echo: Handler = async (payload) => ({ task: { payload } })
  const handlers = withAnswerTurns({ [wait]: echo, [cancel]: echo }, clock, heapBytes)
  const [answered, refused, unread]: [string[], string[], (() => void)[]] = [[], [], []]
  const ask = (
    count: number,
    peerOf: (at: number) => string,
    payloadOf = () => shared,
    path = wait,
  ) => {
    for (let at = 0; at < count; at += 1) {
      const peer = peerOf(at)
      const call = { timeoutMs: 1, peer, onSent: (act: () => void) => void unread.push(act) }
      handlers[path]?.(payloadOf() as never, call).then(
        () => answered.push(peer),
        (error: SchedulerError) => refused.push(error.code),
      )
    }
    return settle()
  }
  const readAll = async (): Promise<void> => {
    for (; unread.length > 0; await settle()) for (const act of unread.splice(0)) act()
  }
  return { clock, answered, refused, ask, readAll }
}

test('ANSWER-1: waits for one task are answered a few at a time, and none is refused', async () => {
  const { ask, answered, refused, readAll } = createNode()
  await ask(200, String)
  assert.equal(answered.length, 8)
  await ask(
    1,
    () => 'small',
    () => Buffer.alloc(100),
  )
  assert.equal(answered.at(-1), 'small')
  await readAll()
  assert.deepEqual([answered.length, refused], [201, []])
})

test('ANSWER-1: a stalled connection holds up only itself, and several only for a while', async () => {
  const { ask, answered, clock } = createNode()
  await ask(50, () => 'stalled')
  await ask(1, () => 'other')
  assert.deepEqual(answered, ['stalled', 'stalled', 'other'])
  await ask(6, String)
  assert.ok(!answered.includes('5'))
  await clock.pass(messageLimits.slowMs)
  await settle()
  assert.ok(answered.includes('5'))
  assert.equal(answered.filter((peer) => peer === 'stalled').length, 2)
})

test('ANSWER-4: unread answers make room for others, but only up to a bound', async () => {
  const { ask, answered, clock } = createNode()
  await ask(100, String)
  await clock.pass(10 * messageLimits.slowMs)
  assert.equal(answered.length, 3 * 8 + 1)
  await clock.pass(messageLimits.stalledMs)
  assert.equal(answered.length, 2 * (3 * 8 + 1))
})

test('ANSWER-4: the later a connection freezes, the fewer answers it holds', async () => {
  const { ask, answered, clock } = createNode()
  for (let at = 0; at < 20; at += 1) {
    await ask(2, () => `frozen ${at}`)
    await clock.pass(messageLimits.slowMs)
  }
  await ask(1, () => 'healthy')
  assert.equal(answered.at(-1), 'healthy')
})

test('ANSWER-5: no number of frozen connections holds up the answer of a write', async () => {
  const { ask, answered, clock } = createNode()
  await ask(100, String)
  await ask(50, String, () => shared, cancel)
  await clock.pass(10 * messageLimits.slowMs)
  await ask(
    1,
    () => 'healthy',
    () => shared,
    cancel,
  )
  assert.equal(answered.at(-1), 'healthy')
})

test('ANSWER-3: reads are refused when too much waits, but writes are not', async () => {
  const { ask, answered, refused, readAll } = createNode()
  const own = () => Buffer.alloc(payloadBytes)
  await ask(50, String, own)
  assert.deepEqual(refused, Array(50 - 8 - 33).fill('OVERLOADED'))
  await ask(50, String, own, cancel)
  await readAll()
  assert.equal(answered.length, 8 + 33 + 50)
  await ask(20, String, own)
  assert.equal(refused.length, 50 - 8 - 33, 'the sent answers no longer count')
})

test('forecasts take turns, a failed one frees its turn, and a late one is refused', async () => {
  const clock = new SteppedClock()
  const running: PromiseWithResolvers<object>[] = []
  const path = 'ScheduleService/GetForecast'
  const work: Handler = () => {
    const one = Promise.withResolvers<object>()
    running.push(one)
    return one.promise
  }
  const forecast = withWorkTurns({ [path]: work }, clock, 192 * 2 ** 20)[path] as Handler
  const ended = Promise.allSettled(
    ['a', 'b', 'c'].map((queue) => forecast({ queue } as never, { timeoutMs: 1_000 })),
  )
  assert.equal(running.length, 1)
  running[0]?.reject({ code: 'NO_LEADER' })
  await settle()
  assert.equal(running.length, 2)
  await clock.pass(1_000)
  running[1]?.resolve({})
  const codes = (await ended).map((one) =>
    one.status === 'rejected' ? (one.reason as SchedulerError).code : 'OK',
  )
  assert.deepEqual(codes, ['NO_LEADER', 'OK', 'OVERLOADED'])
  void forecast({} as never, { timeoutMs: 1_000 })
  assert.equal(running.length, 3)
})

test('equal forecasts that wait share one turn, but none joins one that has begun', async () => {
  const path = 'ScheduleService/GetForecast'
  let count = 0
  const work: Handler = async () => ({ number: (count += 1) })
  const forecast = withWorkTurns({ [path]: work }, new SteppedClock(), 1)[path] as Handler
  const asked = ['a', 'a', 'b', 'a'].map((queue) =>
    forecast({ queue } as never, { timeoutMs: 1_000 }),
  )
  assert.deepEqual(
    await Promise.all(asked),
    [1, 2, 3, 2].map((number) => ({ number })),
  )
})

test('a large call on a stream counts with the unary ones', async () => {
  const requests = new OpenRequests(2 * payloadBytes)
  const answers: MessageInputs['StreamedAnswer'][] = []
  const grpc = Object.assign(new EventEmitter(), {
    getPeer: () => 'a',
    write(message: MessageInputs['StreamCallsResponse'], done?: () => void): void {
      answers.push(...(message.answers ?? []))
      done?.()
    },
  })
  const definition = { requestDeserialize: () => ({}), responseSerialize: () => shared } as never
  const methods = new Map([['Any', { definition, handle: async () => ({}), maxMs: 1_000 }]])
  const streams = new CallStreams({ clock: systemClock, methods, requests, onError() {} })
  void streams.serve(grpc as never, undefined)
  requests.enter(payloadBytes)
  for (const sequences of [[1, 2], [3]]) {
    const calls = sequences.map((sequence) => ({ sequence, method: 'Any', request: shared }))
    grpc.emit('data', { calls })
    await settle()
  }
  assert.deepEqual(
    answers.filter(({ error }) => error).map(({ sequence }) => sequence),
    [2],
  )
  assert.equal(answers.length, 3)
})

test('a large gRPC request is refused while others fill the budget, but a small one is not', () => {
  const seen: unknown[] = []
  const open: (() => void)[] = []
  const handle = new OpenRequests(2 * payloadBytes).unbox(({ request }, done) => {
    seen.push((request as SchedulerError).code ?? 'OK')
    open.push(() => done(null, {}))
  })
  const send = (bytes: number): void => handle({ request: [bytes, {}] } as never, () => {})
  for (const bytes of [payloadBytes, payloadBytes, payloadBytes, 100]) send(bytes)
  open[0]?.()
  send(payloadBytes)
  assert.deepEqual(seen, ['OK', 'OK', 'OVERLOADED', 'OK', 'OK'])
})
