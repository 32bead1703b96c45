// Derives the idempotency keys of a job's steps.
//   STEP-7. A step has the same key in all attempts, after a redrive, and after a restore. No step
//       of another task has it, even if that task has reused the id.

import { decodeSpec } from '#engine/shard/codec/task-spec'
import type { TaskRecord } from '#machine'
import { sha256Hex } from './input/task-extras.ts'

/** This entry of a task's metadata holds the key of the step that has enqueued the task. */
export const enqueuingStepKey = 'schedd/step'

/**
 * Builds the text that tells the task from all others. Its creation would do for that, but a
 * restored cluster creates the tasks of schedules and steps a second time.
 */
export function formatStepScope(
  task: TaskRecord,
  metadata: Readonly<Record<string, string>>,
): string {
  const { key, number, createdAtMs, origin, extra } = task
  const scope = `${key}+${extra?.revision?.keyIndex ?? 0}`
  // The id of a called child is derived from its step's key.
  if (extra?.family?.link?.stage === 'called') return scope
  const creator = origin?.run?.scheduleNumber ?? metadata[enqueuingStepKey]
  return `${scope} ${creator ?? `${number} ${createdAtMs}`}`
}

/** Workers compute the same key from the scope in their assignment. */
export function deriveStepKey(task: TaskRecord, name: string): string {
  const scope = formatStepScope(task, decodeSpec(task.definition.spec).metadata)
  return sha256Hex(`${scope}\n${name}`).slice(0, 32)
}
