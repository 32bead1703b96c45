// If this breaks, a list of schedules ends early. A bulk call would then leave some out, and a
// queue or calendar could be deleted while it is in use.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { scanSchedules } from '#engine/shard/query/schedule-scan'
import { idOf } from '#machine'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

test('a schedule that is deleted between the flush and the scan does not end the list', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const definition = { spec: { cron: ['0 3 * * *'] }, taskTemplate: { target: { worker: {} } } }
  for (const scheduleId of ['a', 'b', 'c', 'd']) {
    await fixture.schedules('CreateSchedule', { schedule: { scheduleId, ...definition } })
  }
  const { replica, store } = fixture.shard
  await replica.flush()
  await fixture.schedules('DeleteSchedule', { scheduleId: 'a' })
  const source = { group: replica.group, store, machine: replica.machine }
  const page = await scanSchedules(source, { namespace: 'default', afterId: '', limit: 2 })
  assert.deepEqual(
    [page.schedules.map(({ key }) => idOf(key)), page.nextAfterId],
    [['b', 'c'], 'c'],
  )
})
