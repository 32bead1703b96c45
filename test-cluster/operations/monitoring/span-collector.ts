// A collector of OTLP/HTTP in JSON that keeps every span, and can refuse or ignore requests.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { eventually } from '#test-cluster/rig/cluster-fixture'

type Pairs = readonly { readonly key: string; readonly value: object }[]

interface WireSpan {
  readonly name: string
  readonly traceId: string
  readonly spanId: string
  readonly parentSpanId?: string
  readonly traceState?: string
  readonly startTimeUnixNano: string
  readonly endTimeUnixNano: string
  readonly status: { readonly code?: number }
  /** OTLP lets an exporter leave out an empty list. */
  readonly links?: readonly { readonly spanId: string }[]
  readonly attributes: Pairs
}

interface WireExport {
  readonly resourceSpans: readonly {
    readonly resource: { readonly attributes: Pairs }
    readonly scopeSpans: readonly { readonly spans: readonly WireSpan[] }[]
  }[]
}

export interface CollectedSpan extends Omit<WireSpan, 'attributes'> {
  /** The attributes of the span and of its resource. */
  readonly attributes: Readonly<Record<string, unknown>>
  readonly isError: boolean
  readonly traceparent: string
}

export class SpanCollector {
  readonly spans: CollectedSpan[] = []
  readonly requests: { readonly headers: IncomingHttpHeaders; readonly body: string }[] = []
  /** The HTTP status of the responses. With 0, requests get no response. */
  status = 200
  url = ''

  static async start(t: TestContext): Promise<SpanCollector> {
    const collector = new SpanCollector()
    const server = createServer((request, response) => {
      const answer = (body: string): void => {
        collector.requests.push({ headers: request.headers, body })
        const status = request.url === '/v1/traces' ? collector.status : 404
        if (status === 200) collector.spans.push(...extractSpans(JSON.parse(body) as WireExport))
        if (status !== 0) response.writeHead(status).end('{}')
      }
      text(request).then(answer, () => {})
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.after(() => server.close().closeAllConnections())
    collector.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    return collector
  }

  /**
   * Waits until a span shows the task in `state`, then returns the task's spans in export order.
   */
  awaitSpans(taskId: string, state: string): Promise<CollectedSpan[]> {
    return eventually(`the spans of ${taskId}`, async () => {
      const own = this.spans.filter(({ attributes }) => attributes['schedd.task.id'] === taskId)
      const isThere = own.some(({ attributes }) => attributes['schedd.task.state'] === state)
      return isThere ? own : `there are only ${own.map(({ name }) => name).join()}`
    })
  }
}

function extractSpans({ resourceSpans }: WireExport): CollectedSpan[] {
  return resourceSpans.flatMap(({ resource, scopeSpans }) =>
    scopeSpans
      .flatMap(({ spans }) => spans)
      .map((span) => ({
        ...span,
        attributes: Object.fromEntries(
          [...resource.attributes, ...span.attributes].map(({ key, value }) => [
            key,
            Object.values(value)[0] as unknown,
          ]),
        ),
        isError: span.status.code === 2,
        traceparent: `00-${span.traceId}-${span.spanId}-01`,
      })),
  )
}

export const named = (spans: readonly CollectedSpan[], name: string): CollectedSpan[] =>
  spans.filter((span) => span.name === name)

export const outline = (spans: readonly CollectedSpan[]): string[] =>
  spans.map(({ name, attributes, isError }) =>
    [name, attributes['schedd.attempt.outcome'], isError && attributes['error.type']]
      .filter(Boolean)
      .join(' '),
  )

/** The first span is the parent of the others, and each attempt links to the one before. */
export function assertOneTree(spans: readonly CollectedSpan[]): void {
  const [creation, ...others] = spans
  for (const { traceId, parentSpanId } of others) {
    assert.deepEqual([traceId, parentSpanId], [creation?.traceId, creation?.spanId])
  }
  assert.equal(new Set(spans.map(({ spanId }) => spanId)).size, spans.length)
  for (const [at, { links }] of named(spans, 'attempt').entries()) {
    assert.equal(links?.[0]?.spanId, named(spans, 'attempt')[at - 1]?.spanId)
  }
}
