// Worker handlers that process many tasks in one call. Each task remains a separate attempt, with
// its own lease, timeout and signal.

import { monotonicMs } from '../base/clock.ts'
import { invalidArgument } from '../base/errors.ts'
import { elsewhere, shape, whole } from '../base/shape.ts'
import { asError } from '../base/thrown-values.ts'
import { refuseGenerator } from '../base/generator-functions.ts'
import type { HandlerTraits } from './worker-attempt.ts'
import { InvalidResult, NonRetryableError } from './worker-outcomes.ts'
import { findWatch } from './worker-signal.ts'
import type { WorkerContext, WorkerHandler, WorkerTask } from './worker-types.ts'

export interface BatchItem<Payload = unknown> {
  readonly task: WorkerTask<Payload>
  readonly context: WorkerContext
}

export interface BatchOptions {
  /** The maximum number of tasks in one call. The worker's `concurrency` must be at least this. */
  readonly size: number
  /**
   * How long the first task of a batch waits for more tasks. The wait counts towards the task's
   * timeout, and is capped at half of it.
   */
  readonly waitMs: number
}

/**
 * The outcomes of a batch: one result or error for each item, in order, or the entries of
 * `Promise.allSettled`. Returning nothing means that all items have succeeded.
 */
export type BatchOutcomes<Result> =
  | readonly (Result | Error)[]
  | readonly PromiseSettledResult<Result>[]
  | (undefined extends Result ? void : never)

/** Processes a batch, and returns the outcomes of its items. Throwing fails all items. */
export type BatchHandler<Payload = unknown, Result = unknown> = (
  items: readonly BatchItem<Payload>[],
) => Promise<BatchOutcomes<Result>> | BatchOutcomes<Result>

interface Waiting<Payload> extends BatchItem<Payload> {
  readonly settle: (outcome: unknown) => void
  readonly leave: () => void
}

const waitMsMax = 86_400_000

/** Turns a batch handler into a worker handler. Each task in a batch gets its own outcome. */
export function batched<Payload = unknown, Result = unknown>(
  handler: BatchHandler<Payload, Result>,
  options: BatchOptions,
): WorkerHandler<Payload, Result> {
  checkBatch(options)
  const waiting = new Set<Waiting<Payload>>()
  let timer: NodeJS.Timeout | undefined
  let flushAtMs = 0
  const flush = (): void => {
    clearTimeout(timer)
    const batch = [...waiting]
    waiting.clear()
    for (const { context, leave } of batch) {
      findWatch(context).signal.removeEventListener('abort', leave)
    }
    if (batch.length > 0) void runBatch(handler, batch)
  }
  const collect: WorkerHandler<Payload, Result> = (task, context) =>
    new Promise<Result>((resolve, reject) => {
      const { signal } = findWatch(context)
      signal.throwIfAborted()
      const settle = (outcome: unknown): void =>
        outcome instanceof Error ? reject(outcome) : resolve(outcome as Result)
      const leave = (): void => {
        waiting.delete(item)
        if (waiting.size === 0) clearTimeout(timer)
        settle(signal.reason)
      }
      const item = { task, context, settle, leave }
      signal.addEventListener('abort', leave)
      waiting.add(item)
      if (waiting.size >= options.size) return flush()
      // Cap the wait, because a task that timed out while waiting would do so again in every
      // attempt.
      const waitMs = Math.min(options.waitMs, (task.attemptTimeoutMs ?? Infinity) / 2)
      if (waiting.size > 1 && flushAtMs <= monotonicMs() + waitMs) return
      clearTimeout(timer)
      flushAtMs = monotonicMs() + waitMs
      timer = setTimeout(flush, waitMs)
    })
  return Object.assign(collect, { batch: { size: options.size, flush } } satisfies HandlerTraits)
}

async function runBatch<Payload>(
  handler: (items: readonly BatchItem<Payload>[]) => unknown,
  batch: readonly Waiting<Payload>[],
): Promise<void> {
  try {
    refuseGenerator(handler, NonRetryableError)
    const returned = await handler(batch.map(({ task, context }) => ({ task, context })))
    const outcomes = readBatchOutcomes(returned, batch.length)
    // One item's signal may have made the handler return early for all of them (CLIENT-25).
    const watches = batch.map(({ context }) => findWatch(context))
    if (watches.some(({ wasRead }) => wasRead)) for (const watch of watches) watch.wasRead = true
    for (const [at, { settle }] of batch.entries()) settle(outcomes[at])
  } catch (thrown) {
    const error = asError(thrown)
    for (const { settle } of batch) settle(error)
  }
}

/** Converts what a batch handler has returned to one result or error for each of its items. */
export function readBatchOutcomes(returned: unknown, count: number): readonly unknown[] {
  if (returned === undefined || returned === null) return Array.from({ length: count })
  if (!Array.isArray(returned) || returned.length !== count) {
    const what = Array.isArray(returned) ? `a list of ${returned.length}` : 'no list'
    const advice = 'return one result or error for each, in their order, or nothing'
    // The work may be done, so it is not retried. Nor is it known to have succeeded.
    throw new InvalidResult(`the batch handler returned ${what} for ${count} tasks: ${advice}`)
  }
  return returned.map((one: unknown) => {
    if (!isSettled(one)) return one
    return one.status === 'fulfilled' ? one.value : asError(one.reason)
  })
}

/** Recognizes an entry of `Promise.allSettled` by its exact shape. */
function isSettled(value: unknown): value is PromiseSettledResult<unknown> {
  const { status } = (value ?? {}) as { readonly status?: unknown }
  if (status !== 'fulfilled' && status !== 'rejected') return false
  const keys = status === 'fulfilled' ? 'status,value' : 'status,reason'
  return Object.keys(value as object).join() === keys
}

const checkNames = shape<BatchOptions>({ size: whole, waitMs: elsewhere })

function checkBatch(options: BatchOptions): void {
  checkNames(options, '')
  if (!(options.size >= 1)) throw invalidArgument('size', 'must be 1 or more')
  if (!(options.waitMs >= 0 && options.waitMs <= waitMsMax)) {
    throw invalidArgument('waitMs', `must be 0 to ${waitMsMax}`)
  }
}
