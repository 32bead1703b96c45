// A ring buffer of a replica's state hash after each of its latest log entries. Replicas compare
// their hashes at a common index to detect divergence.

/**
 * The number of entries that are remembered. Replicas that are further apart cannot be compared.
 */
export const stateHashesRetained = 8_192

export interface IndexedStateHash {
  readonly index: number
  readonly high: number
  readonly low: number
}

export class StateHashRing {
  private readonly indexes = new Float64Array(stateHashesRetained)
  private readonly high = new Uint32Array(stateHashesRetained)
  private readonly low = new Uint32Array(stateHashesRetained)
  private newest = 0

  note(index: number, stateHash: { readonly high: number; readonly low: number }): void {
    const slot = index % stateHashesRetained
    this.indexes[slot] = index
    this.high[slot] = stateHash.high
    this.low[slot] = stateHash.low
    this.newest = index
  }

  /** Returns the hash after an entry, or undefined if the entry is too old or not applied yet. */
  at(index: number): IndexedStateHash | undefined {
    const slot = index % stateHashesRetained
    if (index <= 0 || this.indexes[slot] !== index) return undefined
    return { index, high: this.high[slot] ?? 0, low: this.low[slot] ?? 0 }
  }

  get latest(): IndexedStateHash | undefined {
    return this.at(this.newest)
  }
}
