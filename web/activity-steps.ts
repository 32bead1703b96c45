// Merges newly fetched activity steps into the history that the charts show.

import type { Message } from './messages.ts'

export type Step = Message<'ActivityStep'>

/** An hour. */
const stepsShown = 360

/** Fresh steps replace the known ones that they overlap, which were still being counted. */
export function mergeSteps(known: readonly Step[], fresh: readonly Step[]): Step[] {
  const firstMs = Date.parse(fresh[0]?.startTime ?? '') || Number.POSITIVE_INFINITY
  const kept = known.filter(({ startTime = '' }) => Date.parse(startTime) < firstMs)
  return [...kept, ...fresh].slice(-stepsShown)
}
