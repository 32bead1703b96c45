// Tests how fields are laid out in storage. A failure means that every stored record and log entry
// may be written or read wrongly.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PackedReader, PackedWriter } from './byte-cursor.ts'
import { flag, layout, listOf, number, oneOf, optional, recordLayout, text } from './layout.ts'
import { compilePacking } from './packed-layout.ts'

interface Sample {
  readonly lane?: number
  readonly isSet: boolean
  readonly name?: string
  readonly waitMs?: number
}

const fields = {
  lane: optional(number, { since: 0, none: -1 }),
  isSet: flag,
  name: optional(text, { since: 0, none: 0 }),
  waitMs: optional(number, { since: 0 }),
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

test('without a placeholder of its own, an absent field stays absent before a present one', () => {
  const sample = layout<{ waitMs?: number; isA?: boolean; isB?: boolean; name?: string }>({
    waitMs: optional(number, { since: 0 }),
    isA: optional(flag, { since: 0, bit: 1 }),
    isB: optional(flag, { since: 0, bit: 2 }),
    name: optional(text, { since: 0 }),
  })
  for (const [value, stored] of [
    [{ name: 'a' }, [null, 0, 'a']],
    [{ waitMs: 0, isB: true }, [0, 2]],
  ] as const) {
    assert.deepEqual(sample.encode(value), stored)
    assert.deepEqual(sample.decode(stored), value)
  }
})

test('FORMAT-3: a value with a field that its packing does not list does not fit', () => {
  const inner = recordLayout<Sample>(4, fields)
  type Outer = { readonly one: Sample; readonly other?: Sample; readonly many: readonly Sample[] }
  const outer = layout<Outer>({
    one: inner,
    many: listOf(inner),
    other: optional(inner, { since: 0 }),
  })
  const item = compilePacking<Sample>(inner, {
    flags: ['isSet', 'lane'],
    body: { lane: 'compact' },
  })
  const { fits, write, read } = compilePacking<Outer>(outer, {
    flags: ['other', 'other.isSet'],
    body: { 'one.isSet': 'byte', many: item },
  })
  const plain = { isSet: true }
  const usual = { one: plain, many: [{ isSet: false, lane: 0 }, plain], other: plain }
  const out = new PackedWriter()
  write(out, usual)
  assert.ok(fits(usual))
  assert.deepEqual(read(new PackedReader(out.lend())), usual)
  const more = { ...plain, waitMs: 0 }
  for (const change of [{ one: more }, { other: more }, { many: [plain, more] }]) {
    assert.equal(fits({ ...usual, ...change }), false, Object.keys(change).join())
  }
  assert.throws(
    () => compilePacking<Sample>(inner, { body: {} }),
    /the required field isSet is packed/,
  )
})

test('a wrong field count fails when the layout is declared', () => {
  assert.throws(() => recordLayout<Sample>(3, fields), /a stored record has 3 fields/)
})

test('an unknown stored number is refused', () => {
  assert.throws(() => oneOf(['A'], 'letter').decode(1), /a stored letter is known: 1/)
})
