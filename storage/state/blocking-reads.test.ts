// Tests when a store counts as cold. Too late, the node stalls; too early, it wastes CPU.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BlockingReads, coldLimits } from './blocking-reads.ts'

test('frequent slow reads make the store cold for a while, but rare or large ones do not', () => {
  let nowMs = 0
  const reads = new BlockingReads({ monotonicMs: () => nowMs })
  const read = (tookMs: number, bytes: number): void => {
    const fromMs = reads.begin()
    nowMs += tookMs
    reads.end(fromMs, bytes)
  }
  for (let i = 0; i < 10_000; i += 1) read(i % 100 === 0 ? 5 : 0.01, 500)
  for (let i = 0; i < 100; i += 1) read(2, 1 << 20)
  assert.deepEqual([reads.isCold, reads.slowCount + reads.fastCount], [false, 10_100])
  for (let i = 0; i < 150; i += 1) read(i % 5 === 0 ? 0.5 : 0.01, 500)
  assert.equal(reads.isCold, true)
  nowMs += coldLimits.coldForMs
  assert.equal(reads.isCold, false)
})
