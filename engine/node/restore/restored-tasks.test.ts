// Checks what a restore's report counts. A failure means that nobody is warned of a job which will
// act on a timeout, although the old cluster may have had its signal.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildWriteTarget, plain, Shard } from '#engine/machine/testing/family-shard'
import { countRestoredTask } from './restored-tasks.ts'

test('a restore counts the waits for signals that have timed out since the backup', () => {
  const shard = new Shard()
  shard.apply({ type: 'CreateTask', ...buildWriteTarget('job'), definition: plain })
  shard.grant('job', 'worker')
  const { key, lease } = shard.task('job')
  const blank = { result: new Uint8Array(0), error: '', errorType: '', task: '', log: [] }
  for (const kind of ['SIGNAL', 'SLEEP'] as const) {
    for (const endedAtMs of [2_000, 4_000, 5_000, 6_000]) {
      const name = `${kind} ${endedAtMs}`
      const step = { ...blank, name, kind, state: 'WAITING', startedAtMs: 0, endedAtMs } as const
      shard.apply({ type: 'SaveStep', key, token: lease?.token ?? 0, step, child: undefined })
    }
  }
  const outlook = { overdue: 0, mayRepeat: 0, inDoubt: 0, awaitingSignals: 0, timedOutWaits: 0 }
  // The old cluster has stopped before these timeouts, which changes nothing.
  const times = { lostFromMs: 3_000, lostUntilMs: 3_500, nowMs: 5_000, expireUntilMs: undefined }
  countRestoredTask(shard.task('job'), { ...times, outlook })
  assert.deepEqual([outlook.awaitingSignals, outlook.timedOutWaits], [1, 2])
})
