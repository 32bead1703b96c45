// Creates OpenTelemetry spans for sending and processing tasks, if the application uses
// OpenTelemetry.
//   CLIENT-17. `@opentelemetry/api` is loaded only after the application has set it up, so nobody
//       else has to install it.

import { createRequire } from 'node:module'
import type * as Otel from '@opentelemetry/api'
import { describeThrown } from './thrown-values.ts'
import { apiLimits } from '../../proto/limits.ts'

/** The two headers of W3C Trace Context. */
export interface TraceContext {
  readonly traceparent: string
  readonly tracestate?: string
}

type Attributes = Readonly<Record<string, string | number | undefined>>

export interface SpanInput {
  /** The task's queue. It is part of the span's name, as in `send mail`. */
  readonly queue: string | undefined
  readonly attributes: Attributes
}

export interface SendSpan {
  readonly traceContext: TraceContext
  end(outcome: { readonly taskId?: string; readonly errorType?: string | undefined }): void
}

/**
 * The global key under which `@opentelemetry/api` 1.x registers its provider and context manager.
 */
const registry = Symbol.for('opentelemetry.js.api.1')
const scope = '@schedd/client'
const traceparentPattern = /^00-([\da-f]{32})-([\da-f]{16})-([\da-f]{2})$/

/** The API module. It is undefined before the first attempt to load it, and null if that failed. */
let loaded: typeof Otel | null | undefined

function loadApi(): typeof Otel | undefined {
  if (!(registry in globalThis)) return undefined
  if (loaded === undefined) {
    try {
      // In a CommonJS bundle, `import.meta` is empty.
      loaded = createRequire(import.meta.url ?? process.argv[1])(
        '@opentelemetry/api',
      ) as typeof Otel
    } catch {
      loaded = null
    }
  }
  return loaded ?? undefined
}

/** The context of the caller's active span, if it has one. */
export function activeTraceContext(): TraceContext | undefined {
  const otel = loadApi()
  const context = otel?.trace.getSpanContext(otel.context.active())
  return context && otel?.isSpanContextValid(context) ? toTraceContext(context) : undefined
}

/**
 * Starts a producer span as a child of the caller's active span. Returns undefined if no span is
 * active.
 */
export function startSend(describe: () => SpanInput): SendSpan | undefined {
  const otel = loadApi()
  const active = activeTraceContext()
  if (otel === undefined || active === undefined) return undefined
  const span = start(otel, 'send', describe(), otel.context.active())
  const context = span.spanContext()
  return {
    // If instrumentation is suppressed, the new span has no valid context, so use the caller's.
    traceContext: otel.isSpanContextValid(context) ? toTraceContext(context) : active,
    end: ({ taskId, errorType }) => {
      if (taskId !== undefined) span.setAttribute('schedd.task.id', taskId)
      finish(otel, span, errorType)
    },
  }
}

export interface Processing extends SpanInput {
  readonly traceContext: TraceContext | undefined
  /**
   * Whether the work runs inside the HTTP request that delivered the task. That request's span may
   * already be active.
   */
  readonly isInRequest: boolean
  /** Returns false for a thrown value that should not mark the span as failed. */
  readonly isFailure?: (thrown: unknown) => boolean
}

/** Runs `work` in a consumer span that is a child of the attempt's span. */
export function inProcessSpan<T>(describe: () => Processing, work: () => T): T | Promise<T> {
  const otel = loadApi()
  if (otel === undefined) return work()
  const processing = describe()
  const parent = chooseParentContext(otel, processing)
  const span = start(otel, 'process', processing, parent)
  return otel.context.with(otel.trace.setSpan(parent, span), async () => {
    let errorType: string | undefined
    try {
      return await work()
    } catch (thrown) {
      // Record only the error's type, because its message may quote the payload.
      if (processing.isFailure?.(thrown) !== false) errorType = describeThrown(thrown).name
      throw thrown
    } finally {
      finish(otel, span, errorType)
    }
  })
}

function chooseParentContext(
  otel: typeof Otel,
  { traceContext, isInRequest }: Processing,
): Otel.Context {
  // In a worker, ignore the active context. It belongs to the code that started the worker.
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

function toTraceContext({
  traceId,
  spanId,
  traceFlags,
  traceState,
}: Otel.SpanContext): TraceContext {
  const flags = (traceFlags & 0xff).toString(16).padStart(2, '0')
  const traceparent = `00-${traceId}-${spanId}-${flags}`.toLowerCase()
  const tracestate = traceState?.serialize() ?? ''
  // Drop an invalid or oversized tracestate. The server would otherwise reject the task because of
  // a value that the caller never chose to send.
  const fits = tracestate.length <= apiLimits.tracestateCharsMax && /^[ -~]+$/.test(tracestate)
  return fits ? { traceparent, tracestate } : { traceparent }
}
