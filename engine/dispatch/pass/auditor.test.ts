// Tests how often a leader rebuilds its state. A failure means that a bug which every audit finds
// keeps the leader rebuilding, so that it starts no tasks.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assert as check } from '#base/assert'
import { systemClock } from '#base/clock'
import { Auditor } from './auditor.ts'

test('a mismatch in every pass causes a rebuild only every ten seconds', () => {
  let nowMs = 0
  const rebuildsMs: number[] = []
  const auditor = new Auditor(
    { audit: () => check(false, 'the accounts agree'), rebuild: () => rebuildsMs.push(nowMs) },
    { clock: { ...systemClock, monotonicMs: () => nowMs }, onMismatch: () => {} },
  )
  for (; nowMs < 25_000; nowMs += 100) auditor.afterPass(0)
  assert.deepEqual(rebuildsMs, [0, 10_000, 20_000])
})
