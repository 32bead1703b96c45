// Tests the order in which bulk operations visit tasks that wait for each other. A failure means
// that a bulk cancel fails or starts a task that it was to cancel, or a bulk redrive leaves out a
// dead letter. test-cluster/features/family-model checks the order in random families.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  buildWriteTarget,
  child,
  plain,
  Shard,
  tolerant,
} from '#engine/machine/testing/family-shard'
import { limits } from '#machine'
import { type FamilyOrder, listInOrder, waitersFirst, waitersLast } from './family-order.ts'

test('GROUP-10: a task that has outlived its ancestors keeps its order with new children', async () => {
  const shard = new Shard()
  const assertOrder = async (order: FamilyOrder, ids: string[]): Promise<void> => {
    const tasks = ids.map((id) => shard.task(id))
    const list = async () => ({ records: tasks.toReversed(), nextAfterId: undefined })
    const { records } = await listInOrder({ order, list, needsChange: () => true }, '')
    assert.deepEqual(records, tasks)
  }
  shard.group([], plain, tolerant)
  let parent = 'root'
  // Each child fails, loses its parent, and is redriven to become the next parent. The family never
  // has more than two levels at a time, so the limit on its depth does not end this.
  for (let generation = 1; generation <= limits.familyDepthMax + 2; generation += 1) {
    const id = `child-${generation}`
    shard.start(parent, [child(id)], tolerant)
    shard.run(parent)
    await assertOrder(waitersFirst, [parent, id])
    await assertOrder(waitersLast, [id, parent])
    shard.run(id, 'FAILED_PERMANENT')
    const deletion = {
      type: 'DeleteTask',
      ...buildWriteTarget(parent),
      force: false,
      memoryMs: 0,
    } as const
    assert.equal(shard.apply(deletion), 'ok')
    shard.redrive(id)
    parent = id
  }
})
