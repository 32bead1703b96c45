// Tests the shares of long polls (POLL-1). A failure means that waits crowd out other calls.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { overloaded } from '#engine/kernel/errors'
import { durationMs, toDuration, type WireTimestamp } from '#engine/kernel/wire-time'
import { computeHttpConnectionsMax, divideCalls } from './call-capacity.ts'
import { LongPolls } from './long-polls.ts'

function createLimitedWait(answer: (request: { timeout?: object }) => Promise<object>) {
  const refusals: string[] = []
  const onRefusal = (limit: string): void => void refusals.push(limit)
  const polls = new LongPolls({ protocol: 'grpc', waitsMax: 1, longPollsMax: 2, onRefusal })
  const handle = polls.limit('OperationService/WaitOperation', answer)
  return { refusals, wait: (peer: string) => handle({} as never, { timeoutMs: 1_000, peer }) }
}

test('any limit of open files leaves room for each kind of call, and for other files', () => {
  for (let files = 256; files < 2 ** 21; files = Math.ceil(files * 1.1)) {
    const connectionsMax = computeHttpConnectionsMax(files)
    const { waitsMax, longPollsMax } = divideCalls(connectionsMax)
    assert.ok(waitsMax < longPollsMax && longPollsMax < 0.96 * connectionsMax, `${files} files`)
    assert.ok(connectionsMax <= files - 100, `${files} files`)
    // Version 0.10.0 served this many.
    if (files >= 1_250) assert.ok(waitsMax >= 1_000, `${files} files`)
  }
})

test('each gRPC connection has its own limit, and an answer makes room', async () => {
  const ended = Promise.withResolvers<object>()
  const { wait, refusals } = createLimitedWait(async ({ timeout }) =>
    timeout === undefined ? await ended.promise : { operation: { endTime: null } },
  )
  const held = [wait('a:1'), wait('a:2')]
  const surplus = wait('a:1')
  ended.resolve({})
  await assert.rejects(surplus, { code: 'OVERLOADED', metadata: { limit: 'grpcWaitsMax' } })
  await Promise.all(held)
  await wait('a:1')
  assert.deepEqual(refusals, ['grpcWaitsMax'])
})

test('following a log counts as a wait, and news are returned beyond the limit', async () => {
  const news = Promise.withResolvers<object>()
  const polls = new LongPolls({ protocol: 'http', waitsMax: 1, longPollsMax: 2, onRefusal() {} })
  const handle = polls.limit('TaskService/GetTaskLog', async (request: { wait: WireTimestamp }) =>
    durationMs(request.wait) === 0 ? { cursor: '2.1.1', ended: false } : await news.promise,
  )
  const follow = (cursor: string) =>
    handle({ cursor, wait: toDuration(3_000) } as never, { timeoutMs: 10_000 })
  const [held, surplus, behind] = [follow('2.1.1'), follow('2.1.1'), follow('1.0.0')]
  news.resolve({})
  await assert.rejects(surplus, { code: 'OVERLOADED', metadata: { limit: 'httpWaitsMax' } })
  assert.deepEqual(await behind, { cursor: '2.1.1', ended: false })
  await held
})

test('a burst beyond the limit does not pile up behind a slow shard', async () => {
  const ended = Promise.withResolvers<object>()
  const { wait, refusals } = createLimitedWait(() => ended.promise)
  const burst = Promise.allSettled(Array.from({ length: 100 }, () => wait('a:1')))
  assert.ok(refusals.length > 80, `only ${refusals.length} calls were refused at once`)
  ended.resolve({})
  await burst
})

test("a shard's refusal of a wait is reported too, and leaves no call counted", async () => {
  const { wait, refusals } = createLimitedWait(() => Promise.reject(overloaded('waitersMax', '')))
  for (let count = 0; count < 2; count += 1) await assert.rejects(wait('a:1'))
  assert.deepEqual(refusals, ['waitersMax', 'waitersMax'])
})
