// If this breaks, every stored record and log entry may be written or read wrongly.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { flag, number, oneOf, optional, recordLayout, text } from './layout.ts'

interface Sample {
  readonly lane?: number
  readonly isSet: boolean
  readonly name?: string
  readonly waitMs?: number
}

const fields = {
  lane: optional(number, -1),
  isSet: flag,
  name: optional(text, 0),
  waitMs: optional(number),
}

test('absent fields are left off the end, and stored as placeholders elsewhere', () => {
  const sample = recordLayout<Sample>(4, fields)
  const cases: [Sample, unknown[]][] = [
    [{ isSet: false }, [-1, 0]],
    [{ lane: 0, isSet: true, name: '' }, [0, 1, '']],
    [{ isSet: true, waitMs: 0 }, [-1, 1, 0, 0]],
  ]
  for (const [value, stored] of cases) {
    assert.deepEqual(sample.encode(value), stored)
    assert.deepEqual(sample.decode(stored), value)
  }
})

test('a wrong field count fails when the layout is declared', () => {
  assert.throws(() => recordLayout<Sample>(3, fields), /a stored record has 3 fields/)
})

test('an unknown stored number is refused', () => {
  assert.throws(() => oneOf(['A'], 'letter').decode(1), /a stored letter is known: 1/)
})
