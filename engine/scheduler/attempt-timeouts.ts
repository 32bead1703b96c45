// Attempt timeouts of workers, however they are connected: finds the leases whose time is over.
// It keeps no list of them, so a new leader knows as much as the old one.

import type { AttemptReport } from '#engine/delivery/attempt'
import { type LeasedTask, timeoutAtMs } from '#machine'
import { type HeldTask, isWorkerSession } from './work-calls.ts'
import type { LeaderContext } from './work-plan.ts'

/** Minimum time between two scans of all leases. */
const scanIntervalMs = 100
/** Attempts that one entry ends. */
const timeoutsPerEntryMax = 256
/** Results that were held up by a failover or a stall get this long to reach the leader. */
export const afterFailoverMs = 3_000

/** The report of a timeout. It keeps what the worker has `said` about the handler's end. */
export function timedOut(nowMs: number, said?: AttemptReport): AttemptReport {
  const { errorType = '', contentType = '', truncated = false } = said?.details ?? {}
  return {
    outcome: 'TIMED_OUT',
    status: 0,
    error: `the worker did not end it within the attempt timeout${said ? `: ${said.error}` : ''}`,
    response: said?.response ?? new Uint8Array(0),
    startedAtMs: nowMs,
    endedAtMs: nowMs,
    retryAfterMs: 0,
    details: { kind: 'TIMEOUT', errorType, contentType, truncated },
  }
}

export class AttemptTimeouts {
  private readonly options: Pick<LeaderContext, 'machine' | 'clock' | 'wakeAt'>
  /** Shard time of the next scan. */
  private scanAtMs = 0
  /** The leases granted before this term or the last stall, and their earliest timeout. */
  private inherited: { readonly token: number; readonly notBeforeMs: number } | undefined

  constructor(options: AttemptTimeouts['options']) {
    this.options = options
  }

  /** Gives the attempts in flight `afterFailoverMs` from now to report. */
  postpone(): void {
    this.scanAtMs = 0
    this.inherited = undefined
  }

  /** An attempt may time out at this shard time. */
  expect(atMs: number): void {
    this.scanAtMs = Math.min(this.scanAtMs, atMs)
  }

  /** The attempts that have timed out by `asOfMs`. */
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
      const atMs = this.endOf(lease)
      // Those that are taken count too: their entry may be dropped.
      nextMs = Math.min(nextMs, atMs)
      if (atMs > asOfMs) continue
      if (over.push({ key: lease.key, token: lease.token }) === timeoutsPerEntryMax) break
    }
    this.scanAtMs = Math.max(nextMs, asOfMs + scanIntervalMs)
    return over
  }

  private endOf(lease: LeasedTask): number {
    const { token = 0, notBeforeMs = 0 } = this.inherited ?? {}
    return Math.max(timeoutAtMs(lease), lease.token <= token ? notBeforeMs : 0)
  }
}
