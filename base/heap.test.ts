// Compares the heap with a sorted list. A failure means that waiting tasks start out of order.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { defined } from './assert.ts'
import { Heap } from './heap.ts'

test('a heap gives its items in order, however they were added, moved and removed', async () => {
  const steps = fc.array(fc.tuple(fc.nat(29), fc.option(fc.nat(50))), { minLength: 100 })
  const property = fc.property(steps, (changes) => {
    const items = Array.from({ length: 30 }, () => ({ rank: -1, heapIndex: -1 }))
    const heap = new Heap<(typeof items)[number]>((a, b) => a.rank - b.rank)
    for (const [at, rank] of changes) {
      const item = defined(items[at], 'an item')
      item.rank = rank ?? -1
      if (rank === null) heap.remove(item)
      else heap.put(item)
    }
    for (const { rank } of items.filter((one) => one.rank >= 0).sort((a, b) => a.rank - b.rank)) {
      assert.equal(heap.first()?.rank, rank)
      heap.remove(defined(heap.first(), 'an item'))
    }
    assert.equal(heap.size, 0)
  })
  await fc.assert(property)
})
