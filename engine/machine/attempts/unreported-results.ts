// Builds the results of attempts that end without a report from their executor.

import type { AttemptResult } from '../command.ts'
import type { Lease, TaskRecord } from '../records/records.ts'
import type { State } from '../state.ts'

/** Builds the result of an attempt whose receiver accepted it and never reported back (LEASE-6). */
export function buildUnreportedResult(
  state: State,
  task: TaskRecord,
  { token, startedAtMs }: Lease,
): AttemptResult {
  return {
    task: task.number,
    token,
    outcome: 'TIMED_OUT',
    status: 202,
    error: 'outcome unknown: the receiver took it over, and did not report in time',
    response: new Uint8Array(0),
    startedAtMs: startedAtMs ?? 0,
    endedAtMs: state.atMs,
    retryAfterMs: 0,
    jitter: deriveJitter(task),
    details: { kind: 'TIMEOUT', errorType: '', contentType: '', truncated: false },
  }
}

/** Builds the result of an attempt whose worker said that it is stopping, and then fell silent. */
export function buildKilledResult(state: State, task: TaskRecord, lease: Lease): AttemptResult {
  return {
    ...buildUnreportedResult(state, task, lease),
    outcome: 'BROKEN_OFF',
    status: 0,
    error: 'outcome unknown: its worker fell silent while it was stopping, and was probably killed',
    startedAtMs: lease.grantedAtMs,
    details: { kind: 'LEASE_LOST', errorType: '', contentType: '', truncated: false },
  }
}

/**
 * Derives a backoff jitter from the task's number. The state machine has no source of randomness,
 * but tasks that fail together must not all retry at the same moment.
 */
export function deriveJitter({ number }: TaskRecord): number {
  return ((number % 65_536) * 40_503) % 65_536
}
