// Decides which part of the due index the next start may load in the background (WHEEL-9). Each
// flush stores the answer in the meta row, so it always describes the rows beside it.

import { shardsSince } from '#base/feature-levels'
import type { Machine, OldBacklog } from '#machine'

/** A queue whose tasks start within this time has no backlog, and does not wait after a start. */
const ageMsMin = 5_000

/** Returns whether the shard has so many due tasks that a start should not wait for them. */
export function hasLargeBacklog({ paging, level }: Machine, tasksMin: number): boolean {
  if (level < shardsSince.oldBacklogs) return false
  return paging.timers.isLoadingBacklog || paging.countDue() >= tasksMin
}

/** Call this in the turn in which a flush takes the machine's changes. */
export function findOldBacklog(
  machine: Machine,
  previous: OldBacklog | undefined,
  nowMs: number,
): OldBacklog | undefined {
  const { dueCounts, paging } = machine
  const neededMs = paging.findFirstNeededMs()
  // Only complete counts show which queues have old tasks. Until then, the last answer holds.
  if (dueCounts.untilMs === 0 || dueCounts.changedInScan !== undefined) {
    return previous !== undefined && previous.untilMs <= neededMs ? previous : undefined
  }
  const untilMs = Math.min(neededMs, dueCounts.untilMs, Math.floor(nowMs) - ageMsMin)
  const old = [...dueCounts.readAll()].filter(([, { oldestMs }]) => oldestMs < untilMs)
  return old.length === 0 ? undefined : { untilMs, queues: old.map(([queue]) => queue) }
}
