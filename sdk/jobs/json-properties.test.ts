// Tests inputs and results with random schemas and values. A failure means that a handler gets
// something other than what was enqueued, or that a job fails for what it returned.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseExactJson } from '../../proto/index.ts'
import * as v from 'valibot'
import { z } from 'zod'
import * as fc from '../../scripts/testing/fast-check.ts'
import { encodeResult, OmittedResult } from '../base/handler-result.ts'
import { serializeInput } from './json-values.ts'
import { decodeInput, readResult, toStoredResult } from './payloads.ts'
import type { StandardSchema } from './standard-schema.ts'

/** One type in both libraries. It is `isSafe` if no value of it has a reason to be refused. */
interface Type {
  readonly zod: z.ZodType
  readonly valibot: v.GenericSchema
  readonly values: fc.Arbitrary<unknown>
  readonly isSafe: boolean
}

class Money {
  readonly #cents = 5

  toString(): string {
    return `${this.#cents}`
  }
}

const dates = fc.date({ min: new Date(0), max: new Date('2200-01-01'), noInvalidDate: true })
const times = dates.map((date) => date.toISOString())
const oddities = fc.constantFrom<unknown>(
  new Money(),
  new URL('https://example.com/'),
  Buffer.from('ab'),
  new Error('no'),
  Symbol('odd'),
  () => {},
  { toJSON: () => 1n },
  { toJSON: () => undefined },
)
const anything = fc.anything({
  maxDepth: 2,
  maxKeys: 3,
  key: fc.constantFrom('a', 'b', 'toJSON'),
  values: [fc.string(), fc.double(), fc.constantFrom(null, undefined, true), times, oddities],
  withBigInt: true,
  withBoxedValues: true,
  withDate: true,
  withMap: true,
  withSet: true,
  withSparseArray: true,
  withTypedArray: true,
})

const safe = (zod: z.ZodType, valibot: v.GenericSchema, values: Type['values']): Type => ({
  zod,
  valibot,
  values,
  isSafe: true,
})
const unsafe = (...parts: Parameters<typeof safe>): Type => ({ ...safe(...parts), isSafe: false })

const leaves = fc.constantFrom(
  safe(z.string(), v.string(), fc.oneof(fc.string({ unit: 'binary' }), times)),
  safe(z.iso.datetime(), v.pipe(v.string(), v.isoTimestamp()), times),
  safe(z.date(), v.date(), dates),
  safe(z.date(), v.date(), dates),
  safe(z.number(), v.number(), fc.integer()),
  safe(
    z.string().transform((text) => `${text}!`),
    v.pipe(
      v.string(),
      v.transform((text) => `${text}!`),
    ),
    times,
  ),
  safe(z.bigint(), v.bigint(), fc.bigInt({ min: -(2n ** 64n), max: 2n ** 64n })),
  unsafe(z.unknown(), v.unknown(), anything),
  unsafe(z.date().catch(new Date(0)), v.fallback(v.date(), new Date(0)), dates),
  unsafe(z.date().or(z.string()), v.union([v.date(), v.string()]), fc.oneof(dates, times)),
  unsafe(z.string().nullish(), v.nullish(v.string()), fc.constantFrom('', null, undefined)),
)

const toList = (item: Type): Type => ({
  zod: z.array(item.zod),
  valibot: v.array(item.valibot),
  values: fc.array(item.values, { maxLength: 3 }),
  isSafe: item.isSafe,
})

const toObject = ([a, b]: readonly [Type, Type]): Type => ({
  zod: z.object({ a: a.zod, b: b.zod }),
  valibot: v.object({ a: a.valibot, b: b.valibot }),
  values: fc.record({ a: a.values, b: b.values }, { noNullPrototype: true }),
  isSafe: a.isSafe && b.isSafe,
})

/** The issue of a union does not say which of the branch's fields is at fault. */
const toUnion = (branch: Type): Type => ({
  ...branch,
  zod: z.union([branch.zod, z.boolean()]),
  valibot: v.union([branch.valibot, v.boolean()]),
})

function buildTypes(depth: number): fc.Arbitrary<Type> {
  if (depth === 0) return leaves
  const inner = buildTypes(depth - 1)
  const one = fc.oneof(inner, inner.map(toList), fc.tuple(inner, inner).map(toObject))
  return fc.oneof(one, one.map(toUnion))
}

const cases = fc
  .tuple(buildTypes(2).map(toList), fc.constantFrom('zod' as const, 'valibot' as const))
  .chain(([type, library]) =>
    type.values.map((value) => ({ schema: type[library], value, isSafe: type.isSafe })),
  )

/** Removes the differences that leave a value the same: -0, unset fields, and an integer's type. */
function normalize(value: unknown): unknown {
  if (value === 0) return 0
  if (typeof value === 'bigint') return parseExactJson(String(value))
  if (Array.isArray(value)) return Array.from(value, normalize)
  if (value?.constructor !== Object) return value
  const set = Object.entries(value as object).filter(([, one]) => one !== undefined)
  return Object.fromEntries(set.map(([key, one]) => [key, normalize(one)]))
}

async function parse(value: unknown, schema: StandardSchema | undefined): Promise<unknown> {
  const result = (await schema?.['~standard'].validate(value)) ?? { value }
  assert.ok('value' in result && result.issues === undefined)
  return normalize(result.value)
}

/** Returns whether the input passed without a remark, and asserts that it then arrives equal. */
async function sendInput(value: unknown, input: StandardSchema | undefined): Promise<boolean> {
  const sent = await serializeInput(value, input)
  if (!sent.ok || sent.change) return false
  const job = { name: 'a', declaration: input === undefined ? {} : { input } }
  const arrived = await decodeInput(job, Buffer.from(sent.json))
  assert.deepEqual(normalize(arrived), await parse(value, input))
  return true
}

const runs = { numRuns: 400 }

test('CLIENT-22: an input arrives equal or is refused, and only for a reason', async () => {
  const property = fc.property(cases, async ({ schema, value, isSafe }) => {
    assert.ok((await sendInput(value, schema)) || !isSafe)
  })
  await fc.assert(property, runs)
})

test('CLIENT-22: without a schema, JSON arrives equal and nothing arrives altered', async () => {
  const property = fc.property(fc.jsonValue(), anything, async (json, other) => {
    assert.ok(await sendInput(structuredClone(json), undefined))
    await sendInput(other, undefined)
  })
  await fc.assert(property, runs)
})

test('CLIENT-13: any result completes the job, and is either readable or reported as missing', async () => {
  const unfit = fc
    .tuple(cases, anything)
    .map(([{ schema }, value]) => ({ schema, value, isSafe: false }))
  const plain = anything.map((value) => ({ schema: undefined, value, isSafe: false }))
  const all = fc.oneof(cases, plain, unfit)
  const property = fc.property(all, async ({ schema, value, isSafe }) => {
    const declaration = schema === undefined ? {} : { output: schema }
    const stored = await toStoredResult({ name: 'a', declaration }, value)
    const result = await encodeResult(
      typeof stored === 'string' ? { toJSON: () => stored } : stored,
    )
    const reading = readResult(result, schema, (why) => new Error(why))
    if (isSafe) assert.deepEqual(normalize(await reading), await parse(value, schema))
    else if (stored instanceof OmittedResult) await assert.rejects(reading, /was left out: \S/)
    else await reading
  })
  await fc.assert(property, runs)
})
