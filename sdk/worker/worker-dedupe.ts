// Idempotent worker handlers, built on the dedupe stores of the webhook receiver.

import { parseExactJson, stringifyExactJson } from '../../proto/read/exact-json.ts'
import {
  asBinary,
  encodeResult,
  isUnread,
  omissionNote,
  OmittedResult,
} from '../base/handler-result.ts'
import { runOnce, type RunOptions } from '../receiver/run-once.ts'
import type { DedupeStore, Done, Result as Outcome } from '../receiver/store.ts'
import { refuseGenerator } from '../base/generator-functions.ts'
import { RollbackGuard } from './rollback-guard.ts'
import { NonRetryableError, RetryAfter } from './worker-outcomes.ts'
import { findWatch, replaceWatch } from './worker-signal.ts'
import type { WorkerContext, WorkerHandler, WorkerTask } from './worker-types.ts'
import { stringifyWholeJson } from '../base/json-loss.ts'
import { checkOptions, onlyNames } from '../base/option-names.ts'

export interface DedupeOptions {
  /**
   * A prefix for the keys in the store. Set it if several namespaces or clusters share one store.
   * Defaults to no prefix.
   */
  readonly scope?: string
  /**
   * How long the handler may run. The attempt's own signal may abort it earlier. Defaults to one
   * hour.
   */
  readonly workMsMax?: number
  /**
   * How long an attempt waits for another attempt of the same task that is still running. Defaults
   * to 10,000.
   */
  readonly waitMsMax?: number
}

const workMsDefault = 3_600_000
const waitMsDefault = 10_000
const retryAfterMs = 1_000

/**
 * Wraps a handler so that it succeeds at most once per task. Later attempts get the stored result.
 * With `postgresStore`, the `transaction` argument is the transaction that also stores the result.
 * Thrown errors fail the attempt as usual. An abort rolls the transaction back, except that after a
 * cancel, a handler that never reads its signal may still commit until its timeout.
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
  checkOptions(options, onlyNames('scope', 'workMsMax', 'waitMsMax'))
  const { scope = '', workMsMax = workMsDefault, waitMsMax = waitMsDefault } = options
  const run = async (
    task: WorkerTask<Payload>,
    context: WorkerContext,
    guard: RollbackGuard,
  ): Promise<Result> => {
    const { fencingToken: token, attemptNumber } = context
    // The creation time distinguishes tasks that reuse an id. It is ignored for schedule runs:
    // their id contains their time, and a run that is recreated after a restore is still the same
    // run.
    const createdMs = task.scheduleId === undefined ? task.createTime?.getTime() : undefined
    const once = (key: string, work: RunOptions<Context>['work']): Promise<Outcome> =>
      runOnce({ store, workMsMax, waitMsMax, key, token, signal: guard.signal, work })
    const work: RunOptions<Context>['work'] = async (transaction, signal) => {
      const handling = guard.run(signal, (watch) =>
        handler(task, replaceWatch(context, watch), transaction),
      )
      findWatch(context).handlerEnd = Promise.allSettled([handling])
      const returned = await handling
      return { answer: await serializeResult(returned, createdMs), final: true }
    }
    // The first task with an id is stored under `idKey`. A later task that reuses the id is stored
    // under `ownKey`. A retry checks `ownKey` first, because `idKey` may have expired by then.
    const idKey = `${scope}${context.idempotencyKey}`
    const ownKey = `${idKey}/${createdMs}`
    const mayBeDone = attemptNumber > 1 && createdMs !== undefined
    let result = mayBeDone ? await once(ownKey, doNothing) : undefined
    if (result === undefined || result.type === 'WORKED') result = await once(idKey, work)
    if (result.type === 'REPEATED' && isOfAnotherTask(result.answer, createdMs)) {
      result = await once(ownKey, work)
    }
    switch (result.type) {
      case 'WORKED':
      case 'REPEATED':
        return parseStoredResult(result.answer) as Result
      case 'BUSY':
        throw new RetryAfter(retryAfterMs, 'another attempt is still at work')
      case 'STALE':
        throw new Error(`a later attempt has come, with fencing token ${result.token}`)
    }
  }
  return async (task, context) => {
    refuseGenerator(handler, NonRetryableError)
    const guard = new RollbackGuard(findWatch(context), task.attemptTimeoutMs ?? workMsMax)
    try {
      return await run(task, context, guard)
    } finally {
      guard.close()
    }
  }
}

const doNothing = (): Promise<Done> => Promise.resolve({ answer: '', final: false })

function isOfAnotherTask(answer: string, createdMs: number | undefined): boolean {
  const stored = JSON.parse(answer) as Stored
  return stored.createdMs !== undefined && stored.createdMs !== createdMs
}

interface Stored {
  /**
   * The task's creation time, which distinguishes tasks with the same id. A record without it
   * matches all of them.
   */
  readonly createdMs?: number | undefined
  /** The handler's result. It is omitted if the handler returned nothing. */
  readonly value?: unknown
  readonly base64?: string
  /** The reason why a job's result was left out. */
  readonly omitted?: string
}

/**
 * Serializes a result for the store. It never rejects, because that would roll back completed work
 * (CLIENT-13).
 */
async function serializeResult(result: unknown, createdMs: number | undefined): Promise<string> {
  if (result instanceof OmittedResult) return JSON.stringify({ omitted: result.reason, createdMs })
  const bytes = isUnread(result) ? (await encodeResult(result)).data : asBinary(result)
  const stored: Stored = bytes
    ? { base64: Buffer.from(bytes).toString('base64') }
    : { value: result }
  try {
    // A repeat must not get a value of which the first attempt has reported only a note.
    if (!bytes) stringifyWholeJson(result)
    return stringifyExactJson({ ...stored, createdMs }) as string
  } catch (error) {
    return JSON.stringify({ value: omissionNote(error), createdMs })
  }
}

function parseStoredResult(text: string): unknown {
  const { value, base64, omitted } = parseExactJson(text) as Stored
  if (omitted !== undefined) return new OmittedResult(omitted)
  return base64 === undefined ? value : Buffer.from(base64, 'base64')
}
