// Client commands on tasks: create (with dedupe and debounce), update, reschedule, run now, cancel,
// redrive and delete. A repeated request gets its first response, whatever happened since.

import { isBelowCancelled, keeperOf } from './ancestors.ts'
import { attemptEnded, withAttempt } from './attempts.ts'
import {
  countRedrive,
  hasFailedWaiting,
  markRedriven,
  pass,
  revive,
  settleWait,
} from './barriers.ts'
import { readCancellable, storeIfBuffered } from './buffered-runs.ts'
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
} from './command.ts'
import { awaitsSlot, barrierOf, isBlocked, isTolerable } from './family-records.ts'
import {
  exclusiveKeyOf,
  findRequest,
  holderOf,
  rememberCreation,
  releaseUnused,
  remembered,
  rememberRequest,
  reserve,
  reuseRefusal,
  type Versioned,
  wasCreated,
  withRequest,
} from './idempotency.ts'
import { follows } from './level.ts'
import { editedDueMs, failIfInDoubt, keepDoubt } from './lost-period.ts'
import type {
  EndReason,
  Reservation,
  ReservationRecord,
  TaskDefinition,
  TaskRecord,
} from './records.ts'
import { unlinkChild } from './siblings.ts'
import { refuseIfTooManyWait, startRedrivenRun } from './run-slots.ts'
import {
  addExtra,
  amendTask,
  assertDefinition,
  changeTask,
  type Done,
  insertTask,
  markEnded,
  nowMs,
  ok,
  removeTask,
  type State,
} from './state.ts'
import type { AttemptOutcome } from './states.ts'
import { dueAtMs, hasEnded, isWaiting, plainTask } from './tasks.ts'

