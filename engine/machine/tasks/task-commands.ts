// Applies the clients' commands on tasks: create (with dedupe and debounce), update, reschedule,
// run now, cancel, redrive and delete. A repeated request gets its first response, whatever has
// happened since. The holder of a dedupe key is the task that has reserved it.

import { hasCancelledAncestor, findRemovalBlocker } from '../groups/ancestors.ts'
import { appendAttempt } from '../attempts/attempt-list.ts'
import { buildUnreportedAttempt } from '../attempts/attempts.ts'
import { keepAge } from '../attempts/start-limits.ts'
import {
  countRedrive,
  hasFailedWaiting,
  markRedriven,
  passBarrier,
  revive,
  endWaitIfComplete,
} from '../groups/barriers.ts'
import { readCancellable, storeIfBuffered } from '../schedules/buffered-runs.ts'
import type {
  CancelTask,
  ConditionalWrite,
  CreateTask,
  DeleteTask,
  Outcome,
  RescheduleTask,
  RetryTask,
  RunTask,
  UpdateTask,
} from '../command.ts'
import { awaitsSlot, barrierOf, isBlocked, isTolerable } from '../records/family-records.ts'
import {
  exclusiveKeyOf,
  findRequest,
  findLiveReservation,
  rememberCreation,
  releaseUnused,
  findRememberedRequest,
  rememberRequest,
  reserve,
  refuseIfRequestReused,
  type Versioned,
  wasCreated,
  withRequest,
} from './idempotency.ts'
import { chooseDedupeKey, findOtherHandler } from './job-keys.ts'
import { hasSucceeded } from '../attempts/late-success.ts'
import { isRuleActive } from '../level.ts'
import {
  computeDueMsAfterEdit,
  failIfInDoubt,
  markIfMayHaveRunBeforeRestore,
} from './lost-period.ts'
import type {
  EndReason,
  Reservation,
  ReservationRecord,
  TaskDefinition,
  TaskRecord,
} from '../records/records.ts'
import { unlinkChild } from '../groups/siblings.ts'
import { refuseIfTooManyWait, startRedrivenRun } from '../schedules/run-slots.ts'
import {
  addExtra,
  amendFamily,
  assertDefinition,
  changeTask,
  type Done,
  insertTask,
  markEnded,
  nowMs,
  ok,
  removeTask,
  setCancelMark,
  type State,
} from '../state.ts'
import { buildReplacingRevision, isKeyUnsafe, isRefusal, reviseTask } from './revisions.ts'
import { dueAtMs, hasEnded, isWaiting, plainTask } from './task-rules.ts'
import { buildCancelMark, clearCancelMark, findOperationAbove } from '../undo/cancel-marks.ts'

export function createTask(state: State, command: CreateTask): Outcome {
  const { key, requestHash, reservation } = command
  const existing = state.tasks.read(key)
  if (existing !== undefined) {
    const previous = findRequest(existing, requestHash)
    if (previous !== undefined) return ok(previous.version, true)
    const reused = refuseIfRequestReused(existing, requestHash)
    if (reused !== undefined) return reused
  }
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
  { key, definition, requestHash, reservation }: CreateTask,
): Outcome {
  const requests = withRequest([], { hash: requestHash, version: 1, attempt: 0 })
  const extra = reservation === undefined ? undefined : { ...plainTask, reservation }
  const task = insertTask(state, { key, definition, requests, origin: undefined, extra })
  if (reservation !== undefined) reserve(state, reservation, key)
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
    const needed = refuseIfStillNeeded(state, task)
    if (needed !== undefined) return needed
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
  if (task.state === 'PENDING' && task.attempts.length === 0 && !task.extra?.family) {
    redefine(state, task, { definition, hash })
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
  const extra = revision && { ...plainTask, revision }
  insertTask(state, { key, definition, requests, origin: undefined, version, extra })
  return ok(version)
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
      // A task that has started children cannot be edited, because they belong to its old content.
      const isEditable = isWaiting(task) && task.extra?.family?.started === undefined
      if (createsTaskForLateEdit(reservation) && (!isEditable || isKeyUnsafe(state, task))) {
        // A retry of the old content must not arrive after the new task, which takes the key.
        if (isEditable || task.state === 'RETRYING') {
          cancelNow(state, task, { hash: 0, reason: '', end: 'REPLACED' })
        } else if (!hasEnded(task)) {
          changeTask(state, task, task.state, (t) =>
            addExtra(t, { isReplaced: true, reservation: undefined }),
          )
        }
        return insertNew(state, command)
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

/** Gives the task a new definition, including its due time. */
function redefine(
  state: State,
  task: TaskRecord,
  to: {
    readonly definition: TaskDefinition
    readonly hash: number
    /** If true, the attempt count and the age restart, however often the old content has failed. */
    readonly resetsRetries?: boolean
  },
): void {
  const { definition, hash, resetsRetries = false } = to
  const attempt = task.lease?.attempt ?? 0
  assertDefinition(definition)
  const agesFromMs = nowMs(state)
  changeTask(state, task, task.state, (t) => {
    keepAge(state, t, definition)
    reviseTask(state, t, definition)
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt })
    if (resetsRetries) addExtra(t, { attemptsBefore: t.attemptCount, agesFromMs })
    if (isWaiting(t)) t.nextAttemptAtMs = computeDueMsAfterEdit(state, definition)
  })
}

export function updateTask(state: State, command: UpdateTask): Outcome {
  const task = state.tasks.read(command.key)
  if (task === undefined) return notFound
  const refused =
    checkWritePreconditions(task, command) ??
    refuseIfTooLateForNewKey(task, command) ??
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
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt })
    // A retry keeps its time unless the client gives a new one. If an attempt is in flight, the new
    // time applies to the next attempt.
    if (t.state === 'PENDING' || (t.state === 'RETRYING' && moved)) {
      t.nextAttemptAtMs = computeDueMsAfterEdit(state, definition)
    }
  })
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
      refuseIfAncestorCancelled(state, task))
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
    t.nextAttemptAtMs = Math.min(t.nextAttemptAtMs, Math.max(atMs, fireAtMs))
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt: 0 })
  })
  if (awaitsSlot(task)) startRedrivenRun(state, task)
  if (isBlocked(task)) passBarrier(state, task, 'FORCED')
  return ok(task.version)
}

