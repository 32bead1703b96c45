// A failure means that saving a schedule's form moves an alarm to a queue that nobody has chosen.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Schedule } from '#web/messages'
import { alarmValues, buildCallbacks } from './alarms.ts'

test('alarms keep their queues until that field is changed', () => {
  const target = { webhook: { url: 'https://example.com/' } }
  const before: Schedule = {
    callbacks: [
      { events: ['CALLBACK_EVENT_CONSECUTIVE_FAILURES'], target, queue: 'a' },
      { events: ['CALLBACK_EVENT_RECOVERY'], target, queue: 'b' },
    ],
  }
  const save = (typed: object): unknown[] =>
    buildCallbacks({ ...alarmValues(before), ...typed }, before).map((one) =>
      Reflect.get(one, 'queue'),
    )
  assert.deepEqual(save({ 'on-failures-count': '3' }), ['a', 'b'])
  assert.deepEqual(save({ 'callback-queue': 'c' }), ['c', 'c'])
  assert.deepEqual(save({ 'callback-queue': '' }), ['', ''])
})
