// Applies CreateTask, which inserts a task, replaces the one with its id, or resolves a conflict
// over a dedupe key. The holder of a dedupe key is the task that has reserved it.

import type { CreateTask, Outcome } from '../command.ts'
import {
  findRequest,
  findLiveReservation,
  findRememberedRequest,
  rememberRequest,
  reserve,
  refuseIfRequestReused,
  wasCreated,
  withRequest,
} from './idempotency.ts'
import { chooseDedupeKey, findOtherHandler } from './job-keys.ts'
import { isRuleActive } from '../level.ts'
import { failIfInDoubt } from './lost-period.ts'
import type {
  Reservation,
  ReservationRecord,
  TaskDefinition,
  TaskExtra,
  TaskRecord,
} from '../records/records.ts'
import { addExtra, changeTask, insertTask, ok, type State } from '../state.ts'
import { computeSparedFromMs, hasStepToRetry, isSpared } from '../steps/debounced-jobs.ts'
import { hasReceivedSignals } from '../steps/step-list.ts'
import { buildReplacingRevision, isKeyUnsafe, isRefusal } from './revisions.ts'
import { hasEnded, isSuspended, isWaiting, plainTask } from './task-rules.ts'
import { cancelNow } from './cancel-task.ts'
import { createCopy, rejoinLineage } from './copies.ts'
import { buildCreationField } from './creating-request.ts'
import { redefine } from './edit-task.ts'
import { refuseIfNamedByServer, refuseIfRunId } from './reserved-ids.ts'
import { refuseIfStillNeeded } from './write-preconditions.ts'
import { removeTask } from './remove-task.ts'

export function createTask(state: State, command: CreateTask): Outcome {
  if (command.source !== undefined) return createCopy(state, command, command.source)
  const { key, requestHash, reservation } = command
  const existing = state.tasks.read(key)
  if (existing !== undefined) {
    const previous = findRequest(existing, requestHash)
    if (previous !== undefined) return ok(previous.version, true)
    const reused = refuseIfRequestReused(existing, requestHash)
    if (reused !== undefined) return reused
  }
  const reserved = refuseIfRunId(state, key, existing)
  if (reserved !== undefined) return reserved
  if (command.replaces === true) return replaceTask(state, existing, command)
  if (existing !== undefined) return refuseExisting(existing, command.definition)
  if (wasCreated(state, key, requestHash)) return ok(0, true)
  if (reservation === undefined) return insertNew(state, command)
  // The holder that this request changed may have ended and freed the key since. A repetition must
  // still not create a second task.
  const before = findRememberedRequest(state, reservation.key, requestHash)
  if (before !== undefined) {
    const version = state.tasks.read(before.task)?.version ?? 0
    return { ...ok(version, true), existingTask: before.task }
  }
  const form = chooseDedupeKey(command, reservation.key, (one) => {
    const held = findLiveReservation(state, one)
    return held && (state.tasks.read(held.task) ?? null)
  })
  const isShared = form === reservation.key
  const scoped = isShared ? command : { ...command, reservation: { ...reservation, key: form } }
  const holder = findLiveReservation(state, form)
  if (holder !== undefined) return resolveConflict(state, scoped, reservation, holder)
  return insertNew(state, scoped)
}

export function refuseExisting(task: TaskRecord, wanted: TaskDefinition): Outcome {
  const { version, state } = task
  const refused = { ok: false, code: 'TASK_EXISTS', version, state } as const
  const otherHandler = findOtherHandler(task, wanted)
  return otherHandler === undefined ? refused : { ...refused, otherHandler }
}

/** Inserts the task, which takes over its dedupe key from any previous holder. */
function insertNew(
  state: State,
  { key, definition, requestHash, reservation, rejoins }: CreateTask,
  inherited?: Pick<TaskExtra, 'sparedFromMs'>,
): Outcome {
  const requests = withRequest([], { hash: requestHash, version: 1, attempt: 0 })
  const extra = reservation === undefined ? undefined : { ...plainTask, reservation, ...inherited }
  const task = insertTask(state, { key, definition, requests, origin: undefined, extra })
  if (reservation !== undefined) reserve(state, reservation, key)
  if (rejoins !== undefined) rejoinLineage(state, task, rejoins)
  return ok(task.version)
}

