// Compares the compact structures with plain ones. A failure means that a waiting task is lost,
// is mistaken for another, or starts out of order.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listSeeds } from '#seeds'
import { createPrng } from '../prng.ts'
import { noId } from './columns.ts'
import { KeyTable } from './key-table.ts'
import { SortedSets } from './sorted-sets.ts'

test('a key table agrees with a map while it grows, empties and grows again', () => {
  const suffixes = ['', 'é', '客户', '\ud800', 'x'.repeat(200)]
  for (const seed of listSeeds(1)) {
    const prng = createPrng(seed)
    const [table, model] = [new KeyTable(), new Map<string, number>()]
    for (let step = 1; step < 40_000; step += 1) {
      const key = prng.range(0, 1_000) + prng.pick(suffixes)
      const id = model.get(key) ?? noId
      assert.equal(table.find(key), id, `seed ${seed}`)
      if (prng.range(0, 3) > 0) model.set(key, table.add(key))
      else if (model.delete(key)) table.delete(id)
      assert.equal(table.find(key), model.get(key) ?? noId, `seed ${seed}`)
      if (step % 15_000 > 0) continue
      for (const [known, knownId] of model) {
        assert.equal(table.keyOf(knownId), known, `seed ${seed}`)
        table.delete(knownId)
      }
      model.clear()
    }
    assert.equal(table.size, model.size)
  }
})

test('a set stays sorted by time and number, whatever is inserted and removed', () => {
  for (const seed of listSeeds(5)) {
    const prng = createPrng(seed)
    const [sets, times] = [new SortedSets(), new Map<number, number>()]
    let root = noId
    for (let step = 0; step < 2_000; step += 1) {
      const id = prng.range(1, 300)
      if (times.delete(id)) root = sets.remove(root, id)
      else {
        sets.times.set(id, prng.range(0, 20))
        sets.numbers.set(id, id)
        times.set(id, sets.times.get(id))
        root = sets.insert(root, id)
      }
    }
    const listed: number[] = []
    for (let id = sets.first(root); id !== noId; id = sets.next(root, id)) listed.push(id)
    const sorted = [...times].sort((a, b) => a[1] - b[1] || a[0] - b[0])
    assert.deepEqual(
      listed,
      sorted.map(([id]) => id),
      `seed ${seed}`,
    )
  }
})

test('ids that arrive in order do not make a set too deep for the stack', () => {
  const sets = new SortedSets()
  let root = noId
  for (let id = 1; id <= 50_000; id += 1) {
    sets.numbers.set(id, id)
    root = sets.insert(root, id)
  }
  assert.equal(sets.first(root), 1)
})
