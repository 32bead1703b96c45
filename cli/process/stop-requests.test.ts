// Tests how repeated stop signals are merged. A failure means that one Ctrl-C under `npm run` kills
// the work that a graceful stop would finish.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createStopListener } from './stop-requests.ts'

test('signals within a moment are one request', () => {
  const heard: string[] = []
  let nowMs = 0
  const onSignal = createStopListener(
    { first: () => heard.push(`first ${nowMs}`), later: () => heard.push(`later ${nowMs}`) },
    () => nowMs,
  )
  for (nowMs of [0, 20, 1_500, 2_500]) onSignal()
  assert.deepEqual(heard, ['first 0', 'later 2500'])
})
