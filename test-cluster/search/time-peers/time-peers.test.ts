// Compares schedule times with independent libraries. A failure means that a schedule that was
// migrated from another program runs at different times. This is a small part of
// `npm run find-bugs -- schedule-times`.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { firstSeed } from '#seeds'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { compareCron, compareRules, type Comparison, newComparison } from './compare-times.ts'

function assertAlike({ compared, explained, different }: Comparison, least: number): void {
  assert.deepEqual(different, [])
  assert.ok(compared >= least, `${compared} compared`)
  const excused = [...explained.values()].reduce((sum, count) => sum + count, 0)
  assert.ok(excused < compared / 5, `${excused} of ${compared} are excused`)
}

test('cron expressions run when croner runs them', () => {
  const found = newComparison()
  compareCron(firstSeed, 300, found)
  assertAlike(found, 300)
})

test('recurrence rules run when python-dateutil and libical say', async (t) => {
  const found = newComparison()
  const compared = compareRules(firstSeed, 150, found).then(() => found)
  if ((await orSkip(t, compared)) === undefined) return
  assertAlike(found, 200)
})
