// Tests how job inputs and results pass through JSON. A failure means that a value changes between
// producer and handler, or a schema library is misread.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { z } from 'zod'
import { parseAndValidate, serializeInput, violationsText } from './json-values.ts'
import type { StandardSchema } from './standard-schema.ts'

async function passed(given: unknown, schema?: StandardSchema): Promise<unknown> {
  const sent = await serializeInput(given, schema)
  const got = sent.ok ? await parseAndValidate(sent.json, schema) : sent
  return got.ok ? got.value : violationsText(got.violations)
}

const at = new Date('2030-01-31T09:00:00Z')
const isFree = (name: string): Promise<boolean> => Promise.resolve(name !== 'root')

const orders = {
  zod: z.object({
    user: z.string().refine(isFree, 'is taken'),
    items: z.array(z.object({ due: z.date(), count: z.int().default(1) })),
    cents: z.number().transform((euros) => euros * 100),
    note: z.string(),
  }),
  valibot: v.objectAsync({
    user: v.pipeAsync(v.string(), v.checkAsync(isFree, 'is taken')),
    items: v.array(v.object({ due: v.date(), count: v.optional(v.number(), 1) })),
    cents: v.pipe(
      v.number(),
      v.transform((euros) => euros * 100),
    ),
    note: v.string(),
  }),
}

for (const [library, schema] of Object.entries(orders)) {
  test(`CLIENT-22: with ${library}, Dates survive, and defaults and transforms apply once`, async () => {
    const order = { user: 'ada', items: [{ due: at }], cents: 2, note: at.toISOString() }
    const items = [{ due: at, count: 1 }]
    assert.deepEqual(await passed(order, schema), { ...order, items, cents: 200 })
    assert.equal(await passed({ ...order, user: 'root' }, schema), 'user: is taken')
    const wrong = { ...order, items: [{ due: at }, { due: 'soon' }] }
    assert.match(String(await passed(wrong, schema)), /^items\[1\]\.due: [^;]*$/)
  })
}

test('a Date survives in a union, and a time that is wrong otherwise says so', async () => {
  const either = z.union([z.object({ at: z.date() }), z.object({ id: z.int() })])
  assert.deepEqual(await passed({ at }, either), { at })
  assert.match(String(await passed(at, z.string().max(3, 'is too long'))), /is too long/)
  assert.match(String(await passed(at, z.date().max(new Date(0), 'is too late'))), /is too late/)
})

test('a Date that would be dropped or replaced is refused', async () => {
  const schemas = [
    z.union([z.object({ id: z.int(), at: z.date() }), z.object({ id: z.int() })]),
    z.object({ at: z.date().catch(new Date(0)) }),
  ]
  for (const one of schemas)
    assert.match(String(await passed({ id: 1, at }, one)), /^at: would change/)
  let calls = 0
  const member = z.object({
    at: z.date(),
    day: z.iso.date(),
    now: z.date().default(() => new Date((calls += 1))),
  })
  const given = { at, day: '2030-01-01' }
  assert.partialDeepStrictEqual(await passed(given, z.union([member, z.int()])), given)
})

test('a Date that the schema also takes as text is sent as its text, and reported as a change', async () => {
  for (const field of [z.any(), z.union([z.date(), z.string()])]) {
    const schema = z.object({ at: field })
    assert.deepEqual(await passed({ at }, schema), { at: at.toISOString() })
    assert.partialDeepStrictEqual(await serializeInput({ at }, schema), { change: { field: 'at' } })
  }
})

test('an integer becomes a bigint only if a number would print other digits', async () => {
  const json =
    '[1234567890123456789,1152921504606846976,-9007199254740993,9007199254740992,1234567890123456800,1e30,0.30000000000000004,"12345678901234567890"]'
  const value = [
    1234567890123456789n,
    2n ** 60n,
    -9007199254740993n,
    2 ** 53,
    Number('1234567890123456800'),
    1e30,
    0.1 + 0.2,
    '12345678901234567890',
  ]
  assert.deepEqual(await parseAndValidate(json, undefined), { ok: true, value, json })
  assert.match(
    String(await passed({ id: value[0] }, z.object({ id: z.number() }))),
    /^id: .*bigint/,
  )
})

test('a schema that asks for a bigint gets the one that was sent, whatever its size', async () => {
  const given = { ids: [7n, 2n ** 60n, 1234567890123456800n, 1234567890123456789n], count: 7, at }
  const zod = z.object({ ids: z.array(z.bigint()), count: z.number(), at: z.date() })
  const valibot = v.object({ ids: v.array(v.bigint()), count: v.number(), at: v.date() })
  for (const schema of [zod, valibot, z.union([zod, z.null()])]) {
    assert.deepEqual(await passed(given, schema), given)
  }
  assert.match(String(await passed({ ...given, count: 'a' }, zod)), /^count: [^;]*$/)
  assert.match(String(await passed(7n, z.bigint().catch(0n))), /^would change/)
})

test('a union may have both a Date and a time as text', async () => {
  const either = z.union([z.object({ due: z.date(), seen: z.iso.datetime() }), z.int()])
  const given = { due: at, seen: at.toISOString() }
  assert.deepEqual(await passed(given, either), given)
})

test('a day or an hour that does not exist is not parsed as a Date', async () => {
  for (const text of ['2035-02-31', '2035-02-29T09:00:00Z', '2035-01-01T24:00:00Z']) {
    assert.match(String(await passed(text, z.date())), /expected date/)
  }
  assert.deepEqual(await passed('2036-02-29', z.date()), new Date('2036-02-29'))
})

test('an instance of a class arrives as its fields', async () => {
  class Order {
    readonly id = 7
  }
  assert.deepEqual(await passed(new Order()), { id: 7 })
})

test('a value that JSON would lose is refused with its field, also without a schema', async () => {
  const circle: Record<string, unknown> = {}
  circle['self'] = circle
  const lost = [new Map(), Number.NaN, Promise.resolve(), new Date(Number.NaN), () => {}]
  for (const value of lost) assert.match(String(await passed({ a: [value] })), /^a\[0\]: is .*JSON/)
  assert.match(String(await passed(circle)), /^self\.self.*: is circular/)
  assert.deepEqual(await passed({ a: undefined, b: null }), { b: null })
})

test('an empty payload, null and {} all mean no input', async () => {
  for (const json of ['', 'null', '{}']) {
    const defaults = await parseAndValidate(json, z.object({ n: z.int().default(1) }))
    assert.partialDeepStrictEqual(defaults, { ok: true, value: { n: 1 } })
    assert.partialDeepStrictEqual(await parseAndValidate(json, z.void()), { ok: true })
    assert.partialDeepStrictEqual(await parseAndValidate(json, z.object({ n: z.int() })), {
      ok: false,
    })
  }
})
