// Applies RetryTask, which starts a dead letter again.

import {
  countRedrive,
  hasFailedWaiting,
  markRedriven,
  endWaitIfComplete,
} from '../groups/barriers.ts'
import type { Outcome, RetryTask } from '../command.ts'
import { barrierOf, isTolerable } from '../records/family-records.ts'
import { isSuperseded } from './copies.ts'
import { exclusiveKeyOf, reserve, withRequest } from './idempotency.ts'
import { keepCreationHash } from './creating-request.ts'
import { isRuleActive } from '../level.ts'
import { computeDueMsAfterEdit } from './lost-period.ts'
import type { TaskRecord } from '../records/records.ts'
import { refuseIfTooManyWait } from '../schedules/run-slots.ts'
import { assertDefinition, changeTask, ok, type State } from '../state.ts'
import { reviseTask } from './revisions.ts'
import {
  findPreviousOutcome,
  notFound,
  refuseIfAncestorCancelled,
  refuseIfChildrenAreLost,
  refuseIfDedupeKeyTaken,
  refuseIfTooLateForNewKey,
  refuseIfVersionDiffers,
  refuseIfStepsConflict,
} from './write-preconditions.ts'
import { redriveSteps } from '../steps/redrive-steps.ts'

/** Redrives a task from FAILED to PENDING (TASK-1). Its earlier attempts stay in the record. */
export function retryTask(state: State, command: RetryTask): Outcome {
  const task = state.tasks.read(command.key)
  if (task === undefined) return notFound
  const { requestHash: hash } = command
  const repeated = findPreviousOutcome(task, hash)
  if (repeated !== undefined) return repeated
  if (task.state !== 'FAILED') return { ok: false, code: 'TASK_NOT_FAILED', version: task.version }
  if (command.isBulk === true && isSuperseded(state, task)) {
    return { ok: false, code: 'VERSION_MISMATCH', version: task.version }
  }
  const refused =
    refuseIfVersionDiffers(task, command.expectedVersion) ??
    refuseIfDedupeKeyTaken(state, task) ??
    refuseIfAncestorCancelled(state, task) ??
    refuseIfChildrenAreLost(task) ??
    refuseIfTooManyWait(state, task) ??
    refuseIfTooLateForNewKey(task, command) ??
    refuseIfStepsConflict(task, command) ??
    refuseIfStillFailing(task)
  if (refused !== undefined) return refused
  const fireAtMs = chooseRedriveTime(state, task, command)
  const definition = { ...(command.definition ?? task.definition), fireAtMs }
  assertDefinition(definition)
  changeTask(state, task, 'PENDING', (t) => {
    reviseTask(state, t, definition, command.renewsKey)
    t.nextAttemptAtMs = computeDueMsAfterEdit(state, definition)
    markRedriven(state, t)
    keepCreationHash(state, t)
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt: 0 })
  })
  const reservation = exclusiveKeyOf(task)
  if (reservation?.windowMs === 0) reserve(state, reservation, task.key)
  countRedrive(state, task)
  if (task.extra?.steps !== undefined) {
    const ofChild = { type: 'RetryTask', expectedVersion: 0, requestHash: 0, isBulk: true } as const
    redriveSteps(state, task, ({ key }) => retryTask(state, { ...ofChild, key, fireAtMs }))
  }
  endWaitIfComplete(state, task)
  return ok(task.version)
}

/**
 * Chooses the due time of a redriven task. A wait for other tasks can fail long before the task's
 * own due time, and a redrive must not make it run early.
 */
function chooseRedriveTime(state: State, task: TaskRecord, command: RetryTask): number {
  const keepsTime = hasFailedWaiting(task) && isRuleActive(state, 'redrivenWaitersKeepTime')
  if (!keepsTime || command.isTimeChosen === true) return command.fireAtMs
  return Math.max(command.fireAtMs, task.definition.fireAtMs)
}

/** Refuses a redrive that would fail again at once, because too many awaited tasks have failed. */
function refuseIfStillFailing(task: TaskRecord): Outcome | undefined {
  const barrier = barrierOf(task)
  if (barrier?.state !== 'SEALED' || barrier.unfinished > 0 || isTolerable(barrier))
    return undefined
  return { ok: false, code: 'GROUP_REFUSED', version: task.version, fault: 'STILL_FAILING' }
}
