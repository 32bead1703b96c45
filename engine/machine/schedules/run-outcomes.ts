// A schedule remembers its last success and its last failure. The tasks of a monthly schedule are
// usually removed long before its next run, and a failed month would then look like a good one.

import { isRuleActive } from '../level.ts'
import type { TaskRecord } from '../records/records.ts'
import type { ScheduleLife } from '../records/schedule-records.ts'
import type { State } from '../state.ts'

export function countsAsExpired(state: State, run: TaskRecord): boolean {
  return run.state === 'EXPIRED' && isRuleActive(state, 'schedulesKeepExpiries')
}

/** Returns what the schedule remembers of a run that has just ended, or undefined if nothing. */
export function buildOutcomeChange(
  state: State,
  life: ScheduleLife,
  run: TaskRecord,
): Partial<ScheduleLife> | undefined {
  const { origin, endedAtMs, extra } = run
  const nominalMs = origin?.nominalMs ?? 0
  if (run.state === 'FAILED') {
    const error = extra?.endNote || run.attempts.at(-1)?.error || run.endReason
    return { lastFailure: { nominalMs, endedAtMs, error } }
  }
  if (countsAsExpired(state, run)) {
    const error = `it expired before it could start${extra?.endNote ? ` (${extra.endNote})` : ''}`
    return { lastFailure: { nominalMs, endedAtMs, error, isExpired: true } }
  }
  if (run.state !== 'COMPLETED') return undefined
  const lastSuccess = { nominalMs, endedAtMs, error: '' }
  if ((extra?.redriveCount ?? 0) === 0) return { lastSuccess }
  return { lastSuccess, recoveredCount: (life.recoveredCount ?? 0) + 1 }
}
