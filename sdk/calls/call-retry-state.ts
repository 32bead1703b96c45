// The retry state of one call: its attempts so far, and whether one of them may have been applied.

import { setTimeout as sleep } from 'node:timers/promises'
import { monotonicMs } from '../base/clock.ts'
import { createCancelledError, finalError, isTimeout, SchedulerError } from '../base/errors.ts'
import { asError } from '../base/thrown-values.ts'
import { attemptTimeoutMs, decideRetry, type RetryPolicy } from './call-retry-policy.ts'

/** The deadline, abort signal and request id that all attempts of a call share. */
export interface Budget {
  /** The deadline, on the monotonic clock. */
  readonly endsMs: number
  readonly signal: AbortSignal | undefined
  readonly requestId: string
}

export const leftMs = (budget: Budget): number => budget.endsMs - monotonicMs()

export class Retries {
  private readonly policy: RetryPolicy
  private readonly repeatable: boolean
  private failedCount = 0
  private timeoutCount = 0
  private maybeDone: SchedulerError | undefined

  constructor(policy: RetryPolicy, repeatable: boolean) {
    this.policy = policy
    this.repeatable = repeatable
  }

  /**
   * Records a failed attempt. Returns the milliseconds to wait before the next one, or the error
   * with which the call should fail.
   */
  recordFailure(error: unknown, budget: Budget, newLeader: boolean): number | Error {
    if (!(error instanceof SchedulerError)) return asError(error)
    this.failedCount += 1
    if (isTimeout(error)) this.timeoutCount += 1
    if (error.tryAgain === 'sameRequestId') this.maybeDone ??= error
    const { tryAgain, retryAfterMs } = error
    if (error.code === 'CANCELLED') return this.toFinalError(error)
    const { failedCount: count, repeatable } = this
    const attempts = { count, repeatable, leftMs: leftMs(budget), random: Math.random() }
    const decision = decideRetry(this.policy, { tryAgain, retryAfterMs, newLeader }, attempts)
    return decision.type === 'giveUp' ? this.toFinalError(error) : decision.afterMs
  }

  /** Returns the timeout of the next attempt, given the timeout of the first. */
  attemptTimeoutMs(firstMs: number): number {
    return attemptTimeoutMs(firstMs, this.timeoutCount)
  }

  /**
   * Returns the error with which the call fails, taking into account that an earlier attempt may
   * have been applied.
   */
  toFinalError(error: unknown): Error {
    return error instanceof SchedulerError ? finalError(error, this.maybeDone) : asError(error)
  }
}

/** Resolves after `ms`; rejects when the caller's signal ends the call. */
export async function pause(ms: number, budget: Budget, wasSent: boolean): Promise<void> {
  const { signal, requestId } = budget
  await sleep(ms, undefined, { signal }).catch(() => {
    throw createCancelledError(signal as AbortSignal, wasSent ? { requestId } : {})
  })
}

export interface RepeatOptions {
  readonly signal?: AbortSignal | undefined
  /** The time at which to give up, on the monotonic clock. By default there is no limit. */
  readonly endsMs?: number
  readonly onFailure?: (error: SchedulerError) => void
}

const repeatAfterMs = 500

/**
 * Repeats a call beyond its own deadline and retries, for as long as its errors are retryable. The
 * call must be safe to repeat.
 */
export async function retryThroughOutages<T>(
  call: () => Promise<T>,
  options: RepeatOptions,
): Promise<T> {
  const { signal, endsMs = Infinity, onFailure } = options
  for (;;) {
    try {
      return await call()
    } catch (error) {
      // Another client could repeat a call that failed with CLOSED, but this one never can.
      const mayHelp =
        error instanceof SchedulerError && error.tryAgain !== 'no' && error.code !== 'CLOSED'
      if (!mayHelp || signal?.aborted || monotonicMs() >= endsMs) throw error
      onFailure?.(error)
      await pause(repeatAfterMs, { endsMs, signal, requestId: '' }, false)
    }
  }
}
