// The checks that clients' commands make before they change a record. Each returns the command's
// outcome, or undefined if it may proceed. A repeated request gets its first response, whatever has
// happened since.

import { compareBytes } from '#base/order'
import { hasCancelledAncestor, findRemovalBlocker, hasLostChildren } from '../groups/ancestors.ts'
import type { ConditionalWrite, Outcome, RetryTask, UpdateTask } from '../command.ts'
import {
  exclusiveKeyOf,
  findRequest,
  findLiveReservation,
  refuseIfRequestReused,
  type Versioned,
} from './idempotency.ts'
import { hasSucceeded } from '../attempts/late-success.ts'
import type { TaskRecord } from '../records/records.ts'
import { type Done, ok, type State } from '../state.ts'
import { hasEnded } from './task-rules.ts'
import { readPayload } from './spec-content.ts'

export const notFound: Outcome = { ok: false, code: 'TASK_NOT_FOUND', version: 0 }

/**
 * Returns the outcome of a write that is refused or was already applied, or undefined if the write
 * may proceed.
 */
export function checkWritePreconditions(
  task: TaskRecord,
  command: ConditionalWrite,
): Outcome | undefined {
  const repeated = findPreviousOutcome(task, command.requestHash)
  if (repeated !== undefined) return repeated
  if (hasEnded(task)) return { ok: false, code: 'TASK_ENDED', version: task.version }
  return refuseIfVersionDiffers(task, command.expectedVersion)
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

export function refuseIfAncestorCancelled(state: State, task: TaskRecord): Outcome | undefined {
  // The task's own children may still be being cancelled after the cancelled ancestor's record is
  // gone.
  const isSwept = task.extra?.family?.sweep !== undefined
  if (!isSwept && !hasCancelledAncestor(state.tasks, task)) return undefined
  return { ok: false, code: 'GROUP_REFUSED', version: task.version, fault: 'CANCELLED_ABOVE' }
}

export function refuseIfChildrenAreLost(task: TaskRecord): Outcome | undefined {
  if (!hasLostChildren(task)) return undefined
  return { ok: false, code: 'GROUP_REFUSED', version: task.version, fault: 'CHILDREN_REMOVED' }
}

/**
 * Refuses a new idempotency key if the task could complete without an attempt that carries it: by
 * the attempt in flight, or by an earlier success after which it only waits for its children.
 */
export function refuseIfTooLateForNewKey(
  task: TaskRecord,
  { renewsKey }: UpdateTask | RetryTask,
): Outcome | undefined {
  if (renewsKey !== true) return undefined
  const { lease, version } = task
  if (lease !== undefined) return { ok: false, code: 'TASK_IN_FLIGHT', version }
  return hasSucceeded(task) ? { ok: false, code: 'TASK_DELIVERED', version } : undefined
}

/**
 * Refuses a definition that does not fit the task's stored steps. Their results came from the old
 * payload, so a new one needs a new idempotency key, with which the job starts from the top.
 */
export function refuseIfStepsConflict(
  task: TaskRecord,
  { definition, renewsKey }: Pick<RetryTask, 'definition' | 'renewsKey'>,
): Outcome | undefined {
  if (task.extra?.steps === undefined || definition === undefined || renewsKey === true)
    return undefined
  const refused = { ok: false, code: 'STEP_REFUSED', version: task.version } as const
  if (definition.guarantee === 'AT_MOST_ONCE') return { ...refused, stepFault: 'AT_MOST_ONCE' }
  const isSame = compareBytes(readPayload(task.definition.spec), readPayload(definition.spec)) === 0
  const isForWorker = definition.extra?.handler !== undefined
  return isSame && isForWorker ? undefined : { ...refused, stepFault: 'NEEDS_NEW_KEY' }
}

/** Refuses to remove a task whose record its parent, siblings or children still need (GROUP-4). */
export function refuseIfStillNeeded(state: State, task: TaskRecord): Outcome | undefined {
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

/** Adds to the outcome the attempt that may still reach its target with the old definition. */
export function withInFlightAttempt(outcome: Done, attempt: number): Outcome {
  return attempt !== 0 ? { ...outcome, inFlightAttempt: attempt } : outcome
}
