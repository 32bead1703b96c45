// Gives new tasks the caller's trace context, inside a span that covers the call and its retries.

import type { Task as WireTask } from '../../proto/index.ts'
import { type SendSpan, startSend, type TraceContext } from '../base/tracing.ts'
import type { BatchResult } from '../calls/client-types.ts'
import { SchedulerError } from '../base/errors.ts'
import type { TaskInput } from '../generated/types.ts'

type Send<Result> = (traceContext?: TraceContext) => Promise<Result>

/** Runs `send` in a span, unless the task already has its own trace context. */
export function tracedCreate<Created extends { readonly taskId: string }>(
  input: TaskInput,
  send: Send<Created>,
): Promise<Created> {
  if (!lacksContext(input)) return send()
  const span = startSend(() => ({ queue: input.queue || 'default', attributes: {} }))
  return span === undefined ? send() : sendInSpan(span, send, ({ taskId }) => ({ taskId }))
}

/** Runs `send` in one span for the whole batch. The span is marked as failed if any task fails. */
export async function tracedBatch(
  inputs: readonly TaskInput[],
  send: Send<BatchResult[]>,
): Promise<BatchResult[]> {
  const attributes = { 'messaging.batch.message_count': inputs.length }
  const describe = () => ({ queue: undefined, attributes })
  const span = inputs.some(lacksContext) ? startSend(describe) : undefined
  if (span === undefined) return await send()
  return await sendInSpan(span, send, (results) => ({
    errorType: results.find(({ error }) => error !== undefined)?.error?.code,
  }))
}

export function withTrace<Wire extends WireTask>(wire: Wire, traceContext?: TraceContext): Wire {
  return traceContext === undefined || wire.traceContext ? wire : { ...wire, traceContext }
}

async function sendInSpan<Result>(
  span: SendSpan,
  send: Send<Result>,
  outcomeOf: (result: Result) => Parameters<SendSpan['end']>[0],
): Promise<Result> {
  try {
    const result = await send(span.traceContext)
    span.end(outcomeOf(result))
    return result
  } catch (error) {
    span.end({ errorType: error instanceof SchedulerError ? error.code : 'Error' })
    throw error
  }
}

/** Returns false for input that is not an object, so that validation can report it later. */
function lacksContext(input: TaskInput): boolean {
  return typeof input === 'object' && input !== null && input.traceContext === undefined
}
