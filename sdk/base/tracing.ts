// OpenTelemetry for applications that use it: spans for sending and processing tasks.
//   CLIENT-17. `@opentelemetry/api` is loaded only after the application has set it up, so nobody
//       else has to install it.

import { createRequire } from 'node:module'
import type * as Otel from '@opentelemetry/api'
import { apiLimits } from '../../proto/limits.ts'

/** The two headers of W3C Trace Context. */
export interface TraceContext {
  readonly traceparent: string
  readonly tracestate?: string
}

type Attributes = Readonly<Record<string, string | number | undefined>>

export interface SpanInput {
  /** Makes the span's name, with its operation. */
  readonly queue: string | undefined
  readonly attributes: Attributes
}

export interface SendSpan {
  readonly traceContext: TraceContext
  end(outcome: { readonly taskId?: string; readonly errorType?: string | undefined }): void
}

/** Where every copy of version 1 of the API registers its provider and context manager. */
const registry = Symbol.for('opentelemetry.js.api.1')
const scope = '@schedd/client'
const traceparentPattern = /^00-([\da-f]{32})-([\da-f]{16})-([\da-f]{2})$/

/** Null: it can not be loaded from here. */
let loaded: typeof Otel | null | undefined

function api(): typeof Otel | undefined {
  if (!(registry in globalThis)) return undefined
  if (loaded === undefined) {
    try {
      loaded = createRequire(import.meta.url)('@opentelemetry/api') as typeof Otel
    } catch {
      loaded = null
    }
  }
  return loaded ?? undefined
}

/** The context of the caller's active span, if it has one. */
export function activeTraceContext(): TraceContext | undefined {
  const otel = api()
  const context = otel?.trace.getSpanContext(otel.context.active())
  return context && otel?.isSpanContextValid(context) ? headersOf(context) : undefined
}

/** Begins a span below the caller's active span; undefined if it has none. */
export function startSend(describe: () => SpanInput): SendSpan | undefined {
  const otel = api()
  const active = activeTraceContext()
  if (otel === undefined || active === undefined) return undefined
  const span = start(otel, 'send', describe(), otel.context.active())
  const context = span.spanContext()
  return {
    // Where instrumentation is suppressed the span has no valid context.
    traceContext: otel.isSpanContextValid(context) ? headersOf(context) : active,
    end: ({ taskId, errorType }) => {
      if (taskId !== undefined) span.setAttribute('schedd.task.id', taskId)
      finish(otel, span, errorType)
    },
  }
}

export interface Processing extends SpanInput {
  readonly traceContext: TraceContext | undefined
  /** The work runs inside the request that brought it, whose span may be active already. */
  readonly isInRequest: boolean
  /** Some thrown values are no failures. */
  readonly isFailure?: (thrown: unknown) => boolean
}

/** Runs `work` in a span below the attempt's. */
export function inProcessSpan<T>(describe: () => Processing, work: () => T): T | Promise<T> {
  const otel = api()
  if (otel === undefined) return work()
  const processing = describe()
  const parent = parentOf(otel, processing)
  const span = start(otel, 'process', processing, parent)
  return otel.context.with(otel.trace.setSpan(parent, span), async () => {
    let errorType: string | undefined
    try {
      return await work()
    } catch (thrown) {
      // The type only: a message may quote the payload.
      if (processing.isFailure?.(thrown) !== false) errorType = typeOf(thrown)
      throw thrown
    } finally {
      finish(otel, span, errorType)
    }
  })
}

function typeOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.name : 'Error'
}

function parentOf(otel: typeof Otel, { traceContext, isInRequest }: Processing): Otel.Context {
  // A worker's stream still has the context of whoever started it.
  const around = isInRequest ? otel.context.active() : otel.ROOT_CONTEXT
  const [, traceId, spanId = '', flags = ''] =
    traceparentPattern.exec(traceContext?.traceparent ?? '') ?? []
  if (traceId === undefined || otel.trace.getSpanContext(around)?.traceId === traceId) return around
  return otel.trace.setSpanContext(around, {
    traceId,
    spanId,
    traceFlags: Number.parseInt(flags, 16),
    traceState: otel.createTraceState(traceContext?.tracestate),
    isRemote: true,
  })
}

function start(
  otel: typeof Otel,
  operation: 'send' | 'process',
  { queue, attributes }: SpanInput,
  parent: Otel.Context,
): Otel.Span {
  const options = {
    kind: operation === 'send' ? otel.SpanKind.PRODUCER : otel.SpanKind.CONSUMER,
    attributes: {
      'messaging.system': 'schedd',
      'messaging.operation.name': operation,
      'messaging.operation.type': operation,
      'messaging.destination.name': queue,
      ...attributes,
    },
  }
  const name = queue === undefined ? operation : `${operation} ${queue}`
  return otel.trace.getTracer(scope).startSpan(name, options, parent)
}

function finish(otel: typeof Otel, span: Otel.Span, errorType: string | undefined): void {
  if (errorType !== undefined) {
    span.setAttribute('error.type', errorType).setStatus({ code: otel.SpanStatusCode.ERROR })
  }
  span.end()
}

function headersOf({ traceId, spanId, traceFlags, traceState }: Otel.SpanContext): TraceContext {
  const flags = (traceFlags & 0xff).toString(16).padStart(2, '0')
  const traceparent = `00-${traceId}-${spanId}-${flags}`.toLowerCase()
  const tracestate = traceState?.serialize() ?? ''
  // The server would refuse the task for a state that its caller never chose to send.
  const fits = tracestate.length <= apiLimits.tracestateCharsMax && /^[ -~]+$/.test(tracestate)
  return fits ? { traceparent, tracestate } : { traceparent }
}
