// Tests the OTLP exporter. A failure means that a collector that takes only protobuf would refuse
// every span, or spans that it rejects would vanish silently.

import assert from 'node:assert/strict'
import { buffer } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import { SpanKind } from '@opentelemetry/api'
import { emptyResource } from '@opentelemetry/resources'
import { systemClock } from '#base/clock'
import { httpServer } from '#engine/delivery/testing/test-servers'
import type { TracingSettings } from '#engine/kernel/tracing-config'
import { createOtlpExporter } from './otlp-exporter.ts'
import { SpanExport } from './span-export.ts'

const traceId = 'ab'.repeat(16)

async function exportOne(t: TestContext, protocol: TracingSettings['protocol'], answer: Buffer) {
  const got = { type: '', body: Buffer.alloc(0), rejected: [] as unknown[] }
  const { url } = await httpServer(t, (request, response) => {
    void buffer(request).then((body) => {
      Object.assign(got, { type: request.headers['content-type'], body })
      response.end(answer)
    })
  })
  const exporter = createOtlpExporter({ url, protocol }, (...told) => got.rejected.push(...told))
  const spans = new SpanExport({
    exporter,
    resource: emptyResource(),
    clock: systemClock,
    warn: assert.fail,
  })
  const context = { traceId, spanId: 'b'.repeat(16), traceFlags: 1 }
  const span = { kind: SpanKind.INTERNAL, context, parent: undefined, startMs: 1, endMs: 2 }
  spans.add({ ...span, name: 'wait', attributes: {} })
  await spans.close()
  await exporter.shutdown()
  return got
}

test('spans are sent as protobuf if configured, and a partial success is reported', async (t) => {
  // partial_success { rejected_spans: 1, error_message: "old" }
  const answer = Buffer.from([0x0a, 7, 0x08, 1, 0x12, 3, ...Buffer.from('old')])
  const { type, body, rejected } = await exportOne(t, 'http/protobuf', answer)
  assert.equal(type, 'application/x-protobuf')
  // Field 1 of a span: the 16 bytes of its trace id.
  assert.ok(body.includes(Buffer.from(`0a10${traceId}`, 'hex')))
  assert.deepEqual(rejected, [1, 'the collector rejected some (old)'])
})

test('in JSON, only a partial success with a count is a loss', async (t) => {
  const answerOf = (partialSuccess: object) => Buffer.from(JSON.stringify({ partialSuccess }))
  const { type, body, rejected } = await exportOne(t, 'http/json', answerOf({ rejectedSpans: '1' }))
  assert.equal(type, 'application/json')
  assert.match(body.toString(), new RegExp(`"traceId":"${traceId}"`))
  assert.deepEqual(rejected, [1, 'the collector rejected some'])
  assert.deepEqual((await exportOne(t, 'http/json', answerOf({}))).rejected, [])
})
