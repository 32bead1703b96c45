// Computes how many idle webhook connections a node can afford (DELIVERY-4).

import { readOpenFilesMax } from '#engine/kernel/open-files'

export const idleConnectionsMax = 16_384
/** An idle TLS connection and its HTTP client take about this much memory. */
const connectionBytes = 100 * 1_024

/** Idle connections get a quarter of the file descriptors and a tenth of the memory. */
export function computeIdleBudget(memoryBytes: number, openFilesMax = readOpenFilesMax()): number {
  return Math.floor(
    Math.min(openFilesMax / 4, memoryBytes / 10 / connectionBytes, idleConnectionsMax),
  )
}
