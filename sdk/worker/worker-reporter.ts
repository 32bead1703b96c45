// Sends the start, the progress and the outcome of a worker's attempts, and handles the node's
// answers. An outcome that the node finds invalid is replaced (worker-fallback.ts).
//   CLIENT-12. An outcome is resent, across connections, until a node accepts it or refuses it
//       permanently. The lease token makes the report idempotent.

import { convertItemError, SchedulerError } from '../base/errors.ts'
import { defaultRetryPolicy } from '../calls/call-retry-policy.ts'
import { WorkerAttempt } from './worker-attempt.ts'
import { chooseFallback, fallbacksMax } from './worker-fallback.ts'
import { type ReportResult, type Revocation, WorkerStream } from './worker-stream.ts'

/**
 * These error codes reject the report itself. Other errors concern the node or the connection, and
 * are retried.
 */
const reportRefusals = new Set(['STALE_LEASE', 'TASK_NOT_FOUND', 'INVALID_ARGUMENT'])

type ReportKind = 'started' | 'progress' | 'outcome'

/** What the reporter needs from its worker. */
interface ReportingWorker {
  readonly stream: () => WorkerStream | undefined
  /** Drops an attempt whose outcome needs no further report. */
  readonly forget: (attempt: WorkerAttempt) => void
  readonly loseLease: (attempt: WorkerAttempt) => void
  readonly revoke: (revocation: Revocation) => void
  readonly onError: (error: SchedulerError) => void
  readonly reportProblem: (code: string, message: string, cause: Error) => void
}

export class WorkerReporter {
  readonly #worker: ReportingWorker
  /** Unacknowledged reports on the current stream, by sequence number. */
  readonly #reports = new Map<string, { readonly attempt: WorkerAttempt; kind: ReportKind }>()
  #sequence = 0

  constructor(worker: ReportingWorker) {
    this.#worker = worker
  }

  /** Stops waiting for acknowledgements. The worker resends its outcomes on the next stream. */
  handleStreamEnd(): void {
    this.#reports.clear()
  }

  /** Sends the attempt's outcome if it has one. Sending it again is safe (CLIENT-12). */
  reportOutcome(attempt: WorkerAttempt): void {
    if (attempt.outcome !== undefined) this.report(attempt, 'outcome', attempt.outcome)
  }

  report(attempt: WorkerAttempt, kind: ReportKind, content: object): boolean {
    const stream = this.#worker.stream()
    if (stream === undefined) return false
    this.#sequence += 1
    const sequence = String(this.#sequence)
    const { taskId, leaseToken } = attempt
    this.#reports.set(sequence, { attempt, kind })
    const lastProgress = (kind === 'outcome' && attempt.output?.unconfirmed) || null
    const report = { taskId, leaseToken, lastProgress }
    stream.write({ report: { sequence, report, ...content } })
    return true
  }

  handleReportResult({ sequence, error: status }: ReportResult): void {
    const pending = this.#reports.get(sequence)
    this.#reports.delete(sequence)
    if (pending === undefined) return
    const { attempt, kind } = pending
    const error = status && convertItemError(status, {}, '')
    if (kind !== 'outcome') {
      if (error?.code === 'STALE_LEASE') this.#handleStaleLease(attempt, error)
      // Treat permanently rejected progress as stored, so that it is not sent again.
      if (kind === 'progress') attempt.output?.settle(!error || reportRefusals.has(error.code))
    } else if (error === null) this.#worker.forget(attempt)
    else this.#handleRefusedOutcome(attempt, error)
  }

  #handleStaleLease(attempt: WorkerAttempt, { metadata }: SchedulerError): void {
    this.#worker.loseLease(attempt)
    const cause = metadata['stop_reason']
    if (cause !== 'CANCELLED' && cause !== 'TERMINATED') return
    const { taskId, leaseToken } = attempt
    this.#worker.revoke({ taskId, leaseToken, reason: `REVOCATION_REASON_${cause}` })
  }

  #handleRefusedOutcome(attempt: WorkerAttempt, error: SchedulerError): void {
    if (!reportRefusals.has(error.code)) {
      if (error.tryAgain === 'no') this.#worker.onError(error)
      const waitMs = Math.max(error.retryAfterMs, defaultRetryPolicy.delayMsMax * Math.random())
      const stream = this.#worker.stream()
      setTimeout(() => {
        // A newer stream has resent the outcome already.
        if (stream === this.#worker.stream()) this.reportOutcome(attempt)
      }, waitMs)
      return
    }
    if (error.code === 'INVALID_ARGUMENT') this.#fallBack(attempt, error)
    else {
      if (!attempt.isCancelled) this.#worker.onError(error)
      this.#worker.forget(attempt)
    }
  }

  #fallBack(attempt: WorkerAttempt, error: SchedulerError): void {
    const { outcome = {}, taskId, fallbackCount } = attempt
    const fallback =
      fallbackCount < fallbacksMax ? chooseFallback(outcome, error.message) : undefined
    const change = fallback?.change ?? 'its lease will expire'
    const message = `the outcome of task ${taskId} was refused (${error.message}), so ${change}`
    this.#worker.reportProblem(error.code, message, error)
    if (fallback === undefined) {
      this.#worker.forget(attempt)
      return
    }
    attempt.fallbackCount += 1
    attempt.outcome = fallback.outcome
    this.reportOutcome(attempt)
  }
}
