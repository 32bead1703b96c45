// Converts a file system's block counts, as `statfs` reports them, to bytes.

export interface Volume {
  readonly freeBytes: number
  /** Some virtual and network file systems report 0. */
  readonly totalBytes: number
}

interface BlockCounts {
  readonly blocks: number
  readonly bavail: number
  /** The preferred size of a transfer. On virtiofs, it is 256 times the size of a block. */
  readonly bsize: number
  /** The size of the blocks that are counted. Some file systems report 0. */
  readonly frsize: number
}

export function toVolume({ blocks, bavail, bsize, frsize }: BlockCounts): Volume {
  const blockBytes = frsize || bsize
  return { freeBytes: bavail * blockBytes, totalBytes: blocks * blockBytes }
}
