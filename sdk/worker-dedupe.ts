// Handlers of a worker that do each task once: what the receiver is to webhooks.
// Owns: results as text that can be stored.  Does not: remember (receiver/store.ts).

import { isUnread, keptResultOf, leftOut } from './kept-result.ts'
import type { DedupeStore } from './receiver/store.ts'
import { takeTurn } from './receiver/turn.ts'
import { RetryAfter } from './worker-outcomes.ts'
import type { WorkerContext, WorkerHandler, WorkerTask } from './worker-types.ts'

export interface DedupeOptions {
  /** Put before the ids, where task ids of several namespaces or clusters meet in one store. */
  readonly scope?: string
  /** For the work on one attempt; its signal may end it earlier. Default an hour. */
  readonly workMsMax?: number
  /** How long an attempt waits for another one that is still at work. Default 10,000. */
  readonly waitMsMax?: number
}

const workMsDefault = 3_600_000
const waitMsDefault = 10_000
const comeBackMs = 1_000

/**
 * A handler that runs until it has succeeded once, and whose result is that of all later attempts.
 * `transaction` is what the store gives: that of `postgresStore` is the client of the transaction
 * in which the result is remembered. What the handler throws means what it always does.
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
    const result = await takeTurn({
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
        throw new RetryAfter(comeBackMs, 'another attempt is still at work')
      case 'STALE':
        throw new Error(`a later attempt has come, with fencing token ${result.token}`)
    }
  }
}

interface Stored {
  /** Left out: the handler returned nothing. */
  readonly value?: unknown
  readonly base64?: string
}

/** Never rejects: the work is done, and would be undone with its transaction (CLIENT-13). */
async function textOf(result: unknown): Promise<string> {
  const bytes = isUnread(result) ? (await keptResultOf(result)).data : bytesOf(result)
  const stored: Stored =
    bytes instanceof Uint8Array
      ? { base64: Buffer.from(bytes).toString('base64') }
      : { value: bytes }
  try {
    return JSON.stringify(stored)
  } catch (error) {
    return JSON.stringify({ value: leftOut(error) })
  }
}

/** JSON would make `{}` of a buffer, and an object of any other view than bytes. */
function bytesOf(result: unknown): unknown {
  if (result instanceof ArrayBuffer) return new Uint8Array(result)
  if (!ArrayBuffer.isView(result)) return result
  return new Uint8Array(result.buffer, result.byteOffset, result.byteLength)
}

function resultOf(text: string): unknown {
  const { value, base64 } = JSON.parse(text) as Stored
  return base64 === undefined ? value : Buffer.from(base64, 'base64')
}
