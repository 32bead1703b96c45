// Tests the lending of slots. A failure means that a worker runs more steps at once than it has
// slots, holds too many halted handlers, or snoozes one job again and again.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WorkerSlots } from './worker-slots.ts'

const neverMs = 60_000

test('a pass that continues gets the next free slot before any new task (CLIENT-61)', async () => {
  const slots = new WorkerSlots(1, 10, () => {})
  const pass = slots.enter('trial')
  pass.lend()
  assert.equal(slots.freeCount, 1)
  const borrower = slots.enter('mail')
  const isBack = pass.takeBack(neverMs)
  assert.notEqual(isBack, true)
  borrower.leave()
  assert.equal(slots.freeCount, 0)
  assert.equal(await isBack, true)
  pass.leave()
  assert.deepEqual([slots.freeCount, slots.lentCount], [1, 0])
})

test('a job that has not got its slot back in time keeps it from then on', async (t) => {
  // The timer of a slot does not keep a process alive.
  const alive = setTimeout(() => {}, neverMs)
  t.after(() => clearTimeout(alive))
  const slots = new WorkerSlots(1, 10, () => {})
  const pass = slots.enter('trial')
  pass.lend()
  const borrower = slots.enter('mail')
  assert.equal(await pass.takeBack(1), false)
  pass.leave()
  borrower.lend()
  assert.equal(slots.freeCount, 1)
  slots.enter('trial').lend()
  assert.equal(slots.freeCount, 0)
})

test('a worker lends only so many slots at a time', () => {
  const slots = new WorkerSlots(1, 2, () => {})
  const passes = [1, 2, 3].map(() => {
    const pass = slots.enter('trial')
    pass.lend()
    return pass
  })
  assert.deepEqual([slots.freeCount, slots.lentCount], [0, 2])
  for (const pass of passes) pass.leave()
  assert.deepEqual([slots.freeCount, slots.lentCount], [1, 0])
})
