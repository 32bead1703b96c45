// Sends ended spans to a collector, in batches, through OpenTelemetry's SDK.
//   TRACE-3. Nothing waits for the collector. At most `spansPendingMax` spans are queued or in
//       flight; others are dropped and counted.

import { ROOT_CONTEXT, SpanStatusCode, trace, type Tracer } from '@opentelemetry/api'
import type { Resource } from '@opentelemetry/resources'
import {
  AlwaysOnSampler,
  BatchSpanProcessor,
  type SpanExporter,
  TracerProvider,
} from '@opentelemetry/sdk-trace'
import type { Clock } from '#base/clock'
import { version } from '#engine/kernel/version'
import type { EndedSpan } from './task-spans.ts'

/** The maximum number of spans that wait for the collector. Further spans are dropped. */
export const spansPendingMax = 16_384
/**
 * The maximum number of spans in one request. They are encoded on the event loop, so this limits
 * how long the loop is blocked.
 */
export const spansPerRequestMax = 256
/**
 * The maximum number of requests in flight. With only one, a collector that is 100 ms away could
 * receive only 2,560 spans a second.
 */
export const spanRequestsMax = 8
/** A batch that is not full is sent after this long. */
export const spanDelayMs = 1_000
/** A stopping node waits this long for the collector to take its last spans. */
export const spanFlushMsMax = 2_000
/** Lost spans are logged at most this often. */
const lossLogIntervalMs = 60_000

/**
 * The result `ExportResultCode.SUCCESS`, which the SDK's batch processor always gets. It would only
 * log a failure, and this file counts failures itself.
 */
const exported = { code: 0 }

export interface SpanExportOptions {
  readonly exporter: SpanExporter
  readonly resource: Resource
  readonly clock: Clock
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class SpanExport {
  private readonly options: SpanExportOptions
  private readonly provider: TracerProvider
  private readonly tracer: Tracer
  /**
   * The ids of the span that is being started. The SDK accepts ids only from a generator, so the
   * generator returns these.
   */
  private starting = { traceId: '', spanId: '' }
  private pendingCount = 0
  private lostCount = 0
  private loggedAtMs = Number.NEGATIVE_INFINITY

  constructor(options: SpanExportOptions) {
    this.options = options
    const processor = new BatchSpanProcessor({
      exporter: this.wrapExporter(options.exporter),
      maxQueueSize: spansPendingMax,
      maxExportBatchSize: spansPerRequestMax,
      scheduledDelayMillis: spanDelayMs,
    })
    this.provider = new TracerProvider({
      resource: options.resource,
      // Only spans of sampled tasks get here.
      sampler: new AlwaysOnSampler(),
      idGenerator: {
        generateTraceId: () => this.starting.traceId,
        generateSpanId: () => this.starting.spanId,
      },
      spanProcessors: [processor],
    })
    this.tracer = this.provider.getTracer('schedd', version)
  }

  add(ended: EndedSpan): void {
    if (this.pendingCount >= spansPendingMax) {
      this.recordDropped(1, 'the collector takes spans more slowly than they are made')
      return
    }
    const { name, kind, attributes, parent, link, startMs, endMs } = ended
    this.starting = ended.context
    const links = link === undefined ? [] : [{ context: link }]
    const context = parent === undefined ? ROOT_CONTEXT : trace.setSpanContext(ROOT_CONTEXT, parent)
    const startTime = new Date(startMs)
    const span = this.tracer.startSpan(name, { kind, attributes, links, startTime }, context)
    if (attributes['error.type'] !== undefined) span.setStatus({ code: SpanStatusCode.ERROR })
    this.pendingCount += 1
    // The end may precede the start, because the two times may come from the clocks of different
    // leaders.
    span.end(new Date(Math.max(startMs, endMs)))
  }

  recordDropped(count: number, cause: string): void {
    this.lostCount += count
    const nowMs = this.options.clock.monotonicMs()
    if (nowMs - this.loggedAtMs < lossLogIntervalMs) return
    this.loggedAtMs = nowMs
    this.options.warn(`spans are being dropped: ${cause}`, { spansDropped: this.lostCount })
  }

  async close(): Promise<void> {
    const { promise: late, resolve } = Promise.withResolvers<void>()
    const timer = this.options.clock.after(spanFlushMsMax, resolve)
    // A failed export has been counted already.
    await Promise.race([this.provider.shutdown().catch(() => {}), late])
    timer.cancel()
  }

  /**
   * Wraps the exporter to count lost spans and to allow concurrent requests. The batch processor
   * waits for each export, so the wrapper reports completion as soon as another request may begin.
   */
  private wrapExporter(exporter: SpanExporter): SpanExporter {
    let requestCount = 0
    const waiting: (() => void)[] = []
    return {
      export: (spans, done) => {
        // Continue in a later event loop turn, so that a backlog of batches is not encoded without
        // a break.
        const proceed = (): void => void setImmediate(done, exported)
        requestCount += 1
        if (requestCount < spanRequestsMax) proceed()
        else waiting.push(proceed)
        exporter.export(spans, (result) => {
          requestCount -= 1
          this.pendingCount -= spans.length
          if (result.error !== undefined)
            this.recordDropped(spans.length, describeExportError(result.error))
          waiting.shift()?.()
        })
      },
      shutdown: () => exporter.shutdown(),
    }
  }
}

/**
 * Describes an export error, by its code if it has one. A refused connection to a host with several
 * addresses has a code but no message.
 */
function describeExportError({ code, message }: Error & { readonly code?: unknown }): string {
  if (typeof code === 'number') return `the collector answered with status ${code}`
  return `the export failed (${typeof code === 'string' ? code : message})`
}
