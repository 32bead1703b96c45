// Tests which requests are kept from older nodes. A failure means that such a node stores a
// schedule for the last working day, but does not move its runs.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertFieldIsKnown, findNewField } from './new-fields.ts'

test('the mode PREVIOUS_DAY needs 0.10.0, wherever a request has it', () => {
  const schedule = { spec: { calendars: [{ mode: 'CALENDAR_MODE_PREVIOUS_DAY' as const }] } }
  const requests = [
    schedule,
    { schedule },
    { schedules: [{}, schedule] },
    { resources: [{ schedule }] },
  ]
  for (const request of requests) {
    const field = findNewField(request) ?? ''
    assert.throws(() => assertFieldIsKnown(field, 13), /PREVIOUS_DAY needs schedd 0\.10\.0/)
    assertFieldIsKnown(field, 14)
  }
  assert.equal(
    findNewField({ spec: { calendars: [{ mode: 'CALENDAR_MODE_NEXT_DAY' }] } }),
    undefined,
  )
})

test('a filter for snoozed tasks needs 0.11.0, or it would select failed ones too', () => {
  const field = findNewField({ filter: { retryingKinds: ['RETRYING_KIND_SNOOZED'] } }) ?? ''
  assert.throws(() => assertFieldIsKnown(field, 14), /retrying_kinds needs schedd 0\.11\.0/)
  assertFieldIsKnown(field, 15)
})
