// Runs an application's middleware around a job's handler, and applies the job's `retryOn` to what
// comes out.

import { guardCallback } from '../base/callbacks.ts'
import { readProperty } from '../base/thrown-values.ts'
import { isSerializationFailure } from '../receiver/postgres-client.ts'
import { NonRetryableError, RetryAfter, Snooze, UnretriedError } from '../worker/worker-outcomes.ts'
import { isCausedBy } from '../worker/worker-attempt.ts'
import { findWatch } from '../worker/worker-signal.ts'
import type { WorkerContext } from '../worker/worker-types.ts'
import type { JobCall, Middleware, RetryOn } from './job-types.ts'

/**
 * Calls `handler` inside the middleware, of which the first is the outermost. The outcome is the
 * handler's unless a middleware throws. A forgotten `return`, `await` or rethrow therefore cannot
 * lose a result or hide a failure.
 */
export async function runMiddleware(
  [outer, ...others]: readonly Middleware[],
  call: JobCall,
  handler: () => unknown,
): Promise<unknown> {
  if (outer === undefined) return await handler()
  let inner: Promise<unknown> | undefined
  let innerEnd: Promise<unknown> | undefined
  let isOver = false
  const next = (): Promise<unknown> => {
    if (inner !== undefined || isOver) {
      throw new Error(`a middleware of ${call.job} has called next() twice, or after it returned`)
    }
    inner = runMiddleware(others, call, handler)
    innerEnd = Promise.allSettled([inner])
    return inner
  }
  try {
    await outer(call, next)
  } finally {
    isOver = true
    // The attempt must not end while the handler runs, or its retry would overlap it.
    await innerEnd
  }
  if (inner !== undefined) return await inner
  throw new Error(`a middleware has returned without calling next(), so ${call.job} has not run`)
}

/** Limits the search through an error's causes, which may be circular. */
const causesMax = 5

/** Returns the error to fail the attempt with. It is permanent if `retryOn` does not name it. */
export function applyRetryOn(
  retryOn: RetryOn | undefined,
  thrown: unknown,
  context: WorkerContext,
): unknown {
  if (retryOn === undefined) return thrown
  const isVerdict = [RetryAfter, Snooze, NonRetryableError].some((type) => thrown instanceof type)
  // A handler that was told to stop may throw anything, which says nothing about the job.
  if (isVerdict || findWatch(context).signal.aborted) return thrown
  if (isCausedBy(thrown, context.stopping.reason)) return thrown
  // The transaction of `once` has lost against a concurrent one, which is no fault of the job.
  if (readProperty(context, 'transaction') !== undefined && isSerializationFailure(thrown)) {
    return thrown
  }
  // An async function's promise is passed on, so that the guard sees it reject.
  const mayRetry = (error: unknown): unknown =>
    (typeof retryOn === 'function' ? retryOn(error) : isNamed(retryOn, error)) || false
  // If `retryOn` itself fails, the job is retried, and its record keeps the job's own error.
  return guardCallback('retryOn', mayRetry)(thrown) === false ? new UnretriedError(thrown) : thrown
}

function isNamed(list: Extract<RetryOn, readonly unknown[]>, thrown: unknown): boolean {
  let error = thrown
  for (let depth = 0; depth <= causesMax && error != null; depth += 1) {
    const [name, code] = [readProperty(error, 'name'), readProperty(error, 'code')]
    const matches = (one: (typeof list)[number]): boolean =>
      typeof one === 'string' ? one === name || one === code : error instanceof one
    if (list.some(matches)) return true
    error = readProperty(error, 'cause')
  }
  return false
}
