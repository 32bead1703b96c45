// The size of the heap from which a node's caches and buffers take their shares.

import { getHeapStatistics } from 'node:v8'

/** V8's limit includes up to 192 MiB for young objects, which long-lived objects cannot use. */
export function readHeapBytes(): number {
  const { heap_size_limit: limit } = getHeapStatistics()
  return Math.max(limit - (192 << 20), limit / 4)
}
