// Tests the plan of an undo. A failure means that a parent can run without one of its children.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildWriteTarget, child, Shard } from '#engine/machine/testing/family-shard'
import { UncancelPlanner } from './uncancel-plan.ts'

test('a family stays cancelled if it has fewer stored children than its tally', () => {
  const shard = new Shard()
  shard.group([child('root@c-a'), child('root@c-b')])
  shard.apply({ type: 'CancelTask', ...buildWriteTarget('root'), operation: 'op-1' })
  const countHeld = (...ids: string[]): number => {
    const planner = new UncancelPlanner()
    for (const id of ids) planner.addMarked(shard.task(id))
    return planner.plan(true, () => true).filter(({ obstacle }) => obstacle).length
  }
  assert.equal(countHeld('root', 'root@c-a', 'root@c-b'), 0)
  assert.equal(countHeld('root', 'root@c-a'), 2)
})
