// Decides whether an edit may cancel a debounced job that waits for a sleep or a call. Such a job
// has begun its work, and if each edit replaced it, none would finish while edits keep coming.
//   STEP-10. Edits replace waiting jobs only until the maximum wait since the first of them is
//       over. After that the job goes on beside its successor, as a running attempt does.

import { isRuleActive } from '../level.ts'
import type { Reservation, TaskRecord } from '../records/records.ts'
import { nowMs, type State } from '../state.ts'

/** Computes from when edits spare the holder of a debounce key, or undefined for never. */
export function computeSparedFromMs(
  state: State,
  holder: TaskRecord,
  { maxWaitMs = 0 }: Reservation,
): number | undefined {
  const isJob = holder.definition.extra?.handler !== undefined
  if (maxWaitMs === 0 || !isJob || !isRuleActive(state, 'debouncedJobsFinish')) return undefined
  return holder.extra?.sparedFromMs ?? holder.createdAtMs + maxWaitMs
}

export function isSpared(state: State, sparedFromMs: number | undefined): boolean {
  return sparedFromMs !== undefined && nowMs(state) >= sparedFromMs
}

/**
 * Returns whether a suspended job still has to retry a step, as when a neighbour of that step has
 * just failed for good. A step does not count if the handler has since left it out of a pass,
 * because it has lost a race or a deploy has removed it. Such a step stays RETRYING for ever.
 */
export function hasStepToRetry({ extra }: TaskRecord): boolean {
  const releasedToken = extra?.released?.token ?? 0
  return (extra?.steps?.list ?? []).some(
    ({ state, backoff, token }) =>
      state === 'RETRYING' && (backoff !== undefined || token >= releasedToken),
  )
}
