// A ring buffer of a replica's state hash after each of its latest log entries. Replicas compare
// their hashes at a common index to detect divergence.

/**
 * The number of entries that are remembered. Replicas that are further apart cannot be compared.
 */
export const digestsRetained = 8_192

export interface IndexedDigest {
  readonly index: number
  readonly high: number
  readonly low: number
}

export class DigestRing {
  private readonly indexes = new Float64Array(digestsRetained)
  private readonly high = new Uint32Array(digestsRetained)
  private readonly low = new Uint32Array(digestsRetained)
  private newest = 0

  note(index: number, digest: { readonly high: number; readonly low: number }): void {
    const slot = index % digestsRetained
    this.indexes[slot] = index
    this.high[slot] = digest.high
    this.low[slot] = digest.low
    this.newest = index
  }

  /** Returns the hash after an entry, or undefined if the entry is too old or not applied yet. */
  at(index: number): IndexedDigest | undefined {
    const slot = index % digestsRetained
    if (index <= 0 || this.indexes[slot] !== index) return undefined
    return { index, high: this.high[slot] ?? 0, low: this.low[slot] ?? 0 }
  }

  get latest(): IndexedDigest | undefined {
    return this.at(this.newest)
  }
}
