// Idempotent worker handlers, built on the dedupe stores of the webhook receiver.

import { binaryOf, encodeResult, isUnread, omissionNote } from './base/handler-result.ts'
import { runOnce } from './receiver/run-once.ts'
import type { DedupeStore } from './receiver/store.ts'
import { RetryAfter } from './worker-outcomes.ts'
import type { WorkerContext, WorkerHandler, WorkerTask } from './worker-types.ts'

export interface DedupeOptions {
  /** A key prefix, for when several namespaces or clusters share one store. */
  readonly scope?: string
  /** The handler's timeout; the attempt's signal may abort it earlier. Default an hour. */
  readonly workMsMax?: number
  /** How long an attempt waits for another that is still running. Default 10,000. */
  readonly waitMsMax?: number
}

const workMsDefault = 3_600_000
const waitMsDefault = 10_000
const retryAfterMs = 1_000

/**
 * Wraps a handler so that it succeeds at most once per task; later attempts get the stored result.
 * With `postgresStore`, `transaction` is the one that stores the result. Errors work as usual.
 */
export function dedupe<Context, Payload = unknown, Result = unknown>(
  handler: (
    task: WorkerTask<Payload>,
    context: WorkerContext,
    transaction: Context,
  ) => Promise<Result> | Result,
  store: DedupeStore<Context>,
  options: DedupeOptions = {},
): WorkerHandler<Payload, Result> {
  const { scope = '', workMsMax = workMsDefault, waitMsMax = waitMsDefault } = options
  return async (task, context) => {
    const result = await runOnce({
      ...{ store, workMsMax, waitMsMax },
      key: `${scope}${context.idempotencyKey}`,
      token: context.fencingToken,
      signal: context.signal,
      work: async (transaction, signal) => ({
        answer: await textOf(await handler(task, { ...context, signal }, transaction)),
        final: true,
      }),
    })
    switch (result.type) {
      case 'WORKED':
      case 'REPEATED':
        return resultOf(result.answer) as Result
      case 'BUSY':
        throw new RetryAfter(retryAfterMs, 'another attempt is still at work')
      case 'STALE':
        throw new Error(`a later attempt has come, with fencing token ${result.token}`)
    }
  }
}

interface Stored {
  /** Omitted if the handler returned nothing. */
  readonly value?: unknown
  readonly base64?: string
}

/** Never rejects, because that would roll back completed work (CLIENT-13). */
async function textOf(result: unknown): Promise<string> {
  const bytes = isUnread(result) ? (await encodeResult(result)).data : binaryOf(result)
  const stored: Stored = bytes
    ? { base64: Buffer.from(bytes).toString('base64') }
    : { value: result }
  try {
    return JSON.stringify(stored)
  } catch (error) {
    return JSON.stringify({ value: omissionNote(error) })
  }
}

function resultOf(text: string): unknown {
  const { value, base64 } = JSON.parse(text) as Stored
  return base64 === undefined ? value : Buffer.from(base64, 'base64')
}
