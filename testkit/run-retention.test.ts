// Tests the retention of a schedule's runs. A failure means that a schedule keeps more runs than
// its limit says.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { app, startRecordingCluster } from './testing/recorded-cluster.ts'

test('a lowered max_count is enforced before the next run', async (t) => {
  const { client, clock } = await startRecordingCluster(t)
  const task = { webhook: app }
  await client.schedules.create({
    scheduleId: 's',
    cron: '0 3 * * *',
    retentionMaxCount: 100,
    task,
  })
  await clock.advance('3d')
  await client.schedules.update('s', { retentionMaxCount: 1 })
  await clock.advance('20m')
  assert.equal((await client.countTasks({ scheduleId: 's' })).count, 1)
})
