// Histograms of the durations of synced log writes. One covers the last minute, for status reports,
// and one covers the life of the process, for metrics.

import { createHistogram, type RecordableHistogram } from 'node:perf_hooks'
import type { Clock } from '#base/clock'
import { Histogram } from './metrics-histogram.ts'

const intervalMs = 10_000
/** The last minute is kept as six complete intervals, plus the one that is being filled. */
const intervalCount = 7
/** Durations are recorded in microseconds, up to an hour, with a precision of 1%. */
const range = { lowest: 1, highest: 3_600_000_000, figures: 2 }

interface Interval {
  /** The interval that this histogram covers, as monotonic time divided by `intervalMs`. */
  number: number
  readonly times: RecordableHistogram
}

const boundsMs = [0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000]

export class WriteTimes {
  readonly sinceStart: Histogram = new Histogram(boundsMs)
  private readonly clock: Clock
  private readonly intervals: readonly Interval[]

  constructor(clock: Clock) {
    this.clock = clock
    const times = (): RecordableHistogram => createHistogram(range)
    this.intervals = Array.from({ length: intervalCount }, () => ({ number: -1, times: times() }))
  }

  add(tookMs: number): void {
    this.sinceStart.observe(tookMs)
    const { number } = this
    const stretch = this.intervals[number % intervalCount] as Interval
    if (stretch.number !== number) {
      stretch.number = number
      stretch.times.reset()
    }
    stretch.times.record(Math.min(Math.max(1, Math.round(tookMs * 1_000)), range.highest))
  }

  /** Returns the 99th percentile of the last minute, or undefined if there were no writes. */
  p99Ms(): number | undefined {
    const first = this.number - intervalCount + 1
    const all = createHistogram(range)
    for (const { number, times } of this.intervals) if (number >= first) all.add(times)
    return all.count === 0 ? undefined : all.percentile(99) / 1_000
  }

  private get number(): number {
    return Math.floor(this.clock.monotonicMs() / intervalMs)
  }
}
