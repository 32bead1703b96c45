// Runs periodic background work at most once at a time.

export class SingleFlight {
  isRunning = false

  /** Skipped while the previous run is pending. A failure is dropped: the next period retries. */
  run(work: () => Promise<unknown>): void {
    if (this.isRunning) return
    this.isRunning = true
    const done = (): void => {
      this.isRunning = false
    }
    work().then(done, done)
  }
}
