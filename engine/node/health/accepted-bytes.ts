// Remembers how many bytes of new work a node has accepted in the last few seconds.

const bucketMs = 250

export class AcceptedBytes {
  /** The oldest bucket comes first. */
  readonly #buckets: { readonly untilMs: number; bytes: number }[] = []
  readonly #keptMs: number

  constructor(keptMs: number) {
    this.#keptMs = keptMs
  }

  add(nowMs: number, bytes: number): void {
    const last = this.#buckets.at(-1)
    if (last !== undefined && nowMs < last.untilMs) {
      last.bytes += bytes
      return
    }
    this.#buckets.push({ untilMs: nowMs + bucketMs, bytes })
    if (this.#buckets.length > this.#keptMs / bucketMs + 1) this.#buckets.shift()
  }

  /** The sum may include up to one bucket's worth of earlier bytes. */
  sumSince(fromMs: number): number {
    return this.#buckets.reduce(
      (sum, { untilMs, bytes }) => sum + (untilMs > fromMs ? bytes : 0),
      0,
    )
  }
}
