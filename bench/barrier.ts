// Synchronizes benchmark runs that execute at the same time, so that their measured phases start
// together.

export class Barrier {
  readonly #runCount: number
  #proposals: number[] = []
  #round = Promise.withResolvers<number>()
  #failure: Error | undefined

  /** With a `runCount` of 1, the barrier never blocks. */
  constructor(runCount: number) {
    this.#runCount = runCount
  }

  /** Waits for all runs, and gives each the largest proposal, such as the latest due time. */
  agreeOnMax(proposal: number): Promise<number> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    const { promise, resolve } = this.#round
    if (this.#proposals.push(proposal) === this.#runCount) {
      resolve(Math.max(...this.#proposals))
      this.#proposals = []
      this.#round = Promise.withResolvers()
    }
    return promise
  }

  async wait(): Promise<void> {
    await this.agreeOnMax(0)
  }

  /** A run that fails calls this, because the others would wait for it for ever. */
  abort(error: unknown): void {
    this.#failure ??= error instanceof Error ? error : new Error(String(error))
    if (this.#proposals.length > 0) this.#round.reject(this.#failure)
  }
}
