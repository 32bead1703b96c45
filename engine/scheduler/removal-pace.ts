// Paces the removal of tasks whose retention has ended. Retention counts whole days, so the tasks
// of an earlier midnight expire just when those of this one are due.
//   PEAK-3. In a peak no task is removed, and otherwise a few with each entry, unless a removal is
//       overdue by `lagMsMax`.

import type { ShardReplica } from '#engine/shard/replica'

export const removalLimits = {
  /** Each costs every replica a read: together about a millisecond. */
  perEntryMax: 64,
  /** A peak, and as long again to catch up. */
  lagMsMax: 120_000,
} as const

/** The level of `AdvanceClock.removalsMax`. Below it the field would be dropped. */
const pacedSince = 10

/** For an entry that takes the clock to `clockMs`. Undefined: it needs no limit. */
export function removalsMaxAt(
  { machine, isInPeak }: Pick<ShardReplica, 'machine' | 'isInPeak'>,
  clockMs: number,
): number | undefined {
  const lagMs = clockMs - machine.nextRemovalMs()
  if (lagMs < 0 || lagMs >= removalLimits.lagMsMax || machine.level < pacedSince) return undefined
  return isInPeak ? 0 : removalLimits.perEntryMax
}
