// Checks that a question about a day is never answered by a server that has dropped the day.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerClient } from '../index.ts'
import { ScriptedCluster } from '../testing/scripted-cluster.ts'

test('a server of 0.12.0 explains a time, but no day', async (t) => {
  const cluster = await ScriptedCluster.start()
  const client = new SchedulerClient({ endpoints: cluster.endpoints })
  t.after(() => {
    client.close()
    cluster.stop()
  })
  cluster.on('ExplainSchedule', () => ({ summary: 'every day' }))
  const { summary } = await client.schedules.explain('s', { at: '2027-03-03T09:00:00Z' })
  assert.equal(summary, 'every day')
  await assert.rejects(client.schedules.explain('s', { at: '2027-03-03' }), /needs schedd 0\.13\.0/)
})
