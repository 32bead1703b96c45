// Tests which fields a worker would ignore. A failure means that a deploy drops an argument in
// silence, or delays tasks that every worker can read whole.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { z } from 'zod'
import { findIgnoredField, formOf, markUndeclaredFields } from './input-form.ts'
import { decodeInput } from './payloads.ts'

test('an ignored field is found at any depth, and a renamed or free one is not', () => {
  const mail = z.object({ kind: z.literal('mail') })
  const push = z.object({ kind: z.literal('push'), sound: z.string().optional() })
  const tree: z.ZodType = z.object({ leaves: z.lazy(() => z.array(tree)) })
  const cases: [z.ZodType, unknown, string | undefined][] = [
    [z.object({ a: z.int() }), { a: 1, cents: 5 }, 'cents'],
    [z.object({ a: z.int() }).transform(({ a }) => ({ b: a })), { a: 1 }, undefined],
    [z.object({}), { '$schedd:unset': [], constructor: 1 }, 'constructor'],
    [z.looseObject({}), { any: { thing: 1 } }, undefined],
    [z.record(z.string(), mail.nullable()), { x: null, y: { kind: 'mail', cc: 1 } }, 'y.cc'],
    [z.array(z.union([mail, push])), [{ kind: 'push', sound: 'a' }], undefined],
    [z.array(z.union([mail, push])), [{ kind: 'mail', sound: 'a' }], '[0].sound'],
    [tree, { leaves: [{ leaves: [], colour: 1 }] }, 'leaves[0].colour'],
  ]
  for (const [schema, input, field] of cases) {
    assert.equal(findIgnoredField(formOf(schema), input), field, JSON.stringify(input))
  }
})

test("a strict schema does not see Python's list of unset fields", async () => {
  const job = { name: 'ship', declaration: { input: z.strictObject({ a: z.int() }) } }
  const payload = Buffer.from('{"$schedd:unset":[["a"]],"a":1}')
  assert.deepEqual(await decodeInput(job, payload), { a: 1 })
})

test('a field that its producer does not declare is passed over, and hides no new one', () => {
  const define = (item: z.ZodType) => formOf(z.object({ items: z.array(item) }))
  const [old, next] = [define(z.object({})), define(z.object({ cents: z.int().optional() }))]
  const send = (items: object[]): string | undefined => {
    const input = { 'a,b': 1, items }
    return findIgnoredField(
      old,
      input,
      markUndeclaredFields({}, next, JSON.stringify(input)).metadata,
    )
  }
  assert.equal(send([{ name: 'a' }, { name: 'b' }]), undefined)
  assert.equal(send([{ name: 'a' }, { name: 'b', cents: 5 }]), 'items[1].cents')
})
