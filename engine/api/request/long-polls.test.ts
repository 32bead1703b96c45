// Tests the shares of long polls (POLL-1). A failure means that waits crowd out other calls.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { overloaded } from '#engine/kernel/errors'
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
