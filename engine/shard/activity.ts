// What a shard has done in the last hour, in steps: what the dashboard draws.
// Owns: the counts of each step.  Does not: say what counts (queue-rates.ts), add up shards
// (api/cluster/activity-view.ts).

import { latenessBuckets } from './dispatch-delay.ts'

export const activityLimits = {
  stepMs: 10_000,
  /** An hour. Older ones are forgotten. All of them take 160 KB of each replica that is in use. */
  stepsMax: 360,
} as const

/** Places of the counts; those behind them are attempts by how late they started. */
export const activityCounts = ['created', 'started', 'completed', 'failed'] as const
export type Counted = (typeof activityCounts)[number]

interface ActivityStep {
  /** Its time, counted in steps. */
  readonly place: number
  /** By `activityCounts`, then by bucket of lateness. */
  readonly counts: Uint32Array
}

export class Activity {
  /** What happened before is not known here. */
  sinceMs: number
  /** A ring; a step that nothing happened in is not there, or one of long ago. */
  private readonly ring: (ActivityStep | undefined)[] = []

  constructor(nowMs: number) {
    this.sinceMs = nowMs
  }

  add(what: Counted, atMs: number): void {
    const step = this.stepAt(atMs)
    if (step !== undefined) increment(step.counts, activityCounts.indexOf(what))
  }

  addLateness(bucket: number, atMs: number): void {
    const step = this.stepAt(atMs)
    if (step !== undefined) increment(step.counts, activityCounts.length + bucket)
  }

  /** Adds what happened from a step on to sums by the steps' places. */
  addTo(sums: Map<number, Uint32Array>, firstPlace: number): void {
    for (const step of this.ring) {
      if (step === undefined || step.place < firstPlace) continue
      const sum = sums.get(step.place) ?? emptyCounts()
      sums.set(step.place, sum)
      addCounts(sum, step.counts)
    }
  }

  /** Undefined: the wall clocks of two leaders differ by an hour, and this one is behind. */
  private stepAt(atMs: number): ActivityStep | undefined {
    const place = placeOf(atMs)
    const at = place % activityLimits.stepsMax
    const found = this.ring[at]
    if (found?.place === place) return found
    if (found !== undefined && found.place > place) return undefined
    const fresh = { place, counts: emptyCounts() }
    this.ring[at] = fresh
    return fresh
  }
}

export function emptyCounts(): Uint32Array {
  return new Uint32Array(activityCounts.length + latenessBuckets)
}

export function addCounts(sum: Uint32Array, more: ArrayLike<number>): void {
  for (let at = 0; at < sum.length; at += 1) sum[at] = (sum[at] ?? 0) + (more[at] ?? 0)
}

export function placeOf(atMs: number): number {
  return Math.floor(atMs / activityLimits.stepMs)
}

function increment(counts: Uint32Array, at: number): void {
  counts[at] = (counts[at] ?? 0) + 1
}
