// Tests raising a shard's feature level. A failure means that a shard applies rules that some node
// does not know, or lacks rules that the cluster has enabled.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { latestLevel, type Machine } from '#machine'
import { planLevel } from './level-plan.ts'
import { createPlan } from '#engine/dispatch/pass/work-plan'

const raiseTo = (level: number): unknown => createPlan([{ type: 'RaiseLevel', level }]).commands

test('APPLY-2: a shard is raised to the level in force, and no further', () => {
  const plan = (level: number, inForce: number): unknown =>
    planLevel({ level } as Machine, () => inForce)?.commands
  assert.equal(plan(0, 15), undefined)
  assert.equal(plan(10, 15), undefined)
  assert.deepEqual(plan(0, 16), raiseTo(16))
  assert.deepEqual(plan(15, 16), raiseTo(16))
  assert.equal(plan(16, 16), undefined)
  assert.deepEqual(plan(0, latestLevel + 1), raiseTo(latestLevel))
})
