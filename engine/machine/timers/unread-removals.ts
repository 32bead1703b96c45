// Tracks the RETENTION or RESERVATION timers that were left on disk because there are too many, as
// after the restore of an old backup. Every replica must remove the same records, whatever it has
// loaded.
//   WHEEL-8. While the clock has passed an unread removal, the wheel holds an earlier one that is
//       known to be valid. An entry is applied only once there are more than it can use up.

import { assert } from '#base/assert'
import type { Command, CommandBatch } from '../command.ts'
import { limits } from '../limits.ts'
import type { UnreadSpan } from './positions.ts'

/** These commands may revive or replace many ended tasks. */
const cascading: ReadonlySet<Command['type']> = new Set([
  'RetryTask',
  'UncancelTask',
  'FinishUncancel',
  'CreateGroup',
  'AddChildren',
  'StepSchedule',
])
/** Any other command affects two records at most, and the requests that one of them remembers. */
const usedPerCommandMax = 2 + limits.idempotencyRecordsMax
/** No entry comes near to changing this many tasks. */
const neededMax = 100_000

export class UnreadRemovals {
  readonly spans: UnreadSpan[] = []
  /** The numbers of the records that were loaded from the spans, and have kept their timers. */
  readonly valid: Set<number> = new Set()

  get fromMs(): number {
    return this.spans[0]?.from.dueMs ?? Infinity
  }

  assertNextIsLoaded(clockMs: number): void {
    assert(this.fromMs > clockMs || this.valid.size > 0, 'WHEEL-8: the next removal is loaded')
  }

  /** Returns whether more removals must be loaded before this entry is applied. */
  isShortFor({ commands }: CommandBatch, clockMs: number): boolean {
    if (this.spans.length === 0) return false
    // Each timer that the entry handles may remove its own task, and cause one more removal.
    let usedMax = 2 * limits.expiriesPerEntryMax
    let needed = 0
    for (const command of commands) {
      usedMax += cascading.has(command.type) ? 2 * limits.edgesPerParentMax : usedPerCommandMax
      if (command.type !== 'AdvanceClock') continue
      if (needed > 0 || Math.max(clockMs, command.clockMs) >= this.fromMs) needed = usedMax
    }
    return this.valid.size < Math.min(needed, neededMax)
  }
}
