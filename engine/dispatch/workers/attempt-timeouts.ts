// Finds the attempts of pull workers that have exceeded their timeout, so that the shard's leader
// can end them. It scans the replicated leases instead of keeping its own list. It therefore works
// the same however a worker is connected, and a new leader needs nothing from the old one.

import type { AttemptReport } from '#engine/delivery/attempt'
import { setBounded } from '#engine/kernel/caches'
import {
  abandonedErrorType,
  findAttemptTimeoutMs,
  type LeasedTask,
  type TaskRecord,
  timeoutAtMs,
} from '#machine'
import { type HeldTask, isWorkerSession } from './work-calls.ts'
import type { LeaderContext } from '../pass/work-plan.ts'

/** Minimum time between two scans of all leases. */
const scanIntervalMs = 100
/** The maximum number of attempts that one log entry times out. */
const timeoutsPerEntryMax = 256
const extensionsMax = 1_024
/** Results that were held up by a failover or a stall get this long to reach the leader. */
export const afterFailoverMs = 3_000

const timeoutError = 'the worker did not end it within the attempt timeout'

/**
 * Builds the report of a timed-out attempt. If the worker sent a report of its own (`said`), that
 * report's error, response and details are preserved.
 */
export function buildTimeoutReport(nowMs: number, said?: AttemptReport): AttemptReport {
  const { errorType = '', contentType = '', truncated = false } = said?.details ?? {}
  return {
    outcome: 'TIMED_OUT',
    status: 0,
    error: `${timeoutError}${said ? `: ${said.error}` : ''}`,
    response: said?.response ?? new Uint8Array(0),
    startedAtMs: nowMs,
    endedAtMs: nowMs,
    retryAfterMs: 0,
    details: { kind: 'TIMEOUT', errorType, contentType, truncated },
  }
}

/** Builds the report of an attempt whose handler is still running at the end of its overrun. */
export function buildAbandonedReport(nowMs: number): AttemptReport {
  return {
    ...buildTimeoutReport(nowMs),
    error: `${timeoutError}: its handler was still running when the wait for it ended`,
    details: { kind: 'TIMEOUT', errorType: abandonedErrorType, contentType: '', truncated: false },
  }
}

/** Names the job and its timeout in the error of a timed-out attempt. Other errors stay. */
export function addTimeoutAdvice(error: string, task: TaskRecord): string {
  if (!error.startsWith(timeoutError)) return error
  const { extra } = task.definition
  const what = extra?.handler ? `job ${extra.handler}` : 'the task'
  const limit = `${what} may take ${findAttemptTimeoutMs(task) / 1_000} s`
  // The advice comes first, because a long error of the handler is truncated.
  const rest = error.slice(timeoutError.length)
  return `${timeoutError} (${limit}; raise its timeout if it needs longer)${rest}`
}

export class AttemptTimeouts {
  private readonly options: Pick<LeaderContext, 'machine' | 'clock' | 'wakeAt'>
  /** The time of the next scan, on the shard's replicated clock. */
  private scanAtMs = 0
  /**
   * The grace period after a failover or a stall. Leases with a fencing token up to `token` were
   * granted before it, and do not time out before `notBeforeMs`.
   */
  private inherited: { readonly token: number; readonly notBeforeMs: number } | undefined
  /** The extra time of the grants that a gateway has held back, by task key. */
  private readonly extensions = new Map<string, { token: number; extraMs: number }>()

  constructor(options: AttemptTimeouts['options']) {
    this.options = options
  }

  /** Gives the attempts in flight `afterFailoverMs` from now to report. */
  postpone(): void {
    this.scanAtMs = 0
    this.inherited = undefined
  }

  /**
   * Gives an attempt more time, because its worker gets it late. The lease outlasts the timeout by
   * `leaseGraceMs`, so nothing has to be replicated. A new leader does not know of the extension.
   */
  extend({ key, token }: HeldTask, extraMs: number): void {
    setBounded(this.extensions, key, { token, extraMs }, extensionsMax)
  }

  /** Makes sure that a scan runs by `atMs`, the shard time at which an attempt may time out. */
  scheduleScan(atMs: number): void {
    this.scanAtMs = Math.min(this.scanAtMs, atMs)
  }

  /** Returns the attempts that have timed out by `asOfMs`, and schedules the next scan. */
  take(asOfMs: number): HeldTask[] {
    const { machine, clock, wakeAt } = this.options
    this.inherited ??= { token: machine().appliedIndex, notBeforeMs: asOfMs + afterFailoverMs }
    const over = asOfMs >= this.scanAtMs ? this.scan(asOfMs) : []
    if (this.scanAtMs < Infinity && machine().leaseCount > 0) {
      wakeAt(clock.wallMs() + this.scanAtMs - asOfMs)
    }
    return over
  }

  private scan(asOfMs: number): HeldTask[] {
    const over: HeldTask[] = []
    let nextMs = Infinity
    for (const lease of this.options.machine().leases()) {
      if (!isWorkerSession(lease.sessionId)) continue
      const atMs = this.computeDeadlineMs(lease)
      // Leases that time out now also count towards the next scan: the entry that ends them may be
      // dropped, and then they must be found again.
      nextMs = Math.min(nextMs, atMs)
      if (atMs > asOfMs) continue
      if (over.push({ key: lease.key, token: lease.token }) === timeoutsPerEntryMax) break
    }
    this.scanAtMs = Math.max(nextMs, asOfMs + scanIntervalMs)
    return over
  }

  private computeDeadlineMs(lease: LeasedTask): number {
    const { token = 0, notBeforeMs = 0 } = this.inherited ?? {}
    const extension = this.extensions.get(lease.key)
    const extraMs = extension?.token === lease.token ? extension.extraMs : 0
    return Math.max(timeoutAtMs(lease) + extraMs, lease.token <= token ? notBeforeMs : 0)
  }
}
