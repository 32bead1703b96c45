// Tests parsing trace context headers. A failure means that a caller's headers could make its task
// invalid, or join it to a wrong trace.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkTraceContext } from '#engine/api/tasks/input/task-extras'
import { Violations } from '#engine/kernel/violations'
import * as fc from '#fast-check'
import { formatHeaders, parseHeaders } from './trace-headers.ts'

const [traceId, spanId] = ['0af7651916cd43dd8448eb211c80319c', 'b7ad6b7169203331']
const valid = `00-${traceId}-${spanId}-01`

test('an invalid traceparent header is ignored', () => {
  const parse = (traceparent: string) => parseHeaders({ traceparent, tracestate: '' })
  assert.partialDeepStrictEqual(parse(valid), { traceId, spanId, traceFlags: 1 })
  assert.partialDeepStrictEqual(parse(`07-${traceId}-${spanId}-00-more`), { traceFlags: 0 })
  const zeros = [valid.replace(traceId, '0'.repeat(32)), valid.replace(spanId, '0'.repeat(16))]
  const others = [`ff${valid.slice(2)}`, `${valid}-more`, `${valid},${valid}`, valid.toUpperCase()]
  for (const wrong of ['', ...zeros, ...others]) assert.equal(parse(wrong), undefined, wrong)
})

test('every parsed header yields a trace context that the API accepts', async () => {
  const noise = fc.string({ unit: 'binary', maxLength: 3 })
  const traceparent = fc
    .tuple(fc.nat(valid.length), fc.nat(2), noise)
    .map(([at, cut, text]) => valid.slice(0, at) + text + valid.slice(at + cut))
  const member = fc.tuple(fc.stringMatching(/^[a-z]{1,8}$/), fc.string({ size: 'medium' }), noise)
  const tracestate = fc
    .array(member, { maxLength: 40 })
    .map((members) => members.map(([key, value, end]) => `${key}=${value}${end}`).join(','))
  const headers = fc.record({ traceparent: fc.oneof(fc.constant(valid), traceparent), tracestate })
  const property = fc.property(headers, (given) => {
    const context = parseHeaders(given)
    if (context === undefined) return
    const traceContext = formatHeaders(context)
    const violations = new Violations()
    checkTraceContext({ traceContext }, { violations, path: '', nowMs: 0 })
    violations.check()
    assert.equal(parseHeaders(traceContext)?.spanId, context.spanId)
  })
  await fc.assert(property, { numRuns: 1_000 })
})
