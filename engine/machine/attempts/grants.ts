// Grants leases, which begin attempts, and ends tasks that have waited too long for a lease. The
// leader chooses the tasks and who runs them. Each choice is checked against the task's record when
// the command is applied.
//   ATTEMPT-1. No attempt begins before its task is due by the shard clock (never early).

import { assert } from '#base/assert'
import { hasOwnDueTime } from './attempt-facts.ts'
import { cutText } from './attempt-output.ts'
import { cancelIfAncestorCancelled } from '../groups/barriers.ts'
import type { EndWaits, ExpireTasks, GrantLeases, Outcome } from '../command.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import { failIfInDoubt, noteIfSleptThroughLostPeriod } from '../tasks/lost-period.ts'
import { cancelIfFailureIsOver, cancelOutdatedHandlerAbove } from '../tasks/outdated-failures.ts'
import { isBlockedByOrder } from '../ordering/ordering-rules.ts'
import type { SessionRecord, TaskRecord } from '../records/records.ts'
import { findLiveSession } from './sessions.ts'
import { failIfOutOfAttempts, failIfSentOnce, isTooLateToStart } from './start-limits.ts'
import { addExtra, changeTask, markEnded, ok, type State, removeExtra } from '../state.ts'
import {
  ageBeginsMs,
  isReady,
  isTooOld,
  hasMissedStartDeadline,
  isSuspended,
} from '../tasks/task-rules.ts'
import { resumeSteps, recheckSilentCalls } from '../steps/step-waits.ts'
import { presentClockMs } from '../timers/present.ts'
import { correctDueTimeIfAhead } from '../tasks/correct-due-time.ts'

export function grantLeases(state: State, command: GrantLeases): Outcome {
  const session = findLiveSession(state, command.sessionId)
  const granted: number[] = []
  command.keys.forEach((key, position) => {
    // A successful grant has already removed the key from the ready queue, so only a refused key
    // needs cleaning up.
    if (session !== undefined && tryGrant(state, key, session, command)) granted.push(position)
    else state.listener?.taskConsidered(key)
  })
  if (session === undefined) return { ok: false, code: 'SESSION_NOT_FOUND', version: 0 }
  return { ...ok(0), granted }
}

function tryGrant(
  state: State,
  key: string,
  session: SessionRecord,
  command: GrantLeases,
): boolean {
  const task = state.tasks.read(key)
  if (task === undefined || !isReady(task, state.clockMs)) return false
  cancelOutdatedHandlerAbove(state, task)
  if (cancelIfAncestorCancelled(state, task)) return false
  if (cancelIfFailureIsOver(state, task)) return false
  if (failIfInDoubt(state, task)) return false
  if (task.state === 'RETRYING' && failIfSentOnce(state, task)) return false
  if (task.state === 'RETRYING' && failIfOutOfAttempts(state, task)) return false
  if (isTooLateToStart(task, presentClockMs(state), state.level)) {
    expireTask(state, task)
    return false
  }
  if (isBlockedByOrder(state, task, state.clockMs)) return false
  const token = state.appliedIndex
  const lastToken = task.attempts.at(-1)?.token ?? 0
  // The task's previous attempt was granted and ended within this same entry. A second grant would
  // reuse its fencing token (LEASE-2).
  if (lastToken === token) return false
  assert(lastToken < token, 'LEASE-2: tokens grow', key)
  correctDueTimeIfAhead(state, task)
  if (isSuspended(task)) {
    recheckSilentCalls(state, task)
    noteIfSleptThroughLostPeriod(state, task)
  }
  const { definition } = task
  const { id, nodeId } = session
  const { start, worker } = command
  const deadlineMs = state.clockMs + definition.attemptTimeoutMs + limits.leaseGraceMs
  const agesAnew = isSuspended(task) || startsLate(state, task)
  const dueMs = task.nextAttemptAtMs
  const keepsDueTime = hasOwnDueTime(task) && isRuleActive(state, 'attemptsKeepFacts')
  const isShared = command.isShared === true && isRuleActive(state, 'sharedLossesAreFree')
  changeTask(state, task, start ? 'RUNNING' : 'CLAIMED', (t) => {
    if (agesAnew) addExtra(t, { agesFromMs: state.clockMs })
    removeExtra(t, 'snoozeKind')
    if (t.extra?.steps !== undefined) resumeSteps(state, t, t.extra.steps)
    const attempt = t.attemptCount + 1
    t.attemptCount = attempt
    t.nextAttemptAtMs = 0
    const lease = { sessionId: id, nodeId, token, attempt, grantedAtMs: state.atMs, deadlineMs }
    t.lease = worker === undefined ? lease : { ...lease, worker }
    if (keepsDueTime) t.lease = { ...t.lease, dueMs }
    if (command.mayOverrun === true) t.lease = { ...t.lease, overrun: 'ALLOWED' }
    if (isShared) t.lease = { ...t.lease, isShared }
  })
  return true
}

/**
 * Returns whether the first attempt is so late that the task's maximum age should count from now. A
 * pause, an outage or a backlog must not use up the time that was meant for retries. A delay of up
 * to a tenth of the maximum age is ignored, which saves most tasks an extra stored field.
 */
function startsLate(state: State, task: TaskRecord): boolean {
  const { maxAgeMs } = task.definition.retry
  if (task.state !== 'PENDING' || maxAgeMs === 0) return false
  return (
    (presentClockMs(state) - ageBeginsMs(task)) * 10 > maxAgeMs &&
    isRuleActive(state, 'ageBeginsAtStart')
  )
}

export function expireTasks(state: State, command: ExpireTasks): Outcome {
  const expired: number[] = []
  for (const [position, key] of command.keys.entries()) {
    const task = state.tasks.read(key)
    if (task !== undefined && isTooLateToStart(task, presentClockMs(state), state.level)) {
      expireTask(state, task)
      expired.push(position)
      if (command.pausedRuns?.includes(position)) state.endedByPause.add(task.number)
    }
    state.listener?.taskConsidered(key)
  }
  return { ...ok(0), granted: expired }
}

export function endWaits(state: State, command: EndWaits): Outcome {
  const ended: number[] = []
  for (const [position, key] of command.keys.entries()) {
    const task = state.tasks.read(key)
    if (task !== undefined && endWait(state, task, command.notes[position] ?? '')) {
      ended.push(position)
      if (command.pausedRuns?.includes(position)) state.endedByPause.add(task.number)
    }
    state.listener?.taskConsidered(key)
  }
  return { ...ok(0), granted: ended }
}

function endWait(state: State, task: TaskRecord, endNote: string): boolean {
  const isMissed = hasMissedStartDeadline(task, presentClockMs(state))
  if (!isMissed && !isTooOld(task, presentClockMs(state))) return false
  if (failIfInDoubt(state, task)) return true
  changeTask(state, task, isMissed ? 'EXPIRED' : 'FAILED', (t) => {
    markEnded(state, t, isMissed ? 'START_DEADLINE' : 'MAX_AGE')
    addExtra(t, { endNote: cutText(endNote, limits.errorCharsMax) })
  })
  return true
}

export function expireTask(state: State, task: TaskRecord): void {
  if (failIfInDoubt(state, task)) return
  if (!hasMissedStartDeadline(task, presentClockMs(state)))
    changeTask(state, task, 'FAILED', (t) => markEnded(state, t, 'MAX_AGE'))
  else changeTask(state, task, 'EXPIRED', (t) => markEnded(state, t, 'START_DEADLINE'))
}
