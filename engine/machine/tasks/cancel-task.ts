// Applies CancelTask and DeleteTask. A forced deletion cancels its task first.

import { appendAttempt } from '../attempts/attempt-list.ts'
import { buildUnreportedAttempt } from '../attempts/attempts.ts'
import { readIncludingBuffered, storeIfBuffered } from '../schedules/buffered-runs.ts'
import type { CancelTask, DeleteTask, Outcome } from '../command.ts'
import {
  findRequest,
  rememberCreation,
  releaseUnused,
  findRememberedRequest,
  rememberRequest,
  withRequest,
} from './idempotency.ts'
import { keepCreationHash } from './creating-request.ts'
import { isKnownDone } from '../attempts/late-success.ts'
import { listLineage } from './lineage.ts'
import { isRuleActive } from '../level.ts'
import type { EndReason, TaskRecord } from '../records/records.ts'
import { mayStillRun } from '../groups/ancestors.ts'
import { countAnew } from '../groups/barriers.ts'
import { cancelDescendants } from '../groups/begin-sweep.ts'
import { unlinkChild } from '../groups/siblings.ts'
import { addExtra, changeTask, markEnded, ok, setCancelMark, type State } from '../state.ts'
import { hasEnded } from './task-rules.ts'
import { buildCancelMark, clearCancelMark, findOperationAbove } from '../undo/cancel-marks.ts'
import {
  checkWritePreconditions,
  findPreviousOutcome,
  notFound,
  refuseIfStillNeeded,
  refuseIfVersionDiffers,
  withInFlightAttempt,
} from './write-preconditions.ts'
import { removeTask } from './remove-task.ts'

export function cancelTask(state: State, command: CancelTask): Outcome {
  let task = readIncludingBuffered(state, command.key)
  if (task === undefined) return notFound
  if (task.state === 'CANCELLED') {
    if (command.operation === undefined) clearCancelMark(state, task)
    const previous = findRequest(task, command.requestHash)
    return withInFlightAttempt(
      ok(previous?.version ?? task.version, true),
      findCancelledAttempt(task),
    )
  }
  if (endsDeadLetter(state, task, command)) return cancelFailedWork(state, task, command)
  if (hasEnded(task) && refuseIfVersionDiffers(task, command.expectedVersion) === undefined) {
    cancelDescendants(state, task)
  }
  const refused = checkWritePreconditions(task, command)
  if (refused !== undefined) return refused
  const isSpared = command.sparesStarted === true && task.lease !== undefined
  if (isSpared && isRuleActive(state, 'bulkCancelsSpareStarted')) {
    return { ok: false, code: 'VERSION_MISMATCH', version: task.version }
  }
  task = storeIfBuffered(state, task)
  const { requestHash: hash, reason = '', operation } = command
  return withInFlightAttempt(
    ok(task.version + 1),
    cancelNow(state, task, { hash, reason, operation }),
  )
}

/**
 * A client that names a task reads CANCELLED as "the customer was not charged". So its cancel
 * leaves a dead letter whose work a rerun or a late success has done, as it does a completed task.
 */
function endsDeadLetter(state: State, task: TaskRecord, command: CancelTask): boolean {
  if (task.state !== 'FAILED' || !command.endsDeadLetter) return false
  const isDone = task.extra?.lineage?.settledBy !== undefined || isKnownDone(task)
  return isRuleActive(state, 'deadLettersStay') && (!isDone || command.operation !== undefined)
}

/**
 * Cancels a dead letter, and the others of its lineage that may still run. They all stand for the
 * same work, so an unfinished copy would otherwise do it, or a failed one at the next bulk redrive.
 * A bulk operation changes only what its filter and its dry run have selected.
 */
