// Which shard of a node puts its changes into a batch now.
// Owns: that there is one at a time. All shards have work at the same pace, and so enough for a
// flush in the same moments: encoded side by side, a slice of each in every turn of the event loop,
// they kept whoever asked the node for something waiting for up to 30 ms.  Does not: write; the
// state store takes one batch after the other.

export class FlushTurns {
  private isTaken = false
  private readonly waiting: (() => void)[] = []

  /** Undefined: it is the caller's turn at once; else it is when this resolves. `end` ends it. */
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
