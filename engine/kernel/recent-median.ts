// The median of the last few measurements. Unlike a mean, it is not moved by a single stall.

export class RecentMedian {
  readonly #values: Float64Array
  #count = 0

  /** Missing measurements count as 0, so the first few cannot raise the median. */
  constructor(size: number) {
    this.#values = new Float64Array(size)
  }

  add(value: number): void {
    this.#values[this.#count % this.#values.length] = value
    this.#count += 1
  }

  compute(): number {
    return this.#values.toSorted()[this.#values.length >> 1] ?? 0
  }
}
