// How late attempts start, as counts in buckets: small, to be added up over shards and nodes.
// Owns: the buckets.  Does not: keep counts.

/** Buckets: four to each doubling, from 1 ms to about 18 hours. */
const perDoubling = 4
export const latenessBuckets = 26 * perDoubling + 1

/** Bucket 0 is up to a millisecond; each one after it reaches a quarter of a doubling further. */
export function bucketOf(lateMs: number): number {
  if (lateMs <= 1) return 0
  return Math.min(Math.ceil(Math.log2(lateMs) * perDoubling), latenessBuckets - 1)
}

/** The most that is in a bucket, in milliseconds. */
export function bucketMaxMs(bucket: number): number {
  return Math.round(2 ** (bucket / perDoubling))
}

/** The lateness that a share of the attempts kept to; undefined: there were none. */
export function quantileMs(lateness: readonly number[], share: number): number | undefined {
  const all = lateness.reduce((total, count) => total + count, 0)
  if (all === 0) return undefined
  let passed = 0
  for (const [bucket, count] of lateness.entries()) {
    passed += count
    if (passed >= all * share) return bucketMaxMs(bucket)
  }
  return bucketMaxMs(lateness.length - 1)
}
