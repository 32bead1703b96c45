// Merges newly fetched activity steps into the history that the charts show. A step holds the
// counts of one ten-second interval.

import type { Message } from '../messages.ts'

export type Step = Message<'ActivityStep'>

/** The charts show one hour. */
const stepsShown = 360

/**
 * Appends the fresh steps to the known steps. Where they overlap, the fresh steps win, because the
 * known counts may have been incomplete.
 */
export function mergeSteps(known: readonly Step[], fresh: readonly Step[]): Step[] {
  const firstMs = Date.parse(fresh[0]?.startTime ?? '') || Number.POSITIVE_INFINITY
  const kept = known.filter(({ startTime = '' }) => Date.parse(startTime) < firstMs)
  return [...kept, ...fresh].slice(-stepsShown)
}
