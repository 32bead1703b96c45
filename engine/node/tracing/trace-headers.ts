// W3C Trace Context: reads and writes `traceparent` and `tracestate`.

import { createTraceState, isSpanContextValid, type SpanContext } from '@opentelemetry/api'
import type { TraceHeaders } from '#engine/shard/task-tracer'
import { apiLimits } from '#proto'

/**
 * The format of `traceparent`. Later versions of the standard may append fields, and the version ff
 * is invalid.
 */
const traceparentPattern = /^(?!ff)([\da-f]{2})-([\da-f]{32})-([\da-f]{16})-([\da-f]{2})(-.*)?$/

/**
 * Parses the headers. Returns undefined if they are invalid, in which case the standard says to
 * begin a new trace.
 */
export function parseHeaders({ traceparent, tracestate }: TraceHeaders): SpanContext | undefined {
  const match = traceparentPattern.exec(traceparent.trim())
  if (match === null) return undefined
  const [, version, traceId = '', spanId = '', flags = '', more] = match
  if (version === '00' && more !== undefined) return undefined
  const context = { traceId, spanId, traceFlags: Number.parseInt(flags, 16), isRemote: true }
  if (!isSpanContextValid(context)) return undefined
  return tracestate === '' ? context : { ...context, traceState: createTraceState(tracestate) }
}

/** The result is always valid as a task's `trace_context`. */
export function formatHeaders(context: SpanContext): TraceHeaders {
  const flags = context.traceFlags.toString(16).padStart(2, '0')
  const state = context.traceState?.serialize() ?? ''
  return {
    traceparent: `00-${context.traceId}-${context.spanId}-${flags}`,
    tracestate: state.length <= apiLimits.tracestateCharsMax ? state : '',
  }
}
