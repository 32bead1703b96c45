// Remembers when closed lines can start again, because their keys get tokens or stop being
// throttled. An alarm takes a hundredth of the memory of an open line. If there are too many even
// so, the latest are dropped, and the section's rounds set them again as their times come nearer.

export class LineAlarms {
  #atMsByLine = new Map<number, number>()
  #nextMs = Infinity
  /** The lines whose alarms have rung. The section removes those that it opens. */
  readonly rung: Set<number> = new Set()

  set(line: number, atMs: number, countMax: number): void {
    this.#atMsByLine.set(line, atMs)
    this.#nextMs = Math.min(this.#nextMs, atMs)
    if (this.#atMsByLine.size <= countMax) return
    const byTime = [...this.#atMsByLine].sort(([, a], [, b]) => a - b)
    this.#atMsByLine = new Map(byTime.slice(0, 0.75 * countMax))
  }

  delete(line: number): void {
    this.#atMsByLine.delete(line)
    this.rung.delete(line)
  }

  ring(nowMs: number, countMax: number): void {
    if (nowMs < this.#nextMs) return
    this.#nextMs = Infinity
    this.#atMsByLine.forEach((atMs, line) => {
      if (atMs <= nowMs && this.rung.size < countMax) {
        this.#atMsByLine.delete(line)
        this.rung.add(line)
      } else this.#nextMs = Math.min(this.#nextMs, atMs)
    })
  }
}
