// Paces the removal of tasks whose retention has ended. Retention counts whole days, so the tasks
// of an earlier midnight expire just when those of this one are due.
//   PEAK-3. No task is removed while the shard's background work is postponed, and otherwise a few
//       with each entry, unless a removal is overdue by `lagMsMax`.

import type { ShardReplica } from '#engine/shard/replica'

export const removalLimits = {
  /** Each costs every replica a read: together about a millisecond. */
  perEntryMax: 64,
  /** This allows for the longest postponement, and a minute to catch up. */
  lagMsMax: 300_000,
} as const

/** The level of `AdvanceClock.removalsMax`. Below it the field would be dropped. */
const pacedSince = 10

/** For an entry that takes the clock to `clockMs`. Undefined: it needs no limit. */
export function removalsMaxAt(
  { machine, isPostponed }: Pick<ShardReplica, 'machine' | 'isPostponed'>,
  clockMs: number,
): number | undefined {
  const lagMs = clockMs - machine.nextRemovalMs()
  if (lagMs < 0 || lagMs >= removalLimits.lagMsMax || machine.level < pacedSince) return undefined
  return isPostponed ? 0 : removalLimits.perEntryMax
}