/** Creates the task, and replaces the existing task with the same key if there is one. */
function replaceTask(state: State, task: TaskRecord | undefined, command: CreateTask): Outcome {
  const { key, definition, requestHash: hash, memoryMs = 0 } = command
  // A delayed repetition must not undo a later replacement or deletion. Those remove the old
  // record, so the request is remembered separately.
  if (findRememberedRequest(state, key, hash) !== undefined) return ok(task?.version ?? 0, true)
  if (task !== undefined) {
    const isOfOtherJob = command.isJob === true && findOtherHandler(task, definition) !== undefined
    if (isOfOtherJob) return refuseExisting(task, definition)
    const refused = refuseIfNamedByServer(state, task) ?? refuseIfStillNeeded(state, task)
    if (refused !== undefined) return refused
    failIfInDoubt(state, task)
    const { version, lease } = task
    // This also covers a cancelled task whose handler has not stopped yet (LEASE-7).
    if (lease !== undefined) return { ok: false, code: 'TASK_IN_FLIGHT', version }
    if (definition.extra?.handler === undefined && mayHaveArrived(task)) {
      return { ok: false, code: 'TASK_DELIVERED', version }
    }
  }
  rememberRequest(state, { key, hash, memoryMs })
  if (task === undefined) return insertNew(state, command)
  if (
    task.state === 'PENDING' &&
    task.attempts.length === 0 &&
    !task.extra?.family &&
    !task.extra?.steps
  ) {
    redefine(state, task, { definition, hash, isCreation: true })
    return ok(task.version)
  }
  // Create a new record, so that the old attempts count neither for the retry policy nor for a
  // worker's detection of duplicates.
  if (!hasEnded(task)) cancelNow(state, task, { hash: 0, reason: '', end: 'REPLACED' })
  removeTask(state, task)
  // Continue the old version and keep the old requests, so that etags and delayed retries that were
  // meant for the old task cannot change the new one.
  const version = task.version + 1
  const requests = withRequest(task.requests, { hash, version, attempt: 0 })
  const revision = buildReplacingRevision(state, task, definition)
  const creation = buildCreationField(state, hash)
  const extra = (revision || creation) && {
    ...plainTask,
    ...(revision && { revision }),
    ...creation,
  }
  insertTask(state, { key, definition, requests, origin: undefined, version, extra })
  return noteSignalsLeftBehind(ok(version), task)
}

/** Lets the API warn that a new task lacks the signals of the unfinished job that it replaces. */
function noteSignalsLeftBehind(outcome: Outcome, replaced: TaskRecord): Outcome {
  const isLoss = replaced.state !== 'COMPLETED' && hasReceivedSignals(replaced)
  return outcome.ok && isLoss ? { ...outcome, signalledTask: replaced.key } : outcome
}

/** Returns whether an attempt has succeeded or has had an unknown outcome. */
function mayHaveArrived({ attempts, endReason }: TaskRecord): boolean {
  return endReason === 'OUTCOME_UNKNOWN' || !attempts.every(isRefusal)
}

/**
 * Applies the command's conflict policy when another task holds the dedupe key. `reservation` has
 * the shared form of the key, under which requests are remembered.
 */
