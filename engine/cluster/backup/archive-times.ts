// Works out which times the archive of a Raft group covers. The log's order is certain, but the
// times in the archive are only what the nodes' clocks showed, and a clock may have been set back.
//   ARCHIVE-14. A time counts only if no later entry of the log was archived at an earlier time.
//
//   log index   ──10────20──────────30──────────40────50──▶
//   clock        12:00 12:01   30 days later   12:02 12:03
//
// This archive is complete until 12:03, and a restore to 12:02 includes entry 30.

import type { Run } from './archive-segment.ts'

/**
 * A node archives every four seconds, and a stand-in after six. A larger step between two segments
 * is an outage or a jump of the clock.
 */
const stepMsMax = 10_000
/** Runs are merged across pauses up to this long, so that a slow location needs no more memory. */
const pauseMsMax = 60_000

/** Consecutive entries that were archived from `firstCutMs` to `lastCutMs` under a steady clock. */
export interface TimedRun extends Run {
  /** It is 0 if none of its segments says until when it is complete. */
  readonly completeMs: number
  readonly firstCutMs: number
  readonly lastCutMs: number
}

export interface RaftGroupTimes {
  /** The runs include every write that was acknowledged before this time. */
  readonly completeMs: number
  /** When the last of the runs was archived. */
  readonly endMs: number
  /** True if some times do not count, because a clock showed an earlier time afterwards. */
  readonly hasClockGoneBack: boolean
}

/** Merges the runs that touch or overlap, both in the log and in time. */
export function mergeRuns(runs: readonly TimedRun[]): TimedRun[] {
  const merged: TimedRun[] = []
  const sorted = runs.toSorted(
    (a, b) => a.group - b.group || a.after - b.after || a.firstCutMs - b.firstCutMs,
  )
  for (const run of sorted) {
    const previous = merged.at(-1)
    const isContinued =
      previous?.group === run.group &&
      run.after <= previous.last &&
      run.firstCutMs >= previous.lastCutMs - stepMsMax &&
      run.firstCutMs <= previous.lastCutMs + pauseMsMax
    if (!isContinued) {
      merged.push(run)
      continue
    }
    merged[merged.length - 1] = {
      ...previous,
      last: Math.max(previous.last, run.last),
      completeMs: Math.max(previous.completeMs, run.completeMs),
      lastCutMs: Math.max(previous.lastCutMs, run.lastCutMs),
    }
  }
  return merged
}

/** Computes the times that one Raft group's runs cover (ARCHIVE-14). */
export function computeTimes(runs: readonly TimedRun[]): RaftGroupTimes {
  const times = { completeMs: 0, endMs: 0, hasClockGoneBack: false }
  // The earliest time at which an entry after the current run was archived.
  let laterMs = Infinity
  const byLast = Map.groupBy(runs, ({ last }) => last)
  for (const [, equallyFar] of [...byLast].sort(([a], [b]) => b - a)) {
    for (const { completeMs, lastCutMs } of equallyFar) {
      if (completeMs > laterMs + stepMsMax) {
        times.hasClockGoneBack = true
        continue
      }
      times.completeMs = Math.max(times.completeMs, completeMs)
      if (lastCutMs <= laterMs + stepMsMax) times.endMs = Math.max(times.endMs, lastCutMs)
    }
    for (const { lastCutMs } of equallyFar) laterMs = Math.min(laterMs, lastCutMs)
  }
  return times
}

/** Returns whether the run was being archived when the clock showed `atMs`. */
export function isArchivedAround({ firstCutMs, lastCutMs }: TimedRun, atMs: number): boolean {
  return firstCutMs <= atMs && atMs <= lastCutMs + stepMsMax
}

/** Where a moment lies in one Raft group's log, whichever times the entries carry. */
export interface LogRange {
  /** The entries up to this index are from before the moment. */
  readonly after: number
  /** The entries after this index are from after it. */
  readonly last: number
}

/**
 * Finds the part of the log that was archived around `atMs`. If the clock showed that time twice,
 * the first counts, because a restore to a time is meant to leave a later mistake out.
 */
export function locateMoment(runs: readonly TimedRun[], atMs: number): LogRange {
  const inLogOrder = runs.toSorted((a, b) => a.last - b.last)
  const earlier = inLogOrder.filter(({ firstCutMs }) => firstCutMs <= atMs)
  // If the cluster was down at that time, the last run before the outage is the nearest.
  const before =
    earlier.find((run) => isArchivedAround(run, atMs)) ??
    earlier.toSorted((a, b) => a.lastCutMs - b.lastCutMs).at(-1)
  const after = before === undefined ? 0 : before.lastCutMs <= atMs ? before.last : before.after
  const next = inLogOrder.find(
    (run) => run.last >= after && run.completeMs >= atMs && run.firstCutMs <= atMs + stepMsMax,
  )
  return { after, last: next?.last ?? Infinity }
}
