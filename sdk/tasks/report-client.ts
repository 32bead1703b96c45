// `client.reports`: asynchronous completion, for webhook receivers that finish their work later.

import { encodeResult } from '../base/handler-result.ts'
import type { Calls } from '../calls/calls.ts'
import type { Payload } from '../base/field-codecs.ts'
import type { CallOptions } from '../calls/options.ts'
import { msOf, wireDuration } from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions, onlyNames, toggle } from '../base/option-names.ts'

export interface ReportedFailure {
  /** A human-readable description of the failure. */
  readonly message?: string
  /** The type of the error, which the task's retry rules can match. */
  readonly errorType?: string
  /** Fails the task without further retries. Defaults to false. */
  readonly permanent?: boolean
  /** The minimum delay before the next attempt. */
  readonly retryAfterMs?: number
}

/**
 * Reports the outcome of a webhook after its receiver has responded with 202 and
 * `task-report-within: <seconds>`. `token` is the value of the request's `task-report-token`
 * header. All methods reject with STALE_LEASE if the attempt has already been reported, has timed
 * out or was cancelled.
 */
export class ReportClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /** Reports success. `result` is stored with the task, truncated to 64 KiB. */
  async complete(token: string, result?: Payload, options: CallOptions = {}): Promise<void> {
    checkOptions(options, this.calls.callFields)
    const request = { report: { reportToken: token }, completed: await encodeResult(result) }
    await this.calls.call('CompleteTask', request, options)
  }

  /** Reports a failure; the task's retry policy applies. */
  async fail(
    token: string,
    failure: ReportedFailure = {},
    options: CallOptions = {},
  ): Promise<void> {
    checkOptions(failure, {
      ...onlyNames('message', 'errorType', 'retryAfterMs'),
      permanent: toggle,
    })
    checkOptions(options, this.calls.callFields)
    const { message = '', errorType = '', permanent = false } = failure
    const retryAfter = wireDuration(failure.retryAfterMs, 'retryAfterMs')
    const failed = { message, errorType, permanent, retryAfter }
    await this.calls.call('FailTask', { report: { reportToken: token }, failed }, options)
  }

  /**
   * Reports that the work is still running. The new deadline is `withinMs` from now, which defaults
   * to the previous duration.
   */
  async goesOn(
    token: string,
    heartbeat: { readonly withinMs?: number; readonly progress?: string } = {},
    options: CallOptions = {},
  ): Promise<{ readonly isCancelled: boolean; readonly withinMs: number }> {
    checkOptions(heartbeat, onlyNames('withinMs', 'progress'))
    checkOptions(options, this.calls.callFields)
    const request = {
      report: { reportToken: token },
      progress: heartbeat.progress === undefined ? null : { progress: heartbeat.progress },
      leaseTtl: wireDuration(heartbeat.withinMs, 'withinMs'),
    }
    const answer = await this.calls.call('HeartbeatTask', request, options)
    return { isCancelled: answer.cancelRequested, withinMs: msOf(answer.leaseTtl) ?? 0 }
  }
}
