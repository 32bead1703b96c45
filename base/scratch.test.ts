// Tests the reusable write buffer. A failure means that a row is written with another row's bytes,
// or with garbled text.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { bytesPerCharMax, Scratch, writeText } from './scratch.ts'

test('what is lent shows the bytes written so far, also after the space has grown', () => {
  const scratch = new Scratch()
  scratch.bytes.write('old')
  assert.equal(scratch.lend(3).toString(), 'old')
  scratch.reserve(100_000)
  scratch.bytes.write('n')
  assert.equal(scratch.lend(3).toString(), 'nld')
  assert.equal(scratch.lend(300_000).length, 300_000)
})

test('text is written as Node writes it', async () => {
  const texts = fc.oneof(fc.string({ unit: 'binary' }), fc.string({ maxLength: 200, size: 'max' }))
  await fc.assert(
    fc.property(fc.string(), texts, (start, rest) => {
      const text = start + rest
      const bytes = Buffer.alloc(2 + text.length * bytesPerCharMax)
      assert.deepEqual(bytes.subarray(2, 2 + writeText(bytes, text, 2)), Buffer.from(text))
    }),
  )
})
