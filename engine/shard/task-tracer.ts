// The interface through which shards trace tasks. engine/node/tracing implements it. A node without
// a trace collector has no tracer.

import type { TaskRecord, TaskTransition } from '#machine'

/** The two headers of W3C Trace Context. */
export interface TraceHeaders {
  readonly traceparent: string
  readonly tracestate: string
}

/** All methods return at once, without waiting for the collector. */
export interface TaskTracer {
  /** Records the spans that the transitions of a committed entry have ended. Never throws. */
  record(transitions: readonly TaskTransition[], nowMs: number): void
  /**
   * Returns the headers to send with the task's current attempt, or undefined to send the task's
   * own trace context.
   */
  headersOf(task: TaskRecord): TraceHeaders | undefined
  /**
   * Converts a caller's headers to a task's trace context, or returns undefined if they are
   * invalid.
   */
  adopt(headers: TraceHeaders): TraceHeaders | undefined
}
