// Keeps a task's result true when its content, the target and the payload, changes after an
// attempt. Receivers and brokers drop what they take for a repeat, and still report a success. New
// content under a key that they know would therefore be lost, and the task would be COMPLETED.
//   CONTENT-1. A COMPLETED task's present content has arrived under an idempotency key that no
//       other content has used, or else the task says that its content is in doubt. The key changes
//       only if a client asks for that, because receivers rely on it to do the work once.
//   CONTENT-2. The id by which a broker drops repeats changes with the content.

import { isRuleActive } from '../level.ts'
import { idOf } from '../qualified-name.ts'
import type { AttemptRecord, Revision, TaskDefinition, TaskRecord } from '../records/records.ts'
import type { AttemptOutcome } from '../records/states.ts'
import { addExtra, type State, removeExtra } from '../state.ts'
import { mayHaveRunBeforeRestore } from './lost-period.ts'
import { hasSameContent } from './spec-content.ts'

/** Gives the task a definition whose content may differ. Call it inside `changeTask`. */
export function reviseTask(
  state: State,
  task: TaskRecord,
  definition: TaskDefinition,
  renewsKey: boolean = false,
): void {
  const before = task.extra?.revision
  const hasLostAttempts = before?.hasLostAttempts === true || mayHaveRunBeforeRestore(state, task)
  const mayBeKnown = hasLostAttempts || task.attemptCount > 0 || task.extra?.steps !== undefined
  const isRevised = renewsKey || (mayBeKnown && !hasSameContent(task.definition, definition))
  task.definition = definition
  if (renewsKey) {
    removeExtra(task, 'steps')
    removeExtra(task, 'earlySignals')
  }
  if (!isRevised || !isRuleActive(state, 'contentIsRevised')) return
  const index = state.appliedIndex
  const revision: Revision = {
    index,
    keyIndex: renewsKey ? index : (before?.keyIndex ?? 0),
    outdatedToken: task.attempts.at(-1)?.token ?? 0,
    hasLostAttempts: hasLostAttempts && !renewsKey,
  }
  addExtra(task, { revision })
  // What a copy has done was the old work, so it no longer settles this task (RERUN-4).
  const lineage = task.extra?.lineage
  if (lineage !== undefined) addExtra(task, { lineage: { id: lineage.id, keys: lineage.keys } })
}

/**
 * Builds the revision of a new task that takes the id of `replaced`, if a receiver may know that
 * id. Workers tell the two tasks apart by their creation times.
 */
export function buildReplacingRevision(
  state: State,
  replaced: TaskRecord,
  definition: TaskDefinition,
): Revision | undefined {
  if (definition.extra?.handler !== undefined || !isKeyUnsafe(state, replaced)) return undefined
  return { index: state.appliedIndex, keyIndex: 0, outdatedToken: 0, hasLostAttempts: true }
}

/** A task's id cannot contain a plus sign, so a renewed key is never that of another task. */
export function formatIdempotencyKey(
  { key, extra }: TaskRecord,
  keyIndex: number = extra?.revision?.keyIndex ?? 0,
): string {
  return keyIndex === 0 ? idOf(key) : `${idOf(key)}+${keyIndex}`
}

/** Returns whether new content would be at risk under the task's idempotency key. */
export function isKeyUnsafe(state: State, task: TaskRecord): boolean {
  if (!isRuleActive(state, 'contentIsRevised')) return false
  return mayKeyBeUsed(task) || mayHaveRunBeforeRestore(state, task)
}

/** Returns whether earlier content may have been processed under the present key (CONTENT-1). */
export function isContentInDoubt(task: TaskRecord): boolean {
  const revision = task.extra?.revision
  if (revision === undefined || revision.index === revision.keyIndex) return false
  return mayKeyBeUsed(task, revision.index)
}

/**
 * Returns whether a receiver may have processed an attempt under the task's present key, among
 * those that were granted up to the log index `lastIndex`. An attempt's token is that index.
 */
export function mayKeyBeUsed(task: TaskRecord, lastIndex: number = Infinity): boolean {
  const { attempts, attemptCount, lease } = task
  const { keyIndex = 0, hasLostAttempts = false } = task.extra?.revision ?? {}
  if (hasLostAttempts || (lease !== undefined && lease.token <= lastIndex)) return true
  // A suspension leaves no attempt on record, but the steps before it have done their work.
  if (task.extra?.steps !== undefined) return true
  // The history is bounded, and an attempt that has left it may have had any outcome.
  if (attempts.length < attemptCount - (lease === undefined ? 0 : 1)) return true
  return attempts.some(
    (attempt) =>
      attempt.token >= keyIndex && attempt.token <= lastIndex && mayHaveBeenProcessed(attempt),
  )
}

const badGateway = 502

function mayHaveBeenProcessed(attempt: AttemptRecord): boolean {
  // A proxy answers 502 and above when it has lost the receiver's own answer. A retry rule can turn
  // any unknown outcome into a permanent failure, which keeps its kind and its message.
  const { status, details, error } = attempt
  if (!isRefusal(attempt) || status >= badGateway) return true
  return details?.kind === 'TIMEOUT' || error.startsWith('outcome unknown')
}

const refusedOutcomes: readonly AttemptOutcome[] = [
  'FAILED_RETRYABLE',
  'FAILED_PERMANENT',
  'THROTTLED',
  'TARGET_DISABLED',
  'NOT_SENT',
]

/** Returns whether the attempt was reported as a failure, and not as a success or as unknown. */
export function isRefusal({ outcome }: AttemptRecord): boolean {
  return refusedOutcomes.includes(outcome)
}
