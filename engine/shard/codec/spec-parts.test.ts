// Compares the partial reader of a task's spec with the full decoder. A failure means that a
// webhook could be sent with the wrong URL, header or secret.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { decodeSpec, encodeSpec } from './task-spec.ts'
import {
  locateAddress,
  readPayloadLength,
  readWebhookTarget,
  readSearchableFields,
  splitSpec,
} from './spec-parts.ts'

const text = fc.string({ unit: 'grapheme', maxLength: 150 })
const texts = fc.dictionary(fc.stringMatching(/^[a-z-]{1,9}$/), text, { maxKeys: 3 })
const webhook = fc.record({
  url: text,
  method: fc.nat(6),
  headers: texts,
  signingSecret: text,
  credential: text,
  templatePayload: fc.boolean(),
  responseBytesMax: fc.integer(),
  unsigned: fc.boolean(),
})
const spec = fc.record({
  target: fc.oneof(fc.record({ webhook }), fc.record({ worker: fc.record({ handler: text }) })),
  payload: fc.uint8Array({ maxLength: 200 }),
  contentType: text,
  labels: texts,
  metadata: texts,
  traceContext: fc.option(fc.record({ traceparent: text, tracestate: text })),
  retryPolicy: fc.option(fc.constant({ ignoreRetryAfter: true, maxRetryAfter: null, rules: [] })),
})

test('the parts are those that the whole decoder reads', async () => {
  const property = fc.property(spec, (drawn) => {
    const bytes = encodeSpec(drawn)
    const [whole, parts] = [decodeSpec(bytes), splitSpec(bytes)]
    assert.deepEqual([...parts.payload], [...whole.payload])
    assert.equal(parts.contentType, whole.contentType)
    assert.deepEqual(parts.traceContext ?? null, whole.traceContext)
    assert.equal(parts.hasRetryPolicy, whole.retryPolicy !== null)
    assert.equal(parts.webhook !== undefined, Boolean(whole.target.webhook))
    if (parts.webhook === undefined) return
    const { encoded, headers, ...fields } = readWebhookTarget(parts.webhook)
    assert.deepEqual([...encoded], [...parts.webhook])
    // This also fails if the message gets a field that the reader does not know.
    assert.deepEqual({ ...fields, headers: { ...headers } }, whole.target.webhook)
  })
  await fc.assert(property, { numRuns: 200 })
})

test('damaged bytes throw, or give parts that lie within them', async () => {
  const property = fc.property(spec, fc.nat(), fc.nat(255), (drawn, at, byte) => {
    const bytes = Buffer.from(encodeSpec(drawn))
    bytes[at % bytes.length] = byte
    const cut = bytes.subarray(0, bytes.length - (byte % 3))
    // The readers that indexes and limits use must never throw.
    assert.ok(readPayloadLength(cut) <= cut.length)
    assert.equal(typeof readSearchableFields(cut).target, 'string')
    assert.ok((locateAddress(cut)?.until ?? 0) <= cut.length)
    let views: Uint8Array[]
    try {
      const { webhook: target, payload } = splitSpec(cut)
      views = target === undefined ? [payload] : [payload, readWebhookTarget(target).encoded]
    } catch (error) {
      assert.ok(error instanceof Error)
      return
    }
    for (const view of views) assert.ok(cut.includes(Buffer.from(view)))
  })
  await fc.assert(property, { numRuns: 200 })
})

test('a target is read anew when its bytes were changed in place', () => {
  const bytes = Buffer.from([0x0a, 1, 0x61])
  assert.equal(readWebhookTarget(bytes).url, 'a')
  bytes[2] = 0x62
  assert.equal(readWebhookTarget(bytes).url, 'b')
})

function specTo(url: string): Buffer {
  const webhook = { url, method: 0, headers: {} }
  const spec = { target: { webhook }, payload: new Uint8Array(3), contentType: '' }
  return Buffer.from(encodeSpec({ ...spec, labels: {}, metadata: {} }))
}

test('the target is that of the bytes as they are now, also where others lay before', () => {
  const [first, second] = [specTo('http://one.example/a'), specTo('http://two.example/a')]
  assert.equal(readSearchableFields(first).target, 'one.example')
  first.set(second)
  assert.equal(readSearchableFields(first).target, 'two.example')
  assert.equal(readSearchableFields(specTo('http://one.example/a')).target, 'one.example')
})
