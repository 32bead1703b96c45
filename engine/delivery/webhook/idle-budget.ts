// Computes how many idle webhook connections a node can afford (DELIVERY-4).

import { readFileSync } from 'node:fs'

export const idleConnectionsMax = 16_384
/** An idle TLS connection and its HTTP client take about this much memory. */
const connectionBytes = 100 * 1_024
/** This limit of open files is assumed on systems that do not tell theirs. */
const openFilesDefault = 8_192

/** Idle connections get a quarter of the file descriptors and a tenth of the memory. */
export function computeIdleBudget(memoryBytes: number, openFilesMax = readOpenFilesMax()): number {
  return Math.floor(
    Math.min(openFilesMax / 4, memoryBytes / 10 / connectionBytes, idleConnectionsMax),
  )
}

function readOpenFilesMax(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8')
    return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? openFilesDefault)
  } catch {
    return openFilesDefault
  }
}
