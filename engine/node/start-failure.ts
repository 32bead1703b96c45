// What it means that a node did not start.
// Owns: the exit codes, by which a supervisor knows whether another start is of use.
// Does not: say what is wrong (the errors do), or start anything.

import { RemovedError } from '#engine/cluster/membership/removal-tombstone'
import { ConfigError } from '#engine/kernel/config'
import { DiskFailure } from '#storage'

/** The node was removed from the cluster: starting it again is of no use. */
export const removedExit = 77
/** Its configuration, or what is in its data directory, is of no use until somebody mends it. */
export const unusableExit = 78

export function exitCodeOf(error: unknown): number {
  if (error instanceof RemovedError) return removedExit
  const isFinal = (error as { isFinal?: unknown } | undefined)?.isFinal === true
  return isFinal || error instanceof ConfigError ? unusableExit : 1
}

/** Nothing but room is missing, and nothing was begun yet. */
export function isFullDisk(error: unknown): boolean {
  return error instanceof DiskFailure && error.code === 'DISK_FULL'
}