export function withoutJitter(definition: TaskDefinition): TaskDefinition {
  const { extra } = definition
  return extra === undefined ? definition : { ...definition, extra: { ...extra, jitterMs: 0 } }
}

export function cancelTask(state: State, command: CancelTask): Outcome {
  let task = readCancellable(state, command.key)
  if (task === undefined) return notFound
  if (task.state === 'CANCELLED') {
    if (command.operation === undefined) clearCancelMark(state, task)
    const previous = findRequest(task, command.requestHash)
    return withInFlightAttempt(
      ok(previous?.version ?? task.version, true),
      findCancelledAttempt(task),
    )
  }
  if (hasEnded(task) && refuseIfVersionDiffers(task, command.expectedVersion) === undefined) {
    cancelDescendants(state, task)
  }
  const refused = checkWritePreconditions(task, command)
  if (refused !== undefined) return refused
  task = storeIfBuffered(state, task)
  const { requestHash: hash, reason = '', operation } = command
  return withInFlightAttempt(
    ok(task.version + 1),
    cancelNow(state, task, { hash, reason, operation }),
  )
}

/**
 * Starts to cancel the descendants of a task that has already ended. The task keeps its final
 * state, but its descendants may be unfinished, for example after WAIT_TIMEOUT (GROUP-3).
 */
function cancelDescendants(state: State, task: TaskRecord): void {
  const { lastChild: next = '', sweep } = task.extra?.family ?? {}
  if (next === '' || sweep !== undefined) return
  amendFamily(state, task, { sweep: { next, dueMs: Math.max(state.clockMs, 1) } })
}

/**
 * Cancels the task. Returns the number of the attempt that was in flight, or 0 if there was none.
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
    if (by.reason !== '') addExtra(t, { endNote: by.reason })
    t.requests = withRequest(t.requests, { hash: by.hash, version: t.version + 1, attempt })
    markEnded(state, t, by.end ?? 'CANCELLED_BY_CLIENT')
    setCancelMark(t, mark)
  })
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

/** Redrives a task from FAILED to PENDING (TASK-1). Its earlier attempts stay in the record. */
export function retryTask(state: State, command: RetryTask): Outcome {
  const task = state.tasks.read(command.key)
  if (task === undefined) return notFound
  const { requestHash: hash } = command
  const repeated = findPreviousOutcome(task, hash)
  if (repeated !== undefined) return repeated
  if (task.state !== 'FAILED') return { ok: false, code: 'TASK_NOT_FAILED', version: task.version }
  const refused =
    refuseIfVersionDiffers(task, command.expectedVersion) ??
    refuseIfDedupeKeyTaken(state, task) ??
    refuseIfAncestorCancelled(state, task) ??
    refuseIfTooManyWait(state, task) ??
    refuseIfTooLateForNewKey(task, command) ??
    refuseIfStillFailing(task)
  if (refused !== undefined) return refused
  const fireAtMs = chooseRedriveTime(state, task, command)
  const definition = { ...(command.definition ?? task.definition), fireAtMs }
  assertDefinition(definition)
  changeTask(state, task, 'PENDING', (t) => {
    reviseTask(state, t, definition, command.renewsKey)
    t.nextAttemptAtMs = computeDueMsAfterEdit(state, definition)
    markRedriven(state, t)
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt: 0 })
  })
  const reservation = exclusiveKeyOf(task)
  if (reservation?.windowMs === 0) reserve(state, reservation, task.key)
  countRedrive(state, task)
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

