// Gives a new task the trace context from its request's headers, unless the task has its own.

import type { TaskTracer, TraceHeaders } from '#engine/shard/task-tracer'
import type { Handlers, RequestOf } from './methods.ts'

/**
 * Only CreateTask inherits the trace. The SDK merges the tasks of unrelated callers into one
 * BatchCreateTasks request, whose headers would be right for at most one of them.
 */
export const tracedMethod = 'TaskService/CreateTask'

/** Reads the W3C trace headers. Several values of one header are joined by commas, as in HTTP. */
export function readTraceHeaders(
  header: (name: string) => string | readonly (string | Buffer)[] | undefined,
): TraceHeaders | undefined {
  const traceparent = String(header('traceparent') ?? '')
  if (traceparent === '') return undefined
  return { traceparent, tracestate: String(header('tracestate') ?? '') }
}

export function withCallerTrace(handlers: Handlers, tracer: TaskTracer | undefined): Handlers {
  const create = handlers[tracedMethod]
  if (tracer === undefined || create === undefined) return handlers
  return {
    ...handlers,
    [tracedMethod]: (request: RequestOf<'CreateTask'>, call) => {
      const { task } = request
      const traceContext = call.trace && tracer.adopt(call.trace)
      if (!task || task.traceContext || !traceContext) return create(request as never, call)
      return create({ ...request, task: { ...task, traceContext } } as never, call)
    },
  }
}
