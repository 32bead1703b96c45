// Applies the commands that change a task's content or due time: update, reschedule and run now.

import { keepAge } from '../attempts/start-limits.ts'
import { countRedrive, hasFailedWaiting, passBarrier, revive } from '../groups/barriers.ts'
import type { Outcome, RescheduleTask, RunTask, UpdateTask } from '../command.ts'
import { awaitsSlot, isBlocked } from '../records/family-records.ts'
import { withRequest } from './idempotency.ts'
import { buildCreationField, keepCreationHash } from './creating-request.ts'
import {
  computeDueMsAfterEdit,
  failIfInDoubt,
  markIfMayHaveRunBeforeRestore,
} from './lost-period.ts'
import type { TaskDefinition, TaskRecord } from '../records/records.ts'
import { startRedrivenRun } from '../schedules/run-slots.ts'
import { addExtra, assertDefinition, changeTask, nowMs, ok, type State } from '../state.ts'
import { reviseTask } from './revisions.ts'
import { dueAtMs, isWaiting, isSuspended, withoutJitter } from './task-rules.ts'
import {
  checkWritePreconditions,
  findPreviousOutcome,
  notFound,
  refuseIfAncestorCancelled,
  refuseIfChildrenAreLost,
  refuseIfTooLateForNewKey,
  refuseIfVersionDiffers,
  withInFlightAttempt,
  refuseIfStepsConflict,
} from './write-preconditions.ts'
import { cutBackoffsShort } from '../steps/step-backoffs.ts'
import { skipNextSleep, wakeIfSooner } from '../steps/step-waits.ts'

export function updateTask(state: State, command: UpdateTask): Outcome {
  const task = state.tasks.read(command.key)
  if (task === undefined) return notFound
  const refused =
    checkWritePreconditions(task, command) ??
    refuseIfTooLateForNewKey(task, command) ??
    refuseIfStepsConflict(task, command) ??
    refuseIfMayHaveRunBeforeRestore(state, task)
  if (refused !== undefined) return refused
  const { definition, requestHash: hash } = command
  const attempt = task.lease?.attempt ?? 0
  assertDefinition(definition)
  const moved = dueAtMs(definition) !== dueAtMs(task.definition)
  if (moved && definition.guarantee === 'AT_LEAST_ONCE') markIfMayHaveRunBeforeRestore(state, task)
  changeTask(state, task, task.state, (t) => {
    keepAge(state, t, definition)
    reviseTask(state, t, definition, command.renewsKey)
    keepCreationHash(state, t)
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt })
    // A retry keeps its time unless the client gives a new one. If an attempt is in flight, the new
    // time applies to the next attempt.
    if (t.state === 'PENDING' || (t.state === 'RETRYING' && moved)) {
      t.nextAttemptAtMs = computeDueMsAfterEdit(state, definition)
      cutBackoffsShort(t)
    }
  })
  // A new key has dropped the steps that the job was waiting for.
  if (command.renewsKey === true) wakeIfSooner(state, task)
  return withInFlightAttempt(ok(task.version), attempt)
}

/**
 * Moves a task to the given time. Unlike an update, it also moves a retry when that time equals the
 * task's original due time.
 */
export function rescheduleTask(state: State, command: RescheduleTask): Outcome {
  const task = state.tasks.read(command.key)
  if (task === undefined) return notFound
  const refused =
    checkWritePreconditions(task, command) ?? refuseIfMayHaveRunBeforeRestore(state, task)
  if (refused !== undefined) return refused
  const attempt = task.lease?.attempt ?? 0
  const { fireAtMs, requestHash: hash } = command
  markIfMayHaveRunBeforeRestore(state, task)
  redefine(state, task, { definition: { ...task.definition, fireAtMs }, hash })
  return withInFlightAttempt(ok(task.version), attempt)
}

/** Makes a task due now. A task that is already due keeps its time. */
export function runTask(state: State, command: RunTask): Outcome {
  const task = state.tasks.read(command.key)
  if (task === undefined) return notFound
  const { requestHash: hash, atMs, expectedVersion } = command
  const refused = hasFailedWaiting(task)
    ? (findPreviousOutcome(task, hash) ??
      refuseIfVersionDiffers(task, expectedVersion) ??
      refuseIfAncestorCancelled(state, task) ??
      refuseIfChildrenAreLost(task))
    : checkWritePreconditions(task, command)
  if (refused !== undefined) return refused
  if (hasFailedWaiting(task)) {
    revive(state, task)
    countRedrive(state, task)
  }
  if (!isWaiting(task)) return { ok: false, code: 'TASK_IN_FLIGHT', version: task.version }
  changeTask(state, task, task.state, (t) => {
    // Move `fireAtMs` as well, so that the task does not start before its own due time. The jitter
    // is dropped with the rest of the wait.
    const fireAtMs = Math.min(t.definition.fireAtMs, atMs)
    const definition = withoutJitter({ ...t.definition, fireAtMs })
    keepAge(state, t, definition)
    t.definition = definition
    if (command.endsSleep === true && isSuspended(t)) skipNextSleep(state, t)
    cutBackoffsShort(t)
    t.nextAttemptAtMs = Math.min(t.nextAttemptAtMs, Math.max(atMs, fireAtMs))
    keepCreationHash(state, t)
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt: 0 })
  })
  if (awaitsSlot(task)) startRedrivenRun(state, task)
  if (isBlocked(task)) passBarrier(state, task, 'FORCED')
  return ok(task.version)
}

/** Gives the task a new definition, including its due time. */
export function redefine(
  state: State,
  task: TaskRecord,
  to: {
    readonly definition: TaskDefinition
    readonly hash: number
    /** If true, the attempt count and the age restart, however often the old content has failed. */
    readonly resetsRetries?: boolean
    /** If true, the request counts as the one that created the task. */
    readonly isCreation?: boolean
  },
): void {
  const { definition, hash, resetsRetries = false } = to
  const attempt = task.lease?.attempt ?? 0
  assertDefinition(definition)
  const agesFromMs = nowMs(state)
  const creation = to.isCreation && buildCreationField(state, hash)
  changeTask(state, task, task.state, (t) => {
    keepAge(state, t, definition)
    reviseTask(state, t, definition)
    keepCreationHash(state, t)
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt })
    if (resetsRetries) addExtra(t, { attemptsBefore: t.attemptCount, agesFromMs })
    if (creation) addExtra(t, creation)
    cutBackoffsShort(t)
    if (isWaiting(t)) t.nextAttemptAtMs = computeDueMsAfterEdit(state, definition)
  })
}

/**
 * Refuses an edit and fails the task if it is AT_MOST_ONCE and may have run before the cluster was
 * restored from a backup. An edit must not make such a task runnable (RESTORED-1).
 */
function refuseIfMayHaveRunBeforeRestore(state: State, task: TaskRecord): Outcome | undefined {
  // A task that waits for others is only marked. If it failed before the end of its wait, neither a
  // redrive of its children nor RunTask would revive it.
  if (isBlocked(task)) markIfMayHaveRunBeforeRestore(state, task)
  if (isBlocked(task) || !failIfInDoubt(state, task)) return undefined
  return { ok: false, code: 'TASK_ENDED', version: task.version }
}
