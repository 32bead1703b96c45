// Tests the deletion of a schedule when its command is sent twice, as after a failover. A failure
// means that a client is told that the schedule which it has just deleted never existed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

test('a deletion without a request id is recognised when it is sent again', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const taskTemplate = { target: { worker: {} } }
  const schedule = { scheduleId: 's', spec: { cron: ['0 0 1 1 *'] }, taskTemplate }
  await fixture.ask('ScheduleService/CreateSchedule', { schedule })
  // Every call reaches the shard twice, and the first answer is lost.
  const { router } = fixture.context
  const call = router.call.bind(router)
  const callTwice: typeof call = (...sent) => call(...sent).then(() => call(...sent))
  Object.assign(router, { call: callTwice })
  const remove = () => fixture.ask('ScheduleService/DeleteSchedule', { scheduleId: 's' })
  await remove()
  await assert.rejects(remove(), { code: 'SCHEDULE_NOT_FOUND' })
})
