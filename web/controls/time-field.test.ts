// Tests the times in forms. A failure means that a backfill from a date misses the first
// hours of that day, because the user's browser is in another zone than the schedule.

import assert from 'node:assert/strict'
import test from 'node:test'
import { describeTime, parseDueTime, parseTimeField } from './time-field.ts'

test("a date begins in the schedule's zone, and a time keeps its own offset", () => {
  const parse = (text: string) => parseTimeField(text, { name: 'a', label: 'A' }, 'Asia/Tokyo')
  assert.equal(parse('2029-03-08'), '2029-03-07T15:00:00.000Z')
  assert.equal(parse('2029-03-08 00:00Z'), '2029-03-08T00:00:00.000Z')
  assert.throws(() => parse('2029-02-30'), /does not exist/)
})

test("a delay counts from the server's clock", () => {
  assert.deepEqual(parseDueTime('now'), { delay: '0s' })
  assert.deepEqual(parseDueTime('in 1m30s'), { delay: '90s' })
  assert.throws(() => parseDueTime('tomorrow'), /When: "tomorrow" names no time of day/)
})

test('a typed distance is shown as it was typed', () => {
  assert.match(describeTime('in 2h'), /, in 2 h\.$/)
  assert.match(describeTime('2h ago'), /, 2 h ago\.$/)
})
