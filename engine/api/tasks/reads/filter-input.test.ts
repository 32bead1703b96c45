// Tests the validation of task filters. A failure means that pausing "everything that goes to this
// URL" succeeds and pauses nothing.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'

test('a URL as the target of a filter is refused, with the host to write', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  for (const method of ['TaskService/ListTasks', 'ScheduleService/ListSchedules']) {
    const list = (target: string) => fixture.ask(method, { filter: { target } })
    await assert.rejects(list('https://example.com:8443/hook'), /target: .*write example.com:8443$/)
    await list('example.com:8443')
  }
})
