// Records when each attempt was due, where it went, and whether its payload is still the task's.
// Most tasks succeed at once and never change, so an attempt stores a fact only when the task's own
// definition does not tell it. The lease carries the facts of the attempt in flight.
//   ATTEMPT-5. No change of a task alters the due time, the target or the timeout of an attempt
//       that has been granted, and the first attempt stays on record.

import { rulesSince } from '#base/feature-levels'
import { compareBytes } from '#base/order'
import type { AttemptFacts, AttemptRecord, Lease, TaskRecord } from '../records/records.ts'
import { copyTargetWithoutHeaders, readPayload } from '../tasks/spec-content.ts'
import { dueAtMs } from '../tasks/task-rules.ts'

/** Returns whether the attempt that is about to be granted must store its own due time. */
export function hasOwnDueTime({ attempts, nextAttemptAtMs, definition }: TaskRecord): boolean {
  return attempts.length > 0 || nextAttemptAtMs !== dueAtMs(definition)
}

export function findAttemptDueMs(
  { attempts, definition }: Pick<TaskRecord, 'attempts' | 'definition'>,
  attempt: AttemptRecord | Lease,
): number {
  if (attempt.dueMs !== undefined) return attempt.dueMs
  // A retry that was granted below feature level 13 has only the time that its predecessor planned.
  const before = attempts.find((one) => one.attempt === attempt.attempt - 1)
  return before?.details?.nextAttemptAtMs || dueAtMs(definition)
}

/** Returns the timeout of the attempt in flight, or else that of the next one. */
export function findAttemptTimeoutMs({ lease, definition }: TaskRecord): number {
  return lease?.earlierTimeoutMs ?? definition.attemptTimeoutMs
}

/**
 * Writes into the task's attempts whatever its previous definition and key said about them, and its
 * new ones do not. `changeTask` calls this, so that no command can forget it.
 */
export function preserveAttemptFacts(
  task: TaskRecord,
  { definition: was, extra: wasExtra }: Pick<TaskRecord, 'definition' | 'extra'>,
  { atMs, appliedIndex, level }: Readonly<Record<'atMs' | 'appliedIndex' | 'level', number>>,
): void {
  const { attempts, lease, definition } = task
  if (attempts.length === 0 && lease === undefined) return
  const isMoved = dueAtMs(was) !== dueAtMs(definition)
  const earlierKeyIndex = wasExtra?.revision?.keyIndex ?? 0
  const replaced = {
    ...(was.spec !== definition.spec && compareSpecs(was.spec, definition.spec, atMs)),
    ...(earlierKeyIndex !== (task.extra?.revision?.keyIndex ?? 0) && { earlierKeyIndex }),
  }
  // An attempt's own facts come last, because they date from an earlier change.
  const preserve = <T extends AttemptRecord | Lease>(attempt: T): T => ({
    ...attempt,
    // An executor gets its task once the whole entry of the grant has been applied. It therefore
    // sends the content of an update that follows the grant in the same entry.
    ...(attempt.token < appliedIndex && replaced),
    ...(isMoved && { dueMs: findAttemptDueMs({ attempts, definition: was }, attempt) }),
    ...pickAttemptFacts(attempt),
  })
  task.attempts = attempts.map(preserve)
  if (lease === undefined) return
  const earlierSuccess = lease.earlierSuccess && preserve(lease.earlierSuccess)
  task.lease = { ...preserve(lease), ...(earlierSuccess && { earlierSuccess }) }
  if (
    was.attemptTimeoutMs !== definition.attemptTimeoutMs &&
    level >= rulesSince.leasesKeepTimeouts
  )
    task.lease = { ...task.lease, earlierTimeoutMs: lease.earlierTimeoutMs ?? was.attemptTimeoutMs }
}

function compareSpecs(was: Uint8Array, spec: Uint8Array, atMs: number): AttemptFacts {
  const earlierTarget = copyTargetWithoutHeaders(was)
  const hasNewTarget = compareBytes(earlierTarget, copyTargetWithoutHeaders(spec)) !== 0
  const hasNewPayload = compareBytes(readPayload(was), readPayload(spec)) !== 0
  return {
    ...(hasNewTarget && { earlierTarget }),
    ...(hasNewPayload && { payloadReplacedAtMs: atMs }),
  }
}

/** Returns the facts that are set, or undefined in the usual case that none is. */
export function pickAttemptFacts(attempt: AttemptFacts): AttemptFacts | undefined {
  const { dueMs, earlierTarget, payloadReplacedAtMs, earlierKeyIndex } = attempt
  if (dueMs === undefined && !hasEarlierContent(attempt)) return undefined
  return {
    ...(dueMs !== undefined && { dueMs }),
    ...(earlierTarget !== undefined && { earlierTarget }),
    ...(payloadReplacedAtMs !== undefined && { payloadReplacedAtMs }),
    ...(earlierKeyIndex !== undefined && { earlierKeyIndex }),
  }
}

/** Returns whether the task's target, payload or key was replaced after the attempt's grant. */
export function hasEarlierContent(facts: AttemptFacts): boolean {
  return (facts.earlierTarget ?? facts.payloadReplacedAtMs ?? facts.earlierKeyIndex) !== undefined
}