export function createTask(state: State, command: CreateTask): Outcome {
  const { key, requestHash, reservation } = command
  const existing = state.tasks.read(key)
  if (existing !== undefined) {
    const previous = findRequest(existing, requestHash)
    if (previous !== undefined) return ok(previous.version, true)
    const reused = reuseRefusal(existing, requestHash)
    if (reused !== undefined) return reused
  }
  if (command.replaces === true) return replaceTask(state, existing, command)
  if (existing !== undefined) {
    return { ok: false, code: 'TASK_EXISTS', version: existing.version, state: existing.state }
  }
  if (wasCreated(state, key, requestHash)) return ok(0, true)
  if (reservation === undefined) return insertNew(state, command)
  // The holder that this request changed may have ended and freed the key since. A repetition must
  // still not create a second task.
  const before = remembered(state, reservation.key, requestHash)
  if (before !== undefined) {
    const version = state.tasks.read(before.task)?.version ?? 0
    return { ...ok(version, true), existingTask: before.task }
  }
  const holder = holderOf(state, reservation.key)
  if (holder !== undefined) return resolveConflict(state, command, reservation, holder)
  return insertNew(state, command)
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

/** The task under the command's key, if there is one, gives way to the new one. */
function replaceTask(state: State, task: TaskRecord | undefined, command: CreateTask): Outcome {
  const { key, definition, requestHash: hash, memoryMs = 0 } = command
  // A late repetition must not undo a later replacement or deletion, which forget the record.
  if (remembered(state, key, hash) !== undefined) return ok(task?.version ?? 0, true)
  if (task !== undefined) {
    const needed = removalRefusal(state, task)
    if (needed !== undefined) return needed
    failIfInDoubt(state, task)
    const { version, lease } = task
    // Also the lease of a cancelled task, whose handler has not stopped yet (LEASE-7).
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
  // A new record, so that neither its retry policy nor a worker's dedupe counts the old attempts.
  if (!hasEnded(task)) cancelNow(state, task, { hash: 0, reason: '', end: 'REPLACED' })
  removeTask(state, task)
  // Etags and late retries that were meant for the old task must not change this one.
  const version = task.version + 1
  const requests = withRequest(task.requests, { hash, version, attempt: 0 })
  insertTask(state, { key, definition, requests, origin: undefined, version })
  return ok(version)
}

const refusedOutcomes: readonly AttemptOutcome[] = [
  'FAILED_RETRYABLE',
  'FAILED_PERMANENT',
  'THROTTLED',
  'TARGET_DISABLED',
  'NOT_SENT',
]

/** Whether a receiver may have processed it, and so remembers its idempotency key. */
function mayHaveArrived({ attempts, endReason }: TaskRecord): boolean {
  if (endReason === 'OUTCOME_UNKNOWN') return true
  return attempts.some(({ outcome }) => !refusedOutcomes.includes(outcome))
}

/** Another task holds the dedupe key. */
function resolveConflict(
  state: State,
  command: CreateTask,
  reservation: Reservation,
  holder: ReservationRecord,
): Outcome {
  const task = state.tasks.read(holder.task)
  const version = task?.version ?? 0
  const refused: Outcome = { ok: false, code: 'DEDUPE_KEY_HELD', version, heldBy: holder.task }
  // The holder's record was removed within the window, so there is no task to return. A new task
  // with the same id does not hold the key and must not be changed.
  const isLost = task?.extra?.reservation?.key !== reservation.key
  if (isLost && isFollowed(reservation)) return insertNew(state, command)
  if (isLost) return refused
  const previous = findRequest(task, command.requestHash)
  // Every repetition gets this holder, even after it has ended (DEDUPE-1).
  const { requestHash: hash, memoryMs = 0 } = command
  const answered = { key: reservation.key, task: task.key, hash, memoryMs }
  const returned = (version: number): Outcome => {
    if (reservation.onConflict === 'RETURN_EXISTING') rememberRequest(state, answered)
    return { ...ok(version, true), existingTask: task.key }
  }
  if (previous !== undefined) return returned(previous.version)
  const reused = reuseRefusal(task, command.requestHash)
  if (reused !== undefined) return reused
  switch (reservation.onConflict) {
    case 'REJECT':
    case 'COLLECT':
      return refused
    case 'RETURN_EXISTING':
      return returned(version)
    case 'REPLACE':
    case 'DEBOUNCE': {
      if (failIfInDoubt(state, task) && !isFollowed(reservation)) {
        return { ...refused, version: task.version }
      }
      // The children that it has started belong to the old content.
      const isEditable = isWaiting(task) && task.extra?.family?.started === undefined
      if (isFollowed(reservation) && !isEditable) {
        // A retry of the old content must not arrive after the new task, which takes the key.
        if (task.state === 'RETRYING') {
          cancelNow(state, task, { hash: 0, reason: '', end: 'REPLACED' })
        } else if (!hasEnded(task)) {
          changeTask(state, task, task.state, (t) =>
            addExtra(t, { isReplaced: true, reservation: undefined }),
          )
        }
        return insertNew(state, command)
      }
      if (!isEditable || (task.attemptCount > 0 && !isFollowed(reservation))) return refused
      const definition = bounded(command, task)
      redefine(state, task, { definition, hash, resetsRetries: task.attemptCount > 0 })
      rememberRequest(state, answered)
      // Renew with the holder's own window: a duplicate does not change the reservation's terms.
      if (reservation.onConflict === 'DEBOUNCE')
        reserve(state, task.extra?.reservation ?? reservation, task.key)
      return { ...ok(task.version), existingTask: task.key }
    }
  }
}

/** Whether an edit that is too late for the holder becomes a new task, so that it is delivered. */
function isFollowed({ onConflict, maxWaitMs }: Reservation): boolean {
  return onConflict === 'DEBOUNCE' && maxWaitMs !== undefined
}

/** Continuous edits postpone a debounced task by at most `maxWaitMs`; a retry keeps its wait. */
function bounded(
  { definition, reservation }: CreateTask,
  { createdAtMs, nextAttemptAtMs }: TaskRecord,
): TaskDefinition {
  const { maxWaitMs = 0 } = reservation ?? {}
  const latestMs = Math.max(createdAtMs + maxWaitMs, nextAttemptAtMs)
  if (maxWaitMs === 0 || definition.fireAtMs <= latestMs) return definition
  return { ...definition, fireAtMs: latestMs }
}

/** The task takes a new definition, its time included. */
function redefine(
  state: State,
  task: TaskRecord,
  to: {
    readonly definition: TaskDefinition
    readonly hash: number
    /** New content gets its own attempts and age, however often the old content failed. */
    readonly resetsRetries?: boolean
  },
): void {
  const { definition, hash, resetsRetries = false } = to
  const attempt = task.lease?.attempt ?? 0
  assertDefinition(definition)
  const agesFromMs = nowMs(state)
  changeTask(state, task, task.state, (t) => {
    t.definition = definition
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt })
    if (resetsRetries) addExtra(t, { attemptsBefore: t.attemptCount, agesFromMs })
    if (isWaiting(t)) t.nextAttemptAtMs = editedDueMs(state, definition)
  })
}

