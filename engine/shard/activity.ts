// Counters over a sliding time window, which is divided into steps of equal length. They record a
// shard's activity of the last hour for the dashboard's charts.

import { delayBuckets } from './dispatch-delay.ts'

export const activityLimits = {
  stepMs: 10_000,
  /** One hour of steps, which takes 160 KB in each active replica. */
  stepsMax: 360,
} as const

/** The first columns of a step. The buckets of the dispatch delay follow them. */
export const activityCounts = ['created', 'started', 'completed', 'failed'] as const
export const activityColumns = { created: 0, started: 1, completed: 2, failed: 3 } as const
export const activityShape: RingShape = {
  ...activityLimits,
  columns: activityCounts.length + delayBuckets,
}

interface RingShape {
  readonly stepMs: number
  readonly stepsMax: number
  readonly columns: number
}

export class CounterRing {
  private readonly shape: RingShape
  /**
   * The number of the step that each slot holds, counted from the epoch. Unused slots are holes.
   */
  private readonly steps: number[] = []
  /** The counters, indexed by slot and then by column. They are allocated on first use. */
  private counts: Uint32Array | undefined

  constructor(shape: RingShape) {
    this.shape = shape
  }

  add(column: number, atMs: number, count: number): void {
    const { stepMs, stepsMax, columns } = this.shape
    const step = Math.floor(atMs / stepMs)
    const slot = step % stepsMax
    const held = this.steps[slot] ?? -1
    this.counts ??= new Uint32Array(stepsMax * columns)
    const from = slot * columns
    // A later step is replaced too. It stems from a clock that was fast, and would stay for ever.
    if (held !== step) this.counts.fill(0, from, from + columns)
    this.steps[slot] = step
    this.counts[from + column] = (this.counts[from + column] ?? 0) + count
  }

  /** The sum of a column over the window that ends at `nowMs`. */
  total(column: number, nowMs: number): number {
    const { stepMs, stepsMax, columns } = this.shape
    const current = Math.floor(nowMs / stepMs)
    return this.steps.reduce((sum, step, slot) => {
      return Math.abs(step - current) < stepsMax
        ? sum + (this.counts?.[slot * columns + column] ?? 0)
        : sum
    }, 0)
  }

  /** Adds the steps from `firstStep` on to `sums`, which is keyed by step. */
  addTo(sums: Map<number, Uint32Array>, firstStep: number): void {
    const { columns } = this.shape
    this.steps.forEach((step, slot) => {
      if (step < firstStep) return
      const sum = sums.get(step) ?? new Uint32Array(columns)
      sums.set(step, sum)
      addCounts(sum, this.counts?.subarray(slot * columns) ?? [])
    })
  }
}

export function emptyCounts(): Uint32Array {
  return new Uint32Array(activityShape.columns)
}

export function addCounts(sum: Uint32Array, more: ArrayLike<number>): void {
  for (let at = 0; at < sum.length; at += 1) sum[at] = (sum[at] ?? 0) + (more[at] ?? 0)
}

export function toActivityStep(atMs: number): number {
  return Math.floor(atMs / activityLimits.stepMs)
}
