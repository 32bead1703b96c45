// Tests workers with a dedupe store. A failure means that a worker repeats finished work, or
// reports a different result for it.

import assert from 'node:assert/strict'
import test from 'node:test'
import { dedupe, RetryAfter, Snooze } from '../index.ts'
import { memoryStore } from '../receiver/memory-store.ts'
import type { WorkerContext, WorkerTask } from './worker-types.ts'

const task = { taskId: 'a', payload: { to: 'x' } } as unknown as WorkerTask<{ to: string }>

function attempt(fencingToken: number, signal = new AbortController().signal): WorkerContext {
  const context = {
    stopping: new AbortController().signal,
    attemptNumber: 1,
    lastAttempt: false,
    heartbeat: () => {},
  }
  const log = { debug() {}, info() {}, warning() {}, error() {} }
  return { ...context, log, progress() {}, signal, fencingToken, idempotencyKey: 'a' }
}

test('later attempts get the stored result, whatever its type', async () => {
  const results: unknown[] = [
    { sent: [1, null] },
    'text',
    7,
    null,
    undefined,
    Buffer.from([0, 255]),
  ]
  for (const expected of results) {
    let calls = 0
    const handler = dedupe(() => {
      calls += 1
      return expected
    }, memoryStore())
    for (const token of [5, 6, 4]) assert.deepEqual(await handler(task, attempt(token)), expected)
    assert.equal(calls, 1)
  }
})

test('a result that can not be remembered leaves a note; the work is done once (CLIENT-13)', async () => {
  const odd: readonly [result: unknown, kept: unknown][] = [
    [{ toJSON: () => assert.fail('not now') }, /^the result was left out: not now/],
    [new Set([1]), /^the result was left out: it is of the class Set/],
    [[2n ** 60n], /^1152921504606846976$/],
    [new Response('sent'), /^sent$/],
  ]
  for (const [result, kept] of odd) {
    let calls = 0
    const handler = dedupe(() => {
      calls += 1
      return result
    }, memoryStore())
    for (const token of [5, 6])
      assert.match(String(await handler(task, attempt(token))), kept as RegExp)
    assert.equal(calls, 1)
  }
})

test('a binary result is still binary for later attempts', async () => {
  const { buffer } = Uint8Array.from([1, 2, 3, 4])
  for (const result of [buffer, new Uint16Array(buffer), new DataView(buffer)]) {
    const handler = dedupe(() => result, memoryStore())
    await handler(task, attempt(5))
    assert.deepEqual(await handler(task, attempt(6)), Buffer.from([1, 2, 3, 4]))
  }
})

test('an exception reaches the worker unchanged, and the next attempt runs the handler again', async () => {
  const thrown = [new Snooze(5_000), new RetryAfter(1_000), new TypeError('x')]
  const handler = dedupe(({ payload }: WorkerTask<{ to: string }>) => {
    const error = thrown.shift()
    if (error !== undefined) throw error
    return payload.to
  }, memoryStore())
  for (const [i, error] of [...thrown].entries()) {
    await assert.rejects(async () => handler(task, attempt(i)), error)
  }
  assert.equal(await handler(task, attempt(9)), 'x')
})

test('an attempt that lost its lease ends at once, and the next one waits for the lock in the store', async () => {
  const lost = new AbortController()
  const begun = Promise.withResolvers<AbortSignal>()
  let calls = 0
  const handler = dedupe(
    (_, { signal }) => {
      calls += 1
      if (calls > 1) return 'second'
      begun.resolve(signal)
      return new Promise<string>(() => {})
    },
    memoryStore({ leaseMs: 200 }),
  )
  const first = handler(task, attempt(1, lost.signal))
  const signal = await begun.promise
  lost.abort(new Error('the lease was lost'))
  await assert.rejects(async () => first, /the lease was lost/)
  assert.ok(signal.aborted)
  assert.equal(await handler(task, attempt(2)), 'second')
  await assert.rejects(async () => {
    const impatient = dedupe(() => new Promise(() => {}), memoryStore(), { waitMsMax: 0 })
    void Promise.resolve(impatient(task, attempt(1))).catch(() => {})
    await impatient(task, attempt(2))
  }, RetryAfter)
})

test('a new task under an id that is free again runs, and only once', async () => {
  const store = memoryStore()
  const ran: string[] = []
  const handler = dedupe<undefined, { to: string }>(({ payload }) => ran.push(payload.to), store)
  const made = (to: string, atMs: number) => ({
    ...task,
    payload: { to },
    createTime: new Date(atMs),
  })
  const retry = (token: number): WorkerContext => ({ ...attempt(token), attemptNumber: 2 })
  assert.equal(await handler(made('first', 1), attempt(1)), 1)
  assert.equal(await handler(made('first', 1), retry(2)), 1)
  assert.equal(await handler(made('second', 2), attempt(3)), 2)
  assert.equal(await handler(made('second', 2), retry(4)), 2)
  assert.equal(await handler(made('third', 3), retry(5)), 3)
  assert.deepEqual(ran, ['first', 'second', 'third'])
})

test('an answer without a creation time, and that of an occurrence, stay valid', async () => {
  const store = memoryStore()
  const claim = { key: 'a', token: 1, control: new AbortController() }
  await store.once(claim, async () => ({ answer: '{"value":"kept"}', final: true }))
  let calls = 0
  const handler = dedupe(() => (calls += 1), store)
  assert.equal(await handler({ ...task, createTime: new Date(1) }, attempt(2)), 'kept')
  for (const atMs of [1, 2]) {
    const occurrence = { ...task, scheduleId: 's', createTime: new Date(atMs) }
    assert.equal(await handler(occurrence, { ...attempt(atMs), idempotencyKey: 's@1' }), 1)
  }
})
