// Limits how fast finished tasks are deleted when their retention ends. Retention is usually a
// whole number of days, so the tasks of an earlier midnight expire just when tonight's are due, and
// deleting them would slow down that load peak.
//   PEAK-3. No task is removed while the shard postpones its background work for a peak. Normally
//       each entry removes a few. Once a removal is overdue by `lagMsMax`, it goes on in a peak
//       too, and with more in each entry.
//   PEAK-6. If an overload outlasts the postponement, an entry removes only as many tasks as it
//       starts on the leader's node. Working off minutes of postponed removals at that time would
//       take the CPU from tasks that are late already.

import { rulesSince } from '#base/feature-levels'
import type { ShardReplica } from '#engine/shard/replica'

export const removalLimits = {
  /**
   * An entry may remove `perEntryMin` tasks, and one more for each `lagMsPerTask` that the oldest
   * removal is late. Each costs every replica a read. At full speed, the shards that catch up after
   * a short peak would fill the event loop together, and cause the next peak.
   */
  perEntryMin: 16,
  lagMsPerTask: 1_000,
  perEntryMax: 64,
  /** The maximum for overdue removals. Entries then follow each other until none is overdue. */
  overduePerEntryMax: 256,
  /**
   * The longest delay of a removal. It covers the longest postponement and a minute to catch up.
   */
  lagMsMax: 300_000,
} as const

/**
 * Returns how many tasks may be removed by an entry that advances the shard clock to `clockMs` and
 * starts `startCount` attempts on this node, or undefined for no limit.
 */
export function computeRemovalLimit(
  replica: Pick<ShardReplica, 'machine' | 'isPostponed' | 'isOverloaded'>,
  clockMs: number,
  startCount: number,
): number | undefined {
  const { machine } = replica
  const lagMs = clockMs - machine.nextRemovalMs()
  if (lagMs < 0 || machine.level < rulesSince.removalsArePaced) return undefined
  if (lagMs >= removalLimits.lagMsMax) return removalLimits.overduePerEntryMax
  if (replica.isPostponed) return 0
  if (replica.isOverloaded) return startCount
  const { perEntryMin, lagMsPerTask, perEntryMax } = removalLimits
  return Math.min(perEntryMin + Math.floor(lagMs / lagMsPerTask), perEntryMax)
}
