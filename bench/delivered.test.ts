// Tests the benchmarks' check for lost tasks. A failure means that a run that lost tasks is
// accepted, or that a correct run is rejected.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkDeliveries } from './delivered.ts'
import { Sink } from './sink.ts'

test('a task that came is there, one that was never confirmed may be missing', async (t) => {
  const sink = await Sink.start()
  t.after(() => sink.stop())
  const dueMs = Date.now()
  const send = async (taskId: string, atMs: number): Promise<void> => {
    const headers = { 'webhook-id': taskId, 'scheduled-time': new Date(atMs).toISOString() }
    await (await fetch(`${sink.url}hook`, { method: 'POST', headers, body: 'x' })).text()
  }
  for (const number of [0, 1, 4]) await send(`t-${number}`, dueMs)
  const refused = [{ taskId: 't-2', why: 'no answer' }]
  const some = await checkDeliveries(sink, { prefix: 't-', count: 5, refused })
  assert.equal(some.stats.count, 3)
  assert.deepEqual(some.exactness.firstLost, ['t-3'])
  assert.deepEqual(some.faults, ['1 tasks were lost: t-3'])

  await send('t-3', dueMs + 60_000)
  const all = await checkDeliveries(sink, { prefix: 't-', count: 5, refused })
  assert.deepEqual(all.faults, ['1 deliveries were early'])
})
