// A task that is created without a trace context takes that of the request which creates it.

import type { TaskTracer, TraceHeaders } from '#engine/shard/task-tracer'
import type { Handlers, RequestOf } from './methods.ts'

/**
 * CreateTask only. The SDK merges the tasks of unrelated callers into one BatchCreateTasks, whose
 * headers describe one of them at most.
 */
export const tracedMethod = 'TaskService/CreateTask'

/** `header` gives one value or several; several are joined as HTTP does. */
export function traceOf(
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
