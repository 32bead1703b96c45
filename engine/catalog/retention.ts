// Resolves how long a finished task is retained in each final state. A schedule's setting overrides
// the queue's, which overrides the namespace's.

import { durationMs, toDuration, type WireTimestamp } from '#engine/kernel/wire-time'
import type { StateRetention, TaskState } from '#machine'
import { apiLimits, type MessageOutputs } from '#proto'

type Policy = Pick<MessageOutputs['RetentionPolicy'], 'byState'> | null
type DeadLetters = Pick<MessageOutputs['DeadLetterPolicy'], 'disabled' | 'retention'> | null

/** Raises an age to the minimum, so that a retried creation still finds the first record. */
export function clampToMinimumRetention(
  age: WireTimestamp | null | undefined,
): WireTimestamp | null {
  const ms = durationMs(age)
  if (ms === undefined) return null
  return ms >= apiLimits.retentionMsMin ? (age ?? null) : toDuration(apiLimits.retentionMsMin)
}

/** Merges the retentions. `own` wins, then the dead-letter policy, then `policies` in order. */
export function resolveRetentions(
  own: readonly StateRetention[],
  { deadLetters, policies }: { deadLetters: DeadLetters; policies: readonly Policy[] },
): StateRetention[] {
  const ages = new Map<TaskState, number>(own.map(({ state, ms }) => [state, ms]))
  const note = (state: TaskState, ms: number | undefined): void => {
    if (ms === undefined || ages.has(state)) return
    ages.set(state, Math.max(ms, apiLimits.retentionMsMin))
  }
  note('FAILED', deadLetters?.disabled === true ? 0 : durationMs(deadLetters?.retention ?? null))
  for (const policy of policies) {
    for (const { state, maxAge } of policy?.byState ?? []) {
      note(state.replace('TASK_STATE_', '') as TaskState, durationMs(maxAge))
    }
  }
  return [...ages].map(([state, ms]) => ({ state, ms }))
}
