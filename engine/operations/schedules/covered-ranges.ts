// Remembers which occurrences of a backfill's range needed no run when the backfill counted them.
// A backfill that waits for room may reach a time days later. By then its schedule may have
// forgotten both that a customer was charged for one time, and that another was skipped.
//   SCHEDULE-25. A backfill starts no run for a time that had one when it counted. It starts one
//       for each of the others, whatever has been forgotten since. If the ranges do not all fit
//       into the operation's record, the times beyond the last are judged again in their turn.

import type { OperationRequest } from '#engine/catalog/operation-record'
import { resourceLimits } from '#engine/catalog/resource-table'

/** The nominal times of the first and the last of consecutive occurrences that had a run. */
export type CoveredRange = readonly [firstMs: number, lastMs: number]

export interface Coverage {
  /** The ranges, in the backfill's order. This is absent until a count has stored it. */
  readonly covered?: readonly CoveredRange[]
  /** The first time, in the backfill's order, that had a run and did not fit into `covered`. */
  readonly overflowMs?: number
}

/** The ranges are written to the metadata log with each checkpoint, so they get at most 10 KB. */
export const coveredRangesMax = 500
const rangeBytes = 20
/** This is enough for the rest of an operation's record, including its failures and notes. */
const otherBytes = 16 << 10

/** Large overrides leave less room, and an operation whose record is too large would never end. */
export function computeRangesMax(
  { details }: Pick<OperationRequest, 'details'>,
  timesBytes: number,
): number {
  const { overrides } = details
  const overrideBytes = overrides instanceof Uint8Array ? overrides.length : 0
  const freeBytes = resourceLimits.valueBytesMax - otherBytes - overrideBytes - timesBytes
  return Math.max(0, Math.min(coveredRangesMax, Math.floor(freeBytes / rangeBytes)))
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
export function addCoveredTimes(before: Coverage, page: CountedPage, rangesMax: number): Coverage {
  const covered = [...(before.covered ?? [])]
  if (before.overflowMs !== undefined) return { covered, overflowMs: before.overflowMs }
  let { previousMs } = page
  for (const timeMs of page.times) {
    if (!page.open.has(timeMs)) {
      const last = covered.at(-1)
      if (last !== undefined && previousMs !== undefined && last.includes(previousMs)) {
        covered[covered.length - 1] = [Math.min(last[0], timeMs), Math.max(last[1], timeMs)]
      } else if (covered.length < rangesMax) covered.push([timeMs, timeMs])
      else return { covered, overflowMs: timeMs }
    }
    previousMs = timeMs
  }
  return { covered }
}

export function isCovered({ covered = [] }: Coverage, timeMs: number): boolean {
  return covered.some(([firstMs, lastMs]) => firstMs <= timeMs && timeMs <= lastMs)
}

/** Returns whether the stored ranges prove that the count has found this time without a run. */
export function wasCountedAsOpen(
  coverage: Coverage & { readonly newestFirst: boolean },
  timeMs: number,
): boolean {
  const { covered, overflowMs, newestFirst } = coverage
  if (covered === undefined || isCovered(coverage, timeMs)) return false
  return overflowMs === undefined || (newestFirst ? timeMs > overflowMs : timeMs < overflowMs)
}
