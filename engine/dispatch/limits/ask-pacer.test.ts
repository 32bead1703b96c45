// Tests how fast a queue's requests grow (LIMIT-41). A failure means that a backlog stays at small,
// costly log entries, or that one shard takes the limits of all keys when a backlog begins.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { AskPacer } from './ask-pacer.ts'

/** Returns how many tasks of the queue's endless backlog ask in one pass. */
function runPass(pacer: AskPacer, queue: string, hasReadyTasks = true): number {
  let count = 0
  pacer.beginPass(hasReadyTasks)
  for (let room = pacer.takeRoom(); room > 0; room = pacer.takeRoom()) {
    for (let at = 0; at < room; at += 1) pacer.noteRequest(queue)
    count += room
  }
  return count
}

test('the requests of each queue double with each pass, until it has been quiet', () => {
  const clock = new FrozenClock()
  const pacer = new AskPacer(clock)
  const counts = ['a', 'a', 'b', 'a'].map((queue) => runPass(pacer, queue))
  assert.deepEqual(counts, [4, 8, 4, 16])
  clock.pass(250)
  assert.equal(runPass(pacer, 'a', false), 32, 'a steady load waits for its batch')
  clock.pass(5_000)
  assert.equal(runPass(pacer, 'a', true), 64, 'a backlog waits for its turn at the slots')
  clock.pass(1_000)
  assert.equal(runPass(pacer, 'a', false), 4)
})
