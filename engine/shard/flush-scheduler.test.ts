// Checks that a node's shards flush one after another. A failure means that they all write at once
// and delay clients, or that one never gets its turn.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nextTurn } from '#engine/testing/solo-raft-group'
import { FlushScheduler } from './flush-scheduler.ts'

test('one begins when the one before it has ended, in the order in which they came', async () => {
  const turns = new FlushScheduler()
  const seen: string[] = []
  const flush = async (name: string): Promise<void> => {
    await turns.begin()
    seen.push(`${name} begins`)
    await nextTurn()
    seen.push(`${name} ends`)
    turns.end()
  }
  await Promise.all(['a', 'b', 'c'].map(flush))
  await flush('d')
  assert.equal(turns.begin(), undefined, 'whoever is alone does not wait')
  const order = ['a', 'b', 'c', 'd'].flatMap((name) => [`${name} begins`, `${name} ends`])
  assert.deepEqual(seen, order)
})
