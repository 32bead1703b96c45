// Histograms of the durations of synced log writes. One covers the last minute, for status reports,
// and one covers the life of the process, for metrics.

import { createHistogram, type RecordableHistogram } from 'node:perf_hooks'
import type { Clock } from '#base/clock'
import { Histogram } from './metrics-histogram.ts'

const stretchMs = 10_000
/** The last minute is kept as six complete intervals, plus the one that is being filled. */
const stretchCount = 7
/** Durations are recorded in microseconds, up to an hour, with a precision of 1%. */
const range = { lowest: 1, highest: 3_600_000_000, figures: 2 }

interface Stretch {
  /** The interval that this histogram covers, as monotonic time divided by `stretchMs`. */
  number: number
  readonly times: RecordableHistogram
}

const boundsMs = [0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000]

export class WriteTimes {
  readonly sinceStart: Histogram = new Histogram(boundsMs)
  private readonly clock: Clock
  private readonly stretches: readonly Stretch[]

  constructor(clock: Clock) {
    this.clock = clock
    const times = (): RecordableHistogram => createHistogram(range)
    this.stretches = Array.from({ length: stretchCount }, () => ({ number: -1, times: times() }))
  }

  add(tookMs: number): void {
    this.sinceStart.observe(tookMs)
    const { number } = this
    const stretch = this.stretches[number % stretchCount] as Stretch
    if (stretch.number !== number) {
      stretch.number = number
      stretch.times.reset()
    }
    stretch.times.record(Math.min(Math.max(1, Math.round(tookMs * 1_000)), range.highest))
  }

  /** Returns the 99th percentile of the last minute, or undefined if there were no writes. */
  p99Ms(): number | undefined {
    const first = this.number - stretchCount + 1
    const all = createHistogram(range)
    for (const { number, times } of this.stretches) if (number >= first) all.add(times)
    return all.count === 0 ? undefined : all.percentile(99) / 1_000
  }

  private get number(): number {
    return Math.floor(this.clock.monotonicMs() / stretchMs)
  }
}
