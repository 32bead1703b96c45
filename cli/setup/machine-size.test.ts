// Tests `--nodes auto`. A failure means that it wastes a machine, or starts more nodes than fit.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseNodeCount, chooseShardCount } from './machine-size.ts'

test('the scarcer of cores and memory decides the nodes, and those the shards', () => {
  const choose = (cores: number, gib: number): number[] => {
    const nodes = chooseNodeCount(cores, 0.95 * gib * 2 ** 30)
    return [nodes, chooseShardCount(nodes)]
  }
  assert.deepEqual(choose(1, 2), [1, 16])
  assert.deepEqual(choose(16, 8), [2, 16])
  assert.deepEqual(choose(8, 16), [4, 24])
  assert.deepEqual(choose(9, 64), [4, 24])
  assert.deepEqual(choose(64, 256), [8, 48])
})
