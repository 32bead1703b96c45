// Tests the sharing of a node's memory. A failure means that a backlog goes to the disk although
// there is room, or that borrowers together can exhaust the heap.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BudgetPool, computeFairShare, type MemoryUser } from './budget-pool.ts'

/** Lets four replicas with shares of 100 take what they want, one after another. */
function takeInTurn(kind: keyof MemoryUser, wants: readonly number[]): number[] {
  const pool = new BudgetPool(() => 4)
  return wants.map((wanted) => {
    let taken = 0
    const user = { queuedBytes: () => taken, loadedBytes: () => taken, frontTasks: () => taken }
    pool.users.add(user)
    taken = Math.min(wanted, pool.computeLimit(user, kind, 100))
    return taken
  })
}

test('a replica may queue all that the others leave, and always its own share', () => {
  assert.deepEqual(takeInTurn('queuedBytes', [30, 999, 999]), [30, 370, 100])
})

test('loans that cannot be given back add up to at most half of the budget', () => {
  assert.deepEqual(takeInTurn('loadedBytes', [999, 999, 999, 999]), [300, 100, 100, 100])
  assert.deepEqual(takeInTurn('frontTasks', [100, 100, 80, 999]), [100, 100, 80, 120])
})

test('small needs leave their parts to the large ones', () => {
  assert.equal(computeFairShare(100, [500, 10, 500, 10]), 40)
  assert.equal(computeFairShare(100, [10, 20]), 90)
  assert.equal(computeFairShare(100, []), 100)
})
