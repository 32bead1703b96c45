// Tests the slot map, which replaces Map for large numbers of short-lived entries. A failure means
// that entries are lost or duplicated, or cost as much garbage collection as in a Map.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getHeapSpaceStatistics } from 'node:v8'
import * as fc from '#fast-check'
import { SlotMap } from './slot-map.ts'

interface Values<V> {
  set(key: number, value: V): unknown
  delete(key: number): boolean
}

const step = fc.record({
  act: fc.constantFrom('set', 'set', 'set', 'delete', 'delete', 'clear'),
  key: fc.integer({ min: 0, max: 9 }),
  value: fc.string(),
})

test('it answers as a Map does', async () => {
  const run = fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
    const map = new Map<number, string>()
    const slots = new SlotMap<number, string>()
    for (const { act, key, value } of steps) {
      if (act === 'clear') {
        map.clear()
        slots.clear()
      } else if (act === 'delete') assert.equal(slots.delete(key), map.delete(key))
      else {
        map.set(key, value)
        slots.set(key, value)
      }
      assert.equal(slots.size, map.size)
      assert.equal(slots.get(key), map.get(key))
      assert.equal(slots.has(key), map.has(key))
      assert.deepEqual([...slots], [...map])
      assert.deepEqual([...slots.keys()], [...map.keys()])
      assert.deepEqual([...slots.values()], [...map.values()])
    }
  })
  await fc.assert(run, { numRuns: 500 })
})

const sample: readonly number[] = Array.from({ length: 4_000 }, (_, i) => i + 0.5)
let garbage = sample

/** Bytes that reach the old heap while entries come and go, ten at a time. */
function movedBytes(values: Values<object>): number {
  const old = (): number => {
    const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'old_space')
    return space?.space_used_size ?? 0
  }
  // A node's tables are long promoted. That takes two scavenges, in which the table must not change.
  values.set(-1, {})
  for (let i = 0; i < 8_000; i += 1) garbage = sample.slice()
  let moved = 0
  let before = old()
  for (let at = 0; at < 6_000; at += 1) {
    // V8 may collect the old heap during the loop, so count only growth.
    if (at % 100 === 0) {
      const now = old()
      moved += Math.max(0, now - before)
      before = now
    }
    values.set(
      at,
      Array.from({ length: 100 }, () => at + 0.5),
    )
    values.delete(at - 10)
    // Simulate other allocations, so that about a hundred entries pass between two collections.
    for (let i = 0; i < 4; i += 1) garbage = sample.slice()
  }
  assert.equal(garbage.length, 4_000)
  return moved
}

test('what has gone is not moved to the old heap', () => {
  const ofMap = movedBytes(new Map<number, object>())
  const ofSlots = movedBytes(new SlotMap<number, object>())
  assert.ok(ofSlots < ofMap / 4, `${ofSlots} bytes, ${ofMap} with a Map`)
})
