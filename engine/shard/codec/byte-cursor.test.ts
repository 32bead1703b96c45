// Tests the compact encoding of numbers. A failure means that followers read a different number
// from a log entry than the leader wrote.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PackedReader, PackedWriter } from './byte-cursor.ts'

test('a compact number is exact at each end of each form', () => {
  const bytesByNumber = [
    ...[0, 252].map((value) => [value, 1]),
    ...[253, 255, 65_535].map((value) => [value, 3]),
    ...[65_536, 2 ** 32 - 1].map((value) => [value, 5]),
    ...[2 ** 32, Number.MAX_SAFE_INTEGER, -1, 0.5].map((value) => [value, 9]),
  ] as [number, number][]
  const out = new PackedWriter()
  for (const [value, bytes] of bytesByNumber) {
    out.begin()
    out.compact(value)
    out.byte(7)
    const from = new PackedReader(out.lend())
    assert.deepEqual([from.compact(), from.byte(), out.lend().length], [value, 7, bytes + 1])
  }
})