function cancelFailedWork(state: State, task: TaskRecord, command: CancelTask): Outcome {
  const { requestHash: hash, reason = '', operation } = command
  const refused =
    findPreviousOutcome(task, hash) ?? refuseIfVersionDiffers(task, command.expectedVersion)
  if (refused !== undefined) return refused
  const lineage = operation === undefined ? listLineage(state.tasks, task) : []
  for (const one of [task, ...lineage.filter(mayStillRun)]) {
    const hadEnded = hasEnded(one)
    cancelNow(state, one, { hash: one === task ? hash : 0, reason, operation })
    if (hadEnded) cancelDescendants(state, one)
  }
  return ok(task.version)
}

/**
 * Cancels an unfinished task or a dead letter. Returns the number of the attempt that was in
 * flight, or 0 if there was none.
 */
export function cancelNow(
  state: State,
  task: TaskRecord,
  by: {
    readonly hash: number
    readonly reason: string
    readonly end?: EndReason
    readonly operation?: string | undefined
  },
): number {
  const { lease } = task
  const attempt = lease?.attempt ?? 0
  const wasDeadLetter = task.state === 'FAILED'
  const isKept = lease?.worker !== undefined && isRuleActive(state, 'leasesOutlastCancels')
  const isByParent = by.end === 'PARENT_CANCELLED'
  const mark = buildCancelMark(
    task,
    isByParent ? findOperationAbove(state.tasks, task) : by.operation,
  )
  changeTask(state, task, 'CANCELLED', (t) => {
    if (lease !== undefined) {
      appendAttempt(state, t, buildUnreportedAttempt(state, lease, 'CANCELLED'))
      if (!isKept) t.lease = undefined
    }
    if (by.reason !== '' || wasDeadLetter) addExtra(t, { endNote: by.reason })
    keepCreationHash(state, t)
    t.requests = withRequest(t.requests, { hash: by.hash, version: t.version + 1, attempt })
    markEnded(state, t, by.end ?? 'CANCELLED_BY_CLIENT')
    setCancelMark(t, mark)
  })
  if (wasDeadLetter) countAnew(state, task, 'failed')
  if (lease !== undefined) {
    const { sessionId, token } = lease
    state.revoked.push({ task: task.number, sessionId, token })
  }
  return attempt
}

/** Returns the number of the attempt that an earlier cancel interrupted, or 0 if there was none. */
function findCancelledAttempt(task: TaskRecord): number {
  const last = task.attempts.at(-1)
  return last?.outcome === 'CANCELLED' ? last.attempt : 0
}

export function deleteTask(state: State, command: DeleteTask): Outcome {
  const { key, requestHash: hash, expectedVersion, force, memoryMs } = command
  // Check this first, because a delayed repetition must not delete a new task with the same id.
  const before = findRememberedRequest(state, key, hash)
  if (before !== undefined) return withInFlightAttempt(ok(0, true), before.attempt ?? 0)
  let task = readIncludingBuffered(state, key)
  if (task === undefined) return notFound
  const refused = refuseIfVersionDiffers(task, expectedVersion) ?? refuseIfStillNeeded(state, task)
  if (refused !== undefined) return refused
  let attempt = 0
  if (!hasEnded(task)) {
    if (!force) return { ok: false, code: 'TASK_NOT_ENDED', version: task.version }
    task = storeIfBuffered(state, task)
    attempt = cancelNow(state, task, { hash: 0, reason: '' })
  } else if (task.state === 'CANCELLED') {
    attempt = findCancelledAttempt(task)
  }
  const { version } = task
  releaseUnused(state, task)
  unlinkChild(state, task)
  removeTask(state, task)
  rememberRequest(state, { key, hash, memoryMs, attempt })
  // Find the create request. It is gone if `idempotencyRecordsMax` later requests have displaced
  // it.
  const requests = task.requests.filter(({ version: made }) => made === 1)
  const { createdAtMs } = task
  // A digest's create request is already remembered as its first event. Remembering it again here
  // would shorten the time for which a repetition is recognised (COLLECT-1).
  if (task.extra?.collected === undefined) {
    rememberCreation(state, { key, createdAtMs, requests }, command.creationMemoryMs)
  }
  return withInFlightAttempt(ok(version), attempt)
}
