// The tracing port. engine/node/tracing implements it; a node without a collector has no tracer.

import type { TaskRecord, TaskTransition } from '#machine'

/** The two headers of W3C Trace Context. */
export interface TraceHeaders {
  readonly traceparent: string
  readonly tracestate: string
}

/** No method waits. */
export interface TaskTracer {
  /** Records the spans that the transitions of a committed entry have ended. Never throws. */
  record(transitions: readonly TaskTransition[], nowMs: number): void
  /** What the receiver of the task's current attempt gets; undefined: the task's own context. */
  headersOf(task: TaskRecord): TraceHeaders | undefined
  /** A caller's headers as a task's trace context; undefined if they are not valid. */
  adopt(headers: TraceHeaders): TraceHeaders | undefined
}