export function refuseIfAncestorCancelled(state: State, task: TaskRecord): Outcome | undefined {
  // The task's own children may still be being cancelled after the cancelled ancestor's record is
  // gone.
  const isSwept = task.extra?.family?.sweep !== undefined
  if (!isSwept && !hasCancelledAncestor(state.tasks, task)) return undefined
  return { ok: false, code: 'GROUP_REFUSED', version: task.version, fault: 'CANCELLED_ABOVE' }
}

/**
 * Refuses a new idempotency key if the task could complete without an attempt that carries it: by
 * the attempt in flight, or by an earlier success after which it only waits for its children.
 */
function refuseIfTooLateForNewKey(
  task: TaskRecord,
  { renewsKey }: UpdateTask | RetryTask,
): Outcome | undefined {
  if (renewsKey !== true) return undefined
  const { lease, version } = task
  if (lease !== undefined) return { ok: false, code: 'TASK_IN_FLIGHT', version }
  return hasSucceeded(task) ? { ok: false, code: 'TASK_DELIVERED', version } : undefined
}

/** Refuses a redrive that would fail again at once, because too many awaited tasks have failed. */
function refuseIfStillFailing(task: TaskRecord): Outcome | undefined {
  const barrier = barrierOf(task)
  if (barrier?.state !== 'SEALED' || barrier.unfinished > 0 || isTolerable(barrier))
    return undefined
  return { ok: false, code: 'GROUP_REFUSED', version: task.version, fault: 'STILL_FAILING' }
}

/** Refuses to remove a task whose record its parent, siblings or children still need (GROUP-4). */
function refuseIfStillNeeded(state: State, task: TaskRecord): Outcome | undefined {
  const heldBy = findRemovalBlocker(state.tasks, task)?.key
  if (heldBy === undefined) return undefined
  return { ok: false, code: 'GROUP_REFUSED', version: task.version, fault: 'STILL_NEEDED', heldBy }
}

/** Refuses a redrive if another task has taken the dedupe key since this task ended. */
export function refuseIfDedupeKeyTaken(state: State, task: TaskRecord): Outcome | undefined {
  const reservation = exclusiveKeyOf(task)
  const holder = reservation === undefined ? undefined : findLiveReservation(state, reservation.key)
  if (holder === undefined || holder.task === task.key) return undefined
  return { ok: false, code: 'DEDUPE_KEY_HELD', version: task.version, heldBy: holder.task }
}

export function deleteTask(state: State, command: DeleteTask): Outcome {
  const { key, requestHash: hash, expectedVersion, force, memoryMs } = command
  // Check this first, because a delayed repetition must not delete a new task with the same id.
  const before = findRememberedRequest(state, key, hash)
  if (before !== undefined) return withInFlightAttempt(ok(0, true), before.attempt ?? 0)
  let task = readCancellable(state, key)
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

/**
 * Returns the outcome of a write that is refused or was already applied, or undefined if the write
 * may proceed.
 */
function checkWritePreconditions(task: TaskRecord, command: ConditionalWrite): Outcome | undefined {
  const repeated = findPreviousOutcome(task, command.requestHash)
  if (repeated !== undefined) return repeated
  if (hasEnded(task)) return { ok: false, code: 'TASK_ENDED', version: task.version }
  return refuseIfVersionDiffers(task, command.expectedVersion)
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

export function findPreviousOutcome(record: Versioned, hash: number): Outcome | undefined {
  const previous = findRequest(record, hash)
  if (previous === undefined) return refuseIfRequestReused(record, hash)
  return withInFlightAttempt(ok(previous.version, true), previous.attempt)
}

export function refuseIfVersionDiffers(
  { version }: Versioned,
  expected: number,
): Outcome | undefined {
  if (expected === 0 || expected === version) return undefined
  return { ok: false, code: 'VERSION_MISMATCH', version }
}

const notFound: Outcome = { ok: false, code: 'TASK_NOT_FOUND', version: 0 }

/** Adds to the outcome the attempt that may still reach its target with the old definition. */
function withInFlightAttempt(outcome: Done, attempt: number): Outcome {
  return attempt !== 0 ? { ...outcome, inFlightAttempt: attempt } : outcome
}
