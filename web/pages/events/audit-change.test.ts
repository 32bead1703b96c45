// Tests how audit records are displayed. A failure means that the audit log shows a change that was
// not made, or hides one that was.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { listRequestChanges } from './audit-change.ts'

test('an update shows the fields of its mask, and only those', () => {
  const queue = { queueId: 'mail', description: 'unchanged', rateLimit: { maxBurstSize: 5 } }
  const request = JSON.stringify({ queue, updateMask: 'rateLimit,maxTasks', requestId: 'a' })
  assert.deepEqual(listRequestChanges(request), [
    ['rate limit › max burst size', '5'],
    ['max tasks', '(cleared, or not recorded)'],
  ])
})

test('other calls show their arguments', () => {
  const schedule = { namespace: 'shop', spec: { cron: ['0 2 * * *'] }, labels: { myTeam: 'a' } }
  assert.deepEqual(listRequestChanges(JSON.stringify({ schedule })), [
    ['spec › cron', '0 2 * * *'],
    ['labels › myTeam', 'a'],
  ])
  assert.deepEqual(listRequestChanges('{"queueId":"mail","reason":"move"}'), [['reason', 'move']])
})

test("a bulk operation's request has no names of the API", () => {
  const options = { maxAffected: '5', requestId: 'a' }
  const request = { filter: { states: ['TASK_STATE_PENDING'] }, options }
  assert.deepEqual(listRequestChanges(JSON.stringify(request)), [
    ['filter › states', 'pending'],
    ['options › max affected', '5'],
  ])
})

test('any text gives pairs of texts', async () => {
  const masked = fc
    .record({ updateMask: fc.string(), queue: fc.jsonValue() })
    .map((r) => JSON.stringify(r))
  const property = fc.property(fc.oneof(fc.string(), fc.json(), masked), (text) =>
    listRequestChanges(text)
      .flat()
      .every((part) => typeof part === 'string'),
  )
  await fc.assert(property)
})
