// Checks what a new leader reads to find its paused and failing schedules. If this breaks, the list
// of problems is wrong or late after a failover.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ScheduleTroubles } from '#engine/shard/stats/schedule-troubles'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

test('the first scan has the state machine load only the schedules that are in trouble', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const definition = { spec: { cron: ['0 3 29 2 *'] }, taskTemplate: { target: { worker: {} } } }
  const ids = ['a', 'b', 'c']
  for (const scheduleId of ids) {
    await fixture.schedules('CreateSchedule', { schedule: { scheduleId, ...definition } })
  }
  await fixture.schedules('PauseSchedule', { scheduleId: 'b' })
  const { replica, store } = (await fixture.restart({ flush: true })).shard
  const { group, machine } = replica
  const troubles = new ScheduleTroubles()
  await Array.fromAsync(troubles.readStored({ group, store, machine }))
  const keys = ids.map((id) => `default/${id}`)
  const inTrouble = keys.filter((key) => troubles.has(key))
  const loaded = keys.filter((key) => machine.ahead.isInMemory('schedule', key))
  assert.deepEqual({ inTrouble, loaded }, { inTrouble: ['default/b'], loaded: ['default/b'] })
})
