// Lets 0.7.0 commit an entry whose changes it cannot flush, so that it dies at every start. The
// current version must open that directory with all of its tasks.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'
import { orSkip } from '../rig/servers/missing-tool.ts'
import { findRelease, unpackReleased } from './released-program.ts'

const runCount = 200
const payload = Buffer.alloc(1 << 20, 'report ')

test('a directory on which 0.7.0 dies at every start opens whole', async (t) => {
  const released = await orSkip(t, unpackReleased(findRelease('0.7.0')))
  if (released === undefined) return
  let program = released
  const { cluster, client } = await startFixture(t, {
    cluster: {
      nodes: 1,
      shards: 1,
      tasks: { payloadBytesMax: payload.length },
      of: () => ({ program: () => program }),
    },
  })
  // Each run cancels the one before it, whose callback has a second copy of the payload. A single
  // page of the backfill therefore changes 400 MiB.
  const target = { worker: { handler: 'report' } }
  const events = ['CALLBACK_EVENT_CANCELLED' as const]
  await client.call('CreateSchedule', {
    schedule: {
      scheduleId: 'leap-day',
      spec: { cron: ['0-49 0-3 29 2 *'] },
      overlapPolicy: 'OVERLAP_POLICY_TERMINATE_OTHER',
      taskTemplate: { target, payload, callbacks: [{ events, target, includePayload: true }] },
    },
  })
  const startOf = (year: number) => ({ seconds: String(Date.UTC(year, 0) / 1_000), nanos: 0 })
  const range = { startTime: startOf(2020), endTime: startOf(2021) }
  await client.call('BackfillSchedule', { scheduleId: 'leap-day', ...range, maxPerSecond: 1_000 })
  const node = cluster.process(1)
  assert.match(String((await node.event('fatal'))['error']), /batchBytesMax/)
  await node.ended()

  program = join(import.meta.dirname, '../..')
  await cluster.restart(1)
  // A search waits for the flush, which can take longer than one call may.
  const { tasks } = await eventually(
    'the flush',
    () => client.listTasks({ states: ['CANCELLED'], pageSize: 1 }).catch(String),
    { timeoutMs: 120_000 },
  )
  const { task } = await client.call('GetTask', {
    taskId: tasks[0]?.taskId ?? '',
    view: 'VIEW_FULL',
  })
  assert.ok(payload.equals(task?.payload ?? Buffer.alloc(0)))
  assert.equal((await client.countTasks()).count, 2 * runCount - 1)
})
