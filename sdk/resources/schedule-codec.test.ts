// Tests how the SDK decodes schedules. A failure means that a schedule is returned with a value
// that its type does not allow.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { scheduleOf } from './schedule-codec.ts'
import { unset } from '../base/wire-values.ts'

test('policies that a response omits are the defaults', () => {
  const { catchup, overlap, timeZone } = scheduleOf(unset('Schedule'))
  assert.deepEqual([catchup.mode, overlap, timeZone], ['ONCE', 'SKIP', 'UTC'])
})
