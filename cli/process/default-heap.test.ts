// A failure means that a node without `node.memory` has a heap that its cgroups do not allow, or a
// tiny one because of a soft limit.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setupTools } from '#engine'
import { correctDefaultHeap } from './default-heap.ts'
import { listHeapOptions } from './memory-options.ts'

const gibibyte = 2 ** 30

function listOptions(trueGib: number, reportedGib: number): string {
  const unstated = setupTools.planMemory({})
  const plan = correctDefaultHeap(unstated, trueGib * gibibyte, reportedGib * gibibyte)
  return listHeapOptions(plan, '', (reportedGib * gibibyte) / 2).join(' ')
}

test('the heap follows the true limit, and is left to V8 if that has seen it', () => {
  assert.equal(listOptions(1, 1), '')
  assert.equal(listOptions(1, 24), '--max-old-space-size=512 --max-semi-space-size=16')
  assert.equal(listOptions(8, 0.25), '--max-old-space-size=2048 --max-semi-space-size=64')
  assert.equal(listOptions(24, 0.25), '--max-old-space-size=4096 --max-semi-space-size=64')
})

test("a parent's limit leaves a heap as it is if that takes at most half of it", () => {
  // Under cgroup v1, every pod without a limit has that of its machine's pods together.
  const plan = correctDefaultHeap(setupTools.planMemory({}), 14 * gibibyte, 15.6 * gibibyte)
  assert.equal(plan.oldSpaceBytesMax, 4 * gibibyte)
  assert.equal(listOptions(6, 24), '--max-old-space-size=3072 --max-semi-space-size=64')
  assert.equal(listOptions(6, 8), '--max-old-space-size=2048 --max-semi-space-size=64')
})
