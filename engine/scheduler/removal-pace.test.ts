// Tests the pacing of retention. A failure means that old tasks are deleted a thousand at a time
// while callers wait, or that they pile up.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { append, DrivenReplica } from '#engine/testing/driven-replica'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { Entry } from '#raft/core'
import { removalLimits, computeRemovalLimit } from './removal-pace.ts'

test('PEAK-3: removals wait in a peak until they are long overdue, and always come in slices', async (t) => {
  const clock = new FrozenClock()
  const driven = await DrivenReplica.open(await temporaryStore(t), clock)
  const log: Entry[] = []
  const task = { key: 'default/a', requestHash: 0 }
  append(log, [
    { type: 'AdvanceClock', clockMs: clock.wallMs(), sparesSessions: false },
    { type: 'CreateTask', ...task, definition: { ...anyDefinition, retentionMs: 1_000 } },
    { type: 'CancelTask', ...task, expectedVersion: 0 },
  ])
  await driven.follow(log)
  const { machine } = driven.replica
  const limitsAt = (lagMs: number, isOverloaded = false) =>
    [true, false].map((isPostponed) =>
      computeRemovalLimit(
        { machine, isPostponed, isOverloaded },
        clock.wallMs() + 1_000 + lagMs,
        7,
      ),
    )
  const none = [undefined, undefined]
  assert.deepEqual(limitsAt(0), none, 'older nodes would not know the limit')
  append(log, [{ type: 'RaiseLevel', level: 10 }])
  await driven.follow(log)
  assert.deepEqual(limitsAt(-1), none)
  const { perEntryMin, lagMsPerTask, perEntryMax } = removalLimits
  assert.deepEqual(limitsAt(0), [0, perEntryMin])
  assert.deepEqual(limitsAt(5 * lagMsPerTask), [0, perEntryMin + 5])
  assert.deepEqual(limitsAt(200 * lagMsPerTask), [0, perEntryMax])
  const { lagMsMax, overduePerEntryMax } = removalLimits
  assert.deepEqual(limitsAt(lagMsMax), [overduePerEntryMax, overduePerEntryMax])
  assert.deepEqual(limitsAt(lagMsMax - 1, true), [0, 7], 'PEAK-6: one for each start')
  assert.deepEqual(limitsAt(lagMsMax, true), limitsAt(lagMsMax))
})