export function updateTask(state: State, command: UpdateTask): Outcome {
  const task = state.tasks.read(command.key)
  if (task === undefined) return notFound
  const refused = refusal(task, command) ?? doubtRefusal(state, task)
  if (refused !== undefined) return refused
  const { definition, requestHash: hash } = command
  const attempt = task.lease?.attempt ?? 0
  assertDefinition(definition)
  const moved = dueAtMs(definition) !== dueAtMs(task.definition)
  if (moved && definition.guarantee === 'AT_LEAST_ONCE') keepDoubt(state, task)
  changeTask(state, task, task.state, (t) => {
    t.definition = definition
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt })
    // A retry keeps its time unless the client names a new one. While an attempt runs the new time
    // counts for the next.
    if (t.state === 'PENDING' || (t.state === 'RETRYING' && moved)) {
      t.nextAttemptAtMs = editedDueMs(state, definition)
    }
  })
  return inFlight(ok(task.version), attempt)
}

/** Unlike an update it moves a retry to the time that it names, even if that is the old one. */
export function rescheduleTask(state: State, command: RescheduleTask): Outcome {
  const task = state.tasks.read(command.key)
  if (task === undefined) return notFound
  const refused = refusal(task, command) ?? doubtRefusal(state, task)
  if (refused !== undefined) return refused
  const attempt = task.lease?.attempt ?? 0
  const { fireAtMs, requestHash: hash } = command
  keepDoubt(state, task)
  redefine(state, task, { definition: { ...task.definition, fireAtMs }, hash })
  return inFlight(ok(task.version), attempt)
}

/** A task that is already due keeps its time; only the request is recorded. */
export function runTask(state: State, command: RunTask): Outcome {
  const task = state.tasks.read(command.key)
  if (task === undefined) return notFound
  const { requestHash: hash, atMs, expectedVersion } = command
  const refused = hasFailedWaiting(task)
    ? (previousOutcome(task, hash) ??
      versionRefusal(task, expectedVersion) ??
      cancelledRefusal(state, task))
    : refusal(task, command)
  if (refused !== undefined) return refused
  if (hasFailedWaiting(task)) {
    revive(state, task)
    countRedrive(state, task)
  }
  if (!isWaiting(task)) return { ok: false, code: 'TASK_IN_FLIGHT', version: task.version }
  changeTask(state, task, task.state, (t) => {
    // "Never early" now refers to this moment. The jitter is dropped with the rest of the wait.
    const fireAtMs = Math.min(t.definition.fireAtMs, atMs)
    t.definition = withoutJitter({ ...t.definition, fireAtMs })
    t.nextAttemptAtMs = Math.min(t.nextAttemptAtMs, Math.max(atMs, fireAtMs))
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt: 0 })
  })
  if (awaitsSlot(task)) startRedrivenRun(state, task)
  if (isBlocked(task)) pass(state, task, 'FORCED')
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
    const previous = findRequest(task, command.requestHash)
    return inFlight(ok(previous?.version ?? task.version, true), cutAttempt(task))
  }
  if (hasEnded(task) && versionRefusal(task, command.expectedVersion) === undefined) {
    cancelBelow(state, task)
  }
  const refused = refusal(task, command)
  if (refused !== undefined) return refused
  task = storeIfBuffered(state, task)
  const { requestHash: hash, reason = '' } = command
  return inFlight(ok(task.version + 1), cancelNow(state, task, { hash, reason }))
}

