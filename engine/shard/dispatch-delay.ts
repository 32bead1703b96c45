// Dispatch delay (how late attempts start) as a small histogram that shards and nodes can add up.

/** Each doubling of the delay spans four buckets, from 1 ms to about 18 hours. */
const perDoubling = 4
export const delayBuckets = 26 * perDoubling + 1

/** Bucket 0 ends at 1 ms; each further one ends a quarter of a doubling later. */
export function toDelayBucket(delayMs: number): number {
  if (delayMs <= 1) return 0
  return Math.min(Math.ceil(Math.log2(delayMs) * perDoubling), delayBuckets - 1)
}

/** The upper bound of a bucket. */
export function bucketMaxMs(bucket: number): number {
  return Math.round(2 ** (bucket / perDoubling))
}

export function sumHistograms(histograms: readonly (readonly number[])[]): number[] {
  return Array.from({ length: delayBuckets }, (_, bucket) =>
    histograms.reduce((sum, counts) => sum + (counts[bucket] ?? 0), 0),
  )
}

/**
 * Returns the delay that `share` of the attempts did not exceed, or undefined if there were none.
 */
export function quantileMs(histogram: readonly number[], share: number): number | undefined {
  const all = histogram.reduce((total, count) => total + count, 0)
  if (all === 0) return undefined
  let passed = 0
  for (const [bucket, count] of histogram.entries()) {
    passed += count
    if (passed >= all * share) return bucketMaxMs(bucket)
  }
  return bucketMaxMs(histogram.length - 1)
}
