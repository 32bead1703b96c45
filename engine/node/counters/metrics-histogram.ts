// A histogram of durations with fixed buckets, in the shape that Prometheus reads.

export class Histogram {
  count = 0
  sumMs = 0
  readonly #boundsMs: readonly number[]
  readonly #counts: Float64Array

  /**
   * `boundsMs` are the buckets' inclusive upper bounds, in ascending order. A last bucket without a
   * bound is added.
   */
  constructor(boundsMs: readonly number[]) {
    this.#boundsMs = [...boundsMs, Infinity]
    this.#counts = new Float64Array(this.#boundsMs.length)
  }

  observe(ms: number, count = 1): void {
    let at = 0
    while (ms > (this.#boundsMs[at] ?? Infinity)) at += 1
    this.#counts[at] = (this.#counts[at] ?? 0) + count
    this.count += count
    this.sumMs += ms * count
  }

  /** Returns the cumulative counts, in which each bucket includes the buckets before it. */
  buckets(): { readonly maxMs: number; readonly count: number }[] {
    let count = 0
    return this.#boundsMs.map((maxMs, at) => {
      count += this.#counts[at] ?? 0
      return { maxMs, count }
    })
  }
}