/** It keeps its end, but its descendants may be unfinished, as after WAIT_TIMEOUT (GROUP-3). */
function cancelBelow(state: State, task: TaskRecord): void {
  const { lastChild: next = '', sweep } = task.extra?.family ?? {}
  if (next === '' || sweep !== undefined) return
  amendTask(state, task, { sweep: { next, dueMs: Math.max(state.clockMs, 1) } })
}

/** Returns the attempt that was under way; 0: none. */
export function cancelNow(
  state: State,
  task: TaskRecord,
  by: { readonly hash: number; readonly reason: string; readonly end?: EndReason },
): number {
  const { lease } = task
  const attempt = lease?.attempt ?? 0
  const isKept = lease?.worker !== undefined && follows(state, 'leasesOutlastCancels')
  changeTask(state, task, 'CANCELLED', (t) => {
    if (lease !== undefined) {
      withAttempt(t, attemptEnded(state, lease, 'CANCELLED'))
      if (!isKept) t.lease = undefined
    }
    if (by.reason !== '') addExtra(t, { endNote: by.reason })
    t.requests = withRequest(t.requests, { hash: by.hash, version: t.version + 1, attempt })
    markEnded(state, t, by.end ?? 'CANCELLED_BY_CLIENT')
  })
  if (lease !== undefined) {
    const { sessionId, token } = lease
    state.revoked.push({ task: task.number, sessionId, token })
  }
  return attempt
}

/** The attempt that a cancel cut off, by its record; 0: none was under way. */
function cutAttempt(task: TaskRecord): number {
  const last = task.attempts.at(-1)
  return last?.outcome === 'CANCELLED' ? last.attempt : 0
}

/** FAILED → PENDING, the only way back from an end (TASK-1). Its attempts stay on record. */
export function retryTask(state: State, command: RetryTask): Outcome {
  const task = state.tasks.read(command.key)
  if (task === undefined) return notFound
  const { requestHash: hash } = command
  const repeated = previousOutcome(task, hash)
  if (repeated !== undefined) return repeated
  if (task.state !== 'FAILED') return { ok: false, code: 'TASK_NOT_FAILED', version: task.version }
  const refused =
    versionRefusal(task, command.expectedVersion) ??
    dedupeRefusal(state, task) ??
    cancelledRefusal(state, task) ??
    refuseIfTooManyWait(state, task) ??
    failingRefusal(task)
  if (refused !== undefined) return refused
  const fireAtMs = chooseRedriveTime(state, task, command)
  const definition = { ...(command.definition ?? task.definition), fireAtMs }
  assertDefinition(definition)
  changeTask(state, task, 'PENDING', (t) => {
    t.definition = definition
    t.nextAttemptAtMs = editedDueMs(state, definition)
    markRedriven(state, t)
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt: 0 })
  })
  const reservation = exclusiveKeyOf(task)
  if (reservation?.windowMs === 0) reserve(state, reservation, task.key)
  countRedrive(state, task)
  settleWait(state, task)
  return ok(task.version)
}

/** A wait can fail long before the task's own time, and a redrive must not make it run early. */
function chooseRedriveTime(state: State, task: TaskRecord, command: RetryTask): number {
  const keepsTime = hasFailedWaiting(task) && follows(state, 'redrivenWaitersKeepTime')
  if (!keepsTime || command.isTimeChosen === true) return command.fireAtMs
  return Math.max(command.fireAtMs, task.definition.fireAtMs)
}

function cancelledRefusal(state: State, task: TaskRecord): Outcome | undefined {
  // Its own sweep may outlast the record of the cancelled ancestor.
  const isSwept = task.extra?.family?.sweep !== undefined
  if (!isSwept && !isBelowCancelled(state.tasks, task)) return undefined
  return { ok: false, code: 'GROUP_REFUSED', version: task.version, fault: 'CANCELLED_ABOVE' }
}

/** It would fail again at once. */
function failingRefusal(task: TaskRecord): Outcome | undefined {
  const barrier = barrierOf(task)
  if (barrier?.state !== 'SEALED' || barrier.unfinished > 0 || isTolerable(barrier))
    return undefined
  return { ok: false, code: 'GROUP_REFUSED', version: task.version, fault: 'STILL_FAILING' }
}

