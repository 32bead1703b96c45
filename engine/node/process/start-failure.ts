// Maps a failure to an exit code, from which a supervisor knows whether restarting the node can
// help.

import { RemovedError } from '#engine/cluster/membership/removal-tombstone'
import { ConfigError } from '#engine/kernel/config'
import { DataDisk, DiskFailure, WalWriteError } from '#storage'

/** The node was removed from the cluster: starting it again is of no use. */
export const removedExit = 77
/** The configuration or the data directory is unusable until an operator repairs it. */
export const unusableExit = 78

export function exitCodeOf(error: unknown): number {
  if (error instanceof RemovedError) return removedExit
  const isFinal = (error as { isFinal?: unknown } | undefined)?.isFinal === true
  return isFinal || error instanceof ConfigError ? unusableExit : 1
}

/**
 * Returns whether the start failed only because the disk is full. Nothing has been started in that
 * case.
 */
export function isFullDisk(error: unknown): error is Error {
  const isOfDisk = error instanceof DiskFailure || error instanceof WalWriteError
  return isOfDisk && error.code === 'DISK_FULL'
}

/** Says how much free space is enough for the data directory at `path`. */
export async function describeSpaceNeeded(path: string): Promise<string> {
  // On a full disk, even the directory may not have been created.
  const bytes = await new DataDisk(path).computeStartBytes().catch(() => 2 ** 30)
  return `with ${Math.ceil(bytes / 2 ** 20)} MiB free, the node can start and tasks can be deleted`
}
