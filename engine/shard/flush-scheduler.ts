// Flush scheduler: a first-in, first-out lock that lets one shard of a node encode a flush at a
// time. Shards fill up at the same pace and so flush at the same moments. Encoding them
// concurrently delayed the node's requests by up to 30 ms.

export class FlushScheduler {
  private isTaken = false
  private readonly waiting: (() => void)[] = []

  /** Acquires the lock: at once if the result is undefined, otherwise when it resolves. */
  begin(): Promise<void> | undefined {
    if (this.isTaken) return new Promise((resolve) => this.waiting.push(resolve))
    this.isTaken = true
    return undefined
  }

  end(): void {
    const next = this.waiting.shift()
    if (next === undefined) this.isTaken = false
    else next()
  }
}
