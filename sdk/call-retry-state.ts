// The retry state of one call: its attempts so far, and whether one of them may have been applied.

import { setTimeout as sleep } from 'node:timers/promises'
import { monotonicMs } from './base/clock.ts'
import { cancelled, finalError, isTimeout, SchedulerError } from './errors.ts'
import { attemptTimeoutMs, decide, type RetryPolicy } from './call-retry-policy.ts'

/** The whole budget of a call, fixed when it starts. */
export interface Budget {
  /** On the monotonic clock. */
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

  /** Milliseconds to wait before the next attempt, or the error to give up with. */
  after(error: unknown, budget: Budget, newLeader: boolean): number | Error {
    if (!(error instanceof SchedulerError)) return asError(error)
    this.failedCount += 1
    if (isTimeout(error)) this.timeoutCount += 1
    if (error.tryAgain === 'sameRequestId') this.maybeDone ??= error
    const { tryAgain, retryAfterMs } = error
    if (error.code === 'CANCELLED') return this.givenUp(error)
    const { failedCount: count, repeatable } = this
    const attempts = { count, repeatable, leftMs: leftMs(budget), random: Math.random() }
    const decision = decide(this.policy, { tryAgain, retryAfterMs, newLeader }, attempts)
    return decision.type === 'giveUp' ? this.givenUp(error) : decision.afterMs
  }

  /** The timeout of the next attempt, given that of the first. */
  attemptTimeoutMs(firstMs: number): number {
    return attemptTimeoutMs(firstMs, this.timeoutCount)
  }

  /** The error to give up with, in the light of earlier tries. */
  givenUp(error: unknown): Error {
    return error instanceof SchedulerError ? finalError(error, this.maybeDone) : asError(error)
  }
}

/** Resolves after `ms`; rejects when the caller's signal ends the call. */
export async function pause(ms: number, budget: Budget, wasSent: boolean): Promise<void> {
  const { signal, requestId } = budget
  await sleep(ms, undefined, { signal }).catch(() => {
    throw cancelled(signal as AbortSignal, wasSent ? { requestId } : {})
  })
}

export interface RepeatOptions {
  readonly signal?: AbortSignal | undefined
  /** On the monotonic clock. Default: never. */
  readonly endsMs?: number
  readonly onFailure?: (error: SchedulerError) => void
}

const repeatAfterMs = 500

/** Repeats a harmless call whose own retries have run out, for as long as another try may help. */
export async function persistently<T>(call: () => Promise<T>, options: RepeatOptions): Promise<T> {
  const { signal, endsMs = Infinity, onFailure } = options
  for (;;) {
    try {
      return await call()
    } catch (error) {
      const mayHelp = error instanceof SchedulerError && error.tryAgain !== 'no'
      if (!mayHelp || signal?.aborted || monotonicMs() >= endsMs) throw error
      onFailure?.(error)
      await pause(repeatAfterMs, { endsMs, signal, requestId: '' }, false)
    }
  }
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error))
}
