// Computes how many calls the HTTP port and a gRPC connection can carry at once, and how many of
// those may be long polls (long-polls.ts).

import { readOpenFilesMax } from '#engine/kernel/open-files'

/**
 * The most calls on one gRPC connection, and the most connections of the HTTP port. The clients
 * renew a wait every three seconds, so more waits than this allows would keep a node's thread busy.
 */
export const callsMax = 10_000
/** This many waits are served even if that takes most of a low limit of open files. */
const promisedWaitCount = 1_000
/** The HTTP port leaves these descriptors to the node's own files and its peers. */
const reservedFileCount = 128
const connectionsMin = 32

export interface CallCapacity {
  /** The limit on waits for a task or an operation. */
  readonly waitsMax: number
  /** The limit on those waits together with the polls of workers. */
  readonly longPollsMax: number
}

/** The port gets a quarter of the open files, since the store and webhooks need theirs too. */
export function computeHttpConnectionsMax(openFilesMax = readOpenFilesMax()): number {
  const share = Math.max(Math.floor(openFilesMax / 4), 2 * promisedWaitCount)
  return Math.max(Math.min(share, callsMax, openFilesMax - reservedFileCount), connectionsMin)
}

/** Waits may take half of the calls, and workers half of the rest. Short calls get what is left. */
export function divideCalls(count: number): CallCapacity {
  const waitsMax = Math.floor(Math.max(count / 2, Math.min(promisedWaitCount, 0.9 * count)))
  return { waitsMax, longPollsMax: Math.floor((waitsMax + count) / 2) }
}