function resolveConflict(
  state: State,
  command: CreateTask,
  reservation: Reservation,
  holder: ReservationRecord,
): Outcome {
  const task = state.tasks.read(holder.task)
  const version = task?.version ?? 0
  const refused: Outcome = { ok: false, code: 'DEDUPE_KEY_HELD', version, heldBy: holder.task }
  // The holder's record may have been removed within the dedupe window, leaving no task to return.
  // A new task with the same id does not hold the key, and must not be changed.
  const isLost = task?.extra?.reservation?.key !== holder.key
  if (isLost && createsTaskForLateEdit(reservation)) return insertNew(state, command)
  if (isLost) return refused
  const previous = findRequest(task, command.requestHash)
  // Every repetition of the request must return this holder, even after it has ended (DEDUPE-1).
  const { requestHash: hash, memoryMs = 0 } = command
  const answered = { key: reservation.key, task: task.key, hash, memoryMs }
  const returned = (version: number): Outcome => {
    if (reservation.onConflict === 'RETURN_EXISTING') rememberRequest(state, answered)
    return { ...ok(version, true), existingTask: task.key }
  }
  if (previous !== undefined) return returned(previous.version)
  const reused = refuseIfRequestReused(task, command.requestHash)
  if (reused !== undefined) return reused
  switch (reservation.onConflict) {
    case 'REJECT':
    case 'COLLECT':
      return refused
    case 'RETURN_EXISTING':
      return returned(version)
    case 'REPLACE':
    case 'DEBOUNCE': {
      if (failIfInDoubt(state, task) && !createsTaskForLateEdit(reservation)) {
        return { ...refused, version: task.version }
      }
      // A task with children or steps cannot be edited, because they belong to its old content.
      const isEditable = isWaiting(task) && !task.extra?.family?.started && !task.extra?.steps
      if (createsTaskForLateEdit(reservation) && (!isEditable || isKeyUnsafe(state, task))) {
        return insertSuccessor(state, command, task, isEditable)
      }
      if (!isEditable || (task.attemptCount > 0 && !createsTaskForLateEdit(reservation)))
        return refused
      const definition = capDebounceDelay(state, command, task)
      redefine(state, task, { definition, hash, resetsRetries: task.attemptCount > 0 })
      rememberRequest(state, answered)
      // Renew with the holder's own window: a duplicate does not change the reservation's terms.
      if (reservation.onConflict === 'DEBOUNCE')
        reserve(state, task.extra?.reservation ?? reservation, task.key)
      return { ...ok(task.version), existingTask: task.key }
    }
  }
}

/** Makes a new task of an edit that is too late to change the holder. It takes over the key. */
function insertSuccessor(
  state: State,
  command: CreateTask,
  holder: TaskRecord,
  isEditable: boolean,
): Outcome {
  if (hasEnded(holder)) return insertNew(state, command)
  const sparedFromMs =
    command.reservation && computeSparedFromMs(state, holder, command.reservation)
  const isOverdue = isSpared(state, sparedFromMs)
  const spared = sparedFromMs === undefined ? {} : { sparedFromMs }
  const goesOn = isOverdue && isSuspended(holder) && !hasStepToRetry(holder)
  // A retry of the old content must not arrive after the new task.
  if (isEditable || (holder.state === 'RETRYING' && !goesOn)) {
    cancelNow(state, holder, { hash: 0, reason: '', end: 'REPLACED' })
  } else {
    changeTask(state, holder, holder.state, (t) =>
      addExtra(t, { isReplaced: true, reservation: undefined, ...spared }),
    )
  }
  // The new task stands for the holder's edits too, so their maximum wait goes on (STEP-10).
  return noteSignalsLeftBehind(insertNew(state, command, isOverdue ? {} : spared), holder)
}

/**
 * Returns whether an edit that comes too late to change the holder becomes a new task, so that it
 * is still delivered.
 */
function createsTaskForLateEdit({ onConflict, maxWaitMs }: Reservation): boolean {
  return onConflict === 'DEBOUNCE' && maxWaitMs !== undefined
}

/**
 * Caps the new due time, so that continuous edits postpone a debounced task by at most `maxWaitMs`.
 * The cap never shortens the backoff of a retry.
 */
function capDebounceDelay(
  state: State,
  { definition, reservation }: CreateTask,
  { createdAtMs, nextAttemptAtMs }: TaskRecord,
): TaskDefinition {
  const { maxWaitMs = 0 } = reservation ?? {}
  // The task's current due time already includes a jitter. If the edit's jitter came on top of it,
  // each edit would postpone the task further.
  const jitterMs = isRuleActive(state, 'debouncesJitterOnce')
    ? (definition.extra?.jitterMs ?? 0)
    : 0
  const latestMs = Math.max(createdAtMs + maxWaitMs, nextAttemptAtMs - jitterMs)
  if (maxWaitMs === 0 || definition.fireAtMs <= latestMs) return definition
  return { ...definition, fireAtMs: latestMs }
}
