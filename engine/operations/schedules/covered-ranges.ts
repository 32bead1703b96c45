// Remembers which occurrences of a backfill's range already had a run when the backfill counted
// them. The shard knows a run only by its record. A backfill that waits for room may reach a time
// days later, when the retention has removed that record, and would then charge a customer twice.
//   SCHEDULE-25. A backfill under BUFFER_ALL starts no run for a time that had one when it counted,
//       unless those times form more ranges than its operation's record can hold.

import type { OperationRequest } from '#engine/catalog/operation-record'
import { resourceLimits } from '#engine/catalog/resource-table'

/** The nominal times of the first and the last of consecutive occurrences that had a run. */
export type CoveredRange = readonly [firstMs: number, lastMs: number]

/** The ranges are written to the metadata log with each checkpoint, so they get at most 10 KB. */
export const coveredRangesMax = 500
const rangeBytes = 20
/** This is enough for the rest of an operation's record, including its failures and notes. */
const otherBytes = 16 << 10

/** Large overrides leave less room, and an operation whose record is too large would never end. */
export function computeRangesMax({ details }: Pick<OperationRequest, 'details'>): number {
  const { overrides } = details
  const usedBytes = otherBytes + (overrides instanceof Uint8Array ? overrides.length : 0)
  const fitting = Math.floor((resourceLimits.valueBytesMax - usedBytes) / rangeBytes)
  return Math.max(0, Math.min(coveredRangesMax, fitting))
}

interface CountedPage {
  /** The last time of the previous page, if there was one. */
  readonly previousMs: number | undefined
  /** The page's times, in the backfill's order, which may be the newest first. */
  readonly times: readonly number[]
  /** Those of the times that need a run. */
  readonly open: ReadonlySet<number>
}

/** Adds the times of a page that have a run to the ranges of the earlier pages. */
export function addCoveredTimes(
  before: readonly CoveredRange[],
  page: CountedPage,
  rangesMax: number,
): CoveredRange[] {
  const ranges = [...before]
  let { previousMs } = page
  for (const timeMs of page.times) {
    if (!page.open.has(timeMs)) {
      const last = ranges.at(-1)
      if (last !== undefined && previousMs !== undefined && last.includes(previousMs)) {
        ranges[ranges.length - 1] = [Math.min(last[0], timeMs), Math.max(last[1], timeMs)]
      } else if (ranges.length < rangesMax) ranges.push([timeMs, timeMs])
    }
    previousMs = timeMs
  }
  return ranges
}

export function isCovered(ranges: readonly CoveredRange[], timeMs: number): boolean {
  return ranges.some(([firstMs, lastMs]) => firstMs <= timeMs && timeMs <= lastMs)
}
