// The latency of calls over time. A single p99 hides whether the slow calls came at the start of a
// peak, all through it, or after it.

import { type Percentiles, computePercentiles } from './distribution.ts'
import { printColumns, formatNumber } from './report.ts'

export interface TimedCall {
  /** When the call was due to be sent, in milliseconds since 1970. */
  readonly atMs: number
  readonly latencyMs: number
}

export interface CallBucket extends Percentiles {
  /** The start of the bucket, relative to the start of the peak. */
  readonly fromMs: number
  readonly count: number
  readonly slowCount: number
  readonly hasLastDelivery: boolean
}

const bucketMs = 5_000
const slowMs = 100

/** Calls that were sent just before the peak count in its first bucket. */
export function bucketCalls(
  calls: readonly TimedCall[],
  peak: { readonly fromMs: number; readonly untilMs: number },
): CallBucket[] {
  const roundDown = (atMs: number): number =>
    Math.max(0, Math.floor((atMs - peak.fromMs) / bucketMs)) * bucketMs
  return [...Map.groupBy(calls, ({ atMs }) => roundDown(atMs))]
    .sort(([a], [b]) => a - b)
    .map(([fromMs, inBucket]) => ({
      fromMs,
      count: inBucket.length,
      slowCount: inBucket.filter(({ latencyMs }) => latencyMs >= slowMs).length,
      hasLastDelivery: fromMs === roundDown(peak.untilMs),
      ...computePercentiles(inBucket.map(({ latencyMs }) => latencyMs)),
    }))
}

export function printTimeline(title: string, buckets: readonly CallBucket[]): void {
  console.log(`\n${title}: calls over time`)
  printColumns([
    ['seconds', 'calls', `≥ ${slowMs} ms`, 'p50 ms', 'p99 ms', 'max ms', ''],
    ...buckets.map(({ fromMs, count, slowCount, p50, p99, max, hasLastDelivery }) => [
      `${fromMs / 1_000}–${(fromMs + bucketMs) / 1_000}`,
      ...[count, slowCount, p50, p99, max].map(formatNumber),
      hasLastDelivery ? 'last delivery' : '',
    ]),
  ])
}
