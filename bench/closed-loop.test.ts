// Tests the closed-loop load generator. A failure means that a benchmark offers more load than its
// producers could, or checks for other task ids than those that it has created.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { closedLoop } from './closed-loop.ts'

test('each producer waits for its batch, and the ids have no gaps', async (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const load = { prefix: 't', producers: 3, perSecond: 2_000, intervalMs: 1, durationMs: 100 }
  const allAreWaiting = Promise.withResolvers<void>()
  const ids: string[] = []
  const result = await closedLoop(async (tasks) => {
    ids.push(...tasks.map(({ taskId }) => taskId))
    if (ids.length === 6) allAreWaiting.resolve()
    await allAreWaiting.promise
    nowMs = load.durationMs
    return tasks.filter(({ taskId }) => taskId === 't3').map((task) => ({ ...task, why: 'full' }))
  }, load)
  assert.deepEqual(ids, ['t0', 't1', 't2', 't3', 't4', 't5'])
  assert.deepEqual(result, { count: 6, refused: [{ taskId: 't3', why: 'full' }] })
})
