// Tests that a time which the current rules explain is not taken for one of other rules. A failure
// means that a run can happen on the wrong day. api/schedules/zone-upgrade.test.ts plays whole upgrades.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compileSpec } from './evaluator.ts'
import type { PlainSpec } from './spec.ts'
import { mustKeepPlannedTime } from './zone-rule-changes.ts'

test('a run that a calendar had moved out of a repeated hour is not kept', () => {
  // New York has 01:30 twice on 7 November. That day was closed, and is open again.
  const calendar = { days: [], annualDays: [], weekdays: [] }
  const plannedMs = Date.parse('2027-11-06T01:30-04:00')
  const mustKeep = (time: string): boolean => {
    const foundMs = Date.parse(time)
    const spec: PlainSpec = {
      cron: [],
      intervals: [],
      excludeCron: [],
      excludeTimes: [],
      startMs: undefined,
      endMs: undefined,
      gap: 'SHIFT_FORWARD',
      overlap: 'FIRST',
      timeZone: 'America/New_York',
      times: [plannedMs - 3_600_000, foundMs],
      calendars: [{ calendar, mode: 'PREVIOUS_DAY' }],
    }
    return mustKeepPlannedTime(compileSpec(spec, 's'), { lastMs: 0, plannedMs, foundMs })
  }
  assert.equal(mustKeep('2027-11-07T01:30-04:00'), false)
  assert.equal(mustKeep('2027-11-07T01:30-05:00'), false)
  assert.equal(mustKeep('2027-11-07T04:30-05:00'), true, 'no day has the planned time of day')
})
