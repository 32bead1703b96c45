// Stores the token buckets of slow rate limits (LIMIT-22). One number describes a bucket: the time
// at which it is full again. It is kept as a reservation that expires then, so a full bucket takes
// no space.

import type { Outcome, StoreBuckets } from '../command.ts'
import { siblingKey } from '../qualified-name.ts'
import { ok, type State } from '../state.ts'
import { setReminder } from '../tasks/idempotency.ts'

export function storeBuckets(state: State, { buckets }: StoreBuckets): Outcome {
  for (const { scope, fullAtMs } of buckets) {
    setReminder(state, { key: buildBucketKey(scope), task: '' }, fullAtMs)
  }
  return ok(0)
}

/** No other reservation has such a key, because no id or queue begins with a line break. */
export function buildBucketKey(scope: string): string {
  return siblingKey(scope, `\n${scope}\nbucket`)
}
