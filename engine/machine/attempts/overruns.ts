// Decides how long a task waits for a handler that is still running after its timeout (LEASE-10).
// A short wait frees a job that hangs. But a job that is merely slow would then start again beside
// itself every few minutes, until its copies fill the worker. So the wait grows.
//
// An overrun consists of periods of five minutes, and a lease never lasts beyond the current one.
// At the end of each, the leader either adds a period or abandons the handler:
//
//   timeout ──▶ period 1 ──▶ period 2 ──▶ …     the handler's report, or the loss of its worker,
//                  ╰────────────┴──▶ abandoned   ends the attempt at any time
//
//   LEASE-11. After a timeout that a user has set, a period is added only if the attempts just
//       before this one were abandoned too, and another attempt would follow. Whatever rules that
//       attempt out, such as a cancel or an update of the retry policy, therefore ends the wait
//       within five minutes, although its command knows nothing of overruns.
//   LEASE-12. If nobody has set the timeout, nothing says that the handler hangs, so the task never
//       runs beside it. Periods are added for a day, and the task then becomes a dead letter. That
//       holds in the last attempt too, since a redrive or a schedule's next run would overlap the
//       handler just as a retry would. Only a cancel or an earlier attempt's success ends this wait.

import { rulesSince } from '#base/feature-levels'
import { limits } from '../limits.ts'
import type { Lease, TaskRecord } from '../records/records.ts'
import { extendLease, type State } from '../state.ts'
import { countedAttempts, hasEnded } from '../tasks/task-rules.ts'
import { findAttemptTimeoutMs } from './attempt-facts.ts'
import { decideRetry } from './retry.ts'

/** This error type is stored, and marks an attempt whose handler still ran when the wait ended. */
export const abandonedErrorType = 'HandlerAbandoned'

/**
 * Returns whether the task waits for its handler instead of ever starting a retry beside it
 * (LEASE-12). A task does not record who chose its timeout, so the default counts as unset.
 */
export function neverOverlaps(task: TaskRecord, level: number): boolean {
  const isUnset = findAttemptTimeoutMs(task) === limits.attemptTimeoutMsDefault
  return isUnset && level >= rulesSince.defaultTimeoutsNeverOverlap
}

/** Computes how long the attempt in flight may overrun. `level` is the shard's level. */
export function computeOverrunMsMax(task: TaskRecord, level: number): number {
  if (neverOverlaps(task, level)) return limits.defaultTimeoutOverrunMsMax
  if (level < rulesSince.overrunsGrow) return limits.overrunMsMax
  const { attempts } = task
  const lastOther = attempts.findLastIndex((one) => one.details?.errorType !== abandonedErrorType)
  // A redrive or a stored step begins the count of attempts again, and with it the waits.
  const abandonedCount = Math.min(attempts.length - 1 - lastOther, countedAttempts(task) - 1)
  return limits.grownOverrunsMs.slice(0, Math.max(0, abandonedCount)).at(-1) ?? limits.overrunMsMax
}

/** Returns the number of periods that the lease's overrun has been given so far. */
export function countOverrunPeriods({ overrun, overrunPeriod = 1 }: Lease): number {
  return overrun === 'BEGUN' ? overrunPeriod : 0
}

/**
 * Returns the number of the period to add to an overrun, or undefined if the handler is to be
 * abandoned. `retryAtMs` is the earliest time at which the retry would then be due, or Infinity if
 * a retry rule forbids it.
 */
export function findNextOverrunPeriod(
  task: TaskRecord,
  level: number,
  retryAtMs: number,
): number | undefined {
  const { lease } = task
  if (lease?.overrun !== 'BEGUN' || hasEnded(task)) return undefined
  if (lease.earlierSuccess !== undefined) return undefined
  if (!neverOverlaps(task, level) && !wouldBeRetried(task, retryAtMs)) return undefined
  const next = countOverrunPeriods(lease) + 1
  return next * limits.overrunMsMax <= computeOverrunMsMax(task, level) ? next : undefined
}

function wouldBeRetried(task: TaskRecord, retryAtMs: number): boolean {
  if (task.extra?.isReplaced === true || task.definition.guarantee === 'AT_MOST_ONCE') return false
  return Number.isFinite(retryAtMs) && decideRetry(task, retryAtMs).again
}

/**
 * Adds a period to the lease, and returns whether it did. The leader repeats its report until that
 * is applied, so only the period after the current one counts.
 */
export function addOverrunPeriod(
  state: State,
  task: TaskRecord & { readonly lease: Lease },
  period: number,
): boolean {
  const { lease } = task
  if (lease.overrun === undefined || period !== countOverrunPeriods(lease) + 1) return false
  const deadlineMs = lease.deadlineMs + limits.overrunMsMax
  const numbered = period > 1 && { overrunPeriod: period }
  extendLease(state, task, { ...lease, overrun: 'BEGUN', deadlineMs, ...numbered })
  return true
}
