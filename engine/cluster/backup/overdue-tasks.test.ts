// Tests expiring the tasks that are overdue after a restore. A failure means that a task that
// should run is dropped, or that one that is a week late still runs.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import { decodeTask, encodeMeta, encodeTask } from '#engine/shard/codec/record-codec'
import { anyDefinition } from '#engine/testing/solo-shard'
import { emptyShardMeta, buildInitialTask, type TaskRecord } from '#machine'
import { keys, type Row } from '#storage'
import { createMembership } from '../membership/member-record.ts'
import { createOverdueRewriter, mixCutoffIntoHash } from './overdue-tasks.ts'

const raftGroup = 1 as RaftGroupId
const backedUpMs = 10_000
const untilMs = 20_000

function taskDue(fireAtMs: number, more: Partial<TaskRecord> = {}): TaskRecord {
  const definition = { ...anyDefinition, fireAtMs }
  const made = { key: `default/${fireAtMs}`, definition, requests: [], origin: undefined }
  return { ...buildInitialTask(made, { number: 1, atMs: 1 }), ...more }
}

test('only what became due in between misses its start', () => {
  const shard = { ...emptyShardMeta, clockMs: backedUpMs }
  const head = {
    key: keys.rowOfKey(keys.metaKey(raftGroup)),
    value: encodeMeta({ shard, membership: createMembership([]) }),
  }
  const end = createOverdueRewriter(raftGroup, untilMs)
  assert.equal(end(head), head)
  const cases: readonly (readonly [TaskRecord, boolean])[] = [
    [taskDue(backedUpMs), false],
    [taskDue(backedUpMs + 1), true],
    [taskDue(untilMs), true],
    [taskDue(untilMs + 1), false],
    [taskDue(backedUpMs + 1, { state: 'RETRYING' }), false],
  ]
  for (const [task, isEnded] of cases) {
    const row: Row = {
      key: keys.rowOfKey(keys.taskKey(raftGroup, task.key)),
      value: encodeTask(task),
    }
    const after = end(row)
    if (!isEnded) assert.equal(after, row, task.key)
    else {
      const definition = { ...task.definition, startDeadlineMs: 1 }
      assert.deepEqual(decodeTask(after.value), decodeTask(encodeTask({ ...task, definition })))
    }
  }
})

test('replicas that were given other times have other digests', () => {
  const stateHashOf = (ms: number): string => {
    const { stateHashHigh, stateHashLow } = mixCutoffIntoHash(emptyShardMeta, ms)
    return `${stateHashHigh} ${stateHashLow}`
  }
  assert.equal(stateHashOf(untilMs), stateHashOf(untilMs))
  assert.notEqual(stateHashOf(untilMs), stateHashOf(untilMs + 1))
})
