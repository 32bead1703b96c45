// Exit codes of a failure, from which a supervisor knows whether to retry.

import { RemovedError } from '#engine/cluster/membership/removal-tombstone'
import { ConfigError } from '#engine/kernel/config'
import { DiskFailure } from '#storage'

/** The node was removed from the cluster: starting it again is of no use. */
export const removedExit = 77
/** The configuration or the data directory is unusable until an operator repairs it. */
export const unusableExit = 78

export function exitCodeOf(error: unknown): number {
  if (error instanceof RemovedError) return removedExit
  const isFinal = (error as { isFinal?: unknown } | undefined)?.isFinal === true
  return isFinal || error instanceof ConfigError ? unusableExit : 1
}

/** Only disk space is missing, and nothing has been started yet. */
export function isFullDisk(error: unknown): boolean {
  return error instanceof DiskFailure && error.code === 'DISK_FULL'
}
