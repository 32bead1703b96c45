// Tests the OTLP exporter. A failure means that a collector that takes only protobuf would refuse
// every span, or spans that it rejects would vanish silently.
// Run: slow

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import { SpanKind } from '@opentelemetry/api'
import { emptyResource } from '@opentelemetry/resources'
import type { SpanExporter } from '@opentelemetry/sdk-trace'
import { systemClock } from '#base/clock'
import { makeCa, makeNodeCertificate } from '#engine/cluster/tls/make-certificates'
import { httpServer } from '#engine/delivery/testing/test-servers'
import type { TracingSettings } from '#engine/kernel/tracing-config'
import { temporaryDirectory } from '#engine/testing/solo-shard'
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
  await sendSpan(createOtlpExporter({ url, protocol }, (...told) => got.rejected.push(...told)))
  return got
}

async function sendSpan(exporter: SpanExporter): Promise<void> {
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
}

function setVariables(t: TestContext, variables: Record<string, string>): void {
  const before = { ...process.env }
  Object.assign(process.env, variables)
  t.after(() => {
    for (const name of Object.keys(variables)) delete process.env[name]
    Object.assign(process.env, before)
  })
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

test('spans go to the collector, and not to a proxy that the environment names', async (t) => {
  const proxy = await httpServer(t, (_, response) => response.end('{}'))
  setVariables(t, { http_proxy: proxy.url, no_proxy: '', NO_PROXY: '' })
  const { type } = await exportOne(t, 'http/json', Buffer.from('{}'))
  assert.equal(type, 'application/json')
})

test('the standard variables name the CA and the client certificate', async (t) => {
  const folder = temporaryDirectory(t)
  const of = { cluster: 'test', days: 1 }
  const authority = makeCa(folder, of).certificateFile
  const own = makeNodeCertificate(folder, { ...of, node: 1, hosts: ['127.0.0.1'] })
  const [ca, cert, key] = [authority, own.certificateFile, own.keyFile].map((at) =>
    readFileSync(at),
  )
  let exportCount = 0
  const collector = createServer({ ca, cert, key, requestCert: true }, (_, response) => {
    exportCount += 1
    response.end('{}')
  })
  await once(collector.listen(0, '127.0.0.1'), 'listening')
  t.after(() => collector.close().closeAllConnections())
  setVariables(t, {
    OTEL_EXPORTER_OTLP_CERTIFICATE: own.keyFile,
    OTEL_EXPORTER_OTLP_TRACES_CERTIFICATE: authority,
    OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE: own.certificateFile,
    OTEL_EXPORTER_OTLP_CLIENT_KEY: own.keyFile,
  })
  const url = `https://127.0.0.1:${(collector.address() as AddressInfo).port}`
  await sendSpan(createOtlpExporter({ url, protocol: 'http/json' }, () => {}))
  assert.equal(exportCount, 1)
})