/** GROUP-4. */
function removalRefusal(state: State, task: TaskRecord): Outcome | undefined {
  const heldBy = keeperOf(state.tasks, task)?.key
  if (heldBy === undefined) return undefined
  return { ok: false, code: 'GROUP_REFUSED', version: task.version, fault: 'STILL_NEEDED', heldBy }
}

/** The task's end freed its dedupe key, and another task may hold it by now. */
function dedupeRefusal(state: State, task: TaskRecord): Outcome | undefined {
  const reservation = exclusiveKeyOf(task)
  const holder = reservation === undefined ? undefined : holderOf(state, reservation.key)
  if (holder === undefined || holder.task === task.key) return undefined
  return { ok: false, code: 'DEDUPE_KEY_HELD', version: task.version, heldBy: holder.task }
}

export function deleteTask(state: State, command: DeleteTask): Outcome {
  const { key, requestHash: hash, expectedVersion, force, memoryMs } = command
  // First of all: a late repetition must not delete a new task of the same name.
  const before = remembered(state, key, hash)
  if (before !== undefined) return inFlight(ok(0, true), before.attempt ?? 0)
  let task = readCancellable(state, key)
  if (task === undefined) return notFound
  const refused = versionRefusal(task, expectedVersion) ?? removalRefusal(state, task)
  if (refused !== undefined) return refused
  let attempt = 0
  if (!hasEnded(task)) {
    if (!force) return { ok: false, code: 'TASK_NOT_ENDED', version: task.version }
    task = storeIfBuffered(state, task)
    attempt = cancelNow(state, task, { hash: 0, reason: '' })
  } else if (task.state === 'CANCELLED') {
    attempt = cutAttempt(task)
  }
  const { version } = task
  releaseUnused(state, task)
  unlinkChild(state, task)
  removeTask(state, task)
  rememberRequest(state, { key, hash, memoryMs, attempt })
  // The create request is unknown once `idempotencyRecordsMax` later ones have displaced it.
  const requests = task.requests.filter(({ version: made }) => made === 1)
  const { createdAtMs } = task
  // It would shorten the memory of a digest's first event (COLLECT-1).
  if (task.extra?.collected === undefined) {
    rememberCreation(state, { key, createdAtMs, requests }, command.creationMemoryMs)
  }
  return inFlight(ok(version), attempt)
}

/** The outcome of a write that is refused or was already applied; undefined: it may proceed. */
function refusal(task: TaskRecord, command: ConditionalWrite): Outcome | undefined {
  const repeated = previousOutcome(task, command.requestHash)
  if (repeated !== undefined) return repeated
  if (hasEnded(task)) return { ok: false, code: 'TASK_ENDED', version: task.version }
  return versionRefusal(task, command.expectedVersion)
}

/** Ends a task in doubt, which an edit must not make runnable (RESTORED-1). */
function doubtRefusal(state: State, task: TaskRecord): Outcome | undefined {
  // If it failed before the end of its wait, neither its children nor RunTask would bring it back.
  if (isBlocked(task)) keepDoubt(state, task)
  if (isBlocked(task) || !failIfInDoubt(state, task)) return undefined
  return { ok: false, code: 'TASK_ENDED', version: task.version }
}

export function previousOutcome(record: Versioned, hash: number): Outcome | undefined {
  const previous = findRequest(record, hash)
  if (previous === undefined) return reuseRefusal(record, hash)
  return inFlight(ok(previous.version, true), previous.attempt)
}

export function versionRefusal({ version }: Versioned, expected: number): Outcome | undefined {
  if (expected === 0 || expected === version) return undefined
  return { ok: false, code: 'VERSION_MISMATCH', version }
}

const notFound: Outcome = { ok: false, code: 'TASK_NOT_FOUND', version: 0 }

/** Names the attempt that may still reach its target with the old definition. */
function inFlight(outcome: Done, attempt: number): Outcome {
  return attempt !== 0 ? { ...outcome, inFlightAttempt: attempt } : outcome
}
