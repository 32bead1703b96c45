// Checks that due tasks take turns by fairness key. Otherwise, one tenant's few tasks would wait
// for another's whole backlog.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { DueRow } from '#engine/machine/machine'
import { enqueue } from './queue-assignment.ts'
import { ReadyLanes } from './ready.ts'

test('due tasks take turns by their fairness key', () => {
  const ready = new ReadyLanes()
  for (const id of ['a1', 'a2', 'a3', 'b1']) {
    const extra = { queue: 'mail', fairnessKey: id.charAt(0), weight: 1 }
    const row: DueRow = { kind: 'FIRE', key: `n/${id}`, dueMs: 0, number: 1, priority: 0, extra }
    enqueue(ready, row, 'n/mail')
  }
  const taken = Array.from({ length: 4 }, () => ready.take(0))
  assert.deepEqual(taken, ['n/a1', 'n/b1', 'n/a2', 'n/a3'])
})
