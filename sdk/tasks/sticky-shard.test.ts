// Checks that tasks without ids that are created together go to one shard, and that the shard
// rotates. Otherwise each would need its own log entry, or all clients would load the same shard.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { shardOf } from '../../proto/index.ts'
import { StickyShard } from './sticky-shard.ts'
import { idFromRequestId } from '../base/task-id.ts'

const namespace = 'orders'

function shardsOf(places: StickyShard, { count, of }: { count: number; of: number }): number[] {
  return Array.from({ length: count }, () => {
    return shardOf(namespace, idFromRequestId(places.newRequestId({})), of)
  })
}

test('tasks of one turn go to one shard, the next ones to another', async () => {
  const places = new StickyShard({ shardCount: 16 }, namespace)
  const seen = new Set<number>()
  for (let turn = 0; turn < 16; turn += 1) {
    const shards = new Set(shardsOf(places, { count: 32, of: 16 }))
    assert.equal(shards.size, 1)
    for (const shard of shards) seen.add(shard)
    await nextTurn()
  }
  assert.equal(seen.size, 16, 'all shards have their turn')
})

test('a very large number of tasks in one turn is spread over several shards', () => {
  const places = new StickyShard({ shardCount: 16 }, namespace)
  assert.equal(new Set(shardsOf(places, { count: 320, of: 16 })).size, 10)
})

test('generated ids are unique for any number of shards', () => {
  for (const shardCount of [0, 1, 1_024]) {
    const places = new StickyShard({ shardCount }, namespace)
    const ids = Array.from({ length: 2_000 }, () => idFromRequestId(places.newRequestId({})))
    assert.equal(new Set(ids).size, ids.length)
    assert.ok(ids.every((id) => id.length === 26))
  }
})

test("tasks with their own ids do not use up the places of the turn's shard", () => {
  const places = new StickyShard({ shardCount: 16 }, namespace)
  const shards = Array.from({ length: 32 }, (_, i) => {
    places.newRequestId({ taskId: `task-${i}` })
    return shardsOf(places, { count: 1, of: 16 })
  })
  assert.equal(new Set(shards.flat()).size, 1)
})
