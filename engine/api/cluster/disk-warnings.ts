// Finds the nodes that are short of disk space. The cluster's status, the problem list and the
// notifications all report this one result.

import type { NodeReport } from '#engine/cluster/metadata/node-status'
import { computeWantedFreeBytes } from '#storage'

export interface DiskWarning {
  readonly node: number
  readonly freeBytes: number
  /** True if the disk is too full for new work. */
  readonly isFull: boolean
  /** True if the node has stopped storing tasks, so that the others still accept work. */
  readonly isWithdrawn?: boolean
}

export function listDiskWarnings(
  reports: ReadonlyMap<
    number,
    Pick<NodeReport, 'diskFreeBytes' | 'diskUsedBytes' | 'isDiskFull' | 'isWithdrawn'>
  >,
): DiskWarning[] {
  return [...reports].flatMap(([node, report]) => {
    const { diskFreeBytes: freeBytes, diskUsedBytes, isDiskFull: isFull = false } = report
    // A node that could not measure its disk reports zeros.
    const isLow = diskUsedBytes > 0 && freeBytes < computeWantedFreeBytes(diskUsedBytes)
    if (report.isWithdrawn === true) return [{ node, freeBytes, isFull, isWithdrawn: true }]
    return isLow || isFull ? [{ node, freeBytes, isFull }] : []
  })
}

export function describeFreeSpace({ freeBytes, isFull, isWithdrawn }: DiskWarning): string {
  const left = `${Math.floor(freeBytes / 2 ** 20)} MiB of disk space left`
  if (isWithdrawn === true) return `${left}, so its shards have one replica fewer`
  return isFull ? `${left}, so new work is refused` : left
}

export const formatDiskWarning = (warning: DiskWarning): string =>
  `node ${warning.node} has ${describeFreeSpace(warning)}`
