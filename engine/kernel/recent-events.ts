// Counts rare events within a sliding window. The caller passes in the time.

export class RecentEvents {
  readonly #windowMs: number
  readonly #timesMs: number[] = []

  constructor(windowMs: number) {
    this.#windowMs = windowMs
  }

  add(nowMs: number): void {
    this.#timesMs.push(nowMs)
    this.#forgetOld(nowMs)
  }

  count(nowMs: number): number {
    this.#forgetOld(nowMs)
    return this.#timesMs.length
  }

  #forgetOld(nowMs: number): void {
    while ((this.#timesMs[0] ?? Infinity) <= nowMs - this.#windowMs) this.#timesMs.shift()
  }
}
