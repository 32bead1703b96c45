// `client.reports`: asynchronous completion, for webhook receivers that finish their work later.

import { encodeResult } from './base/handler-result.ts'
import type { Calls } from './calls.ts'
import type { Payload } from './field-codecs.ts'
import type { CallOptions } from './options.ts'
import { msOf, wireDuration } from './wire-values.ts'

export interface ReportedFailure {
  /** Human-readable. */
  readonly message?: string
  /** For the retry rules of the task. */
  readonly errorType?: string
  /** The task must not be retried. */
  readonly permanent?: boolean
  /** The minimum delay before the next attempt. */
  readonly retryAfterMs?: number
}

/**
 * For receivers that answer 202 with `task-report-within: <seconds>`. `token` is the request's
 * header `task-report-token`. All reject with STALE_LEASE when the attempt is over: it was
 * reported, timed out or cancelled.
 */
export class ReportClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /** Reports success. `result` is stored with the task, truncated to 64 KiB. */
  async complete(token: string, result?: Payload, options: CallOptions = {}): Promise<void> {
    const request = { report: { reportToken: token }, completed: await encodeResult(result) }
    await this.calls.call('CompleteTask', request, options)
  }

  /** Reports a failure; the task's retry policy applies. */
  async fail(
    token: string,
    failure: ReportedFailure = {},
    options: CallOptions = {},
  ): Promise<void> {
    const { message = '', errorType = '', permanent = false } = failure
    const retryAfter = wireDuration(failure.retryAfterMs, 'retryAfterMs')
    const failed = { message, errorType, permanent, retryAfter }
    await this.calls.call('FailTask', { report: { reportToken: token }, failed }, options)
  }

  /** A heartbeat: extends the deadline by `withinMs` from now, or by the previous duration. */
  async goesOn(
    token: string,
    heartbeat: { readonly withinMs?: number; readonly progress?: string } = {},
    options: CallOptions = {},
  ): Promise<{ readonly isCancelled: boolean; readonly withinMs: number }> {
    const request = {
      report: { reportToken: token },
      progress: heartbeat.progress === undefined ? null : { progress: heartbeat.progress },
      leaseTtl: wireDuration(heartbeat.withinMs, 'withinMs'),
    }
    const answer = await this.calls.call('HeartbeatTask', request, options)
    return { isCancelled: answer.cancelRequested, withinMs: msOf(answer.leaseTtl) ?? 0 }
  }
}
