// Tells the state machine which expiries a pause has caused, since it does not know the pauses of
// queues (CALLBACK-4).

import type { ActivePauses } from '#engine/catalog/active-pauses'
import type { TaskRecord } from '#machine'

/** Returns the positions of the schedules' runs that are paused, or undefined if there are none. */
export function findPausedRuns(
  tasks: readonly TaskRecord[],
  pauses: Pick<ActivePauses, 'isPausedOnPurpose'>,
): number[] | undefined {
  const positions = tasks.flatMap(({ key, definition, origin }, position) =>
    origin?.run !== undefined && pauses.isPausedOnPurpose(key, definition) ? [position] : [],
  )
  return positions.length === 0 ? undefined : positions
}
