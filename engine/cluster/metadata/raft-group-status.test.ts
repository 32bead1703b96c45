// Tests when a membership change is reported as complete. If that is too early, an operator could
// stop the next node and leave a shard without a leader.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStillChanging } from './raft-group-status.ts'
import type { RaftGroupReport } from './node-status.ts'

const member = { number: 0, votes: true, match: 9, heard: true, takesSnapshot: false }

function reportOf(isChanging: boolean, leads: boolean = false): RaftGroupReport {
  const members = [1, 2, 3].map((node) => ({ ...member, node }))
  const log = { term: 2, last: 9, commit: 9, applied: 9 }
  return { group: 1, leads, leader: 1, isChanging, members, ...log }
}

test('a change is over when all its voters have heard so', () => {
  const best = reportOf(false, true)
  const leader = { id: 1, report: best }
  assert.equal(isStillChanging(best, [leader, { id: 2, report: reportOf(false) }]), false)
  assert.equal(isStillChanging(best, [leader, { id: 2, report: reportOf(true) }]), true)
  // A removed member receives no more entries, so its stale report is ignored.
  assert.equal(isStillChanging(best, [leader, { id: 4, report: reportOf(true) }]), false)
  assert.equal(isStillChanging(undefined, []), false)
})
