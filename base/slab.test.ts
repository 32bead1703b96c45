// Tests copying bytes into slabs. A failure means that one task's payload overwrites another's, or
// that a payload keeps a large log entry in memory.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Slab } from './slab.ts'

test('copies keep their bytes, whatever is copied after them and happens to the original', () => {
  const slab = new Slab()
  const pieces = Array.from({ length: 500 }, (_, i) => Buffer.alloc((i * 97) % 6_000, i))
  const copies = pieces.map((piece) => slab.copy(piece))
  const expected = pieces.map((piece) => Buffer.from(piece))
  for (const piece of pieces) piece.fill(255)
  assert.deepEqual(copies, expected)
})

test('a copy does not hold what the original is a part of', () => {
  const slab = new Slab()
  const large = Buffer.alloc(1 << 20)
  assert.ok(slab.copy(large.subarray(0, 10)).buffer.byteLength < 1 << 16)
  assert.equal(slab.copy(large.subarray(0, 1 << 19)).buffer.byteLength, 1 << 19)
  assert.ok(slab.copy(large.subarray(5, 5)).buffer.byteLength < 1 << 16)
})
