// Tests the queue of spans that wait for export. A failure means that a collector that hangs would
// fill the node's memory or its log.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SpanKind } from '@opentelemetry/api'
import { emptyResource } from '@opentelemetry/resources'
import { InMemorySpanExporter, type SpanExporter } from '@opentelemetry/sdk-trace'
import { nextTurn, systemClock } from '#base/clock'
import { SpanExport, spanRequestsMax, spansPendingMax } from './span-export.ts'

test('TRACE-3: a hanging collector costs a bounded queue and one warning', async () => {
  const taken = new InMemorySpanExporter()
  const { promise: answers, resolve: recover } = Promise.withResolvers<void>()
  const { promise: drained, resolve: drain } = Promise.withResolvers<void>()
  let requestCount = 0
  const exporter: SpanExporter = {
    export: (batch, done) => {
      requestCount += 1
      void answers.then(() =>
        taken.export(batch, (result) => {
          done(result)
          if (taken.getFinishedSpans().length >= spansPendingMax) drain()
        }),
      )
    },
    shutdown: async () => {},
  }
  const warnings: string[] = []
  const warn = (message: string): void => void warnings.push(message)
  const spans = new SpanExport({ exporter, resource: emptyResource(), clock: systemClock, warn })
  const context = { traceId: 'a'.repeat(32), spanId: 'b'.repeat(16), traceFlags: 1 }
  const span = { kind: SpanKind.INTERNAL, context, parent: undefined, startMs: 1, endMs: 2 }
  const add = (name: string): void => spans.add({ ...span, name, attributes: {} })
  for (let i = 0; i < 2 * spansPendingMax; i += 1) add('during')
  assert.equal(warnings.length, 1)
  for (let turn = 0; turn < 4 * spanRequestsMax; turn += 1) await nextTurn(systemClock)
  assert.equal(requestCount, spanRequestsMax)

  recover()
  await drained
  add('after')
  await spans.close()
  assert.equal(taken.getFinishedSpans().length, spansPendingMax + 1)
  assert.equal(taken.getFinishedSpans().at(-1)?.name, 'after')
})
