// Tests the placeholders in payloads. A failure means that receivers get an unexpanded placeholder,
// or another attempt's values.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fillPlaceholders } from './build-attempt.ts'

const values = { taskId: 'a~b', attempt: 2, scheduleId: '', scheduledMs: 1_790_000_000_123 }
const fill = (text: string): string | undefined => {
  const bytes = fillPlaceholders(Buffer.from(text), values)
  return bytes === undefined ? undefined : Buffer.from(bytes).toString()
}

test('names of an attempt are filled in wherever they stand, others are left', () => {
  const text =
    '{"id":"{{task_id}}","n":{{attempt}},"s":"{{schedule_id}}","at":"{{scheduled_time}}"}'
  assert.equal(fill(text), '{"id":"a~b","n":2,"s":"","at":"2026-09-21T14:13:20.123Z"}')
  assert.equal(
    fill('{{task_id}}{{task_id}} {{other}} {{ attempt }}'),
    'a~ba~b {{other}} {{ attempt }}',
  )
})

test('a payload that is no text has nothing filled in', () => {
  assert.equal(fillPlaceholders(Buffer.from([0xff, 0xfe]), values), undefined)
})
