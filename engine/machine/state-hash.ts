// The state hash: a rolling hash of all changes to a shard's records, in two 32-bit halves.
// state.ts chooses its inputs. Replicas at the same applied index have the same hash, whether they
// replayed the log or were restored from a snapshot. It detects divergence, but is not
// cryptographic and does not detect tampering.

export interface StateHash {
  high: number
  low: number
}

/** Mixes in one safe integer. */
export function mix(stateHash: StateHash, value: number): void {
  const lower = value | 0
  const upper = Math.floor(value / 2 ** 32) | 0
  let low = Math.imul(stateHash.low ^ lower, 0x85ebca6b)
  low = ((low << 13) | (low >>> 19)) + 0x165667b1
  low = Math.imul(low ^ upper, 0xc2b2ae35)
  low ^= low >>> 15
  let high = Math.imul(stateHash.high + low, 0x9e3779b1)
  high ^= (high >>> 17) ^ lower
  high = Math.imul(high, 0x27d4eb2f) ^ upper
  stateHash.low = low >>> 0
  stateHash.high = (high ^ (high >>> 13)) >>> 0
}
