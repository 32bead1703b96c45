// A small cache for values that are decoded from bytes. A lookup allocates nothing, whereas a Map
// would need the bytes as a string.

import { compareBytes } from './order.ts'
import { copyToOwnBuffer } from './own-bytes.ts'

/** Each key has one possible slot. Keys that share a slot replace each other. */
const slotCount = 251

/**
 * Wraps `decode`, so that recurring bytes usually give the same value again. `decode` gets a copy,
 * which it may keep: the original could be a view that keeps a large buffer alive.
 */
export function cacheByBytes<V>(decode: (bytes: Uint8Array) => V): (bytes: Uint8Array) => V {
  const slots = Array.from<{ key: Uint8Array; value: V } | undefined>({ length: slotCount })
  return (bytes) => {
    let hash = 0
    for (let at = bytes.length - 1; at >= 0; at -= 1) {
      hash = (Math.imul(hash, 31) + (bytes[at] as number)) | 0
    }
    const slot = (hash >>> 0) % slotCount
    const known = slots[slot]
    if (known !== undefined && compareBytes(known.key, bytes) === 0) return known.value
    const key = copyToOwnBuffer(bytes)
    const value = decode(key)
    slots[slot] = { key, value }
    return value
  }
}
